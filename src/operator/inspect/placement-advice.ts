/** What `status` says about lost nodes, unschedulable pods, and a majority in one node or zone. */
import type { Condition } from "../api/conditions.ts";
import { VOTERS_MIN } from "../plan/capacity.ts";
import { componentOf } from "../plan/ensemble-view.ts";
import { WAITS_FOR_ROOM } from "../plan/node-conditions.ts";
import type { ClusterState, PlacedPod } from "./cluster-state.ts";
import { NODE_LOST, type MemberRow } from "./member-rows.ts";

/** Returns the condition that reports a majority in one failure domain, if any. */
export function findColocatedMajority(conditions: readonly Condition[]): Condition | undefined {
  return conditions.find(
    ({ reason }) => reason === "MajorityOnNode" || reason === "MajorityInZone",
  );
}

/** Returns the step for a member on a lost node; null if there is none. */
export function adviseOnLostNode(
  state: ClusterState,
  members: readonly MemberRow[],
): string | null {
  const lost = members.find((member) => member.state === NODE_LOST);
  if (lost === undefined) return null;
  const back = lost.node === null ? `the node of ${lost.pod}` : `node ${lost.node}`;
  const isDown = state.conditions.some(({ reason }) => reason === "QuorumLost");
  const recover = "If its volumes are lost, follow 'ensemble docs operate/quorum-loss'";
  if (isDown) return `Bring back ${back}. ${recover}`;
  const lacksRoom = state.conditions.some(({ message }) => message.includes(WAITS_FOR_ROOM));
  if (lacksRoom) return `Bring back ${back}, or add a node with room for ${lost.pod}`;
  return `Bring back ${back}, or replace its member now: ${moveCommand(state, lost)}`;
}

/** The words of the scheduler's versions for a node that a bound volume rules out. */
const VOLUME_CONFLICTS = [
  "volume node affinity conflict",
  "PersistentVolume's node affinity",
  "no available volume zone",
  "[VolumeBinding]",
  "filtered out by the prefilter result",
];

/** Returns the step for a pod that no node takes. */
export function adviseOnUnschedulable(
  pod: PlacedPod,
  state: ClusterState,
  members: readonly MemberRow[],
): string {
  const describe = `kubectl describe pod ${pod.name} -n ${state.namespace}`;
  if (!VOLUME_CONFLICTS.some((words) => pod.detail?.includes(words)))
    return `${pod.name} is unschedulable. Add capacity, or uncordon a node: ${describe}`;
  const stay =
    `${pod.name} is unschedulable, and its volume ties it to a node or zone. ` +
    "Uncordon or make room there";
  // A move starts only while all other voters serve.
  const voters = members.filter(({ id }) => componentOf(id) === "members");
  const canMove =
    voters.length >= VOTERS_MIN && voters.every(({ id, isWell }) => isWell || id === pod.id);
  return canMove
    ? `${stay}, or give it a new volume elsewhere: ${moveCommand(state, { pod: pod.name })}`
    : `${stay}: ${describe}`;
}

/** Returns the step for a majority in one failure domain; null if there is none. */
export function adviseOnColocation(
  state: ClusterState,
  members: readonly MemberRow[],
): string | null {
  const colocation = findColocatedMajority(state.conditions);
  if (colocation === undefined) return null;
  const place = colocation.reason === "MajorityOnNode" ? "node" : "zone";
  const voters = members.filter((member) => member.role !== "observer" && member[place] !== null);
  const [colocated = []] = [...Map.groupBy(voters, (member) => member[place]).values()].sort(
    (a, b) => b.length - a.length,
  );
  // Without permission to read Nodes, only the condition's message names the members.
  const { pod } = colocated.findLast(({ role }) => role !== "leader") ?? { pod: "POD" };
  // Without a free node or zone, a move copies all data and still leaves a co-located majority.
  return (
    `Bring back or add a ${place} without a voter. If no member then moves there by itself, ` +
    `run: ${moveCommand(state, { pod })}`
  );
}

function moveCommand({ name, namespace }: ClusterState, { pod }: Pick<MemberRow, "pod">): string {
  return `kubectl ensemble move ${name} -n ${namespace} --member ${pod}`;
}
