/**
 * Leaves the members as they are while they could not start again, because a Secret, a file or a
 * key is missing. A running member may have the last copy of a key.
 */
import type { ConditionFact } from "../api/conditions.ts";
import type { EnsembleStep } from "./ensemble-action.ts";
import type { EnsembleView } from "./ensemble-view.ts";

/** Returns why members could not start; null if no reason is known. */
export function describeHold({ observed }: EnsembleView): ConditionFact<"Degraded"> | null {
  const { fileProblems = [] } = observed;
  if (fileProblems.length === 0) return null;
  const message = `Changes are on hold, as members would fail to start. ${fileProblems.join("; ")}`;
  return { reason: "FilesUnusable", message };
}

export function planHold(view: EnsembleView): EnsembleStep | null {
  const fact = describeHold(view);
  return fact && { action: { kind: "wait" }, reason: fact.message, progress: "Waiting" };
}
