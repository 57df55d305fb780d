/**
 * Enlarges volumes. Existing claims grow first, even if members are unhealthy, because a full disk
 * may be the cause.
 *
 * The size of future volumes cannot be changed in a StatefulSet. So the StatefulSet is deleted
 * without its pods and recreated when nothing else changes, and the new one adopts the pods.
 * Kubernetes enlarges volumes and file systems while they are in use. Where it does not, pods are
 * replaced like those that are out of date (`roll.ts`).
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { ClaimGrowth, ObservedMember } from "./ensemble-observed.ts";
import type { Component } from "./ensemble-recorded.ts";
import {
  componentOf,
  isHealthy,
  expectedMembers,
  nameMembers,
  sidsOf,
  type EnsembleView,
} from "./ensemble-view.ts";
import { outdatedMembers } from "./roll.ts";

/** Grows a claim whose volume is smaller than wanted; null if there is none that can grow. */
export function planClaimGrowth(view: EnsembleView): EnsembleStep | null {
  for (const { sid, claims } of expectedMembers(view)) {
    // A claim without a volume cannot grow yet, and a claim that is being deleted need not.
    const short = claims.find(({ state, growth }) => state === "bound" && growth === "short");
    if (short === undefined) continue;
    const { name, uid } = short;
    const reason = `${nameMembers(view, [sid])} has a smaller volume than the spec`;
    return { action: { kind: "growClaim", sid, name, uid }, reason, progress: "ResizingVolumes" };
  }
  return null;
}

/**
 * Deletes a StatefulSet that creates smaller volumes than wanted, at a moment when no pod comes or
 * goes. A pod that ended meanwhile would not come back. A pod that has just started may be missed
 * when the others are orphaned. Null if there is no such StatefulSet, or at any other moment.
 */
export function planTemplateGrowth(view: EnsembleView): EnsembleStep | null {
  const [component] = view.observed.children.outgrown;
  if (component === undefined || !isAtRest(view)) return null;
  const reason = `New volumes of the ${component} must be larger`;
  return { action: { kind: "orphanPods", component }, reason, progress: "ResizingVolumes" };
}

/**
 * Deletes a StatefulSet that gives claims another class or other metadata than is wanted. This does
 * not wait if a member needs a new volume, because the templates may be why it gets none.
 */
export function planClaimTemplates(view: EnsembleView): EnsembleStep | null {
  const { staleTemplates = [], isSettled } = view.observed.children;
  const needsVolume = ({ pod, claims }: ObservedMember): boolean =>
    (!pod && claims.length === 0) || claims.some((one) => one.state === "pending" || one.isToMove);
  const isUrgent = (component: Component): boolean =>
    expectedMembers(view).some((one) => componentOf(one.sid) === component && needsVolume(one));
  const component = staleTemplates.find((one) => isAtRest(view) || (isSettled && isUrgent(one)));
  if (component === undefined) return null;
  const reason = `New claims of the ${component} need the storage class and metadata of the spec`;
  return { action: { kind: "orphanPods", component }, reason, progress: "Rolling" };
}

function isAtRest(view: EnsembleView): boolean {
  const { children, committed, members, recorded } = view.observed;
  const { sizes } = children;
  const areSizesRecorded =
    (sizes.members ?? 0) === recorded.sizes.members &&
    (sizes.observers ?? 0) === recorded.sizes.observers;
  const isSettled = children.isCurrent && children.isSettled && areSizesRecorded;
  if (committed === null || !isSettled || outdatedMembers(view).length > 0) return false;
  const staying = new Set(sidsOf(recorded.sizes, recorded.firstSid));
  const isLeaving = ({ sid, pod }: ObservedMember): boolean =>
    pod !== null && (pod.state === "terminating" || !staying.has(sid));
  if (members.some(isLeaving)) return false;
  return expectedMembers(view).every((member) => isHealthy(view, member));
}

/** Waits until all volumes are as large as wanted; null if they are. */
export function planVolumes(view: EnsembleView): EnsembleStep | null {
  const stuck = membersWhoseVolumes(view, "refused", "failed");
  const isMoving = stuck.length === 0;
  const sids = isMoving ? membersWhoseVolumes(view, "short", "underway", "awaitsRestart") : stuck;
  const { outgrown } = view.observed.children;
  if (sids.length === 0 && outgrown.length === 0) return null;
  const whose = `The volume of ${nameMembers(view, sids).toLowerCase()}`;
  const reason = !isMoving
    ? `${whose} cannot be expanded`
    : sids.length > 0
      ? `${whose} is being expanded`
      : `New volumes of the ${outgrown.join(" and the ")} must be larger`;
  return { action: { kind: "wait" }, reason, progress: isMoving ? "ResizingVolumes" : "Waiting" };
}

/** Returns the members that have a volume in one of these states of growth. */
function membersWhoseVolumes(view: EnsembleView, ...growths: readonly ClaimGrowth[]): number[] {
  return expectedMembers(view)
    .filter(({ claims }) => claims.some(({ growth }) => growths.includes(growth)))
    .map(({ sid }) => sid);
}
