/** Copies a node or a subtree with its data, ACLs and counters. It never overwrites a node. */
import { formatCount } from "../../../base/index.ts";
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { KINDS_UNKNOWN, SubtreeError, importSubtree } from "../../../subtree/index.ts";
import { compareSubtree, describeCaveats } from "../../../subtree/index.ts";
import type { Subtree } from "../../../subtree/index.ts";
import { withLastWords } from "../../../system/process/last-words.ts";
import type { ShellContext } from "../shell-context.ts";
import { stoppable } from "../stoppable.ts";
import { optionsOf, planTarget, readSource } from "./subtree-transfer.ts";
import type { Transfer } from "./subtree-transfer.ts";

/** Reads the nodes to copy, and reports what the copy will lack. */
export async function readOriginal(
  context: ShellContext,
  { source: path, allowsInconsistent }: Transfer,
  isRecursive: boolean,
): Promise<Subtree> {
  const { client, session, deps, remark } = context;
  const isRootOnly = !isRecursive;
  const found = await readSource(context, "copy", path, { allowsInconsistent, isRootOnly });
  const { ephemeralCount, isConsistent, hasKinds } = found;
  if (isRootOnly && ((await client.exists(path))?.numChildren ?? 0) > 0) {
    remark(`The children of ${path} are left out; -r copies them`);
  }
  if (ephemeralCount > 0) remark(`Ephemeral nodes left out: ${formatCount(ephemeralCount)}`);
  if (!isConsistent) remark(`${path} keeps changing, so the copy is not a consistent snapshot`);
  if (!hasKinds) remark(`warning: ${KINDS_UNKNOWN}`);
  return { path, source: session.servers, timeMs: deps.clock.wallMs(), ...found };
}

/**
 * Creates the copy on the servers of `client`.
 *
 * @param servers names them, unless they are the shell's.
 */
export async function writeCopy(
  context: ShellContext,
  { client, servers }: { readonly client: EnsembleClient; readonly servers: string | undefined },
  transfer: Transfer,
  subtree: Subtree,
): Promise<void> {
  const { progress, remark, isSingle, isScript } = context;
  const { target, dryRun } = transfer;
  const call = { client, subtree, options: optionsOf(transfer) };
  const compare = () => compareSubtree({ ...call, onProgress: () => undefined });
  const plan = await planTarget(client, "copy", transfer, compare);
  for (const caveat of describeCaveats(plan, "add --allow-open")) remark(`warning: ${caveat}`);
  if (dryRun) return;
  const showProgress = progress.of(`cp ${target}`);
  let hasBegun = false;
  const onProgress = (done: number, total: number): void => {
    hasBegun ||= done > 0;
    showProgress(done, total);
  };
  // On the shell's own servers, that path may be the original.
  const advice = `'deleteall ${target}'${servers === undefined ? "" : ` on ${servers}`} removes it`;
  const stopped = (): void => remark(`Stopped: the copy may be incomplete; ${advice}`);
  const write = (): Promise<void> =>
    stoppable(context, (signal) => importSubtree({ ...call, onProgress, signal }, plan));
  try {
    await (isSingle || isScript ? withLastWords(stopped, write) : write());
  } catch (error) {
    if (hasBegun) remark(`The copy is incomplete; ${advice}`);
    throw explain(error, target);
  }
}

/** Of an import's advice, only that about the servers' settings fits a copy, which has no file. */
function explain(error: unknown, target: string): unknown {
  const cause = error instanceof SubtreeError ? error.cause : error;
  if (!(cause instanceof ZkError)) return error;
  const options = { path: cause.path ?? target, cause };
  const isUnsupported = error instanceof SubtreeError && error.code === "unsupported";
  if (!isUnsupported || cause.code === "invalidAcl")
    return ZkError.withCode(cause.code, "copy to", options);
  const reason = error.problem.replace(/^Cannot import '.*?': /u, "");
  return ZkError.because(cause.code, "copy to", { ...options, reason });
}
