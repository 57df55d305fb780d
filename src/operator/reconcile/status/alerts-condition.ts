/**
 * Derives the Healthy condition from the alerts that members evaluate themselves. The planner never
 * reads it. Members report only sustained alerts, and messages contain no metric values, so the
 * condition does not flap.
 */
import { describeFix } from "../../../health/index.ts";
import type { ConditionFact } from "../../api/conditions.ts";
import { podName } from "../../desired/member-names.ts";
import type { Observation } from "../observe/observe.ts";

/** `sids` are the members whose alerts the message reports. */
type Healthy = ConditionFact<"Healthy"> & { readonly sids?: readonly number[] };

/** Returns null until a member has reported it for the first time. */
export function describeAlerts(
  { ensemble, observed: { members } }: Pick<Observation, "ensemble" | "observed">,
  sids: readonly number[],
): Healthy | null {
  const before = ensemble.status?.conditions?.find(({ type }) => type === "Healthy");
  const all = members.flatMap(({ sid, report }) =>
    (report?.alerts ?? []).map((one) => ({ ...one, sid, pod: podName(ensemble, sid) })),
  );
  const faults = all.filter(({ isFault }) => isFault);
  if (faults.length > 0) return { reason: "MemberFault", ...describe(faults) };
  // A member's alerts do not end because it fails to answer once. A restarted operator has no
  // previous `sids`, so any unreachable member may have had them, unless others report alerts.
  const isAwaited = members.some(
    ({ sid, pod, report }) =>
      pod !== null &&
      report?.alerts === undefined &&
      (sids.length + all.length === 0 || sids.includes(sid)),
  );
  if (isAwaited && (before?.reason === "MemberFault" || before?.reason === "MemberWarning")) {
    return { reason: before.reason, message: before.message, sids };
  }
  if (all.length > 0) return { reason: "MemberWarning", ...describe(all) };
  if (members.some(({ report }) => report?.alerts !== undefined)) {
    return { reason: "NoAlert", message: "No reachable member reports an alert" };
  }
  return before === undefined ? null : { reason: "NotObserved", message: "No member reports it" };
}

function describe(alerts: readonly { alert: string; sid: number; pod: string }[]) {
  const lines = Array.from(
    Map.groupBy(alerts, ({ alert }) => alert),
    ([alert, group]) =>
      `${alert} on ${group.map(({ pod }) => pod).join(", ")}: ${describeFix(alert)}`,
  );
  return { message: lines.sort().join("; "), sids: alerts.map(({ sid }) => sid) };
}
