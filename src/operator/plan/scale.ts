/**
 * Changes the membership, one member at a time.
 *
 * To grow, the operator records one more pod, lets it catch up without a vote, and adds it to the
 * membership. To shrink, it starts with the last id: it removes the member from the membership,
 * records one pod less, and only then ends the pod. Each reconfiguration applies only if the
 * membership is still the one that it was decided on. The next step sees the result.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { Membership } from "./ensemble-observed.ts";
import type { Component, Sizes } from "./ensemble-recorded.ts";
import {
  awaitedVoters,
  canLeave,
  componentOf,
  isCaughtUp,
  isCommitted,
  isHealthy,
  isVolumeTerminating,
  lastSid,
  memberOf,
  nameMembers,
  sizesCovering,
  type EnsembleView,
} from "./ensemble-view.ts";
import type { EnsembleWanted } from "./ensemble-wanted.ts";
import { planHandOver } from "./hand-over.ts";
import { outdatedMembers } from "./roll.ts";

export const COMPONENTS: readonly Component[] = ["members", "observers"];

/** Whether more members are recorded than wanted. */
export function isOversized({ wanted, observed }: EnsembleView): boolean {
  const { sizes } = observed.recorded;
  return COMPONENTS.some((component) => sizes[component] > wantedSize(wanted, component));
}

/** Returns the number of pods that the spec wants in a set. */
export function wantedSize(wanted: EnsembleWanted, component: Component): number {
  return component === "members" ? wanted.replicas : wanted.observers;
}

/** Records larger sizes if a member of the membership has no place in them, whatever the cause. */
export function planSizeCorrection({ observed }: EnsembleView): EnsembleStep | null {
  const { committed, recorded } = observed;
  if (committed === null) return null;
  const needed = sizesCovering(committed, recorded.firstSid);
  const sizes: Sizes = {
    members: Math.max(needed.members, recorded.sizes.members),
    observers: Math.max(needed.observers, recorded.sizes.observers),
  };
  const { members, observers } = recorded.sizes;
  if (sizes.members === members && sizes.observers === observers) return null;
  const reason = "A member is not counted in status.sizes";
  return { action: { kind: "recordSizes", sizes }, reason, progress: "Scaling" };
}

/**
 * Returns the next step of shrinking. A member without a place in the membership can go at any
 * time. A member that does not serve can go as soon as all remaining voters are healthy. A member
 * that serves waits for the end of a rolling restart.
 */
export function planShrinking(view: EnsembleView): EnsembleStep | null {
  const { committed } = view.observed;
  if (committed === null) return null;
  for (const component of COMPONENTS) {
    const step = shrink(view, component, committed);
    if (step !== null) return step;
  }
  return null;
}

function shrink(
  view: EnsembleView,
  component: Component,
  committed: Membership,
): EnsembleStep | null {
  const { wanted, observed } = view;
  const { sizes, firstSid } = observed.recorded;
  if (sizes[component] <= wantedSize(wanted, component)) return null;
  const sid = lastSid(component, sizes[component], firstSid);
  if (!isCommitted(committed, sid)) {
    const reason = `${nameMembers(view, [sid])} is neither a member nor in the spec`;
    const action = { kind: "recordSizes", sizes: resize(sizes, component, -1) } as const;
    return { action, reason, progress: "Scaling" };
  }
  // The membership was changed by hand: another member must be added before the only voter leaves.
  if (committed.voters.every((voter) => voter === sid)) return null;
  const isServing = isHealthy(view, memberOf(observed, sid));
  if (isServing && outdatedMembers(view).length > 0) return null;
  const awaited = awaitedVoters(view).filter((voter) => voter !== sid);
  if (awaited.length > 0 || !canLeave(view, sid)) return null;
  if (losingVoters(view).some((voter) => voter !== sid)) return null;
  return dismiss(view, sid, committed);
}

function dismiss(view: EnsembleView, sid: number, { version }: Membership): EnsembleStep {
  const { firstSid } = view.observed.recorded;
  const lastStaying = lastSid("members", view.wanted.replicas, firstSid);
  const reason = `${nameMembers(view, [sid])} must leave the ensemble`;
  const handOver = planHandOver(view, sid, {
    reason: `${reason}, so it transfers leadership first`,
    progress: "Scaling",
    mayLead: (successor) => successor.sid >= firstSid && successor.sid <= lastStaying,
  });
  const action = { kind: "removeMember", sid, fromVersion: version } as const;
  return handOver ?? { action, reason, progress: "Scaling" };
}

