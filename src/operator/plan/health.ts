/** The health that the status records for the decisions of other ensembles and controllers. */
import type { ReasonOf } from "../api/conditions.ts";
import type { EnsembleStatus } from "../api/status-schema.ts";
import type { ConditionFacts } from "./conditions.ts";

type Health = NonNullable<EnsembleStatus["health"]>;

export function judgeHealth(
  { Ready, QuorumAvailable }: ConditionFacts,
  degraded: ReasonOf<"Degraded">,
  stalled: ReasonOf<"Stalled">,
): Health {
  if (QuorumAvailable.reason !== "QuorumServes") return "Unavailable";
  const areInSync = Ready.reason === "AsWanted" || Ready.reason === "PodsDiffer";
  return areInSync && degraded === "AsExpected" && stalled === "NotStalled" ? "Healthy" : "Serving";
}

/**
 * The previous release records only the members. Its statuses must count until they are rewritten,
 * or the first ensemble to be reconciled would not wait for the lower waves.
 */
export function healthOf(status: EnsembleStatus | null | undefined): Health {
  if (status?.health !== undefined) return status.health;
  if (status?.leader === undefined) return "Unavailable";
  return status.members?.every(({ ready }) => ready) === true ? "Healthy" : "Serving";
}
