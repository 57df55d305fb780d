/**
 * Derives the condition Healthy from the members' evaluation of themselves. It only reports: the
 * planner never reads it. Members report only what lasts, and messages have no figures, so the
 * condition does not flap.
 */
import { describeFix } from "../../../health/index.ts";
import type { ConditionFact } from "../../api/conditions.ts";
import { podName } from "../../desired/member-names.ts";
import type { Observation } from "../observe/observe.ts";

type Healthy = ConditionFact<"Healthy">;

/** Returns null as long as nothing was ever known, as with members of 0.1.0. */
export function describeAlerts({
  ensemble,
  observed: { members },
}: Pick<Observation, "ensemble" | "observed">): Healthy | null {
  const before = ensemble.status?.conditions?.find(({ type }) => type === "Healthy");
  const all = members.flatMap(({ sid, report }) =>
    (report?.alerts ?? []).map((one) => ({ ...one, pod: podName(ensemble, sid) })),
  );
  const faults = all.filter(({ isFault }) => isFault);
  if (faults.length > 0) return { reason: "MemberFault", message: describe(faults) };
  // A member's alerts do not end because it fails to answer once.
  const isAwaited = members.some(
    ({ sid, pod, report }) =>
      pod !== null &&
      report?.alerts === undefined &&
      before?.message.split(/[\s,:;]/u).includes(podName(ensemble, sid)) === true,
  );
  if (isAwaited && (before?.reason === "MemberFault" || before?.reason === "MemberWarning")) {
    return { reason: before.reason, message: before.message };
  }
  if (all.length > 0) return { reason: "MemberWarning", message: describe(all) };
  if (members.some(({ report }) => report?.alerts !== undefined)) {
    return { reason: "NoAlert", message: "No member that answers reports an alert" };
  }
  return before === undefined ? null : { reason: "NotObserved", message: "No member reports it" };
}

function describe(alerts: readonly { readonly alert: string; readonly pod: string }[]): string {
  return Array.from(
    Map.groupBy(alerts, ({ alert }) => alert),
    ([alert, group]) =>
      `${alert} on ${group.map(({ pod }) => pod).join(", ")}: ${describeFix(alert)}`,
  )
    .sort()
    .join("; ");
}
