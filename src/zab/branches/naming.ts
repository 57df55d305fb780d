/**
 * The name of a history, and the branch that makes it binding (decision 0032). A leader whose disk
 * has no name gives one, and learners adopt their leader's before they enter its epoch. Once a
 * quorum has done so, the name is settled.
 *
 * Invariant: a server has settled the name before it logs a proposal that it may acknowledge. So
 * every quorum has a server with the settled name, if anything was committed under it.
 */
import { EPOCHS_MAX, epochsUpTo, joinReplaces, newOrigin, withState } from "../../wire/index.ts";
import type { Branch, Standing, VolumeRecord } from "../../wire/index.ts";
import type { Learner } from "../leading/learner-table.ts";
import { acceptEpoch, discardHistory, isSoleVoter, type PeerContext } from "../peer-context.ts";
import { resolveAdoption } from "../volume.ts";

/** Returns this server's history, as others see it. */
export function standingOf(context: PeerContext): Standing {
  const { volume, currentEpoch, history } = context;
  const { record, epochs, committedZxid } = volume;
  const { historyId, givesWay = false } = record;
  const branch = record.branch && { ...record.branch, before: undefined };
  const ancestry = {
    epochs,
    writeZxid: volume.isComplete && !givesWay ? volume.writeZxid : undefined,
  };
  return { historyId, branch, currentEpoch, lastZxid: history.last, committedZxid, ancestry };
}

/** Adds a leader's new epoch to its ancestry. A process leads each epoch only once. */
export function tagEpoch(context: PeerContext, epoch: number): void {
  const tag = context.newHistoryId?.slice(0, 8);
  const after = context.history.last;
  if (tag === undefined) return;
  const { volume } = context;
  volume.epochs = [...epochsUpTo(volume, after), { epoch, tag, after }].slice(-EPOCHS_MAX);
}

/** Returns the field for a vote or a handshake. A peer that cannot name a history sends none. */
export function reportedStanding(context: PeerContext): { readonly standing?: Standing } {
  return context.newHistoryId === undefined ? {} : { standing: standingOf(context) };
}

/**
 * Names the history of a leader, before any learner hears of it.
 *
 * @param quorum the mask of the voters that choose its epoch.
 * @param voters what the other voters of its quorum reported about their histories.
 */
export function nameHistory(
  context: PeerContext,
  quorum: number,
  voters: ReadonlyMap<bigint, Standing>,
): void {
  const { newHistoryId, sid } = context;
  const volume = context.volume.record;
  const reported = [...voters.values()];
  if (reported.some((one) => hasEndedConsent(volume, one))) endConsent(context);
  if (newHistoryId === undefined || volume.branch?.isSettled === true) return;
  const historyId = volume.historyId ?? newHistoryId;
  const origin = newOrigin(volume);
  const named = reported.find(({ branch }) => branch?.isSettled === true);
  if (origin !== undefined) {
    const others = reported.flatMap((one) => newOrigin(one)?.replaces ?? []);
    const empty = [...voters].flatMap(([one, { lastZxid }]) => (lastZxid <= 0n ? one : []));
    const restored = empty.reduce((all, one) => all & ~context.voters.bit(one), quorum);
    // Only a restored majority authorises data loss. Empty disks do not count towards it.
    const isConsent = context.voters.isQuorum(restored, "epoch");
    const replaces = isConsent ? joinReplaces(...others, ...origin.replaces) : [];
    const joined = { ...origin, replaces };
    const branch = { ...volume.branch, isSettled: false, origin: joined };
    context.volume.save({ historyId, branch });
  } else if (named?.branch !== undefined) {
    // This server got the history from a leader that sends no branch record.
    context.volume.save({ historyId: named.historyId, branch: shared(named.branch) });
  } else {
    const mask = [sid, ...voters.keys()].reduce((all, one) => all | context.voters.bit(one), 0);
    // Servers that store no branch could later elect a leader that gives another name.
    const isBinding = context.voters.isQuorum(mask, "epoch");
    const branch = volume.branch ?? (isBinding ? { isSettled: false } : undefined);
    if (historyId === volume.historyId && branch === volume.branch) return;
    context.volume.save({ historyId, branch });
  }
}

