/**
 * The import as the first build of 0.1.0 did it, because later versions must complete what it
 * began. Each member got its vote as soon as it had all data. Then the old servers left one by one.
 */
import { canLeave, viewEnsemble } from "../../../src/operator/plan/ensemble-view.ts";
import type { Action, Planner } from "./planner.ts";

/** Returns a planner that acts as the first build of 0.1.0 while `isFirst` returns true. */
export function asFirstVersion(planner: Planner, isFirst: () => boolean): Planner {
  return (wanted, observed) => {
    const step = planner(wanted, observed);
    const { committed, recorded } = observed;
    if (!isFirst() || recorded.phase !== "Importing" || committed === null) return step;
    if (!isForMembersWithData(step.action, recorded.sizes.members)) return step;
    const { firstSid: first, sizes } = recorded;
    const own = Array.from({ length: sizes.members }, (_, index) => first + index);
    const { version: fromVersion } = committed;
    const next = own.find((each) => !committed.voters.includes(each));
    if (next !== undefined) {
      return {
        ...step,
        action: { kind: "addMember", sid: next, role: "participant", fromVersion },
      };
    }
    const leaves = step.action.kind === "takeOver" ? step.action.leaving[0] : undefined;
    if (leaves === undefined) return step;
    if (!canLeave(viewEnsemble(wanted, observed), leaves)) {
      return { ...step, action: { kind: "wait" } };
    }
    return { ...step, action: { kind: "removeMember", sid: leaves, fromVersion } };
  };
}

/** Whether the planner chooses this action only when all existing members have all data. */
function isForMembersWithData(action: Action, size: number): boolean {
  const isGrowing = action.kind === "recordSizes" && action.sizes.members > size;
  return isGrowing || action.kind === "takeOver";
}
