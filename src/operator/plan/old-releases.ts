/**
 * Leaves an ensemble alone while a member runs a release older than the previous one. Such a member
 * may misread today's settings and requests, and today's release may not run beside it. The user
 * can still stop all members by hibernation, and they wake with the operator's image.
 */
import { PREVIOUS_RELEASE } from "../../base/index.ts";
import { planSizes } from "./children.ts";
import type { EnsembleAction, EnsembleStep } from "./ensemble-action.ts";
import type { EnsembleObserved } from "./ensemble-observed.ts";
import { isToHibernate, nameMembers, type EnsembleView } from "./ensemble-view.ts";
import { planHibernation } from "./hibernate.ts";

/** The actions of a hibernation that neither repair a member nor give it new settings. */
const STOPPING: readonly EnsembleAction["kind"][] = [
  "transferLeadership",
  "resizeStatefulSet",
  "wait",
];

export function hasOldMembers({ members }: EnsembleObserved): boolean {
  return members.some(({ oldRelease }) => oldRelease !== undefined);
}

/** Names the members that are too old, and the way on; null if there are none. */
export function describeOldMembers(view: EnsembleView): string | null {
  const old = view.observed.members.filter(({ oldRelease }) => oldRelease !== undefined);
  if (old.length === 0) return null;
  const releases = Array.from(
    Map.groupBy(old, ({ oldRelease }) => oldRelease),
    ([release, members]) => {
      const sids = members.map(({ sid }) => sid);
      return `${nameMembers(view, sids)} ${sids.length === 1 ? "runs" : "run"} ${release}`;
    },
  );
  const { phase } = view.observed.recorded;
  // Hibernation waits for the end of these phases.
  const way =
    phase === "Importing" || phase === "Recovering"
      ? `Complete the ${phase === "Importing" ? "import" : "recovery"} with the earlier operator`
      : `Upgrade with the operator of ${PREVIOUS_RELEASE} first. Or remove any spec.version, ` +
        "set spec.hibernated, and clear it once all pods are gone";
  return (
    `${releases.join(". ")}. The operator changes nothing while a member is older than ` +
    `${PREVIOUS_RELEASE}. ${way}: ` +
    "see 'ensemble docs operate/upgrade#upgrade-from-an-older-release'"
  );
}

/** Returns the only step for an ensemble with such members; null if it has none. */
export function planOldMembers(view: EnsembleView): EnsembleStep | null {
  const reason = describeOldMembers(view);
  if (reason === null) return null;
  const step = view.wanted.isPaused ? null : planStopOrResume(view);
  if (step !== null && STOPPING.includes(step.action.kind)) return step;
  return { action: { kind: "none" }, reason, progress: "ReleaseUnsupported" };
}

/** A hibernation that is cancelled halfway restarts the stopped members as they were. */
function planStopOrResume(view: EnsembleView): EnsembleStep | null {
  if (isToHibernate(view)) return planHibernation(view);
  const { children, recorded } = view.observed;
  if (recorded.phase !== "Running" || (children.sizes.members ?? 0) === 0) return null;
  const step = planSizes(view);
  const { action } = step ?? {};
  return action?.kind === "resizeStatefulSet" && action.replicas > action.fromReplicas
    ? step
    : null;
}
