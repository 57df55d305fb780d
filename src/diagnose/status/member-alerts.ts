/** Collects the conditions of alerts that hold on the members. No I/O. */
import { numberOf } from "../../admin/index.ts";
import {
  describeFix,
  evaluateHealth,
  findAlertEntry,
  type ActiveAlert,
} from "../../health/index.ts";
import { leaderOf, reportOf, type Observation, type Probe } from "./gather-status.ts";
import type { MemberAlert, MemberStatus } from "./status-result.ts";

const TREES_DIFFER = "EnsembleTreesDiffer";
const DIVERGED_LEADER: ActiveAlert = {
  alert: TREES_DIFFER,
  isFault: true,
  message: "it is the leader, and its data differs from all followers'",
};
const ONE_OF_TWO: ActiveAlert = {
  ...DIVERGED_LEADER,
  message: "the leader and its only follower have different data, and either may be right",
};

/** Returns a member's concerns. Two or more followers that all differ blame their leader. */
export function activeAlertsOf(probe: Probe, { probes }: Observation): readonly ActiveAlert[] {
  const isDifference = ({ alert, isFault }: ActiveAlert): boolean =>
    isFault && alert === TREES_DIFFER;
  const followers = probes.filter((each) => reportOf(each)?.mode === "follower");
  const isLeaderAlone =
    followers.length > 0 && followers.every((each) => reported(each).some(isDifference));
  const leader = isLeaderAlone ? leaderOf(probes) : undefined;
  if (leader === undefined) return reported(probe);
  const others = reported(probe).filter(({ alert }) => alert !== TREES_DIFFER);
  if (followers.length === 1) {
    return probe === leader || probe === followers[0] ? [ONE_OF_TWO, ...others] : others;
  }
  return probe === leader ? [DIVERGED_LEADER, ...others] : others;
}

/** Returns the alerts of all members, the faults first. One about the ensemble appears once. */
export function listAlerts(
  observation: Observation,
  members: readonly MemberStatus[],
): MemberAlert[] {
  const all = observation.probes.flatMap((probe, index) => {
    if (members[index]?.problem === "otherEnsemble") return [];
    return activeAlertsOf(probe, observation).map((concern) => {
      const isShared = findAlertEntry(concern.alert)?.isShared === true;
      return { ...concern, server: isShared ? null : probe.member.name };
    });
  });
  return all
    .filter((one, index) => {
      return (
        index === all.findIndex(({ alert, server }) => alert === one.alert && server === one.server)
      );
    })
    .sort((left, right) => Number(right.isFault) - Number(left.isFault));
}

/** Returns the step for an alert, with the member and the fix. */
export function stepForAlert({ alert, message }: MemberAlert, who: string | null): string {
  return `${who === null ? "" : `check ${who}, because `}${message}: ${describeFix(alert)}`;
}

/** A server that reports no alerts is evaluated by `srvr` and `mntr`, without a history. */
function reported(probe: Probe): readonly ActiveAlert[] {
  const report = reportOf(probe);
  if (report === undefined) return [];
  if (report.concerns !== null) return report.concerns;
  const monitor = probe.monitor?.ok === true ? probe.monitor.value : new Map<string, string>();
  const read = (name: string): number => numberOf(monitor.get(name)) ?? 0;
  const shareOf = (used: string, limit: string): number =>
    read(limit) > 0 ? read(used) / read(limit) : 0;
  return evaluateHealth({
    atMs: 0,
    hasDiverged: read("digest_mismatches_count") > 0,
    outstanding: report.outstanding ?? 0,
    filesShare: shareOf("open_file_descriptor_count", "max_file_descriptor_count"),
    quotas: [...monitor.keys()].flatMap((name) => {
      const [, namespace] = /^(.+)_quota_(?:count|bytes)_usage_per_namespace$/u.exec(name) ?? [];
      const limit = name.replace(/usage(?=_per_namespace$)/u, "limit");
      return namespace === undefined ? [] : { path: `/${namespace}`, share: shareOf(name, limit) };
    }),
  });
}