/** Adopts the name and the branch of a leader, with its history. */
export function adoptHistory(
  context: PeerContext,
  { historyId: theirs, branch: theirBranch }: Pick<Standing, "historyId" | "branch">,
): void {
  if (hasEndedConsent(context.volume.record, { historyId: theirs, branch: theirBranch }))
    endConsent(context);
  const { historyId: own, branch: ownBranch } = context.volume.record;
  const historyId = theirs ?? own;
  const isKept = historyId === own && ownBranch?.isSettled === true;
  if (isKept && ownBranch.isAlone !== true) return;
  const taken = isKept ? ownBranch : theirBranch;
  if (historyId === own && taken === undefined && ownBranch === undefined) return;
  context.volume.save({ historyId, branch: taken && shared(taken) });
}

/**
 * Revokes the consent to discard the replaced histories once all members have the leader's. A disk
 * that shows up later with one of them may hold writes whose loss nobody accepted.
 */
export function noteJoined(context: PeerContext, learners: Iterable<Learner>): void {
  if (!context.volume.record.branch?.origin?.replaces.length) return;
  const joined = [...learners].flatMap(({ stage, sid }) => (stage === "synced" ? sid : []));
  const { voters, observers } = context.configs.active;
  const isThere = (sid: bigint): boolean => sid === context.sid || joined.includes(sid);
  if ([...voters, ...observers].every(isThere)) endConsent(context);
}

function endConsent(context: PeerContext): void {
  const { branch } = context.volume.record;
  if (branch?.isSettled !== true || !branch.origin?.replaces.length) return;
  context.volume.save({ branch: { ...branch, origin: { ...branch.origin, replaces: [] } } });
}

function hasEndedConsent(
  own: VolumeRecord,
  other: Pick<Standing, "historyId" | "branch">,
): boolean {
  return other.historyId === own.historyId && other.branch?.origin?.replaces.length === 0;
}

/** Drops the name of a disk without transactions, before it gets those of another history. */
export function forgetOtherName(context: PeerContext, theirs: string | undefined): void {
  const { branch, historyId } = context.volume.record;
  if (context.history.last > 0n || branch === undefined || historyId === theirs) return;
  context.volume.save({ historyId: undefined, branch: undefined });
}

/** Settles the name, because a quorum has stored it. Cheap if there is nothing to do. */
export function settleHistory(context: PeerContext): void {
  const { branch, givesWay } = context.volume.record;
  const isShared = branch?.isAlone === true && !isSoleVoter(context);
  if (branch?.isSettled !== false && !isShared && givesWay !== true) return;
  const settled = branch && { ...(isShared ? shared(branch) : branch), isSettled: true };
  context.volume.save({ branch: settled, givesWay: undefined });
}

/**
 * Joins a branch whose first quorum has formed without this server, which has no vote till then.
 */
export function joinLate(context: PeerContext, { historyId, branch }: Standing): void {
  context.volume.joinLate({ historyId, branch: branch && shared(branch) });
}

/** Sets the history aside to resynchronise from a leader. An administrator accepted the loss. */
export function yieldHistory(context: PeerContext, reason = "'ensemble rejoin' was run"): void {
  discardHistory(context, reason);
  // An incomplete disk need not keep its accepted epoch, and a ZooKeeper leader would never exceed
  // the epoch of a restore.
  context.shownEpoch = Math.max(context.shownEpoch, context.acceptedEpoch);
  context.acceptedEpoch = 0;
  acceptEpoch(context, 0);
  context.volume.save({ historyId: undefined, branch: undefined, givesWay: undefined });
  context.rejection = undefined;
}

/**
 * Returns the record of a survivor that goes on as the only voter, from `zxid` in a new `epoch`.
 */
export function recoveredVolume(
  record: VolumeRecord,
  { name, zxid, epoch }: { readonly name: string; readonly zxid: bigint; readonly epoch: number },
): VolumeRecord {
  const volume = resolveAdoption(record, zxid);
  const { historyId: history = null, branch: { origin: former, before } = {} } = volume;
  // The other voters are on the history that this server had with them.
  const replaces = joinReplaces(...(former?.replaces ?? []), before?.historyId, history);
  const origin = { cause: "recovery", history, zxid, epoch, key: name, replaces } as const;
  const branch = { isSettled: true, isAlone: true, origin };
  const whole = { ...withState(volume, "complete"), committedZxid: undefined };
  return { ...whole, historyId: name, branch, givesWay: undefined };
}

function shared({ isSettled, origin }: Branch): Branch {
  return { isSettled, origin };
}
