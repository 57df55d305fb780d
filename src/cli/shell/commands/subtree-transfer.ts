/** The parts that `cp` and `mv` share: reading the source, and planning its copy at the target. */
import { EnsembleError } from "../../../base/index.ts";
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { SubtreeError, readSubtree, type ReadSubtreeOptions } from "../../../subtree/index.ts";
import type { ImportOptions, ImportPlan, LiveSubtree } from "../../../subtree/index.ts";
import { parentPath, isZooKeeperPath } from "../../../wire/index.ts";
import type { ShellContext } from "../shell-context.ts";

export interface Transfer {
  readonly source: string;
  readonly target: string;
  /** Whether sequential children of the copies continue the numbers of the originals. */
  readonly keepsCounters: boolean;
  readonly allowsInconsistent: boolean;
  /** Whether to copy open ACLs to znodes that `ensemble.acl.inherit` protects. */
  readonly allowsOpen: boolean;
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

/**
 * Plans the creation of a subtree at a target that does not exist.
 *
 * @param compare makes the plan, by the rules of an import.
 * @throws ZkError, EnsembleError, SubtreeError
 */
export async function planTarget(
  client: EnsembleClient,
  action: Action,
  { target: path }: Transfer,
  compare: () => Promise<ImportPlan>,
): Promise<ImportPlan> {
  const refusal = `Cannot ${action} to '${path}'`;
  if (isZooKeeperPath(client.chroot + path)) {
    throw new EnsembleError("refused", `${refusal}: the path is reserved`);
  }
  const reason = "the node exists already; the target is the new node's own path";
  const taken = (): ZkError => ZkError.because("nodeExists", `${action} to`, { path, reason });
  if ((await client.exists(path)) !== null) throw taken();
  // A parent that this client may not read can still allow children.
  if ((await client.exists(parentPath(path)).catch(() => undefined)) === null) {
    throw ZkError.withCode("noNode", `${action} to`, { path });
  }
  const plan = await compare().catch((cause: unknown) => {
    if (!(cause instanceof SubtreeError) || cause.code !== "too-far") throw cause;
    const problem = "a sequence counter is too high; --no-counters resets it";
    throw new EnsembleError("refused", `${refusal}: ${problem}`, { cause });
  });
  if (plan.changed + plan.unchanged > 0) throw taken();
  return plan;
}

export function optionsOf({ target, keepsCounters, allowsOpen }: Transfer): ImportOptions {
  return { root: target, deletesExtra: false, keepsCounters, allowsOpen };
}
