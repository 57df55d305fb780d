/** Detects an Ensemble that has started beside an archive of its name instead of restoring it. */
import { familyOf, folderOf } from "../../backup/index.ts";
import type { KubeObject, ObjectCache } from "../../kube/index.ts";
import type { RestoreSpec, ScheduleSpec } from "../api/backup-schemas.ts";
import type { StoreStatus } from "../api/backup-status.ts";
import type { Ensemble } from "../api/index.ts";
import { NO_IDENTITY, awaitsFirstData, readRecord } from "../plan/record.ts";
import { readOwner, readStatus, type ReportedCondition } from "./backup-object.ts";
import { RESTORE, STORE } from "./resources.ts";

/** Only the newest earlier archive decides: older ones may be its predecessors. */
export function describeOrphanedArchive(
  schedule: KubeObject,
  ensemble: Ensemble,
  cache: ObjectCache,
): ReportedCondition {
  const type = "OrphanedArchive";
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const store = cache.get(STORE, { namespace, name: spec.store });
  const { archives }: StoreStatus = store ? readStatus(store) : {};
  const recorded = readRecord(ensemble);
  if (archives === undefined || awaitsFirstData(recorded)) {
    const message = "Waiting for the store's listing and the Ensemble's start";
    return { type, status: "Unknown", reason: "Pending", message };
  }
  const { ensembleUid, recovery } = recorded;
  const own = [ensembleUid, recovery?.lostUid, ...(recovery?.earlierUids ?? [])];
  const [earlier, ...older] = archives
    .filter((one) => one.namespace === namespace && one.ensemble === spec.ensemble)
    .flatMap(({ archive }) => (own.includes(familyOf(archive)) ? [] : archive));
  if (earlier === undefined || spec.retention.formerArchives?.includes(earlier) === true) {
    return { type, status: "False", reason: "None", message: "No archive is left behind" };
  }
  const origins = cache.all(RESTORE).flatMap((restore) => {
    const [owner, { phase, archive }] = [readOwner<RestoreSpec>(restore), readStatus(restore)];
    const isOfEnsemble = owner.namespace === namespace && owner.spec.ensemble === spec.ensemble;
    const isApplied = phase === "Complete" || recovery?.source?.includes(owner.uid) === true;
    return isOfEnsemble && isApplied ? (archive ?? []) : [];
  });
  const wasRestored = recovery?.source !== undefined || own.includes(NO_IDENTITY);
  const verdict = describeOrigin(
    schedule,
    earlier,
    wasRestored && origins.length === 0 ? null : origins,
  );
  const rest = older.length === 0 ? "" : `. Older archives of its name: ${older.join(", ")}`;
  return { type, ...verdict, message: verdict.message + rest };
}

/** @param origins - the archives that were restored; null if their restores are gone. */
function describeOrigin(
  schedule: KubeObject,
  earlier: string,
  origins: readonly string[] | null,
): Omit<ReportedCondition, "type"> {
  const restored = `The Ensemble was restored from archive ${earlier}`;
  // The condition outlives the EnsembleRestore.
  const isKnown = readStatus(schedule).conditions?.some(({ message }) =>
    message.startsWith(restored),
  );
  if (isKnown === true || origins?.includes(folderOf(earlier)) === true) {
    return { status: "False", reason: "Restored", message: restored };
  }
  if (origins === null) {
    const message = `The Ensemble was restored, possibly from archive ${earlier}`;
    return { status: "Unknown", reason: "OriginUnknown", message };
  }
  const { namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const message =
    `The Ensemble does not continue archive ${earlier} of an earlier Ensemble of its name. ` +
    "It is never pruned, and bootstrap.restore would take the newer archive. " +
    `To replace all data with it, run: kubectl ensemble restore ${spec.ensemble} ` +
    `-n ${namespace} --store ${spec.store} --archive ${earlier}. ` +
    "To let it expire, add it to spec.retention.formerArchives";
  return { status: "True", reason: "NotContinued", message };
}
