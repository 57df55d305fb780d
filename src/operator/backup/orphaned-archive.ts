/**
 * Detects an archive of an Ensemble's name with data that the Ensemble lacks. The listing has
 * marked the latest archives by the rule of a bootstrap (`archive-lines.ts`).
 */
import { familyOf, folderOf } from "../../backup/index.ts";
import type { KubeObject, ObjectCache } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { ArchiveStatus, StoreStatus } from "../api/backup-status.ts";
import type { Ensemble } from "../api/index.ts";
import { readStatus, type ReportedCondition } from "../objects/phase-status.ts";
import { isBootstrapping, readRecord, sourceOf } from "../plan/record.ts";
import { readOwner } from "./backup-object.ts";
import { STORE } from "./resources.ts";

/** Returns the listed archives with the name of a schedule's Ensemble; undefined if not listed. */
export function findArchivesOf(
  schedule: KubeObject,
  cache: ObjectCache,
): ArchiveStatus[] | undefined {
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const store = cache.get(STORE, { namespace, name: spec.store });
  const { archives }: StoreStatus = store ? readStatus(store) : {};
  return archives?.filter((one) => one.namespace === namespace && one.ensemble === spec.ensemble);
}

/** Returns the archives that no other continues, and that the schedule has not given up. */
export function findOrphans(
  archives: readonly ArchiveStatus[],
  { retention }: ScheduleSpec,
): string[] {
  const expiring = retention.formerArchives?.map(folderOf) ?? [];
  return archives.flatMap(({ archive, latest }) =>
    latest === true && !expiring.includes(folderOf(archive)) ? archive : [],
  );
}

export function describeOrphanedArchive(
  schedule: KubeObject,
  ensemble: Ensemble,
  cache: ObjectCache,
): ReportedCondition {
  const type = "OrphanedArchive";
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const named = findArchivesOf(schedule, cache);
  const { ensembleUid, recovery } = readRecord(ensemble);
  // After a volume snapshot was restored, one identity has several archives.
  const { archive: written = "" } = readStatus(schedule);
  const own = familyOf(written) === ensembleUid ? written : ensembleUid;
  const earlier = named?.filter(({ archive }) => folderOf(archive) !== own) ?? [];
  // Only its own archive tells what a restored Ensemble continues.
  const isListed = named !== undefined && (recovery === null || earlier.length < named.length);
  if (!isListed || isBootstrapping(ensemble) || earlier.some((one) => one.latest === undefined)) {
    const message = "Waiting for the store's listing and the Ensemble's start";
    return { type, status: "Unknown", reason: "Pending", message };
  }
  const orphans = findOrphans(earlier, spec);
  if (orphans[0] === undefined) {
    const reason = earlier.length > 0 && sourceOf(recovery) !== null ? "Restored" : "None";
    return { type, status: "False", reason, message: "No archive is left behind" };
  }
  const message =
    `The Ensemble does not continue archive ${orphans.join(", ")} of its name. ` +
    "It may lack data, and the next bootstrap will stop to ask. " +
    `To replace all data with that archive, run: kubectl ensemble restore ${spec.ensemble} ` +
    `-n ${namespace} --store ${spec.store} --archive ${orphans[0]}. ` +
    "To let it expire, add it to spec.retention.formerArchives";
  return { type, status: "True", reason: "NotContinued", message };
}
