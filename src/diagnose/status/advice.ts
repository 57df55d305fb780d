/** The sentences below the table of `status`: what is unknown, and what to do next. No I/O. */
import { acceptsClients, describeOldRelease } from "../../admin/index.ts";
import { findIdle } from "../../health/index.ts";
import { formatHex } from "../../wire/index.ts";
import { adviseOnBranches, adviseOnForeignMajority } from "./branches.ts";
import { areVotersKnown, isMemberListComplete, isStandalone } from "./conclude.ts";
import { adviseOnCapacity } from "./data-capacity.ts";
import { leaderOf, reportOf, type Observation, type Probe } from "./gather-status.ts";
import { adviseOnLostDisks, adviseOnShortLogs, adviseOnUnproven } from "./lost-data.ts";
import { stepForAlert } from "./member-alerts.ts";
import { nameOf, namesOf } from "./member-names.ts";
import {
  followsFromLinks,
  isFault,
  isLinkFault,
  isCallerRejected,
  hasDivergedHistory,
  rankOf,
  stepFor,
  type Problem,
} from "./problems.ts";
import { ownProbes } from "./evaluate-member.ts";
import { adviseOnRollback, adviseOnSessionKeys } from "./session-keys.ts";
import type { MemberStatus, Status } from "./status-result.ts";
import { adviseOnTenants, type TenancyStatus } from "./tenants.ts";

/** These follow from a lack of quorum, which has its cause in the other members. */
const effects: ReadonlySet<Problem> = new Set(["lookingForLeader", "readOnly", "incompleteDisk"]);

const READ_LIST =
  "to check the failure tolerance, pass credentials, or add 'conf' to 4lw.commands.whitelist";
const NAME_ALL = "to check the other servers, list all: -s host1:2181,host2:2181,host3:2181";

type Known = Pick<Status, "state" | "members" | "alerts" | "dataRoom"> & TenancyStatus;

/** Returns a step for each cause and each alert, the most urgent first. */
export function adviseOn(known: Known, observation: Observation, doctor: string): string[] {
  const { state, members } = known;
  if (members.some(runsOldRelease)) return adviseBesideOldRelease(known, observation);
  const isCause = state !== "well" && members.some(({ problem }) => problem !== null);
  // A lone server cannot tell whether the others are down, or cut off from it.
  const areOthersUnknown = !isMemberListComplete(observation) && state !== "well";
  const having = (matches: (problem: Problem | null) => boolean): Map<Probe, string> =>
    new Map(
      members.flatMap((member, index) =>
        matches(member.problem) ? [[observation.probes[index]!, nameOf(member)] as const] : [],
      ),
    );
  const forLostDisks = adviseOnLostDisks(members, observation);
  const voters = members.filter(({ votes }) => votes);
  const isQuorumFrozen =
    2 * voters.filter(({ problem }) => problem === "silent").length >= voters.length;
  // Then no leader will come, and the network is not the cause.
  const isExplained = ({ problem }: MemberStatus): boolean =>
    (forLostDisks.length > 0 && problem !== null && effects.has(problem)) ||
    (problem === "writesHang" && isQuorumFrozen);
  const others = members.filter((member) => !isExplained(member));
  // Discarding data comes after bringing back servers that could complete a quorum.
  const steps = [
    ...adviseOnSurvivor(members, observation),
    ...adviseOnMembers({ ...known, members: others }, areOthersUnknown),
    ...forLostDisks,
    ...adviseOnBranches(having(hasDivergedHistory), observation),
    ...adviseOnForeignMajority(having((problem) => problem === "wrongEnsemble")),
    ...adviseOnAlerts(known),
    ...adviseOnRestart(known),
    ...adviseOnShortLogs(members, observation),
    ...adviseOnSessionKeys(ownProbes(observation)).map((step) => whenToRotate(known) + step),
    ...adviseOnRollback(ownProbes(observation)),
    ...adviseOnUnproven(members, observation),
    ...(state === "well" ? adviseOnLoneVoter(observation) : []),
    ...(state === "well" ? adviseOnBalance(members, observation, doctor) : []),
  ];
  if (areOthersUnknown)
    return state === "unknown" && !isCallerRejected(members)
      ? [NAME_ALL, ...steps]
      : [...steps, NAME_ALL];
  if (isCause) return [...steps, `if the cause is still unclear, run '${doctor}'`];
  if (!areVotersKnown(observation)) return [...steps, READ_LIST];
  if (state !== "well" && steps.length === 0) return [NAME_ALL];
  const unseen = members.filter(({ role }) => role === null).map(nameOf);
  if (unseen.length === 0) return steps;
  return [
    ...steps,
    `to check ${unseen.join(", ")} too, list all servers with -s, using reachable addresses`,
  ];
}

