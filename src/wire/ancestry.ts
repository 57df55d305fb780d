/**
 * The ancestry of a history: who led each epoch, and where it began (decision 0032). Two records
 * give the fork point without any log. Each entry holds by itself, so any of them may be missing.
 */
import type { Ancestry, EpochStart, Standing } from "./branch.ts";
import { zxidCounter, zxidEpoch } from "./zxid.ts";

/** Returns the epochs that a history has reached. Later ones may never have had a quorum. */
export function epochsUpTo(ancestry: Ancestry | undefined, zxid: bigint): EpochStart[] {
  return ancestry?.epochs.filter(({ epoch }) => epoch <= zxidEpoch(zxid)) ?? [];
}

/** Returns the last zxid of each epoch whose end is known, oldest first. */
export function epochEnds({ ancestry, lastZxid }: Standing): bigint[] {
  return [...epochsUpTo(ancestry, lastZxid).map(({ after }) => after), lastZxid];
}

/** Returns the newest zxid that both histories provably have; 0 if there is none. */
export function forkPoint(a: Standing, b: Standing): bigint {
  for (const ours of epochEnds(a).toReversed()) {
    const theirs = endOf(b, ours);
    if (theirs !== undefined && shareEpoch(a, b, ours)) return ours < theirs ? ours : theirs;
  }
  return 0n;
}

/** Whether `other` provably left the history of `own`, which Zab alone never brings about. */
export function contradicts(other: Standing, own: Standing): boolean {
  if (other.ancestry === undefined) return false;
  const epochs = epochsUpTo(other.ancestry, other.lastZxid);
  const isReused = epochsUpTo(own.ancestry, own.lastZxid).some(({ epoch, tag }) =>
    epochs.some((theirs) => theirs.epoch === epoch && theirs.tag !== tag),
  );
  const isSeed = seeds(own, other);
  const zxid = (isSeed ? own.ancestry?.writeZxid : own.committedZxid) ?? 0n;
  if (isReused || zxidCounter(zxid) === 0) return isReused;
  const isComplete = other.ancestry.writeZxid !== undefined;
  if (other.lastZxid < zxid) return isSeed || (isComplete && other.currentEpoch > own.currentEpoch);
  return epochs.some(({ epoch, after }) => after < zxid && zxidEpoch(zxid) < epoch);
}

/** Whether `leader` shows that it has the commits of `own`. Untagged epochs match by number. */
export function descendsFrom(leader: Standing, own: Standing): boolean {
  return [own.committedZxid ?? own.lastZxid, own.lastZxid].some((zxid) => {
    const end = leader.ancestry && isTagged(own, zxid) ? undefined : endOf(leader, zxid);
    return zxid <= (end ?? forkPoint(leader, own));
  });
}

/** Whether an Ensemble server has a disk from ZooKeeper, or has only followed ZooKeeper leaders. */
export function isUnnamed({ ancestry, branch, historyId }: Standing): boolean {
  return ancestry !== undefined && (branch ?? historyId) === undefined;
}

/** Whether a ZooKeeper directory meets a new ensemble, in which no client has ever written. */
export function seeds(own: Standing, other: Standing): boolean {
  return isUnnamed(own) && other.branch?.isSettled === true && other.ancestry?.writeZxid === 0n;
}

export function isTagged(standing: Standing, zxid: bigint): boolean {
  return tagOf(standing, zxid) !== undefined;
}

function endOf(standing: Standing, zxid: bigint): bigint | undefined {
  return epochEnds(standing).findLast((end) => zxidEpoch(end) === zxidEpoch(zxid));
}

/** Compares the tags of a zxid's epoch or, if one is missing, the names of the histories then. */
function shareEpoch(a: Standing, b: Standing, zxid: bigint): boolean {
  const markOf = isTagged(a, zxid) && isTagged(b, zxid) ? tagOf : nameAt;
  return markOf(a, zxid) === markOf(b, zxid);
}

function tagOf({ ancestry }: Standing, zxid: bigint): string | undefined {
  return ancestry?.epochs.find(({ epoch }) => epoch === zxidEpoch(zxid))?.tag;
}

function nameAt({ branch, historyId }: Standing, zxid: bigint): string | undefined {
  const origin = branch?.origin;
  return origin && zxidEpoch(zxid) < origin.epoch ? (origin.history ?? undefined) : historyId;
}