/**
 * Returns the voters whose data is lost when their pods end. If another member left as well, too
 * few could remain.
 */
function losingVoters({ observed }: EnsembleView): number[] {
  const voters = observed.committed?.voters ?? [];
  return voters.filter((sid) => isVolumeTerminating(memberOf(observed, sid)));
}

/** Explains why surplus members cannot leave now. */
export function whyNoScaleDown(view: EnsembleView): string {
  const losing = losingVoters(view);
  if (losing.length > 0) {
    return `The deleted volume of ${nameMembers(view, losing).toLowerCase()} is in use`;
  }
  return "The members that must leave are needed for a majority";
}

/** Returns the next step of growing, or what it waits for; null if no member must come or go. */
export function planScaling(view: EnsembleView): EnsembleStep | null {
  const { wanted, observed } = view;
  const { committed, recorded } = observed;
  if (committed === null) return null;
  for (const component of COMPONENTS) {
    const size = recorded.sizes[component];
    const target = wantedSize(wanted, component);
    const awaited = awaitedVoters(view);
    const joining = joiningMember(view, component, Math.min(size, target), committed);
    if (joining === null && size === target) continue;
    if (awaited.length > 0) {
      const names = nameMembers(view, awaited);
      const reason = `${names} must be synchronised before the membership changes`;
      return { action: { kind: "wait" }, reason, progress: "Waiting" };
    }
    if (joining !== null) return admit(view, joining, committed);
    if (size < target) return grow(view, component);
    return { action: { kind: "wait" }, reason: whyNoScaleDown(view), progress: "Waiting" };
  }
  return null;
}

/**
 * Returns a member of a set that has a pod, but not its place in the membership. One that can join
 * now comes first, so that a missing member keeps out no other.
 */
function joiningMember(
  view: EnsembleView,
  component: Component,
  size: number,
  { voters, observers }: Membership,
): number | null {
  const there = component === "members" ? voters : [...voters, ...observers];
  const first = lastSid(component, 0, view.observed.recorded.firstSid) + 1;
  const sids = Array.from({ length: size }, (_, index) => first + index);
  const joining = sids.filter((sid) => !there.includes(sid));
  return joining.find((sid) => whyNotJoining(view, sid) === null) ?? joining[0] ?? null;
}

/**
 * Explains why a member cannot join now; null if it can. A voter on a deleted volume would lose its
 * data with its pod, and a quorum that counts on it would be lost too.
 */
export function whyNotJoining(view: EnsembleView, sid: number): string | null {
  const member = memberOf(view.observed, sid);
  const name = nameMembers(view, [sid]);
  if (isVolumeTerminating(member)) return `${name} needs a new volume before it joins the ensemble`;
  return isCaughtUp(view, member) ? null : `${name} must catch up before it joins the ensemble`;
}

function admit(view: EnsembleView, sid: number, { version }: Membership): EnsembleStep {
  const name = nameMembers(view, [sid]);
  const reason = whyNotJoining(view, sid);
  if (reason !== null) return { action: { kind: "wait" }, reason, progress: "Scaling" };
  const role = roleOf(sid);
  const action = { kind: "addMember", sid, role, fromVersion: version } as const;
  return { action, reason: `${name} has caught up and joins the ensemble`, progress: "Scaling" };
}

/** Returns the role of the member with an id. */
export function roleOf(sid: number): "participant" | "observer" {
  return componentOf(sid) === "members" ? "participant" : "observer";
}

/** Records one more pod, once a former pod of the same name is gone. */
export function grow(view: EnsembleView, component: Component): EnsembleStep {
  const { observed } = view;
  const { sizes, firstSid } = observed.recorded;
  const sid = lastSid(component, sizes[component] + 1, firstSid);
  const former = memberOf(observed, sid);
  const isLeaving =
    former.pod !== null || former.claims.some(({ state }) => state === "terminating");
  if (isLeaving) {
    const name = nameMembers(view, [sid]).toLowerCase();
    const reason = `Waiting for the old pod of ${name} to be deleted`;
    return { action: { kind: "wait" }, reason, progress: "Scaling" };
  }
  const action = { kind: "recordSizes", sizes: resize(sizes, component, 1) } as const;
  return { action, reason: `${nameMembers(view, [sid])} will be added`, progress: "Scaling" };
}

function resize(sizes: Sizes, component: Component, change: number): Sizes {
  return { ...sizes, [component]: sizes[component] + change };
}
