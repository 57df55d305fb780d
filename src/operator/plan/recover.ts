/**
 * Recovers from permanent quorum loss, using one member's data. Only the user can accept the
 * possible data loss. The operator verifies that consent, and refuses if it cannot.
 *
 * The order of the steps prevents a split brain. First, the operator records the survivor and the
 * new identity. Then all pods stop, and are recreated with the recovery instructions. The survivor
 * gives its volume the new identity and is the only voter. Every other volume starts empty,
 * whenever it comes back, and its member joins as a new one.
 */
import { isMajority } from "../../base/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { ReasonOf } from "../api/conditions.ts";
import { planMarking } from "./adopt.ts";
import { describeCopy } from "./copy.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import type { QuorumRecovery, Recorded, RecordedRecovery } from "./ensemble-recorded.ts";
import {
  hasQuorum,
  isToHibernate,
  memberOf,
  nameIds,
  recordedVoters,
  sidsOf,
} from "./ensemble-view.ts";
import type { EnsembleView } from "./ensemble-view.ts";
import type { RecoveryConsent } from "./ensemble-wanted.ts";
import { isKnown, lastZxidOf } from "./last-zxid.ts";
import { isCopying, lostUidOf, sourceOf, survivorOf } from "./record.ts";
import { describeRestore } from "./restore.ts";

/** The reason and message of the condition Recovered. */
export interface RecoveryFact {
  readonly reason: ReasonOf<"Recovered">;
  readonly message: string;
}

/** Returns the fact; null if a recovery was never requested. */
export function describeRecovery(view: EnsembleView): RecoveryFact | null {
  const { wanted, observed } = view;
  const { phase, recovery, ensembleUid } = observed.recorded;
  const consent = wanted.recovery;
  const isAsked = isCopying(observed.recorded) && consent?.ensembleUid === ensembleUid;
  if (phase === "Recovering" && recovery !== null && !isAsked) {
    return { reason: "Recovering", message: describeLoss(recovery) };
  }
  if (recovery !== null && (consent === null || consent.ensembleUid === lostUidOf(recovery))) {
    return { reason: "Recovered", message: describeLoss(recovery) };
  }
  return consent === null ? null : (findObstacle(view, consent) ?? describeOffer(view, consent));
}

/** Records the recovery if the user has accepted it and nothing speaks against it. */
export function planRecovery(view: EnsembleView): EnsembleStep | null {
  const { recovery: consent } = view.wanted;
  if (consent?.acceptsLoss !== true || findObstacle(view, consent) !== null) return null;
  const recovery = recoveryOf(view, consent);
  const action = { kind: "recordRecovery", ...recovery } as const;
  return { action, reason: describeLoss(recovery), progress: "Recovering" };
}

/** Stops all pods from before the recovery; null when none is left, or members only switch. */
export function planStop({ observed }: EnsembleView): EnsembleStep | null {
  const { children, members, recorded } = observed;
  if (recorded.recovery?.operation === "stagedRestore") return null;
  const progress = progressOf(recorded);
  const isStopped = children.sizes.members === 0 && children.sizes.observers === 0;
  const next = isCopying(recorded) ? "the copy starts" : "one restarts as the only voter";
  const stop: EnsembleStep = {
    action: { kind: "applyChildren", sizes: { members: 0, observers: 0 }, isFounding: false },
    reason: `All members must stop before ${next}`,
    progress,
  };
  // Pods that run now may not know about the recovery. The update that announces it also ends them.
  if (!children.isCurrent) return stop;
  if (!children.isSettled) {
    const reason = "The StatefulSet controller has not processed the latest change";
    return { action: { kind: "wait" }, reason, progress };
  }
  const old = members.filter(({ pod }) => pod?.isCurrent === false);
  if (old.length === 0) return null;
  if (!isStopped) return stop;
  const names = nameIds(old.map(({ sid }) => sid)).toLowerCase();
  const reason =
    `Waiting for ${names} to stop. Force-delete a pod only if its node is permanently ` + "gone";
  return { action: { kind: "wait" }, reason, progress };
}

