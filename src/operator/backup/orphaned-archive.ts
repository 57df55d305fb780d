/** Detects an Ensemble that has started beside an archive of its name instead of restoring it. */
import { familyOf, folderOf } from "../../backup/index.ts";
import type { KubeObject, ObjectCache } from "../../kube/index.ts";
import type { RestoreSpec, ScheduleSpec } from "../api/backup-schemas.ts";
import type { StoreStatus } from "../api/backup-status.ts";
import type { Ensemble } from "../api/index.ts";
import { awaitsFirstData, readRecord } from "../plan/record.ts";
import { readOwner, readStatus, type ReportedCondition } from "./backup-object.ts";
import { RESTORE, STORE } from "./resources.ts";

/** Only the newest earlier archive counts: older ones are its predecessors, or were given up. */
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
  const earlier = archives
    .filter((one) => one.namespace === namespace && one.ensemble === spec.ensemble)
    .find(({ archive }) => !own.includes(familyOf(archive)))?.archive;
  if (earlier === undefined || spec.retention.formerArchives?.includes(earlier) === true) {
    return { type, status: "False", reason: "None", message: "No archive is left behind" };
  }
  const isRestored = cache.all(RESTORE).some((restore) => {
    const [owner, { phase, archive }] = [readOwner<RestoreSpec>(restore), readStatus(restore)];
    const isOfEnsemble = owner.namespace === namespace && owner.spec.ensemble === spec.ensemble;
    const isApplied = phase === "Complete" || recovery?.source?.includes(owner.uid) === true;
    return isOfEnsemble && isApplied && archive === folderOf(earlier);
  });
  const restored = `The Ensemble was restored from archive ${earlier}`;
  // The condition outlives the EnsembleRestore.
  if (isRestored || readStatus(schedule).conditions?.some(({ message }) => message === restored)) {
    return { type, status: "False", reason: "Restored", message: restored };
  }
  const message =
    `The Ensemble does not continue archive ${earlier} of an earlier Ensemble of its name. ` +
    `It is never pruned. To restore it, run: kubectl ensemble restore --archive ${earlier}. ` +
    "To let it expire, add it to spec.retention.formerArchives";
  return { type, status: "True", reason: "NotContinued", message };
}
