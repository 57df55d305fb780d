/**
 * Compares the histories of two servers by their branches (decision 0032). Epochs and zxids rank
 * the servers of one history; between two histories they mean nothing.
 */
import { contradicts, forkPoint, isTagged, isUnnamed, seeds } from "./ancestry.ts";
import { UNRECORDED_KEY, type BranchOrigin, type Standing } from "./branch.ts";
import { zxidEpoch } from "./zxid.ts";

/** Whether the votes of two servers count for each other. */
export function mayVoteTogether(a: Standing, b: Standing): boolean {
  // A disk without transactions fits every history, as long as it cannot win against it.
  if (a.lastZxid <= 0n && a.currentEpoch <= b.currentEpoch) return true;
  if (b.lastZxid <= 0n && b.currentEpoch <= a.currentEpoch) return true;
  if (isStranger(a, b) || isStranger(b, a)) return false;
  return isOneHistory(a, b) || absorbs(a, b) || absorbs(b, a);
}

/** Whether a learner may take over the history of a leader. */
export function mayFollow(learner: Standing, leader: Standing): boolean {
  if (learner.lastZxid <= 0n || absorbs(leader, learner)) return true;
  // A sole voter's learners are observers, which do not compete with it in elections.
  const branch = leader.branch && { ...leader.branch, isAlone: false };
  return isOneHistory(learner, { ...leader, branch }) && !isLater(learner, leader);
}

/** Whether two histories have diverged, but `a` has every client write of `b`, which may follow. */
export function absorbs(a: Standing, b: Standing): boolean {
  const ours = a.ancestry?.writeZxid;
  const theirs = b.ancestry?.writeZxid;
  if (ours === undefined || theirs === undefined || a.lastZxid <= 0n) return false;
  if (b.lastZxid <= 0n && b.currentEpoch <= a.currentEpoch) return false;
  const fork = forkPoint(a, b);
  if (theirs > fork) return false;
  if (isOneHistory(a, b)) return contradicts(a, b) || contradicts(b, a);
  // The sessions of a quorum are worth more than those of a server that ran alone.
  if (a.branch?.isAlone === true && ours <= fork) return false;
  if (namesOf(a).some((name) => namesOf(b).includes(name))) return true;
  // Only consent crosses a restore or a recovery.
  return theirs === 0n && a.branch?.origin === undefined && b.branch?.origin === undefined;
}

/** Whether only `a` has client writes after the fork, so that it must lead whatever the epochs. */
export function outranks(a: Standing, b: Standing): boolean {
  return absorbs(a, b) && !absorbs(b, a);
}

/** Whether `own` may lose client writes under `leader`, even if their histories have one name. */
export function losesWrites(own: Standing, leader: Standing): boolean {
  return contradicts(leader, own) && !absorbs(leader, own);
}

/** Returns the name of a history, and of the one that it left by a start alone. */
function namesOf({ historyId, branch }: Standing): string[] {
  const parent = branch?.origin?.cause === "alone" ? branch.origin.history : null;
  return [historyId, parent].flatMap((name) => name ?? []);
}

/** Whether an unnamed disk would beat a settled history that it cannot show to continue. */
function isStranger(own: Standing, named: Standing): boolean {
  if (!isUnnamed(own) || named.branch?.isSettled !== true || seeds(own, named)) return false;
  if (own.currentEpoch !== named.currentEpoch) return own.currentEpoch > named.currentEpoch;
  return own.lastZxid > named.lastZxid && isTagged(named, named.lastZxid);
}

/**
 * Whether two voters start the same branch, and `a` has more of the previous history. That happens
 * after an undo, where each voter reverts to its own files.
 */
export function isLater(a: Standing, b: Standing): boolean {
  const ours = newOrigin(a);
  const theirs = newOrigin(b);
  return ours !== undefined && ours.key === theirs?.key && ours.zxid > theirs.zxid;
}

/** Whether `own` was restored with the voters that have begun the branch of `leader` without it. */
export function isLatecomer(own: Standing, leader: Standing): boolean {
  const origin = newOrigin(own);
  if (origin === undefined || origin.replaces.includes(leader.historyId ?? "")) return false;
  const key = leader.branch?.origin?.key;
  // ZooKeeper and the disks of 0.2.0 have no record of a restore, so only the epoch shows it.
  if (key === undefined) return origin.key !== UNRECORDED_KEY && leader.currentEpoch > origin.epoch;
  return key === origin.key || key === UNRECORDED_KEY;
}

/** Whether an administrator discarded `own` by creating the branch of `leader`. */
export function isReplaced(own: Standing, leader: Standing): boolean {
  const origin = leader.branch?.origin;
  if (origin === undefined || origin.cause === "alone" || newOrigin(own) !== undefined)
    return false;
  // An only voter needs no quorum, so it may have taken writes since that decision.
  if (own.branch?.isAlone === true) return false;
  // The others consent to a recovery by naming its survivor as the only voter.
  if (origin.cause === "recovery" && leader.branch?.isAlone !== true) return false;
  if (own.historyId === undefined) return own.currentEpoch < origin.epoch;
  return origin.replaces.includes(own.historyId);
}

/** Whether nothing shows that a quorum has served with this disk. A discarded one has -1. */
export function isBlank(standing: Standing): boolean {
  return standing.lastZxid === 0n && isBeforeFirstQuorum(standing);
}

/** Whether a disk has all commits of its history: it has run alone, or was just restored. */
export function isSelfContained(standing: Standing): boolean {
  const { lastZxid, branch } = standing;
  // Epoch 0 is a standalone ZooKeeper's.
  const isStandalone = zxidEpoch(lastZxid) === 0 && isBeforeFirstQuorum(standing);
  const wasAlone = branch?.isAlone === true || isStandalone;
  return lastZxid > 0n && (wasAlone || newOrigin(standing) !== undefined);
}

/** A first leader may have entered its epoch, and failed before a quorum had stored its name. */
function isBeforeFirstQuorum({ currentEpoch, branch }: Standing): boolean {
  return currentEpoch === 0 || (branch?.isSettled === false && branch.origin === undefined);
}

/** Returns the origin of a branch that no quorum is known to have begun. */
export function newOrigin({ branch }: Pick<Standing, "branch">): BranchOrigin | undefined {
  return branch?.isSettled === false ? branch.origin : undefined;
}

function isOneHistory(a: Standing, b: Standing): boolean {
  if (a.historyId !== undefined && a.historyId === b.historyId) return true;
  const ours = newOrigin(a);
  const theirs = newOrigin(b);
  if (ours !== undefined && theirs !== undefined) return ours.key === theirs.key;
  const isNamed = (one: Standing): boolean => one.branch?.isSettled === true;
  if ((isNamed(a) || ours !== undefined) && (isNamed(b) || theirs !== undefined)) return false;
  return mayInclude(a, b) && mayInclude(b, a);
}

/** Whether `other`, whose history id is missing or unsettled, could be on this branch. */
function mayInclude({ branch, lastZxid }: Standing, other: Standing): boolean {
  // Only a copy of its disk can have a sole voter's history.
  if (branch?.isAlone === true) return other.lastZxid === lastZxid;
  return other.currentEpoch >= (branch?.origin?.epoch ?? 0);
}
