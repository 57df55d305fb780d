/**
 * Reads an archive by running `ensemble backup export` and `blame` in the archiver's pod. That pod
 * has the volume or the keys of the bucket, so the console needs neither.
 */
import { createInterface } from "node:readline";
import { exactNameOf, formatSpan, type RecentDeletions } from "../../backup/index.ts";
import type { Clock } from "../../base/index.ts";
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
import { SubtreeParser } from "../../subtree/index.ts";
import { readAnswer } from "../../system/index.ts";
import type { RecoveryTargetInput } from "../api/backups.ts";
import type { Backups, SourceSubtree } from "../backups/backups.ts";
import { listDeletions } from "../backups/list-deletions.ts";
import { ConsoleError } from "../console-error.ts";
import { parseBlame } from "./blame-output.ts";
import { withConsoleErrors } from "./cluster-context.ts";
import { findDenial, type AccessCheck } from "./permissions.ts";

const FIX = "Use 'kubectl ensemble restore' for a full restore";

/** Returns the abilities that need the archive's content. */
export async function reachArchive(
  { cluster }: ClusterEnsemble,
  { store, schedule }: { readonly store: KubeObject; readonly schedule: KubeObject | undefined },
  may: AccessCheck,
  clock: Clock,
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
  const run = <Result>(command: PodCommand<Result>, signal: AbortSignal): Promise<Result> =>
    withConsoleErrors(runInPod(cluster, archiver, command, signal));
  return {
    read: (path, when, signal) => {
      const options = [`--ensemble=${archive}`, ...exportOptions(when)];
      return run(exportCommand(["backup", "export", ...options, "--", location, path]), signal);
    },
    findDeletions: async ({ path, withinMs, limit }, signal) => {
      const since = new Date(clock.wallMs() - withinMs).toISOString();
      const filter = ["--undoable", `--since=${since}`, `--limit=${limit}`];
      const args = ["blame", "--json", `--ensemble=${archive}`, ...filter, "--", location, path];
      return listDeletions(await run(blameCommand(args), signal), "/");
    },
  };
}

interface PodCommand<Result> {
  readonly args: readonly string[];
  /** Takes a line of the output. */
  push(line: string): void;
  /** Returns null if the command has failed. */
  end(isSuccess: boolean, stderr: string): Result | null;
}

function exportCommand(args: readonly string[]): PodCommand<SourceSubtree> {
  const parser = new SubtreeParser("the archiver's export");
  return {
    args,
    push: (line) => parser.push(line),
    end: (isSuccess, stderr) => {
      const warnings = stderr.match(/(?<=^warning: ).*/gmu) ?? [];
      return isSuccess ? { ...parser.end(), warnings } : null;
    },
  };
}

/** `blame` exits with 1 if it finds nothing, so only its report shows success. */
function blameCommand(args: readonly string[]): PodCommand<RecentDeletions> {
  let report: RecentDeletions | null = null;
  return { args, push: (line) => void (report ??= parseBlame(line)), end: () => report };
}

function exportOptions(when: RecoveryTargetInput): string[] {
  if (when.kind === "latest") return [];
  if (when.kind === "time") return [`--time=${new Date(when.timeMs).toISOString()}`];
  if (when.kind === "deletion") {
    return [`--deletion=${formatSpan({ first: BigInt(when.zxid), last: BigInt(when.lastZxid) })}`];
  }
  return [`--${when.kind}=${when.zxid}`];
}

async function runInPod<Result>(
  cluster: Cluster,
  archiver: string,
  command: PodCommand<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const pods = await cluster.list(POD, backupLabels(archiver));
  const name = pods.find(isRunning)?.metadata.name;
  if (name === undefined) {
    throw new ConsoleError("failed", `The ${archiver} pod is not running. ${FIX}`);
  }
  const place = { pod: name, container: BACKUP_CONTAINER };
  const words = ["ensemble", ...command.args];
  const { stdout, stderr, result, close } = await execInPod(cluster, place, words);
  signal.addEventListener("abort", close);
  try {
    signal.throwIfAborted();
    for await (const line of createInterface(stdout)) command.push(line);
    const remarks = await readAnswer(stderr);
    const outcome = command.end(result.isSuccess, remarks);
    if (outcome !== null) return outcome;
    throw new ConsoleError("failed", explainFailure(name, remarks));
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

function explainFailure(pod: string, stderr: string): string {
  // Lines of progress may precede the error.
  const reason = /^ensemble: (.*)/msu.exec(stderr)?.[1]?.trim() ?? "";
  const option = /^unknown option '([^'=]*)/u.exec(reason)?.[1];
  if (option === undefined) return reason || `The command in ${pod} exited prematurely`;
  const cause = `The pod ${pod} runs an older release than the console, without ${option}`;
  return `${cause}. Retry after its upgrade, or restore to a point in time`;
}

function isRunning({ metadata, status }: KubeObject): boolean {
  const { phase } = (status ?? {}) as { readonly phase?: string };
  return phase === "Running" && metadata["deletionTimestamp"] === undefined;
}
