/** Makes the result of `kubectl ensemble status`, from Kubernetes and from the members' answers. */
import { withContext, type Clock } from "../../base/index.ts";
import type { Access } from "../../client/index.ts";
import { adviseOnAlerts, gatherStatus, evaluateStatus, type Status } from "../../diagnose/index.ts";
import { UnavailableList } from "../../kube/user/index.ts";
import { readClusterState, type ClusterState } from "./cluster-state.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";
import { chooseOptions, findLiveMembers } from "./live-members.ts";
import type { MemberPod } from "./member-pods.ts";
import { joinMembers, evaluateByProbes, type MemberRow } from "./member-rows.ts";
import { chooseNextStep } from "./next-step.ts";
import { findColocatedMajority } from "./placement-advice.ts";
import type { MemberPorts } from "./reach-members.ts";
import { withConditions } from "./condition-severity.ts";

export interface EnsembleStatus
  extends Omit<ClusterState, "pods">, Pick<Status, "state" | "reason" | "alerts" | "tenants"> {
  readonly time: string;
  /** The pod that leads. */
  readonly leader: string | null;
  /** How many more voter failures it tolerates; null if the members cannot be queried. */
  readonly mayFail: number | null;
  readonly members: readonly MemberRow[];
  /** What could not be read, and why. */
  readonly unknown: readonly string[];
  readonly next: string | null;
}

export async function readStatus(
  target: ClusterEnsemble,
  ports: MemberPorts,
  access: Access,
  clock: Clock,
): Promise<EnsembleStatus> {
  const unavailable = new UnavailableList();
  const cluster = await readClusterState(target, clock.wallMs(), unavailable);
  const { pods, ...facts } = cluster;
  const ask = async (running: readonly MemberPod[]): Promise<Status> => {
    const options = await chooseOptions(target, access);
    const members = await findLiveMembers(target, ports, running, options);
    return evaluateStatus(await gatherStatus(members, options), "kubectl ensemble doctor");
  };
  // The old servers of an import have the votes, and no pods through which to reach them.
  const canAsk =
    pods?.some(({ isRunning }) => isRunning) === true &&
    target.ensemble.status?.phase !== "Importing";
  const asked = canAsk ? await unavailable.try(ask(pods)) : null;
  // Fall back to the readiness probes if the members do not report their state to this caller.
  if (asked?.state === "unknown") unavailable.add(`The ensemble ${asked.reason}`);
  const live = asked?.state === "unknown" ? null : asked;
  const members = joinMembers(target.ensemble, pods, live);
  const { state, reason } = withConditions(live ?? evaluateByProbes(members), facts.conditions);
  const colocation = state === "down" ? undefined : findColocatedMajority(facts.conditions);
  const whole = colocation === undefined ? reason : `${reason}. ${colocation.message}`;
  const status: EnsembleStatus = {
    state,
    reason: state === "down" && facts.isHibernated ? "is hibernated" : whole,
    time: new Date(clock.wallMs()).toISOString(),
    ...facts,
    leader:
      members.find(({ id, role }) => (live === null ? role === "leader" : id === live.leader))
        ?.pod ?? null,
    mayFail: live?.mayFail ?? null,
    members,
    alerts: live?.alerts ?? [],
    tenants: live?.tenants ?? [],
    unknown: unavailable.reasons,
    next: chooseNextStep(cluster, members, {
      steps: live === null ? [] : adviseOnAlerts(live),
      wallMs: clock.wallMs(),
    }),
  };
  return withContext(status, target.cluster.flags);
}
