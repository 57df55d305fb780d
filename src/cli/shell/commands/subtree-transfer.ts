/** The parts that `cp` and `mv` share: reading the source, and planning its copy at the target. */
import { EnsembleError } from "../../../base/index.ts";
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { ImportPlanner, SubtreeError, readSubtree } from "../../../subtree/index.ts";
import type {
  ImportPlan,
  LiveSubtree,
  NodeList,
  ReadSubtreeOptions,
} from "../../../subtree/index.ts";
import { parentPath, isZooKeeperPath } from "../../../wire/index.ts";
import type { ShellContext } from "../shell-context.ts";

/** The most numbers to skip for one counter of sequential children. */
export const RAISE_MAX = 1_000_000;

export interface Transfer {
  readonly source: string;
  readonly target: string;
  /** Whether sequential children of the copies continue the numbers of the originals. */
  readonly keepsCounters: boolean;
  readonly allowsInconsistent: boolean;
  readonly dryRun: boolean;
}

type Action = "copy" | "move";

/** Reads a subtree with its ACLs. @throws ZkError `noNode` or `noAuth` */
export async function readSource(
  { client, progress }: ShellContext,
  action: Action,
  path: string,
  options: Omit<ReadSubtreeOptions, "onProgress">,
): Promise<LiveSubtree> {
  if (isZooKeeperPath(client.chroot + path)) {
    throw new EnsembleError("refused", `Cannot ${action} '${path}': the path is reserved`);
  }
  const onProgress = progress.of(`Nodes read in ${path}`);
  const found = await readSubtree(client, path, { ...options, onProgress }).catch(
    (error: unknown) => {
      if (error instanceof SubtreeError && error.code === "conflict") {
        throw new EnsembleError("conditionNotMet", error.message);
      }
      const cause = error instanceof SubtreeError ? error.cause : undefined;
      throw cause instanceof ZkError ? cannotRead(action, cause.path ?? path) : error;
    },
  );
  if (found.nodes.length === 0) throw ZkError.withCode("noNode", action, { path });
  return found;
}

function cannotRead(action: Action, path: string): ZkError {
  const reason = "reading it with its ACL needs the permissions r and a";
  return ZkError.because("noAuth", action, { path, reason });
}

/** Plans the creation of `nodes` at a target that does not exist. @throws ZkError, EnsembleError */
export async function planTarget(
  client: EnsembleClient,
  action: Action,
  { target: path, keepsCounters }: Transfer,
  nodes: NodeList,
): Promise<ImportPlan> {
  const refusal = `Cannot ${action} to '${path}'`;
  if (isZooKeeperPath(client.chroot + path)) {
    throw new EnsembleError("refused", `${refusal}: the path is reserved`);
  }
  if ((await client.exists(path)) !== null) {
    const reason = "the node exists already; the target is the new node's own path";
    throw ZkError.because("nodeExists", `${action} to`, { path, reason });
  }
  // A parent that this client may not read can still allow children.
  if ((await client.exists(parentPath(path)).catch(() => undefined)) === null) {
    throw ZkError.withCode("noNode", `${action} to`, { path });
  }
  const options = { root: path, deletesExtra: false, keepsCounters, raiseMax: RAISE_MAX };
  try {
    return await new ImportPlanner(nodes, options).plan();
  } catch (cause) {
    if (!(cause instanceof SubtreeError) || cause.code !== "too-far") throw cause;
    const problem = "a sequence counter is too high; --no-counters resets it";
    throw new EnsembleError("refused", `${refusal}: ${problem}`, { cause });
  }
}
