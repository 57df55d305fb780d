/**
 * An archiver of 0.6.0 reads no pin file. While it cannot be updated, only the removal of its
 * retention stops its pruning. That restarts its pod, so it is done only if backups are at risk.
 */
import { isDeepStrictEqual } from "node:util";
import { DEPLOYMENT, KubeError, podSpecOf, templateOf } from "../../kube/index.ts";
import type { KubeObject, Manifest } from "../../kube/index.ts";
import type { ScheduleSpec } from "../api/backup-schemas.ts";
import { archiverName, formerArchives, isPruning, keepArgs } from "../desired/backup-children.ts";
import { FORMER_OPTION, metadataOf, type BackupOwner } from "../desired/backup-children.ts";
import { ARCHIVES_LABEL, BACKUP_CONTAINER, STORE_LABEL } from "../desired/backup-pods.ts";
import { isOurs } from "../objects/child-writer.ts";
import { ENSEMBLE } from "../objects/resources.ts";
import type { BackupTools } from "./backup-context.ts";
import { couldPruneBackup, readIfValid } from "./pinned-backups.ts";
import { findRival, placeOfStore, pruningOf } from "./shared-history.ts";

type Schedule = BackupOwner<ScheduleSpec>;

const STOPPED = "Nothing is pruned until the archiver is updated";

/** Returns a warning if the archiver does not prune as its schedule says. @throws KubeError */
export async function stopUnsafePruning(
  schedule: Schedule,
  tools: BackupTools,
): Promise<string | null> {
  const name = archiverName(schedule.name);
  const archiver = tools.cache.get(DEPLOYMENT, { namespace: schedule.namespace, name });
  const wanted = { kind: DEPLOYMENT.kind, metadata: metadataOf(schedule, name) } as Manifest;
  if (archiver === undefined || !isOurs(archiver, wanted)) return null;
  const { containers } = podSpecOf(templateOf(archiver));
  const index = containers.findIndex((container) => container.name === BACKUP_CONTAINER);
  const args = containers[index]?.args ?? [];
  if (!args.some(isKeep)) return isPruning(schedule.spec) ? STOPPED : null;
  if (await isSafe(asRunning(schedule, archiver), args, tools)) return null;
  const path = `/spec/template/spec/containers/${index}/args`;
  const others = args.filter((_, at) => !isOfOption(args, at, isRetention));
  try {
    await tools.client.patch(DEPLOYMENT, archiver.metadata, [
      { op: "test", path, value: args },
      { op: "replace", path, value: others },
    ]);
    return isPruning(schedule.spec) ? STOPPED : null;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // The watch delivers that change, which is then reconciled.
    if (error.code === "CONFLICT" || error.code === "NOT_FOUND") return null;
    return `Backups may be pruned, because Deployment ${name} cannot be changed: ${error.message}`;
  }
}

/** Returns the schedule with the Ensemble and the store that its archiver has. */
function asRunning(schedule: Schedule, archiver: KubeObject): Schedule {
  const labels = templateOf(archiver).metadata?.labels;
  const ensemble = labels?.[ARCHIVES_LABEL] ?? schedule.spec.ensemble;
  const store = labels?.[STORE_LABEL] ?? schedule.spec.store;
  return { ...schedule, spec: { ...schedule.spec, ensemble, store } };
}

/** Whether an update would leave the archiver the retention that it has. */
async function isSafe(
  schedule: Schedule,
  args: readonly string[],
  tools: BackupTools,
): Promise<boolean> {
  const { namespace, spec } = schedule;
  const keeps = args.filter((_, at) => isOfOption(args, at, isKeep));
  if (!isPruning(spec) || !isDeepStrictEqual(keeps, keepArgs(spec))) return false;
  const object = tools.cache.get(ENSEMBLE, { namespace, name: spec.ensemble });
  const ensemble = object && readIfValid(object);
  if (ensemble !== undefined) {
    const wanted = formerArchives(spec, ensemble);
    const expiring = args.filter((_, at) => args[at - 1] === FORMER_OPTION);
    if (!expiring.every((archive) => wanted.includes(archive))) return false;
  }
  const pruning = pruningOf(spec, placeOfStore(tools.cache, namespace, spec.store));
  if ((await findRival(tools, namespace, pruning)) !== undefined) return false;
  return !(await couldPruneBackup(tools, schedule, ensemble));
}

type OptionTest = (word: string) => boolean;

/** Whether the argument at an index is such an option, or the value of one. */
function isOfOption(args: readonly string[], at: number, matches: OptionTest): boolean {
  return matches(args[at] ?? "") || matches(args[at - 1] ?? "");
}

function isKeep(word: string): boolean {
  return word.startsWith("--keep");
}

function isRetention(word: string): boolean {
  return isKeep(word) || word === FORMER_OPTION;
}
