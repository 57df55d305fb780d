/** Finds the schedules that share a history, and disagree about its retention. */
import * as v from "valibot";
import { DEPLOYMENT, type ObjectCache } from "../../kube/index.ts";
import type { ScheduleSpec, StoreSpec } from "../api/backup-schemas.ts";
import { PRUNING, archiverName, type BackupOwner } from "../desired/backup-children.ts";
import { isSameJson } from "../objects/canonical-json.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";
import { parseJson } from "../objects/secrets.ts";
import type { BackupTools } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { SCHEDULE, STORE } from "./resources.ts";
import { PLACE, findPlace, mayShareLocation, type Place } from "./store-place.ts";

type Schedule = BackupOwner<ScheduleSpec>;

/** Which history is pruned, and by which retention. */
const PRUNING_RECORD = v.object({
  format: v.literal(1),
  ensemble: v.string(),
  retention: v.optional(v.unknown()),
  place: PLACE,
});

type Pruning = v.InferOutput<typeof PRUNING_RECORD>;

export function pruningOf({ ensemble, retention }: ScheduleSpec, place: Place): Pruning {
  return { format: 1, ensemble, retention, place };
}

/**
 * Returns the name of a schedule that has the same history and another retention, so that pruning
 * could delete what it keeps. One that is suspended or refused counts too. @throws KubeError
 */
export async function findRival(
  { cache, client }: BackupTools,
  namespace: string,
  { ensemble, retention, place }: Pruning,
): Promise<string | undefined> {
  const schedules = cache.inGroup(SCHEDULE, namespace).map(readOwner<ScheduleSpec>);
  const names: string[] = [];
  for (const { name, spec } of schedules) {
    if (spec.ensemble !== ensemble || isSameJson(spec.retention, retention)) continue;
    const its = placeOfStore(cache, namespace, spec.store);
    if (await mayShareLocation(client, namespace, [its, place])) names.push(name);
  }
  return names.sort()[0];
}

/**
 * Returns the rival of a schedule, or else that of its archiver. An archiver that is not updated
 * runs with an earlier spec, so even its own schedule may be its rival. So it is if that spec is
 * unreadable.
 */
export async function findRunningRival(
  tools: BackupTools,
  schedule: Schedule,
): Promise<string | undefined> {
  const { cache } = tools;
  const { namespace, name, spec } = schedule;
  const wanted = pruningOf(spec, placeOfStore(cache, namespace, spec.store));
  const rival = await findRival(tools, namespace, wanted);
  const archiver = cache.get(DEPLOYMENT, { namespace, name: archiverName(name) });
  const running = archiver && annotationsOf(archiver)[PRUNING];
  if (rival !== undefined || running === undefined) return rival;
  const recorded = parseJson(PRUNING_RECORD, running);
  return recorded === undefined ? name : findRival(tools, namespace, recorded);
}

/** A store that is missing may have been anywhere. */
export function placeOfStore(cache: ObjectCache, namespace: string, name: string): Place {
  const store = cache.get(STORE, { namespace, name });
  return store === undefined ? {} : findPlace(readOwner<StoreSpec>(store).spec);
}