function runsOldRelease({ version, problem }: MemberStatus): boolean {
  return problem !== "otherEnsemble" && describeOldRelease(version) !== null;
}

/**
 * An old release does not report all that a comparison of disks, histories or keys needs. So no
 * step rests on one, and the only step for such a member's problem is its upgrade.
 */
function adviseBesideOldRelease(known: Known, observation: Observation): string[] {
  const supported = known.members.filter((member) => !runsOldRelease(member));
  return [
    // Otherwise the step to start the others would form a quorum without the survivor's writes.
    ...adviseOnSurvivor(known.members, observation),
    ...adviseOnAlerts(known),
    ...adviseOnMembers({ ...known, members: supported }, true),
  ];
}

/** Returns the steps for old releases, alerts, ignored settings, tenants and data capacity. */
export function adviseOnAlerts(known: Known): string[] {
  const { members, alerts, dataRoom } = known;
  const groups = Map.groupBy(
    alerts,
    ({ alert, message, server }) => `${alert} ${server === null} ${message}`,
  );
  const steps = Array.from(groups.values(), (same) => {
    const named = members.filter(({ name }) => same.some(({ server }) => server === name));
    const who = `${named.length > 1 ? "each of " : ""}${namesOf(named)}`;
    return stepForAlert(same[0]!, named.length === 0 ? null : who);
  });
  for (const text of new Set(members.flatMap(({ ignoredSettings }) => ignoredSettings))) {
    const named = members.filter(({ ignoredSettings }) => ignoredSettings.includes(text));
    steps.push(`correct the configuration of ${namesOf(named)}: ${text}`);
  }
  steps.push(...adviseOnTenants(known));
  const room = adviseOnCapacity(dataRoom);
  const old = members.filter(runsOldRelease);
  return [
    ...(old.length === 0 ? [] : [stepFor("oldRelease", namesOf(old))]),
    ...(dataRoom?.state === "full" ? [...room, ...steps] : [...steps, ...room]),
  ];
}

const WHEN_HEALTHY = "once the ensemble is healthy, ";

/** A lacking session key is the only fault that a rotation need not wait for. */
function whenToRotate({ state, members }: Known): string {
  const problems = new Set(members.flatMap(({ problem }) => problem ?? []));
  const isSafe = state === "well" || (problems.size === 1 && problems.has("lacksSessionKey"));
  return isSafe ? "" : WHEN_HEALTHY;
}

function adviseOnRestart({ state, members }: Known): string[] {
  const named = members.filter(({ awaitingRestart }) => awaitingRestart.length > 0);
  if (named.length === 0) return [];
  const keys = [...new Set(named.flatMap(({ awaitingRestart }) => awaitingRestart))].join(", ");
  const when = state === "well" ? "" : WHEN_HEALTHY;
  const how = named.length > 1 ? ", one at a time," : "";
  return [`${when}restart ${namesOf(named)}${how} to apply ${keys}`];
}

/** Its former peers would form a second quorum beside a server that runs without them. */
function adviseOnSurvivor(members: readonly MemberStatus[], { probes }: Observation): string[] {
  const named = members.filter(({ role }, index) => {
    const origin = reportOf(probes[index])?.standing?.branch?.origin;
    return role === "standalone" && origin?.cause === "alone";
  });
  if (named.length === 0 || named.length === members.length) return [];
  return [
    `stop ${namesOf(named)}, put its server.N lines back, and start it before any other ` +
      "server: it runs alone, and the others lack its writes",
  ];
}

/** The last step of a recovery is easily forgotten, because all servers serve without it. */
function adviseOnLoneVoter({ probes }: Observation): string[] {
  const { isAlone, origin } = reportOf(leaderOf(probes))?.standing?.branch ?? {};
  const hadOthers = origin?.cause === "recovery" || origin?.cause === "alone";
  if (isAlone !== true || !hadOthers || probes.length === 1) return [];
  return [
    "if the observers were voters, promote them again: see step 5 of " +
      "'ensemble docs operate/quorum-loss'",
  ];
}

