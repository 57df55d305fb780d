/** Advice on disks that have lost data, or may have. No I/O. */
import { formatHex, isSelfContained } from "../../wire/index.ts";
import { endOf } from "./branches.ts";
import { isMemberListComplete } from "./conclude.ts";
import { isIncomplete, leaderOf, reportOf, type Observation, type Probe } from "./gather-status.ts";
import { nameOf, namesOf } from "./member-names.ts";
import { stepFor } from "./problems.ts";
import { failuresToStop } from "./quorum-margin.ts";
import type { MemberStatus } from "./status-result.ts";

type Members = readonly MemberStatus[];

const INITIALIZE = "create the empty file 'initialize' in each dataDir";

/** Returns the step that serves the most data, if no quorum can form with the disks as they are. */
export function adviseOnLostDisks(members: Members, observation: Observation): string[] {
  const { probes, config } = observation;
  const voters = probes.filter((_, index) => members[index]?.votes);
  const isQuorum = (some: readonly Probe[]): boolean => {
    const votes = voters.map((probe) => ({ id: probe.member.id, isUp: some.includes(probe) }));
    return isMemberListComplete(observation) && failuresToStop(votes, config) > 0;
  };
  const seen = probes.filter(reportOf);
  const usable = (isAllDataLost(probes) ? [] : seen)
    .filter((probe) => !isIncomplete(probe) || endOf(probe) > 0n)
    .sort((a, b) => +voters.includes(b) - +voters.includes(a))
    .sort((a, b) => Number(endOf(b) - endOf(a)) || +isIncomplete(a) - +isIncomplete(b));
  const [best] = usable;
  const member = members.find((_, index) => probes[index] === best);
  const absent = members.filter(({ votes }, index) => votes && !reportOf(probes[index]));
  const whole = seen.filter((probe) => !isIncomplete(probe));
  const isWaiting = leaderOf(probes) === undefined && isQuorum(seen) && !isQuorum(whole);
  const goOn = `or, to go on without ${namesOf(absent)}, and lose any writes that are only there`;
  // The servers may hear a voter with data that this command does not reach.
  const lacksDisks = members.some(({ problem }) => problem === "tooFewWholeDisks");
  if (isWaiting && absent.length > 0 && !lacksDisks && seen.every(mayBeginEnsemble)) {
    const result = best === undefined ? "an empty tree" : "the data that is here";
    return [
      `${goOn}: create the empty file 'initialize' in the dataDir of each empty server, ` +
        `and restart it. They then begin with ${result}`,
    ];
  }
  if (best === undefined || member === undefined) {
    if (!isQuorum(seen) || seen.length < probes.length) return [];
    return [
      "bring the lost disks back, or stop all servers, and restore a backup on each voter",
      "or, to begin with an empty tree, as a new ensemble does: stop all servers, move version-2 " +
        `away, ${INITIALIZE}, and start them`,
    ];
  }
  const lost = seen.filter((probe) => isIncomplete(probe) || endOf(probe) === 0n);
  const isStuck =
    lacksDisks || (leaderOf(probes) === undefined && isIncomplete(best) && isQuorum(lost));
  const who = nameOf(member);
  if (!isStuck) {
    const recover = `stop all servers, run 'ensemble recover zoo.cfg --accept-data-loss' on ${who}`;
    const isOnlyWay = isWaiting && absent.length > 0 && member.votes;
    return isOnlyWay ? [`${goOn}: ${recover}, and follow its steps`] : [];
  }
  // Unlike a recovery, this needs no change of the configuration.
  const mayInitialize = isIncomplete(best) ? isQuorum(usable) : winsOverLostLogs(best, voters);
  if (!member.votes || !mayInitialize) return [stepFor("tooFewWholeDisks", who)];
  return [
    `bring the lost logs back, or accept the loss of all writes after ${formatHex(endOf(best))}: ` +
      `stop all servers, ${INITIALIZE}, and start ${who} first; failing that, run ` +
      "'ensemble recover zoo.cfg' there",
  ];
}

/** Whether a voter waits for data that it knows of, although every server has an empty log. */
function isAllDataLost(probes: readonly Probe[]): boolean {
  const reports = probes.map(reportOf);
  return (
    reports.some((report) => report?.restraint?.rule === "lacks-data") &&
    reports.every((report) => report?.standing && report.standing.lastZxid <= 0n)
  );
}

function mayBeginEnsemble(probe: Probe): boolean {
  const { volumeState, standing } = reportOf(probe) ?? {};
  if (volumeState === "empty") return endOf(probe) <= 0n;
  return (
    volumeState === "complete" &&
    standing !== undefined &&
    standing !== null &&
    isSelfContained(standing)
  );
}

/** Whether all incomplete voters have lost only their logs, and `best` would win their votes. */
function winsOverLostLogs(best: Probe, voters: readonly Probe[]): boolean {
  const { historyId, standing } = reportOf(best) ?? {};
  return voters
    .map(reportOf)
    .every(
      (report) =>
        (report?.volumeState === "lost" || report?.volumeState === "complete") &&
        report.historyId === historyId &&
        (report.standing?.currentEpoch ?? Infinity) <= (standing?.currentEpoch ?? 0),
    );
}

export function adviseOnShortLogs(members: Members, { probes }: Observation): string[] {
  const ranges = Map.groupBy(members, (_, index) => reportOf(probes[index])?.shortLog ?? null);
  ranges.delete(null);
  return Array.from(
    ranges,
    ([range, same]) =>
      "unless you restored a hot copy, check that no write is missing: " +
      `${namesOf(same)} started without the commits ${range}`,
  );
}

export function adviseOnUnproven(members: Members, { probes }: Observation): string[] {
  const named = members.filter((_, index) => reportOf(probes[index])?.unprovenCount);
  if (named.length === 0) return [];
  return [
    "check that no write is missing, then remove version-2/given-up-unproven-* on " +
      `${namesOf(named)}: a snapshot of unproven ancestry replaced that data, and the old files ` +
      "were set aside",
  ];
}
