/**
 * Lock acquisition. Each contender creates an ephemeral sequential node, and watches a predecessor.
 * A contender that gives up deletes its node.
 */
import { ZkError, createMarked, deleteForSure } from "../../client/index.ts";
import type { CreatedNode, EnsembleClient, NodeData } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { signalOf } from "../checks.ts";
import { Hold } from "../hold.ts";
import { childrenOf, watchIfExists } from "../nodes.ts";
import { inAnySession, isRenewal, requestOptions, withRetry, pauseBeforeRetry } from "../retry.ts";
import { untilWoken } from "../wake-up.ts";
import { layoutProblem, predecessor, type Layout } from "./lock-layouts.ts";
import { refuseRivals } from "./rivals.ts";

/** Where and how to contend. */
export interface Contest {
  readonly client: EnsembleClient;
  /** The node whose children are the contenders; created when it is missing. */
  readonly path: string;
  readonly data: NodeData;
  readonly layout: Layout;
}

/** Options of waiting for a hold. */
export interface AcquireOptions {
  /**
   * Cancels the wait. In `run` and in loops it also aborts the work's signal, except that `run`
   * applies `AbortSignal.timeout(ms)` only to the wait.
   *
   * @default no timeout
   */
  readonly signal?: AbortSignal;
}

/**
 * Waits for one's turn, through outages and lost sessions of any number.
 *
 * @throws the signal's reason.
 */
export async function contend(contest: Contest, options: AcquireOptions): Promise<Hold> {
  const signal = signalOf("wait for a hold", options);
  for (;;) {
    const outcome = await enter(contest, signal, true);
    if (typeof outcome !== "string") return outcome;
  }
}

/** Returns a hold if nobody is in the way; otherwise null. Waits only for a server. */
export async function tryToHold(contest: Contest, options: AcquireOptions): Promise<Hold | null> {
  const signal = signalOf("try for a hold", options);
  for (;;) {
    const outcome = await enter(contest, signal, false);
    if (typeof outcome !== "string") return outcome;
    if (outcome === "taken") return null;
  }
}

/** Makes one attempt. "lost": the contender's node is gone; "taken": it would have to wait. */
async function enter(
  contest: Contest,
  signal: AbortSignal | undefined,
  mayWait: boolean,
): Promise<Hold | "lost" | "taken"> {
  // The first use of the signal starts lease confirmation, which must precede the create.
  if (contest.client.sessionSignal.aborted) await pauseBeforeRetry(signal);
  const node = await createContender(contest, signal);
  if (node === null) return "lost";
  let outcome: Hold | "lost" | "taken" = "lost";
  try {
    outcome = await untilTurn(contest, node, signal, mayWait);
    return outcome;
  } finally {
    // Requests are carried out in order: a later contender of this client comes after it.
    if (typeof outcome === "string") void deleteForSure(contest.client, node.path);
  }
}

/** Returns null when the session has ended meanwhile. */
async function createContender(
  { client, path, layout, data }: Contest,
  signal: AbortSignal | undefined,
): Promise<CreatedNode | null> {
  const { parents } = layout;
  const options = { mode: "ephemeralSequential", parents, ...requestOptions(signal) } as const;
  return withRetry(signal, async () => {
    try {
      return await createMarked(client, { parent: path, ...layout.newName() }, data, options);
    } catch (error) {
      if (isRenewal(client, error)) return null;
      throw error;
    }
  });
}

async function untilTurn(
  { client, path, layout }: Contest,
  node: CreatedNode,
  signal: AbortSignal | undefined,
  mayWait: boolean,
): Promise<Hold | "lost" | "taken"> {
  const own = node.path.slice(node.path.lastIndexOf("/") + 1);
  for (;;) {
    const list = (): Promise<readonly string[]> => childrenOf(client, path, requestOptions(signal));
    const children = await inAnySession(client, signal, list);
    if (!children.includes(own) || !Hold.isOfSession(client, node)) return "lost";
    const reason = layoutProblem(layout, children);
    if (reason !== null) throw ZkError.because("badArguments", "contend for", { path, reason });
    await refuseRivals("lock", "contend for", { client, path, children, signal });
    const before = predecessor(layout, own, children);
    if (before === null) {
      const hold = Hold.of(client, node);
      if (hold !== null) return hold;
      await pauseBeforeRetry(signal);
    } else if (mayWait) {
      const other = joinPath(path, before);
      await untilWoken(client, [other], signal, (watch) => watchIfExists(client, other, watch));
    } else {
      return "taken";
    }
  }
}
