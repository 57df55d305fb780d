/**
 * Finds out where a voter can be placed. Only the scheduler knows whether a node has capacity, so a
 * probe tests it: a pod with the member's image, resources and placement, which exits at once.
 */
import { isMajority } from "../../base/index.ts";
import type { EnsembleAction } from "./ensemble-action.ts";
import type { ObservedMember } from "./ensemble-observed.ts";
import { memberOf, type EnsembleView } from "./ensemble-view.ts";

export type Probing = Extract<EnsembleAction, { readonly kind: "placeProbe" }>;

/** A node or a zone that is a single point of failure for the quorum. */
export interface CriticalDomain {
  readonly kind: "node" | "zone";
  readonly place: string;
  readonly members: readonly ObservedMember[];
}

/** With fewer voters, each is needed wherever it runs. */
export const VOTERS_MIN = 3;

/** Returns a node, or else a zone, that the quorum of these voters depends on; null if none. */
export function findCriticalDomain(
  { wanted }: EnsembleView,
  voters: readonly ObservedMember[],
): CriticalDomain | null {
  const kinds = wanted.ignoresZones === true ? (["node"] as const) : (["node", "zone"] as const);
  const [domain = null] = kinds.flatMap((kind) => findCriticalDomains(voters, kind, voters.length));
  return voters.length < VOTERS_MIN ? null : domain;
}

/** Returns the nodes or zones whose loss would leave fewer than a majority of `all` voters. */
function findCriticalDomains(
  members: readonly ObservedMember[],
  kind: CriticalDomain["kind"],
  all: number,
  added = 0,
): CriticalDomain[] {
  const placeOf = ({ node }: ObservedMember) => (kind === "node" ? node?.name : node?.zone) ?? null;
  return [...Map.groupBy(members, placeOf)].flatMap(([place, there]) =>
    place === null || isMajority(all - there.length - added, all)
      ? []
      : { kind, place, members: there },
  );
}

export function votersOf({ observed }: EnsembleView): ObservedMember[] {
  return (observed.committed?.voters ?? []).map((sid) => memberOf(observed, sid));
}

/**
 * Returns the probe for a member that leaves its node.
 *
 * @param left - the single point of failure that the move removes; null if the node is lost.
 */
export function probingFor(
  view: EnsembleView,
  member: ObservedMember,
  left: CriticalDomain | null,
): Probing {
  const { sid, node } = member;
  const { allowsMajorityInOnePlace = false, ignoresZones = false } = view.wanted;
  const voters = votersOf(view);
  const others = voters.filter((one) => one.sid !== sid);
  const isFree = others.length === voters.length || (allowsMajorityInOnePlace && left === null);
  const placesOf = (kind: CriticalDomain["kind"], added: number): string[] =>
    isFree ? [] : findCriticalDomains(others, kind, voters.length, added).map(({ place }) => place);
  // These zones make nothing worse. A cluster may have no others.
  const harmless = left?.kind === "zone" ? [] : [node?.zone, ...placesOf("zone", 0)];
  const zones = ignoresZones ? [] : placesOf("zone", 1).filter((one) => !harmless.includes(one));
  const nodes = [...new Set([...(node ? [node.name] : []), ...placesOf("node", 1)])];
  // Another member may have taken the room since an earlier answer. A probe may also have run in
  // the place of a member, between two of its pods.
  const taken = view.observed.members.map((one) => one.node?.podUid);
  const question = JSON.stringify([nodes, zones, taken]);
  // A lost node is excluded by its taint.
  const apartFrom = others
    .filter((one) => one.node && one.node.state !== "lost" && nodes.includes(one.node.name))
    .map((one) => one.sid);
  return { kind: "placeProbe", sid, question, apartFrom, zones };
}

export function hasCapacity({ probe }: ObservedMember, { question }: Probing): boolean {
  return probe?.question === question && probe.hasRun;
}
