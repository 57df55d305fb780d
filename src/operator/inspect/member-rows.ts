/**
 * Joins three views of each member: its own responses, its pod, and the operator's last report. The
 * earlier view wins. Any of them may be missing.
 */
import { describeProblem, type Problem, type Status } from "../../diagnose/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { podName } from "../desired/member-names.ts";
import type { PlacedPod } from "./cluster-state.ts";

/** The state of a member whose node the operator reports as lost. */
export const NODE_LOST = "node lost";

/** Programs read `state` from the JSON output, so these values differ from the displayed labels. */
const RELEASED_STATES: Partial<Record<Problem, string>> = {
  otherBranch: "other branch",
  portTaken: "port taken",
  cannotDial: "cut off",
  peerLoginFails: "login fails",
  closed: "hangs up",
  badAnswer: "no ZooKeeper",
  staleLeader: "former leader",
  recovering: "loads its data",
  resyncingAfterDamage: "damaged history",
  readOnly: "reads only",
  notServing: "does not serve",
  otherData: "other data",
  hadOtherData: "had other data",
};

const stateOf = (problem: Problem): string => RELEASED_STATES[problem] ?? describeProblem(problem);

/** Returns the state as the table displays it. */
export function describeState({ state, problem }: MemberRow): string {
  return problem === null || state === NODE_LOST ? state : describeProblem(problem);
}

/** Null means unknown. */
export interface MemberRow {
  readonly pod: string;
  readonly id: number;
  readonly role: string | null;
  readonly isRunning: boolean;
  readonly isWell: boolean;
  /** `serves`, the member's problem, or the state of a pod that does not run. */
  readonly state: string;
  readonly problem: Problem | null;
  readonly detail: string | null;
  readonly lag: number | null;
  readonly writeP99Ms: number | null;
  readonly syncMeanMs: number | null;
  readonly clients: number | null;
  readonly node: string | null;
  readonly zone: string | null;
  readonly restarts: number | null;
}

/** @param pods - null if they cannot be listed. @param live - null if members cannot be queried. */
export function joinMembers(
  ensemble: Ensemble,
  pods: readonly PlacedPod[] | null,
  live: Status | null,
): MemberRow[] {
  const reported = ensemble.spec.hibernated ? [] : (ensemble.status?.members ?? []);
  const ids = [...(pods ?? []), ...(live?.members ?? reported)].flatMap(({ id }) => id ?? []);
  return [...new Set(ids)]
    .sort((a, b) => a - b)
    .map((id) => {
      const own = live?.members.find((member) => member.id === id);
      const pod = pods?.find((one) => one.id === id);
      const status = reported.find((member) => member.id === id);
      const isRunning = pods === null || pod?.isRunning === true;
      const isReady = pods === null ? status?.ready === true : pod?.isReady === true;
      const isWell = isRunning && (own === undefined ? isReady : own.problem === null);
      const problem = isRunning ? (own?.problem ?? null) : null;
      const problemText = problem === null ? (status?.reason ?? "not ready") : stateOf(problem);
      const known = own ?? (isWell ? status : undefined);
      const isLost = !isWell && status?.reason === "NodeLost";
      const seen = isWell ? "serves" : isRunning ? problemText : (pod?.state ?? "no pod");
      const detail = (isRunning ? own?.detail : pod?.detail) ?? null;
      return {
        pod: podName(ensemble, id),
        id,
        role: known?.role ?? null,
        isRunning,
        isWell,
        state: isLost ? NODE_LOST : seen,
        problem,
        detail: isLost ? `its node ${status.node ?? ""} is not ready, or gone` : detail,
        lag: known?.lag ?? null,
        writeP99Ms: own?.writeP99Ms ?? null,
        syncMeanMs: own?.syncMeanMs ?? null,
        clients: own?.clients ?? null,
        node: pod?.node ?? null,
        zone: pod?.zone ?? null,
        restarts: pod?.restarts ?? null,
      };
    });
}

/** Evaluates an ensemble by its pods' probes, when the members themselves cannot be queried. */
export function evaluateByProbes(members: readonly MemberRow[]): Pick<Status, "state" | "reason"> {
  const healthy = members.filter(({ isWell }) => isWell).length;
  const share = `${healthy} of ${members.length} members are ready`;
  if (members.length === 0) return { state: "down", reason: "is not serving: it has no pods" };
  if (healthy === 0) return { state: "down", reason: "is not serving: no member is ready" };
  if (healthy < members.length)
    return { state: "degraded", reason: `is serving, but only ${share}` };
  return { state: "well", reason: `is serving: ${share}` };
}
