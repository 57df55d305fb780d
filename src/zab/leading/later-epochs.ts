/**
 * How a leader in service treats a server that has promised a later epoch to a leader that never
 * got into service. That server can join only in an epoch that is higher still. The leader steps
 * down to bring about such an epoch, but only if its own history is ahead of anything that the
 * server may bring into the election. Decision 0010 explains why this loses nothing.
 */
import { PacketType, encodeLeaderInfo, makeZxid, zxidEpoch } from "../../wire/index.ts";
import type { LearnerHistory } from "../../wire/index.ts";
import { reportedStanding } from "../branches/naming.ts";
import { acceptEpoch, type PeerContext } from "../peer-context.ts";
import type { Learner } from "./learner-table.ts";

/**
 * How far above its own epoch, or that of a restore, a leader in service may push the next one.
 * Each epoch in between was a failed election, so a real gap is small. And servers that were away
 * must still believe the new epoch.
 */
const RENEWAL_JUMP_MAX = 2 ** 16;

/** The leader in service. */
export interface LeaderState {
  readonly epoch: number;
  /** The newest transaction that the leader has proposed. */
  readonly newestZxid: bigint;
}

/**
 * Decides whether a leader in service steps down for a server that has accepted the later epoch
 * `acceptedEpoch`. If it returns true, this server has begun to accept that epoch too. Any next
 * leader that is elected with its help then chooses a higher one.
 */
export function stepsDownFor(
  context: PeerContext,
  { epoch, newestZxid }: LeaderState,
  learner: Learner,
  acceptedEpoch: number,
): boolean {
  const { nowMs, timing, renewals, configs } = context;
  const { sid, isIncomplete, history } = learner;
  const jump = acceptedEpoch - Math.max(epoch, context.epochFloor());
  if (!configs.isMember(sid) || jump > RENEWAL_JUMP_MAX) return false;
  // Elections ignore servers with an incomplete disk.
  if (!isIncomplete && !isCovered(history, epoch, newestZxid)) return false;
  if (!renewals.take(nowMs, timing.tickMs)) return false;
  acceptEpoch(context, acceptedEpoch);
  return true;
}

/**
 * Whether nobody can win an election with this history against the followers of the leader of
 * `epoch`. All transactions of that epoch are the leader's own. A transaction that it has not
 * proposed therefore belongs to a history unknown to it.
 */
function isCovered(
  history: LearnerHistory | undefined,
  epoch: number,
  newestZxid: bigint,
): boolean {
  if (history === undefined) return false;
  const { currentEpoch, lastZxid } = history;
  const isSound = lastZxid >= 0n && zxidEpoch(lastZxid) <= currentEpoch;
  return isSound && (currentEpoch < epoch || (currentEpoch === epoch && lastZxid <= newestZxid));
}

/**
 * Sends a learner the epoch that keeps it out, as ZooKeeper leaders do. The learner then closes the
 * link itself.
 */
export function showEpoch(context: PeerContext, { link }: Learner, epoch: number): void {
  const ensembleId = context.volume.record.ensembleId ?? undefined;
  const body = encodeLeaderInfo({ ensembleId, ...reportedStanding(context) });
  context.outbox.send(link, PacketType.leaderInfo, makeZxid(epoch, 0), body);
}
