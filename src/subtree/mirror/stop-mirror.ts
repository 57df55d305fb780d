/** Stops all processes of a mirror, and finds out whether they have left the target usable. */
import { walkAll } from "../../client/walk-subtree.ts";
import { childrenOf, orNull, pauseBeforeRetry } from "../../recipes/index.ts";
import { isInterim } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { MirrorError, interimAclsError, listLines } from "./mirror-error.ts";
import type { Side } from "./mirror-options.ts";
import { describeProblem, isReserved, type Progress } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";

/** Longer than a graceful stop, and than the default session of a process that was killed. */
const WAIT_SECONDS = 30;
const POLL_MS = 100;

/**
 * Resolves when no process writes any more, no copy has an interim ACL, and none is missing.
 *
 * @param onSearch is called if that takes a search of the target.
 * @throws MirrorError `unfinished` or `conflict`. The mirror is stopped even then.
 */
export async function stopMirror(
  target: Side,
  state: StoredState,
  onSearch: () => void,
): Promise<void> {
  await state.setStopped(true);
  const limit = AbortSignal.timeout(WAIT_SECONDS * 1000);
  while ((await childrenOf(state.client, state.pathOf("lock"), {})).length > 0) {
    if (limit.aborted) {
      const what = `The mirror into '${target.root}' is stopped, but a process holds its lock`;
      const advice = "It may have left interim ACLs. Run this command again";
      throw new MirrorError("unfinished", `${what} after ${WAIT_SECONDS} s.\n${advice}`);
    }
    await pauseBeforeRetry(limit, POLL_MS);
  }
  const [stop, progress] = await Promise.all([state.read("switch"), state.read("progress")]);
  const { caughtUpMs, problemCount } = progress.value;
  // The switch fences all other writes of the progress, so this one comes from the clean-up. A
  // znode with a problem may still have the interim ACL of another process.
  const isConfirmed = progress.stat.mzxid > stop.stat.mzxid && problemCount === 0;
  if (!isConfirmed) {
    onSearch();
    const subpaths = await findInterimAcls(target);
    if (subpaths.length > 0) throw interimAclsError(target.root, subpaths);
  }
  if (caughtUpMs === null || problemCount > 0) {
    throw incompleteCopyError(target.root, progress.value);
  }
}

function incompleteCopyError(root: string, progress: Progress): MirrorError {
  const { caughtUpMs, problemCount, problems } = progress;
  const reason = caughtUpMs === null ? "it has never caught up" : "some znodes are not copied";
  const lines = [
    `The mirror into '${root}' is stopped, but the copy is incomplete: ${reason}`,
    ...listLines(problems.map(describeProblem), problemCount),
    "Fail over only if you accept that. To complete the copy, run 'ensemble mirror resume'",
  ];
  return new MirrorError("conflict", lines.join("\n"));
}

async function findInterimAcls({ client, root }: Side): Promise<string[]> {
  const found: string[] = [];
  const visit = async (subpath: string): Promise<string[]> => {
    const path = pathAt(root, subpath);
    const node = isReserved(path) ? null : await orNull(client.getAcl(path), "noNode", "noAuth");
    if (node === null) return [];
    if (isInterim(node.acl)) found.push(subpath);
    if (node.stat.numChildren === 0) return [];
    const names = await orNull(childrenOf(client, path, {}), "noAuth");
    return (names ?? []).map((name) => `${subpath}/${name}`);
  };
  await walkAll([""], visit, { order: "depthFirst" });
  return found;
}
