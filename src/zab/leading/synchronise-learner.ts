/**
 * Sends a learner what it needs to reach the history of this server: the committed part (as
 * `sync-plan.ts` chooses), the proposals in flight if the learner logs them, and NEWLEADER. From
 * the same step on the learner gets everything that follows, so that it misses nothing. Before that
 * it may have to wait for the result of a log lookup, and for its turn. The driver streams a
 * snapshot or a long DIFF; that step then comes when the learner has caught up.
 */
import { assert } from "../../base/index.ts";
import { PacketType, formatHex, makeZxid, zxidCounter, type Run } from "../../wire/index.ts";
import { follows } from "../history.ts";
import type { Membership } from "../membership.ts";
import type { PeerContext } from "../peer-context.ts";
import { giveKey } from "../session-key.ts";
import type { LearnerParts } from "./leader-parts.ts";
import { noteReached, type Learner } from "./learner-table.ts";
import { isWorthLookup, planLogSync, planSync, type SyncPlan } from "./sync-plan.ts";

const packetKind = { diff: PacketType.diff, trunc: PacketType.trunc, snap: PacketType.snap };

/** The data that a learner gets besides the history. */
export interface InitialState {
  readonly epoch: number;
  /** The configuration that the learner puts in force with UPTODATE. */
  readonly config: Membership;
  /** Returns the proposals in flight, for a learner that has to log them. */
  readonly proposals: (learner: Learner) => readonly Run[];
}

/** Starts to synchronise a learner unless it has to wait. Call again until it has started. */
export function synchroniseLearner(
  learner: Learner,
  parts: LearnerParts,
  state: InitialState,
): void {
  assert(learner.stage === "acked-epoch", "a learner gets history once, after it took the epoch");
  const { context, pacing } = parts;
  const plan = planFor(learner, context);
  if (plan === undefined) return;
  const method = plan.kind === "snap" ? "snap" : "diff";
  if (pacing.mustWait(learner, method)) return;
  learner.method = method;
  learner.stage = "syncing";
  learner.heardAtMs = context.nowMs;
  learner.isCatchingUp = plan.streamAfter !== undefined;
  giveKey(context, learner);
  sendHistory(learner, plan, context);
  if (!learner.isCatchingUp) sendNewLeader(learner, parts, state);
}

/** Takes over from the driver, which has sent all runs that were handed out to it. */
export function endCatchUp(learner: Learner, parts: LearnerParts, state: InitialState): void {
  const { outbox } = parts.context;
  assert(learner.isCatchingUp, "only a stream that has begun ends");
  learner.isCatchingUp = false;
  giveKey(parts.context, learner);
  for (const run of outbox.pending.deliver) outbox.sendRun([learner.link], PacketType.diffRun, run);
  sendNewLeader(learner, parts, state);
}

function sendNewLeader(
  learner: Learner,
  { context, learners }: LearnerParts,
  { epoch, config, proposals }: InitialState,
): void {
  const { outbox } = context;
  learner.lastZxid = context.history.last;
  for (const run of proposals(learner)) outbox.sendRun([learner.link], PacketType.proposeRun, run);
  learners.startForwarding(learner);
  const text = Buffer.from(config.text, "utf8");
  outbox.send(learner.link, PacketType.newLeader, makeZxid(epoch, 0), text);
}

/**
 * Handles an ACK of the start of an epoch. Returns whether it acknowledges NEWLEADER: the learner
 * then has everything that it was sent. The ACK of UPTODATE follows, and adds nothing.
 */
export function endSynchronisation(learner: Learner, { pacing }: LearnerParts): boolean {
  if (learner.stage !== "syncing" || learner.isCatchingUp) return false;
  learner.stage = "acked-new-leader";
  pacing.hasCaughtUp(learner.sid);
  noteReached(learner, learner.lastZxid);
  return true;
}

/** Returns undefined until the result of the log lookup is known. */
function planFor(learner: Learner, context: PeerContext): SyncPlan | undefined {
  const { history, outbox, learnerLimits } = context;
  const { lastZxid, logPlace, link, wantsLog } = learner;
  if (logPlace === "asked") return undefined;
  const wantsSnapshot = zxidCounter(lastZxid) === 0 && lastZxid > history.last;
  if (wantsSnapshot) return planSync(history, lastZxid);
  // A snapshot would hide the loss of committed transactions. Send TRUNC, which the learner
  // rejects.
  const committed = learner.standing?.committedZxid ?? -1n;
  const shared = typeof logPlace === "object" ? logPlace?.position : history.before(lastZxid + 1n);
  if (shared !== undefined && shared < committed) return { kind: "trunc", zxid: shared, runs: [] };
  if (!isWorthLookup(history, lastZxid) || logPlace === null)
    return planSync(history, lastZxid, learnerLimits.queuedBytesMax, committed);
  if (logPlace !== "none") return planLogSync(history, lastZxid, logPlace, committed);
  learner.logPlace = "asked";
  outbox.pending.lookups.push({ link, zxid: lastZxid, isAnySize: wantsLog, committed });
  return undefined;
}

function sendHistory(learner: Learner, plan: SyncPlan, context: PeerContext): void {
  const { outbox, logger, history } = context;
  const { kind, zxid, streamAfter } = plan;
  const first = plan.runs[0]?.first;
  const last = plan.runs.at(-1)?.last;
  if (first !== undefined) {
    const start = kind === "diff" ? learner.lastZxid : zxid;
    assert(follows(start, first), "a DIFF begins where the learner's log ends");
    assert(last === history.last, "a DIFF reaches the end of the history");
  }
  const isFromLog = streamAfter !== undefined && streamAfter < history.oldest;
  logger.info("Synchronising learner", {
    learner: learner.sid,
    method: kind,
    learnerZxid: formatHex(learner.lastZxid),
    zxid: formatHex(zxid),
    transactions: plan.runs.reduce((sum, { count }) => sum + count, 0),
    ...(isFromLog ? { fromLogUpTo: formatHex(history.oldest) } : {}),
  });
  outbox.pending.sends.push({
    links: [learner.link],
    packet: { type: packetKind[kind], zxid, data: null, authInfo: null },
    streamAfter,
  });
  for (const run of plan.runs) outbox.sendRun([learner.link], PacketType.diffRun, run);
}