function adviseOnBalance(
  members: readonly MemberStatus[],
  { probes }: Observation,
  doctor: string,
): string[] {
  const servers = members.flatMap(({ clients, ...member }, index) => {
    const report = reportOf(probes[index]);
    if (clients === null || report === undefined || !acceptsClients(report)) return [];
    return { ...member, clients, isEnsemble: report.hasDetails };
  });
  const idle = findIdle(servers);
  if (idle.length === 0) return [];
  const canShed = servers.some((server) => server.isEnsemble && !idle.includes(server));
  // Without the servers, the command would go to those of the default address.
  const command = `ensemble rebalance${/ -s .*/u.exec(doctor)?.[0] ?? " -s SERVERS"}`;
  const step = canShed ? `if clients know all servers, run '${command}'` : "restart some clients";
  return [`${step}: almost no clients use ${idle.map(nameOf).join(", ")}, while others are busy`];
}

function adviseOnMembers({ members }: Known, areOthersUnknown: boolean): string[] {
  const unhealthy = members
    .flatMap(({ problem, ...member }) => (problem === null ? [] : { ...member, problem }))
    // The advice for a fault comes from its alert.
    .filter(({ problem }) => !isFault(problem))
    .sort((left, right) => rankOf(left.problem) - rankOf(right.problem));
  const hasLeader = members.some(({ role }) => role === "leader" || role === "standalone");
  const hasLinkFault = unhealthy.some(({ problem }) => isLinkFault(problem));
  const causes = unhealthy.filter(({ problem }) =>
    hasLinkFault ? !followsFromLinks(problem) : hasLeader || !effects.has(problem),
  );
  // The choice of a history decides whose lines are right.
  const isUndecided = unhealthy.some(({ problem }) => hasDivergedHistory(problem));
  const shown = (causes.length > 0 || areOthersUnknown ? causes : unhealthy)
    .filter(({ problem }) => !hasDivergedHistory(problem) && problem !== "tooFewWholeDisks")
    .filter(({ problem }) => !isUndecided || problem !== "formerVoters");
  return Array.from(
    Map.groupBy(shown, ({ problem }) => problem),
    ([problem, same]) => stepFor(problem, namesOf(same)),
  );
}

/** Returns a sentence for each kind of gap in the table. */
export function listUnknown(observation: Observation, members: readonly MemberStatus[]): string[] {
  const { probes, config } = observation;
  const gaps = new Map<string, string[]>();
  const note = (gap: string, { id, name }: MemberStatus): void => {
    gaps.set(gap, [...(gaps.get(gap) ?? []), id === null ? name : `server ${id}`]);
  };
  for (const [index, probe] of probes.entries()) {
    const member = members[index]!;
    const report = reportOf(probe);
    if (probe.isUnconfirmed === true)
      note("the ensemble of %: unconfirmed, unless listed with -s", member);
    if (probe.monitor?.ok === false) note(`latencies of %: ${probe.monitor.message}`, member);
    if (report?.mode === null && !report.hasDetails) {
      note("the cause on %: ZooKeeper reports it only in its log", member);
    } else if (report?.hasDetails === false) {
      note("the disks of %: ZooKeeper does not report a full or stalled disk", member);
    }
    const { isAlone, origin } = report?.standing?.branch ?? {};
    if (isAlone === true && origin?.cause === "alone" && member.problem === null) {
      const from = formatHex(origin.zxid);
      note(`the writes of the former voters after ${from}: % runs without them`, member);
    }
    if (report === undefined && member.problem === null) {
      note("details of %: not reachable from here, but in sync with the leader", member);
    } else if (report === undefined && probe.member.isPortAssumed === true) {
      note("the client port of %: it is not in the configuration, so it was assumed", member);
    }
  }
  const texts = [...gaps].map(([gap, names]) => gap.replace("%", () => names.join(", ")));
  const isReplicated = probes.some(reportOf) && !isStandalone(observation);
  if (config !== null || !isReplicated) return texts;
  return ["the member list: requires a session, or 'conf' in the whitelist", ...texts];
}
