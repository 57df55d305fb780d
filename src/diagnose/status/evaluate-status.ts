/** Makes the result of `status` from the members' answers. No I/O. */
import { p99Of, totalsOf } from "../../admin/index.ts";
import { adviseOn, listUnknown } from "./advice.ts";
import { aimAtResponding } from "./aim-command.ts";
import { areVotersKnown, conclude } from "./conclude.ts";
import { isVoter, evaluateMember } from "./evaluate-member.ts";
import {
  isAlone,
  leaderOf,
  positionOf,
  reportOf,
  type Probe,
  type Observation,
} from "./gather-status.ts";
import { listAlerts } from "./member-alerts.ts";
import { failuresToStop } from "./quorum-margin.ts";
import type { MemberAlert, MemberStatus, Status } from "./status-result.ts";
import { describeTenancy } from "./tenants.ts";

/**
 * @param doctor - the command line that checks the ensemble's set-up.
 * @param ofArchivers - the alerts of archivers that were asked.
 */
export function evaluateStatus(
  seen: Observation,
  doctor: string,
  ofArchivers: readonly MemberAlert[] = [],
): Status {
  const observation = { ...seen, config: activeConfig(seen) };
  const { probes, config } = observation;
  const members = probes.map((probe) => describeMember(probe, observation));
  // A guessed id is not shown, but stands for its vote.
  const voters = members
    .map((member, index) => ({ ...member, id: member.id ?? probes[index]?.member.id ?? null }))
    .filter(({ votes, problem }) => votes && (config !== null || problem !== "otherEnsemble"));
  const margin = (isUp: (member: MemberStatus) => boolean): number =>
    failuresToStop(
      voters.map((member) => ({ id: member.id, isUp: isUp(member) })),
      config,
    );
  const own = probes.filter((_, index) => members[index]!.problem !== "otherEnsemble");
  const head = leaderOf(own) ?? own.find((probe) => reportOf(probe)?.mode === "standalone");
  const summary = {
    voters: voters.length,
    inSync: voters.filter(({ inSync }) => inSync === true).length,
    mayFail: areVotersKnown(observation)
      ? Math.max(0, margin(({ inSync }) => inSync === true) - 1)
      : 0,
    dataRoom: reportOf(head)?.dataRoom ?? null,
    members,
    ...describeTenancy(head, own),
    alerts: [...listAlerts(observation, members), ...ofArchivers],
  };
  // A slow follower still acknowledges writes.
  const mayWrite = margin(({ inSync, problem }) => inSync !== false || problem === "behind") > 0;
  const [state, reason] = conclude({ ...summary, mayWrite, head, observation });
  const source = [head, ...own].find((probe) => reportOf(probe) && !probe?.isUnconfirmed);
  return {
    state,
    reason,
    ensemble: reportOf(source)?.ensembleId ?? null,
    history: reportOf(source)?.historyId ?? null,
    leader: head?.member.id ?? null,
    ...summary,
    unknown: listUnknown(observation, members),
    next: adviseOn({ ...summary, state }, observation, aimAtResponding(doctor, own)),
  };
}

/** A sole voter accepts writes, so its configuration overrides that of the first seed. */
function activeConfig({ probes, config }: Observation): Observation["config"] {
  const leader = leaderOf(probes);
  return leader !== undefined && isAlone(leader) ? (reportOf(leader)?.config ?? config) : config;
}

function describeMember(probe: Probe, observation: Observation): MemberStatus {
  const { member } = probe;
  const report = reportOf(probe);
  const monitor = probe.monitor?.ok === true ? probe.monitor.value : new Map<string, string>();
  const { problem, detail, isInSync } = evaluateMember(probe, observation);
  const syncs = totalsOf(monitor, "fsynctime");
  const connections = report?.connections ?? null;
  return {
    id: member.isIdGuessed === true ? null : (member.id ?? report?.id ?? null),
    name: member.name,
    role: report?.mode ?? null,
    votes: isVoter(probe, observation),
    inSync: isInSync,
    problem,
    detail: withRestraint(detail, report?.restraint ?? null),
    volumeState: report?.volumeState ?? null,
    restraint: report?.restraint ?? null,
    zxid: report?.zxid ?? null,
    lag: problem === "otherEnsemble" ? null : lagOf(probe, observation),
    writeP99Ms: p99Of(monitor, "updatelatency"),
    syncMeanMs: syncs === null || syncs.count === 0 ? null : syncs.sum / syncs.count,
    // The connection that has asked is not a client.
    clients: connections === null ? null : Math.max(0, connections - 1),
    version: report?.version ?? null,
    ignoredSettings: report?.ignoredSettings ?? [],
    awaitingRestart: report?.awaitingRestart ?? [],
  };
}

function withRestraint(detail: string | null, restraint: MemberStatus["restraint"]): string | null {
  if (restraint === null) return detail;
  const { rule, reason } = restraint;
  const parts = detail?.includes(reason) === true ? [detail] : [detail ?? [], reason].flat();
  return `${parts.join(". ")} (rule ${rule})`;
}

function lagOf(probe: Probe, { probes }: Observation): number | null {
  const leader = leaderOf(probes);
  const goal = reportOf(leader)?.zxid ?? null;
  const position = positionOf(probe, probes);
  if (probe === leader) return 0;
  return goal === null || position === null ? null : Math.max(0, Number(goal - position));
}
