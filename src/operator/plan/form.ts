/**
 * Forms a new ensemble, which happens only once. Before the first pod, the operator records who may
 * form the ensemble. Only those members may vote with empty volumes. Once a quorum has served, the
 * operator records that the ensemble runs, and withdraws the permission permanently. From then on,
 * an empty volume is a lost one.
 */
import type { EnsembleStep } from "./ensemble-action.ts";
import type { Sizes } from "./ensemble-recorded.ts";
import { planAdoption, planMarking } from "./adopt.ts";
import { planRestoreBootstrap } from "./bootstrap.ts";
import { planTooFewClones } from "./copy.ts";
import { hasQuorum, nameMembers, sidsOf, type EnsembleView } from "./ensemble-view.ts";

const FIRST_SID = 1;

/** Returns the first step of an ensemble that does not start with an import. */
export function planBootstrap(view: EnsembleView): EnsembleStep {
  return planAdoption(view) ?? planRestoreBootstrap(view) ?? planFounding(view);
}

function planFounding(view: EnsembleView): EnsembleStep {
  const { wanted } = view;
  if (wanted.isHibernated) {
    const reason = "The spec asks for hibernation, and the ensemble has not started yet";
    return { action: { kind: "none" }, reason, progress: "Hibernated" };
  }
  const sizes: Sizes = { members: wanted.replicas, observers: 0 };
  const founders = sidsOf(sizes, FIRST_SID);
  return (
    planTooFewClones(view, founders) ?? {
      action: { kind: "recordForming", founders, sizes },
      reason: `${nameMembers(view, founders)} may form the ensemble`,
      progress: "Forming",
    }
  );
}

/**
 * Records that a quorum has served, before anything else happens; null until it has. The volumes
 * are marked first, because they outlive the object.
 */
export function planFormed(view: EnsembleView): EnsembleStep | null {
  if (!hasQuorum(view)) return null;
  const marking = planMarking(view, "Forming");
  if (marking !== null) return marking;
  const reason = "A quorum is serving";
  return { action: { kind: "recordRunning" }, reason, progress: "Forming" };
}

/** Waits until a quorum of the founders serves. */
export function planFormation(view: EnsembleView): EnsembleStep {
  const founders = nameMembers(view, view.observed.recorded.founders).toLowerCase();
  const reason = `Waiting for a quorum of ${founders}`;
  return { action: { kind: "wait" }, reason, progress: "Forming" };
}
