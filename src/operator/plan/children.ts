/**
 * Creates the objects around the pods, and updates them whenever they differ from what is wanted.
 * That is harmless, because running pods do not follow them. Sizes are different: a smaller
 * StatefulSet ends a pod.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { Component } from "./ensemble-recorded.ts";
import { isCommitted, isToHibernate, lastSid, nameMembers } from "./ensemble-view.ts";
import type { EnsembleView } from "./ensemble-view.ts";
import { sourceOf } from "./record.ts";

const COMPONENTS: readonly Component[] = ["members", "observers"];

/** Brings the children up to date, but keeps their sizes. */
export function planChildren(view: EnsembleView): EnsembleStep | null {
  const { children, recorded } = view.observed;
  const isFounding = recorded.phase === "Forming";
  const sizeToBe = (component: Component): number =>
    isToHibernate(view) ? 0 : recorded.sizes[component];
  const sizeOf = (component: Component): number => children.sizes[component] ?? sizeToBe(component);
  const areThere = COMPONENTS.every(
    (component) => children.sizes[component] !== null || sizeToBe(component) === 0,
  );
  if (areThere && children.isCurrent && children.isFounding === isFounding) return null;
  return {
    action: {
      kind: "applyChildren",
      sizes: { members: sizeOf("members"), observers: sizeOf("observers") },
      isFounding,
    },
    reason: describeChange(areThere && children.isCurrent, isFounding),
    progress: progressOf(view),
  };
}

function progressOf(view: EnsembleView): EnsembleStep["progress"] {
  const { phase, recovery, staging } = view.observed.recorded;
  if (staging || (phase === "Recovering" && sourceOf(recovery) !== null)) return "Restoring";
  if (phase === "Forming" || phase === "Importing" || phase === "Recovering") return phase;
  return isToHibernate(view) ? "Hibernating" : "Rolling";
}

function describeChange(isFormCurrent: boolean, isFounding: boolean): string {
  if (!isFormCurrent) return "The members' Kubernetes objects are missing or out of date";
  if (isFounding) return "Allowing the initial members to bootstrap the ensemble";
  return "Disabling bootstrap, because the ensemble is running";
}

/**
 * Brings the StatefulSets to the recorded sizes. Growing restores an earlier decision. Shrinking
 * must be safe now, even if it was safe when the size was recorded.
 */
export function planSizes(view: EnsembleView): EnsembleStep | null {
  const { observed } = view;
  for (const component of COMPONENTS) {
    const fromReplicas = observed.children.sizes[component];
    const replicas = observed.recorded.sizes[component];
    if (fromReplicas === null || fromReplicas === replicas) continue;
    const action = { kind: "resizeStatefulSet", component, fromReplicas, replicas } as const;
    if (fromReplicas < replicas) {
      const isWaking = component === "members" && fromReplicas === 0;
      const isRecovering = observed.recorded.phase === "Recovering";
      const reason = `The ${component} StatefulSet has fewer replicas than status.sizes`;
      const progress = isRecovering ? "Recovering" : isWaking ? "Waking" : "Scaling";
      return { action, reason, progress };
    }
    const { committed } = observed;
    if (committed === null) continue;
    const leaving = Array.from({ length: fromReplicas - replicas }, (_, index) =>
      lastSid(component, replicas + index + 1, observed.recorded.firstSid),
    );
    // If the recorded size no longer covers a member, planSizeCorrection() corrects the size.
    if (leaving.some((sid) => isCommitted(committed, sid))) continue;
    const reason = `${nameMembers(view, leaving)} left the ensemble, so the pod can be deleted`;
    return { action, reason, progress: "Scaling" };
  }
  return null;
}
