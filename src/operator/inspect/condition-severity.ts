/** Decides what each condition means for the verdict of `kubectl ensemble status`. */
import type { Status } from "../../diagnose/index.ts";
import type { Condition } from "../api/conditions.ts";

type Verdict = Pick<Status, "state" | "reason">;

/** `fault`: the ensemble is unhealthy. `note`: it is healthy, but changing or in need of review. */
type Severity = "fault" | "note" | "fine";

/** The reasons, besides those of Degraded and Stalled, that contradict "well". */
const FAULTS: ReadonlySet<string> = new Set([
  ...["Ready NoQuorum", "Ready MembersNotReady", "Ready NotObserved"],
  ...["QuorumAvailable TooFewVoters", "QuorumAvailable NoLeader"],
  ...["MemorySufficient WritesRefused", "Healthy MemberFault"],
]);

export function severityOf({ type, status, reason }: Condition): Severity {
  if (type === "Degraded" || type === "Stalled") return status === "False" ? "fine" : "fault";
  if (FAULTS.has(`${type} ${reason}`)) return "fault";
  if (type === "AccessRestricted") return reason === "OpenExternally" ? "note" : "fine";
  if (type === "Progressing") return reason === "AsWanted" ? "fine" : "note";
  const isChosen = type === "FaultTolerant" && reason === "TooFewVoters";
  return status === "True" || type === "ScaleAllowed" || isChosen ? "fine" : "note";
}

/** Returns the condition that best explains why the ensemble is unhealthy, if any. */
export function findFault(conditions: readonly Condition[]): Condition | undefined {
  const faults = conditions.filter((condition) => severityOf(condition) === "fault");
  return faults.find(({ type }) => type === "Degraded") ?? faults[0];
}

/** Returns the verdict on the members, unless that is "well" and a condition says otherwise. */
export function withConditions(seen: Verdict, conditions: readonly Condition[]): Verdict {
  const fault = seen.state === "well" ? findFault(conditions) : undefined;
  if (fault === undefined) return seen;
  return { state: "degraded", reason: `${seen.reason}. ${fault.message}` };
}