/** Waits for the survivor to serve, or for the members that switch to restored data. */
export function planSurvivor({ observed }: EnsembleView): EnsembleStep {
  const { recorded } = observed;
  const { recovery, firstSid } = recorded;
  const awaited = isCopying(recorded)
    ? "a quorum of the copied volumes"
    : `member ${recovery ? survivorOf(recovery, firstSid) : firstSid} to start as the only voter`;
  const reason =
    recovery?.operation === "stagedRestore"
      ? describeSwitch(observed, recovery.staged.voters)
      : `Waiting for ${awaited}`;
  return { action: { kind: "wait" }, reason, progress: progressOf(recorded) };
}

function describeSwitch(observed: EnsembleView["observed"], voters: readonly number[]): string {
  const empty = voters.filter((sid) => {
    const { ensembleUid, diskProblem } = memberOf(observed, sid).report ?? {};
    return ensembleUid === observed.recorded.ensembleUid && diskProblem === "incomplete";
  });
  if (isMajority(voters.length - empty.length, voters.length))
    return "The members are switching to the restored data";
  return (
    `The restored data is missing on ${nameIds(empty).toLowerCase()}: create another ` +
    "EnsembleRestore"
  );
}

/** Records that the survivor serves. Its volume is marked with the new identity first. */
export function planRecovered(view: EnsembleView): EnsembleStep | null {
  const { recorded } = view.observed;
  const { ensembleUid, recovery, firstSid } = recorded;
  if (!hasQuorum(view) || view.leader?.report?.ensembleUid !== ensembleUid) return null;
  const marking = planMarking(view, progressOf(recorded));
  if (marking !== null) return marking;
  const reason =
    recovery === null || recovery.operation === "copy" || recovery.operation === "stagedRestore"
      ? `A quorum is serving the ${isCopying(recorded) ? "copied" : "restored"} data`
      : `Member ${survivorOf(recovery, firstSid)} is serving, and the others join it one by one`;
  return { action: { kind: "recordRunning" }, reason, progress: progressOf(recorded) };
}

/** Returns what the user sees while the ensemble gets the data of one member or of an archive. */
function progressOf({ recovery }: Recorded): EnsembleStep["progress"] {
  return sourceOf(recovery) === null ? "Recovering" : "Restoring";
}

/** Returns why a consent cannot be followed; null if at most its acceptance of loss is missing. */
function findObstacle(view: EnsembleView, consent: RecoveryConsent): RecoveryFact | null {
  const { wanted, observed } = view;
  const { phase, ensembleUid } = observed.recorded;
  if (wanted.isPaused) return { reason: "Paused", message: "The ensemble is paused" };
  if (isToHibernate(view)) return { reason: "Hibernated", message: "The ensemble is hibernated" };
  // A copy of too few volumes has no quorum.
  if (phase !== "Running" && !isCopying(observed.recorded)) {
    return { reason: "NothingLost", message: "The ensemble has not served yet" };
  }
  if (consent.ensembleUid !== ensembleUid) {
    const message = `spec.recovery names ${consent.ensembleUid}, but this is ${ensembleUid}`;
    return { reason: "ConsentOutdated", message };
  }
  const follows = observed.members.some(({ report }) => (report?.role ?? "none") !== "none");
  if (observed.committed !== null || follows) {
    const message = "There is a leader, so there is nothing to recover: remove spec.recovery";
    return { reason: "NothingLost", message };
  }
  return whyIneligible(view, consent) ?? findOthers(view, consent);
}

/** Returns why the member cannot be the survivor; null if it can. */
function whyIneligible(
  { observed }: EnsembleView,
  { survivor, zxid }: RecoveryConsent,
): RecoveryFact | null {
  const member = memberOf(observed, survivor);
  const { pod, report } = member;
  const unfit = (why: string): RecoveryFact => {
    return { reason: "SurvivorUnfit", message: `${nameIds([survivor])} ${why}` };
  };
  if (!recordedVoters(observed.recorded).includes(survivor)) return unfit("is not a voting member");
  if (pod?.state !== "running" || report === null) return unfit("is down or unreachable");
  if (isGivenUp(member) || report.ensembleUid !== observed.recorded.ensembleUid) {
    return unfit("has no complete data of this ensemble");
  }
  if (report.zxid === zxid) return null;
  const message =
    `The last transaction of member ${survivor} is ${formatHex(report.zxid)}, and ` +
    `spec.recovery.zxid is ${formatHex(zxid)}`;
  return { reason: "ConsentOutdated", message };
}

