/** Adds to members what the planner needs to move them: nodes, kept volumes and probes. */
import { nodeNameOf, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import { exposesPodUid } from "../../desired/placement.ts";
import { volumesOf } from "../../desired/stateful-set.ts";
import { annotationsOf, createdMsOf } from "../../objects/cluster-reader.ts";
import type { EnsembleObserved, ObservedMember } from "../../plan/ensemble-observed.ts";
import type { ObservedNode } from "../../plan/ensemble-observed.ts";
import type { EnsembleView } from "../../plan/ensemble-view.ts";
import { isCrowded } from "../../plan/node-conditions.ts";
import { isPinned, volumeNameOf } from "../children/kept-volumes.ts";
import type { KeptVolume, KeptVolumes } from "../children/kept-volumes.ts";
import type { Subject } from "../children/live-children.ts";
import { readProbe } from "../children/probes.ts";
import { NODE_AGE_MS_MAX, type NodeCache } from "./node-cache.ts";
import { memberContainerOf } from "./observe-pods.ts";

/** The annotation with the node for which a claim's volume was made. */
const SELECTED_NODE = "volume.kubernetes.io/selected-node";

/** How old an answer about a node may be while its member does not serve. */
const SUSPECT_AGE_MS_MAX = 5000;

/** A StatefulSet creates a pod at once after its claims. Time stamps have whole seconds. */
const FIRST_POD_MS = 2000;

/** The objects of an ensemble, and the way to their nodes. */
export interface NodeContext extends Subject {
  readonly client: KubeClient;
  /** By server id. */
  readonly pods: ReadonlyMap<number, KubeObject>;
  readonly claims: readonly KubeObject[];
  readonly nodes: NodeCache;
  readonly keptVolumes: KeptVolumes;
  /** Null if the operator cannot keep volumes. */
  readonly kept: readonly KeptVolume[] | null;
  /** Whether an action may follow, so that the nodes of troubled members are read again. */
  readonly isFresh: boolean;
  /** The wall-clock time. */
  readonly wallMs: number;
}

/** Returns the members with their nodes. */
export function withNodes(
  members: readonly ObservedMember[],
  context: NodeContext,
): Promise<ObservedMember[]> {
  const volumeCount = Object.keys(volumesOf(context.ensemble)).length;
  // A member that has left may have nothing but a kept volume.
  const known = new Set(members.map(({ sid }) => sid));
  const gone = new Set(context.kept?.flatMap(({ sid }) => (known.has(sid) ? [] : sid)));
  const all = [
    ...members,
    ...[...gone].map((sid) => ({ sid, pod: null, claims: [], report: null })),
  ];
  return Promise.all(
    all.map(async (given) => {
      const member = await withKept(given, context);
      const { sid, pod, claims } = member;
      const container = memberContainerOf(context.pods.get(sid) ?? {});
      const canBeFenced = exposesPodUid(container);
      const lacksClaim = pod?.trouble === "unschedulable" && claims.length < volumeCount;
      const unplacedForMs = unplacedMsOf(member, context);
      const node = await observeNode(member, context);
      // Kubernetes marks only the pod on a lost node as unready, and not the member's container.
      const isStale = node?.state === "lost" && pod?.containerTrouble !== undefined;
      const facts = { canBeFenced, lacksClaim, unplacedForMs, ...(isStale && { isReady: false }) };
      return { ...member, pod: pod && { ...pod, ...facts }, node };
    }),
  );
}

/** Adds the mobility of volumes and the probes, for the members that may have to move. */
export async function withProbes(
  view: EnsembleView,
  context: NodeContext,
): Promise<EnsembleObserved> {
  const { observed } = view;
  const { client, keptVolumes } = context;
  const mustSpread = isCrowded(view);
  const hasFences = observed.members.some(({ report }) => report?.fenced?.length);
  const members = observed.members.map(async (member) => {
    const { sid, node, claims } = member;
    const own = context.claims.filter((one) => claims.some(({ uid }) => uid === one.metadata.uid));
    const canLeave = mustSpread ? await keptVolumes.mobilityOf(client, own) : [];
    const mayHaveProbe = node?.state === "lost" || canLeave.length > 0 || (mustSpread && hasFences);
    const probe = mayHaveProbe ? await readProbe(client, context, sid) : undefined;
    return { ...member, probe, canLeave };
  });
  return { ...observed, members: await Promise.all(members) };
}

async function withKept(member: ObservedMember, context: NodeContext): Promise<ObservedMember> {
  if (context.kept === null) return member;
  const own = context.kept.filter(({ sid }) => sid === member.sid);
  const claimOf = ({ object }: KeptVolume) =>
    context.claims.find((claim) => volumeNameOf(claim) === object.metadata.name);
  const claims = member.claims.map((claim) => {
    const kept = own.find((one) => claimOf(one)?.metadata.uid === claim.uid);
    const isKept = kept !== undefined;
    return { ...claim, isKept, isRolledBack: isKept && kept.claimUid !== claim.uid };
  });
  const left = own.filter((one) => claimOf(one) === undefined);
  if (left[0] === undefined) return { ...member, claims };
  const { state } = await context.nodes.read(left[0].node, suspectAgeMsOf(context));
  const isRecalled = left.every((one) => one.isRecalled);
  const isOutdated = left.some((one) => one.isOutdated === true);
  const place = { isNodeReady: state === "ready", isPinned: left.every(isPinned) };
  return { ...member, claims, former: { ...place, isRecalled, isOutdated } };
}

function unplacedMsOf({ sid, claims }: ObservedMember, context: NodeContext): number | undefined {
  const pod = context.pods.get(sid);
  if (pod === undefined || nodeNameOf(pod) !== null) return undefined;
  const mayBeUsed = context.claims.some(
    (object) =>
      claims.some(({ uid, isKept }) => uid === object.metadata.uid && isKept !== true) &&
      volumeNameOf(object) !== "" &&
      !(createdMsOf(pod) - createdMsOf(object) <= FIRST_POD_MS),
  );
  return mayBeUsed ? undefined : Math.max(0, context.wallMs - createdMsOf(pod));
}

function suspectAgeMsOf({ isFresh }: NodeContext): number {
  return isFresh ? 0 : SUSPECT_AGE_MS_MAX;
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
  const suspectAgeMs = suspectAgeMsOf(context);
  const facts = await context.nodes.read(place.name, isSuspect ? suspectAgeMs : NODE_AGE_MS_MAX);
  const { state, zone, lostSinceMs } = facts;
  // The wait restarts for an unscheduled pod. Kubernetes removes the pods of a deleted node.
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
  const marked = claims.find(({ ensembleUid, isKept }) => ensembleUid !== null || isKept === true);
  const claim = context.claims.find(({ metadata }) => metadata.uid === marked?.uid);
  if (claim === undefined) return null;
  const recorded = context.ensemble.status?.members?.find(({ id }) => id === sid);
  const kept = context.kept?.find(({ object }) => object.metadata.name === volumeNameOf(claim));
  const name = kept?.node ?? recorded?.node ?? annotationsOf(claim)[SELECTED_NODE];
  return name === undefined ? null : { name, podUid: recorded?.podUid };
}
