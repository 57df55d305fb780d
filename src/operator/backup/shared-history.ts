/** Finds the stores that share a location, and the schedules that therefore share a history. */
import type { ObjectCache } from "../../kube/index.ts";
import type { ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import type { BackupOwner } from "../desired/backup-children.ts";
import { locationOf } from "../desired/backup-pods.ts";
import { isSameJson } from "../objects/canonical-json.ts";
import { readOwner } from "./backup-object.ts";
import { SCHEDULE, STORE } from "./resources.ts";

/**
 * Returns the name of a schedule that has the same history and another retention, so that pruning
 * could delete what it keeps. One that is suspended or refused counts too.
 */
export function findRival(
  cache: ObjectCache,
  { namespace, spec }: BackupOwner<ScheduleSpec>,
): string | undefined {
  const isRival = ({ spec: its }: BackupOwner<ScheduleSpec>): boolean =>
    its.ensemble === spec.ensemble &&
    !isSameJson(its.retention, spec.retention) &&
    mayShareLocation(cache, namespace, [its.store, spec.store]);
  const schedules = cache.inGroup(SCHEDULE, namespace).map(readOwner<ScheduleSpec>);
  const names = schedules.filter(isRival).map(({ name }) => name);
  return names.sort()[0];
}

/** A store that is missing may have been anywhere. */
export function mayShareLocation(
  cache: ObjectCache,
  namespace: string,
  stores: readonly [string, string],
): boolean {
  const [one, other] = stores.map((name) => {
    const store = cache.get(STORE, { namespace, name });
    return store && readOwner<StoreSpec>(store).spec;
  });
  if (one === undefined || other === undefined) return true;
  // A store that names no account may have any.
  const accounts = new Set([one, other].flatMap(({ azure }) => azure?.account ?? []));
  return placeOf(one) === placeOf(other) && accounts.size < 2;
}

/** Leaves out the settings of a bucket, which may differ between two stores in one location. */
export function placeOf(store: StoreSpec): string {
  const [address] = locationOf(store).split("?");
  return JSON.stringify([address, store.volume?.claimName, store.nfs?.server, store.nfs?.path]);
}
