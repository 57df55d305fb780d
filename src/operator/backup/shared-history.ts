/** Finds the schedules that share a history, and disagree about its retention. */
import { DEPLOYMENT, type ObjectCache } from "../../kube/index.ts";
import type { ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import { PRUNING, archiverName, type BackupOwner } from "../desired/backup-children.ts";
import { isSameJson } from "../objects/canonical-json.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";
import { readOwner } from "./backup-object.ts";
import { SCHEDULE, STORE } from "./resources.ts";
import { findPlace, mayBeSamePlace, type Place } from "./store-place.ts";

type Schedule = BackupOwner<ScheduleSpec>;

/** Which history is pruned, and by which retention. */
export interface Pruning extends Pick<ScheduleSpec, "ensemble" | "retention"> {
  readonly place: Place;
}

export function pruningOf(cache: ObjectCache, { namespace, spec }: Schedule): Pruning {
  const { ensemble, retention, store } = spec;
  return { ensemble, retention, place: placeOfStore(cache, namespace, store) };
}

/**
 * Returns the name of a schedule that has the same history and another retention, so that pruning
 * could delete what it keeps. One that is suspended or refused counts too.
 */
export function findRival(
  cache: ObjectCache,
  namespace: string,
  { ensemble, retention, place }: Pruning,
): string | undefined {
  const isRival = (schedule: Schedule): boolean => {
    const its = pruningOf(cache, schedule);
    const isShared = its.ensemble === ensemble && mayBeSamePlace(its.place, place);
    return isShared && !isSameJson(its.retention, retention);
  };
  const schedules = cache.inGroup(SCHEDULE, namespace).map(readOwner<ScheduleSpec>);
  const names = schedules.filter(isRival).map(({ name }) => name);
  return names.sort()[0];
}

/**
 * Whether a schedule has a rival, or its archiver has one. That of a refused schedule still runs
 * with an earlier spec, so even its own schedule may be its rival.
 */
export function hasRival(cache: ObjectCache, schedule: Schedule): boolean {
  const { namespace, name } = schedule;
  const archiver = cache.get(DEPLOYMENT, { namespace, name: archiverName(name) });
  const running = archiver && annotationsOf(archiver)[PRUNING];
  const prunings = [pruningOf(cache, schedule)];
  if (running !== undefined) prunings.push(JSON.parse(running) as Pruning);
  return prunings.some((pruning) => findRival(cache, namespace, pruning) !== undefined);
}

/** A store that is missing may have been anywhere. */
export function placeOfStore(cache: ObjectCache, namespace: string, name: string): Place {
  const store = cache.get(STORE, { namespace, name });
  return store === undefined ? {} : findPlace(readOwner<StoreSpec>(store).spec);
}
