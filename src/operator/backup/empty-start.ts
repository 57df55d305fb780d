/**
 * Keeps a new Ensemble without a bootstrap source from starting empty beside an archive of its
 * name. Its clients would take the empty tree for their data.
 */
import type { KubeObject } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import type { StoreStatus } from "../api/backup-status.ts";
import { readAccepted } from "../api/index.ts";
import { createdMsOf } from "../objects/cluster-reader.ts";
import { readStatus } from "../objects/phase-status.ts";
import type { RefusedRestore } from "../plan/ensemble-wanted.ts";
import type { BackupTools } from "./backup-context.ts";
import { readOwner } from "./backup-object.ts";
import { describeUnidentified, findArchivesOf, findOrphans } from "./orphaned-archive.ts";
import { SAME_FILE_MS, isListingCurrent } from "./reconcile-store.ts";
import { STORE } from "./resources.ts";

/** Whether an Ensemble has yet to start, and will be empty unless it finds volumes. */
export function wouldStartEmpty(ensemble: KubeObject): boolean {
  const { spec, status } = readAccepted(ensemble);
  return status?.phase === undefined && !spec.bootstrap.restore && !spec.bootstrap.import;
}

/** Returns why such an Ensemble must not start; null if it may. */
export function findEmptyStartProblem(
  ensemble: KubeObject,
  schedules: readonly KubeObject[],
  tools: BackupTools,
): RefusedRestore | null {
  const { name, namespace } = ensemble.metadata;
  const problems = schedules
    .filter((schedule) => {
      const owner = readOwner<ScheduleSpec>(schedule);
      return owner.namespace === namespace && owner.spec.ensemble === name;
    })
    .flatMap((schedule) => checkStoreOf(schedule, tools) ?? []);
  if (tools.ageMsOf(createdMsOf(ensemble)) < SAME_FILE_MS)
    problems.push({ problem: "Waiting for objects that are applied with it", isPending: true });
  return problems.find(({ isPending }) => isPending !== true) ?? problems[0] ?? null;
}

function checkStoreOf(schedule: KubeObject, tools: BackupTools): RefusedRestore | null {
  const { name, namespace, spec } = readOwner<ScheduleSpec>(schedule);
  const title = `EnsembleBackupStore ${spec.store}`;
  const store = tools.cache.get(STORE, { namespace, name: spec.store });
  const { newEnsembles, unidentified }: StoreStatus =
    store && isListingCurrent(store, tools) ? readStatus(store) : {};
  const omitted = newEnsembles?.find((one) => one.name === spec.ensemble)?.omitted;
  const consent = `delete EnsembleBackupSchedule ${name} until the Ensemble is ready`;
  if (omitted === undefined || unidentified === undefined) {
    const problem =
      `Waiting for a listing of ${title}, which may have this Ensemble's data` +
      `${describeFailure(store)}. To start empty without it, ${consent}`;
    return { problem, isPending: true };
  }
  const orphans = findOrphans(findArchivesOf(schedule, tools.cache) ?? [], spec);
  if (orphans.length === 0 && omitted === 0) {
    if (unidentified === 0) return null;
    const advice = `Repair the store, or set spec.bootstrap.restore. To start empty, ${consent}`;
    return { problem: `${describeUnidentified(spec.store, unidentified)}. ${advice}` };
  }
  const kept = [
    ...orphans,
    ...(omitted === 0 ? [] : [`the ${omitted} that the store's status omits`]),
  ];
  const problem =
    `${title} has data of ${namespace}/${spec.ensemble}, so the Ensemble does not start empty. ` +
    `To restore it, set spec.bootstrap.restore.store to ${spec.store}. To start empty and keep ` +
    `${kept.join(", ")}, ${consent}. ` +
    "To let it expire, list it in the schedule's spec.retention.formerArchives, beside " +
    "spec.retention.all";
  return { problem };
}

function describeFailure(store: KubeObject | undefined): string {
  if (store === undefined) return ": it does not exist";
  const stall = readStatus(store).conditions?.find(({ type }) => type === "Stalled");
  return stall?.status === "True" ? `: ${stall.message}` : "";
}
