/** Moves a voter out of a node or zone that the quorum depends on. */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import { nameMembers, type EnsembleView } from "./ensemble-view.ts";
import { findCriticalDomain, hasCapacity, probingFor, votersOf, type Probing } from "./capacity.ts";
import { terminatingMembers } from "./roll.ts";

/** The scheduler may choose the same place again, and each move copies all data. */
const MOVES_PER_REPLACEMENT = 2;

/**
 * Restarts a follower whose volumes can follow it. Otherwise the follower needs new volumes, and
 * gets them unasked only where the operator has replaced members before.
 *
 * @param idle - the step of an ensemble that is as wanted. A probe changes nothing of it.
 */
export function planSpread(view: EnsembleView, idle: EnsembleStep): EnsembleStep | null {
  const voters = votersOf(view);
  const domain = findCriticalDomain(view, voters);
  // The pod of a removed member may still be terminating, and occupy its node.
  if (domain === null || terminatingMembers(view).length > 0) return null;
  const followers = domain.members.filter((one) => one !== view.leader);
  const mayRestart = !view.observed.hasJustSpread && !view.wanted.allowsMajorityInOnePlace;
  const mobile = followers.findLast((one) => mayRestart && one.canLeave?.includes(domain.kind));
  const member = mobile ?? followers.findLast((one) => mayMove(view, one));
  if (!member?.pod) return null;
  // Nothing suggests that the cluster has another zone.
  if (domain.kind === "zone" && domain.members.length === voters.length) return null;
  const probing = withinReach(view, member, probingFor(view, member, domain));
  if (member.probe?.question !== probing.question) return { ...idle, action: probing };
  if (!hasCapacity(member, probing)) return null;
  const { sid, pod } = member;
  const reason =
    `The quorum depends on ${domain.kind} ${domain.place}, and ` +
    `${nameMembers(view, [sid]).toLowerCase()} can be scheduled elsewhere`;
  const restart = { kind: "deletePod", sid, uid: pod.uid, reason: "VotersColocated" } as const;
  return { action: mobile ? restart : { kind: "requestMove", sid }, reason, progress: "Healing" };
}

/** Restricts a probe to the zone of volumes that can neither leave it nor be replaced. */
function withinReach(view: EnsembleView, member: ObservedMember, probing: Probing): Probing {
  const requiredZone = member.node?.zone;
  if (!requiredZone || member.canLeave?.includes("zone") || mayMove(view, member)) return probing;
  return { ...probing, requiredZone };
}

/** Each replacement has left a fence. Undefined if no leader reports them. */
export function movesMax({ leader }: EnsembleView): number | undefined {
  const fenced = leader?.report?.fenced;
  return fenced && fenced.length * MOVES_PER_REPLACEMENT;
}

function mayMove(view: EnsembleView, { claims }: ObservedMember): boolean {
  const isAllowed = (view.wanted.replaceAfterMs ?? null) !== null;
  const hasMoveLeft = (view.observed.ownMoves ?? 0) < (movesMax(view) ?? 0);
  return isAllowed && hasMoveLeft && claims[0]?.isKept !== undefined;
}
