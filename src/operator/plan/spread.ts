/** Moves a voter out of a node or zone that the quorum depends on, after a replacement. */
import type { EnsembleStep } from "./ensemble-action.ts";
import { nameMembers, type EnsembleView } from "./ensemble-view.ts";
import { findCriticalDomain, hasCapacity, probingFor, votersOf } from "./capacity.ts";

/** The scheduler may choose the same place again, and each move copies all data. */
const MOVES_PER_REPLACEMENT = 2;

/** @param idle - the step of an ensemble that is as wanted. A probe changes nothing of it. */
export function planSpread(view: EnsembleView, idle: EnsembleStep): EnsembleStep | null {
  const { wanted, observed, leader } = view;
  // Each replacement has left a fence.
  const movesMax = (leader?.report?.fenced?.length ?? 0) * MOVES_PER_REPLACEMENT;
  if ((wanted.replaceAfterMs ?? null) === null || (observed.ownMoves ?? 0) >= movesMax) return null;
  const voters = votersOf(view);
  const domain = findCriticalDomain(view, voters);
  const member = domain?.members.findLast((one) => one !== leader);
  if (domain === null || member?.claims[0]?.isKept === undefined) return null;
  // Nothing suggests that the cluster has another zone.
  if (domain.kind === "zone" && domain.members.length === voters.length) return null;
  const probing = probingFor(view, member, domain);
  if (member.probe?.question !== probing.question) return { ...idle, action: probing };
  if (!hasCapacity(member, probing)) return null;
  const { sid } = member;
  const reason =
    `The quorum depends on ${domain.kind} ${domain.place}, and ` +
    `${nameMembers(view, [sid]).toLowerCase()} can be scheduled elsewhere`;
  return { action: { kind: "requestMove", sid }, reason, progress: "Healing" };
}