/** Returns why the data or votes of other members speak against it; null if they do not. */
function findOthers(
  { observed }: EnsembleView,
  { survivor, zxid }: RecoveryConsent,
): RecoveryFact | null {
  const sids = recordedVoters(observed.recorded);
  const able = sids.map((sid) => memberOf(observed, sid)).filter((one) => !isGivenUp(one));
  const others = able.filter(({ sid }) => sid !== survivor);
  // A member that is still reading its volume answers, but does not report yet what is on it.
  const silent = others.filter(({ report }) => !isKnown(report)).map(({ sid }) => sid);
  if (silent.length > 0) {
    const claims = silent.flatMap((sid) => memberOf(observed, sid).claims.map(({ name }) => name));
    const message =
      `${nameIds(silent)} may still have a volume but cannot be reached: bring it back, ` +
      `or delete the claim if the volume is lost permanently (${claims.join(", ")})`;
    return { reason: "MembersSilent", message };
  }
  const better = others.find(({ report }) => (report?.zxid ?? 0n) > zxid);
  if (better?.report) {
    const message =
      `${nameIds([better.sid])} has ${formatHex(better.report.zxid)}, which is newer than ` +
      `${formatHex(zxid)} of member ${survivor}`;
    return { reason: "SurvivorBehind", message };
  }
  // The volume of a member that left earlier has an obsolete membership, which does not count.
  const versionOf = ({ report }: ObservedMember): bigint => report?.configVersion ?? 0n;
  const newest = able.filter((one) => able.every((other) => versionOf(other) <= versionOf(one)));
  for (const { report } of newest) {
    const voters = report?.voters ?? sids;
    const left = able.map(({ sid }) => sid).filter((sid) => voters.includes(sid));
    if (!isMajority(left.length, voters.length)) continue;
    const message = `Of voters ${voters.join(", ")}, ${left.join(", ")} can still form a quorum`;
    return { reason: "QuorumMayReturn", message };
  }
  return null;
}

/**
 * Whether a member certainly cannot vote with its former data. Its volume is gone, or somebody has
 * given it up by deleting its claim, or the member itself reports that it lost its data.
 */
function isGivenUp({ claims, report }: ObservedMember): boolean {
  if (claims.every(({ state }) => state === "bound") && claims.length > 0) {
    return (report?.diskProblem ?? null) !== null;
  }
  return true;
}

function describeOffer(view: EnsembleView, consent: RecoveryConsent): RecoveryFact {
  const recovery = recoveryOf(view, consent);
  if (consent.acceptsLoss) return { reason: "Recovering", message: describeLoss(recovery) };
  const message = `${describeLoss(recovery)}. To accept that, set spec.recovery.acceptDataLoss`;
  return { reason: "NotAccepted", message };
}

function recoveryOf(
  { observed }: EnsembleView,
  { survivor, ensembleUid, zxid }: RecoveryConsent,
): QuorumRecovery {
  const sids = sidsOf(observed.recorded.sizes, observed.recorded.firstSid);
  const others = sids
    .filter((sid) => sid !== survivor)
    .map((sid) => ({ sid, zxid: lastZxidOf(memberOf(observed, sid)) }));
  return { operation: "quorumRecovery", survivor, lostUid: ensembleUid, zxid, others };
}

function describeLoss(recovery: RecordedRecovery): string {
  if (recovery.operation === "copy") return describeCopy(recovery.copiedFrom);
  if (recovery.operation !== "quorumRecovery") return describeRestore(recovery);
  const { survivor, zxid, others } = recovery;
  const known = others.map(
    (other) => `member ${other.sid} ${other.zxid === null ? "unknown" : formatHex(other.zxid)}`,
  );
  const last = known.length === 0 ? "" : ` (last known: ${known.join(", ")})`;
  return (
    `Recovery from member ${survivor} at ${formatHex(zxid)}. Later writes on other members may ` +
    `be lost${last}`
  );
}
