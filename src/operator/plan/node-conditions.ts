/** Describes failure domains: lost nodes, and nodes or zones that the quorum depends on. */
import type { ConditionFact } from "../api/conditions.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import { memberOf, nameMembers, recordedVoters, type EnsembleView } from "./ensemble-view.ts";
import { findBlocker, isStranded, type Blocker } from "./relocate.ts";
import { VOTERS_MIN, findCriticalDomain } from "./capacity.ts";

/** Do not reword: released operators write this text, and released plugins look for it. */
export const WAITS_FOR_ROOM = "A member keeps its volume until a node";

/** Returns sentences about the lost nodes, and what happens next; null if no node is lost. */
export function describeLostNodes(view: EnsembleView): string | null {
  const stranded = view.observed.members.filter((member) => isStranded(view, member));
  const lost = stranded.filter(({ node }) => node.state === "lost");
  if (lost.length === 0) return null;
  const places = Array.from(
    Map.groupBy(lost, ({ node }) => node.name),
    ([node, members]) => `Node ${node} is lost, with ${namesOf(view, members)}`,
  );
  const outlooks = new Set(lost.map((one) => describeOutlook(view, one, findBlocker(view, one))));
  return [...places, ...outlooks].join(". ");
}

function describeOutlook(
  { wanted }: EnsembleView,
  { probe }: ObservedMember,
  blocker: Blocker | null,
): string {
  if (wanted.isPaused) return "No member is replaced while the ensemble is paused";
  switch (blocker) {
    case "notAsked":
      return "To replace a member, use kubectl ensemble move, or spec.placement.replaceLostMembers";
    case "tooEarly":
      return `A member is replaced ${(wanted.replaceAfterMs ?? 0) / 1000} s after the loss`;
    case "noMajority":
      return "A member is replaced only while the other voters have a quorum";
    case "noFence":
      return (
        "A pod of this version cannot be fenced: if you are sure that the node is down, delete " +
        "the member's claims and force-delete its pod"
      );
    case "noRoom": {
      const where =
        wanted.allowsMajorityInOnePlace === true ? "" : " that no quorum would depend on";
      const problem = probe?.problem ? ` (${probe.problem})` : "";
      const way = where && ", or set spec.placement.allowMajorityInOnePlace";
      return `${WAITS_FOR_ROOM}${where} has room${problem}: add one${way}`;
    }
    case null:
      return "The replacement is in progress";
  }
}

/** Whether the quorum depends on one node or zone. */
export function isCrowded(view: EnsembleView): boolean {
  return findCriticalDomain(view, knownVoters(view)) !== null;
}

function knownVoters({ observed }: EnsembleView): ObservedMember[] {
  const sids = observed.committed?.voters ?? recordedVoters(observed.recorded);
  return sids.map((sid) => memberOf(observed, sid));
}

/** Returns the fact for the condition FaultTolerant. */
export function describeTolerance(view: EnsembleView): ConditionFact<"FaultTolerant"> {
  const { wanted } = view;
  const voters = knownVoters(view);
  if (voters.length < VOTERS_MIN) {
    return { reason: "TooFewVoters", message: "Fewer than three voters tolerate no failure" };
  }
  const domain = findCriticalDomain(view, voters);
  if (domain !== null) {
    const { kind, place, members } = domain;
    const whom = namesOf(view, members);
    const message = `Losing ${kind} ${place} would break the quorum: it hosts ${whom}`;
    return { reason: kind === "node" ? "MajorityOnNode" : "MajorityInZone", message };
  }
  const unplaced = voters.filter(({ node }) => node === undefined);
  if (unplaced.length > 0) {
    return { reason: "NotPlaced", message: `No node is known for ${namesOf(view, unplaced)}` };
  }
  const overNodes = {
    reason: "SpreadOverNodes",
    message: "Each node has a minority of the voters",
  } as const;
  if (wanted.ignoresZones === true) return overNodes;
  if (voters.some(({ node }) => node?.state === "unknown")) {
    const message = "The operator cannot read Nodes, so their zones and their health are unknown";
    return { reason: "ZonesUnknown", message };
  }
  const zoneless = voters.filter(({ node }) => node?.zone === null);
  if (zoneless.length === voters.length) return overNodes;
  if (zoneless.length > 0) {
    return { reason: "ZonesUnknown", message: `No zone is known for ${namesOf(view, zoneless)}` };
  }
  return { reason: "SpreadOverZones", message: "Each zone has a minority of the voters" };
}

function namesOf(view: EnsembleView, members: readonly ObservedMember[]): string {
  const sids = members.map(({ sid }) => sid);
  return nameMembers(view, sids).toLowerCase();
}
