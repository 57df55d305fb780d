/**
 * Reads an archive by running `ensemble backup export` in the archiver's pod. That pod has the
 * volume or the keys of the bucket, so the console needs neither.
 */
import { createInterface } from "node:readline";
import { exactNameOf } from "../../backup/index.ts";
import { withContext } from "../../base/index.ts";
import { POD, type KubeObject } from "../../kube/index.ts";
import { execInPod, type Cluster } from "../../kube/user/index.ts";
import {
  BACKUP_CONTAINER,
  archiverName,
  backupLabels,
  locationOf,
  readBackupStatus,
  type StoreSpec,
} from "../../operator/index.ts";
import type { ClusterEnsemble } from "../../operator/inspect/index.ts";
import { SubtreeParser, type Subtree } from "../../subtree/index.ts";
import { readAnswer } from "../../system/index.ts";
import type { RecoveryTargetInput } from "../api/backups.ts";
import type { Backups } from "../backups/backups.ts";
import { ConsoleError } from "../console-error.ts";
import { withConsoleErrors } from "./cluster-context.ts";
import { findDenial, type AccessCheck } from "./permissions.ts";

const FIX = "Use 'kubectl ensemble restore' for a full restore";

/** Returns the abilities that need the archive's content. */
export async function reachArchive(
  { cluster }: ClusterEnsemble,
  { store, schedule }: { readonly store: KubeObject; readonly schedule: KubeObject | undefined },
  may: AccessCheck,
): Promise<Pick<Backups, "read" | "findDeletions">> {
  const unavailable = (reason: string) => {
    const unknown = { unknown: `${reason}. ${FIX}` };
    return { read: unknown, findDeletions: unknown };
  };
  const spec = store["spec"] as StoreSpec;
  if (schedule === undefined) return unavailable("Reading the archive requires a backup schedule");
  if (spec.recipients.length > 0)
    return unavailable("The archive is encrypted, and no pod has its key");
  const { archive: folder } = readBackupStatus(schedule);
  if (folder === undefined) return unavailable("The schedule has archived nothing yet");
  const archive = exactNameOf(folder);
  const { namespace } = cluster;
  const exec = { verb: "create", type: POD, subresource: "exec", namespace };
  const refusal = await findDenial(may, exec);
  if (refusal !== null) return unavailable(`${refusal}, which is needed to read the archive`);
  const archiver = archiverName(schedule.metadata.name);
  const location = locationOf(spec);
  const log = `ensemble backup log '${location}' --ensemble ${archive} --deleted`;
  const inPod = withContext(`kubectl exec -n ${namespace} deploy/${archiver}`, cluster.flags);
  return {
    read: (path, when, signal) => {
      const args = ["backup", "export", `--ensemble=${archive}`, ...exportOptions(when)];
      return withConsoleErrors(
        runExport(cluster, archiver, [...args, "--", location, path], signal),
      );
    },
    findDeletions: { unknown: `To list deletions: ${inPod} -- ${log}` },
  };
}

function exportOptions(when: RecoveryTargetInput): string[] {
  if (when.kind === "latest") return [];
  if (when.kind === "time") return [`--time=${new Date(when.timeMs).toISOString()}`];
  return [`--${when.kind}=${when.zxid}`];
}

async function runExport(
  cluster: Cluster,
  archiver: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<Subtree> {
  const pods = await cluster.list(POD, backupLabels(archiver));
  const name = pods.find(isRunning)?.metadata.name;
  if (name === undefined) {
    throw new ConsoleError("failed", `The ${archiver} pod is not running. ${FIX}`);
  }
  const place = { pod: name, container: BACKUP_CONTAINER };
  const { stdout, stderr, result, close } = await execInPod(cluster, place, ["ensemble", ...args]);
  signal.addEventListener("abort", close);
  try {
    signal.throwIfAborted();
    const parser = new SubtreeParser(archiver);
    for await (const line of createInterface(stdout)) parser.push(line);
    if (result.isSuccess) return parser.end();
    // Lines of progress may precede the error.
    const reason = /^ensemble: (.*)/msu.exec(await readAnswer(stderr))?.[1]?.trim() ?? "";
    throw new ConsoleError("failed", reason || `The export in ${name} exited prematurely`);
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

function isRunning({ metadata, status }: KubeObject): boolean {
  const { phase } = (status ?? {}) as { readonly phase?: string };
  return phase === "Running" && metadata["deletionTimestamp"] === undefined;
}
