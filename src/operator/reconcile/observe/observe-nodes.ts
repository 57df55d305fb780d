/** Adds to members what the planner needs to move them: their nodes, and facts about their pods. */
import type { KubeObject } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { tellsPodUid } from "../../desired/placement.ts";
import { volumesOf } from "../../desired/stateful-set.ts";
import { annotationsOf, nodeNameOf } from "../../objects/cluster-reader.ts";
import type { ObservedMember, ObservedNode } from "../../plan/ensemble-observed.ts";
import { NODE_AGE_MS_MAX, type KnownNodes } from "./known-nodes.ts";
import { memberContainerOf } from "./observe-pods.ts";

/** The annotation with the node for which a claim's volume was made. */
const SELECTED_NODE = "volume.kubernetes.io/selected-node";

/** How old an answer about a node may be while its member does not serve. */
const SUSPECT_AGE_MS_MAX = 5000;

/** The objects of an ensemble, and the way to their nodes. */
export interface NodeContext {
  readonly ensemble: Ensemble;
  /** By server id. */
  readonly pods: ReadonlyMap<number, KubeObject>;
  readonly claims: readonly KubeObject[];
  readonly nodes: KnownNodes;
  /** Whether an action may follow, so that the nodes of troubled members are read again. */
  readonly isFresh: boolean;
  /** The time of day. */
  readonly wallMs: number;
}

/** Returns the members with their nodes. */
export function withNodes(
  members: readonly ObservedMember[],
  context: NodeContext,
): Promise<ObservedMember[]> {
  const imageOf = (sid: number) => memberContainerOf(context.pods.get(sid) ?? {})?.image;
  // A silent member cannot say whether it knows fences. A member of the same image can.
  const fencing = members.filter(({ report }) => report?.fenced !== undefined);
  const images = new Set(fencing.map(({ sid }) => imageOf(sid)));
  const volumeCount = Object.keys(volumesOf(context.ensemble)).length;
  return Promise.all(
    members.map(async (member) => {
      const { sid, pod, claims } = member;
      const container = memberContainerOf(context.pods.get(sid) ?? {});
      const canBeFenced = tellsPodUid(container) && images.has(container?.image);
      const lacksClaim = pod?.trouble === "unschedulable" && claims.length < volumeCount;
      const node = await observeNode(member, context);
      return { ...member, pod: pod && { ...pod, canBeFenced, lacksClaim }, node };
    }),
  );
}

async function observeNode(
  member: ObservedMember,
  context: NodeContext,
): Promise<ObservedNode | undefined> {
  const pod = context.pods.get(member.sid);
  const name = pod === undefined ? null : nodeNameOf(pod);
  const place = name === null ? lastPlaceOf(member, context) : { name, podUid: member.pod?.uid };
  if (place === null) return undefined;
  const isSuspect = member.pod !== null && (!member.pod.isReady || member.report === null);
  const suspectAgeMs = context.isFresh ? 0 : SUSPECT_AGE_MS_MAX;
  const facts = await context.nodes.read(place.name, isSuspect ? suspectAgeMs : NODE_AGE_MS_MAX);
  const { state, zone, lostSinceMs } = facts;
  // A pod without a node gets the whole time to find one. Kubernetes removes those of a gone node.
  const createdMs = Date.parse(String(pod?.metadata["creationTimestamp"]));
  const sinceMs = name === null ? Math.max(lostSinceMs ?? 0, createdMs) : (lostSinceMs ?? NaN);
  const lostForMs = state === "lost" && sinceMs < context.wallMs ? context.wallMs - sinceMs : 0;
  return { name: place.name, state, lostForMs, zone, podUid: place.podUid ?? null };
}

/** Returns where a member ran last, if it still has a volume with data from there. */
function lastPlaceOf(
  { sid, claims }: ObservedMember,
  context: NodeContext,
): { readonly name: string; readonly podUid: string | undefined } | null {
  const marked = claims.find(({ ensembleUid }) => ensembleUid !== null);
  const claim = context.claims.find(({ metadata }) => metadata.uid === marked?.uid);
  if (claim === undefined) return null;
  const recorded = context.ensemble.status?.members?.find(({ id }) => id === sid);
  const name = recorded?.node ?? annotationsOf(claim)[SELECTED_NODE];
  return name === undefined ? null : { name, podUid: recorded?.podUid };
}
