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

function readStoreOf(schedule: KubeObject, cache: ObjectCache): StoreStatus {
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const store = cache.get(STORE, { namespace, name: spec.store });
  return store ? readStatus(store) : {};
}

/** Returns the listed archives with the name of a schedule's Ensemble; undefined if not listed. */
export function findArchivesOf(
  schedule: KubeObject,
  cache: ObjectCache,
): ArchiveStatus[] | undefined {
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const { archives } = readStoreOf(schedule, cache);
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

/** Says that a store has directories of which no listing can tell whose data they hold. */
export function describeUnidentified(store: string, count: number): string {
  const folders = count === 1 ? "1 directory that is" : `${count} directories that are`;
  return (
    `EnsembleBackupStore ${store} has ${folders} unreadable or of unknown origin, and may ` +
    "hold this Ensemble's data: see the store's status"
  );
}

/** Returns why a listing that shows no orphan does not rule one out; null if it does. */
function findBlindSpot(store: string, { unidentified, omittedLatest }: StoreStatus): string | null {
  if (unidentified === undefined || omittedLatest === undefined)
    return "Waiting for the store's next listing";
  if (unidentified > 0) return describeUnidentified(store, unidentified);
  if (omittedLatest === 0) return null;
  return (
    `The status of EnsembleBackupStore ${store} omits ${omittedLatest} of this namespace's ` +
    "latest archives. Run 'ensemble backup list' to see all"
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
    const blindSpot = findBlindSpot(spec.store, readStoreOf(schedule, cache));
    if (blindSpot !== null)
      return { type, status: "Unknown", reason: "ListingIncomplete", message: blindSpot };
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
