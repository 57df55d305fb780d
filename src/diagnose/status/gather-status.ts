/** Asks all members for their state. `evaluate-status.ts` draws the conclusions. */
import { setTimeout as delay } from "node:timers/promises";
import {
  RESPONSE_TIMEOUT_MS,
  adminOf,
  canOpenSession,
  askAdmin,
  askMember,
  askMonitor,
  memberOptions,
} from "../../admin/index.ts";
import type {
  Monitor,
  Answer,
  AskOptions,
  Member,
  Members,
  ServerReport,
} from "../../admin/index.ts";

/** The answers of one member. */
export interface Probe {
  readonly member: Member;
  /** Null if the member has no address. */
  readonly report: Answer<ServerReport> | null;
  /** Null if the member does not serve. */
  readonly monitor: Answer<Monitor> | null;
  /** Whether its admin server reports that it reads its disk; its client port is closed then. */
  readonly isRecovering?: boolean;
  /** Whether the report comes from a discovered address, without proof of its ensemble. */
  readonly isUnconfirmed?: boolean;
  /** Whether it still lacks txns that the leader had a second earlier. */
  readonly isBehind?: boolean;
  /** Whether requests wait at it while no write ends, not even that of a new session. */
  readonly isStuck?: boolean;
}

export interface Observation extends Pick<Members, "config"> {
  readonly probes: readonly Probe[];
  /** Whether the timeout was below the default, so that a healthy server may have missed it. */
  readonly isTimeoutShort?: boolean;
}

/** Under load, every learner lags a little. A healthy one has caught up after this time. */
const CATCH_UP_MS = 1000;
const CATCH_UP_POLLS = 5;

export async function gatherStatus(
  { members, config }: Members,
  options: AskOptions = {},
): Promise<Observation> {
  let probes = await Promise.all(members.map((member) => probeMember(member, options)));
  const goal = reportOf(leaderOf(probes))?.zxid ?? 0n;
  const isBehind = (probe: Probe): boolean => (positionOf(probe, probes) ?? goal) < goal;
  const pollAgain = () => Promise.all(probes.map((probe) => askAgain(probe, options)));
  const firstZxid = writerZxidOf(probes);
  let waiting = stillStalled(members, probes, firstZxid);
  for (let round = 0; round < CATCH_UP_POLLS; round++) {
    if (waiting.length === 0 && !probes.some(isBehind)) break;
    await delay(CATCH_UP_MS / CATCH_UP_POLLS);
    probes = await pollAgain();
    waiting = stillStalled(waiting, probes, firstZxid);
  }
  // Reads also queue briefly without a new zxid. Opening a session tests whether writes work.
  if (waiting.length > 0 && (await acceptsSession(probes, options))) waiting = [];
  if (waiting.length > 0) {
    probes = await pollAgain();
    waiting = stillStalled(waiting, probes, firstZxid);
  }
  return {
    config,
    probes: probes.map((probe) => {
      return { ...probe, isBehind: isBehind(probe), isStuck: waiting.includes(probe.member) };
    }),
  };
}

/** As `gatherStatus`, for a timeout that a user has typed, perhaps in the wrong unit. */
export async function gatherForUser(members: Members, options: AskOptions): Promise<Observation> {
  const isTimeoutShort = (options.timeoutMs ?? Infinity) < RESPONSE_TIMEOUT_MS;
  return { ...(await gatherStatus(members, options)), isTimeoutShort };
}

/** Returns the members with outstanding requests, if the zxid has not advanced. */
function stillStalled(
  members: readonly Member[],
  probes: readonly Probe[],
  firstZxid: bigint | null,
): Member[] {
  if (firstZxid === null || writerZxidOf(probes) !== firstZxid) return [];
  const busy = probes.filter((probe) => (reportOf(probe)?.outstanding ?? 0) > 0);
  return busy.map(({ member }) => member).filter((member) => members.includes(member));
}

/** Tries all members that serve, because one of them may only be cut off from the rest. */
async function acceptsSession(probes: readonly Probe[], options: AskOptions): Promise<boolean> {
  const tries = probes.map(async (probe) => {
    const { member } = probe;
    if (member.address === null || (reportOf(probe)?.mode ?? null) === null) return false;
    return !probe.isUnconfirmed && canOpenSession(member.address, memberOptions(member, options));
  });
  return (await Promise.all(tries)).includes(true);
}

/** Returns the zxid of the server that orders writes; null if a member reports its own trouble. */
function writerZxidOf(probes: readonly Probe[]): bigint | null {
  const reports = probes.flatMap((probe) => reportOf(probe) ?? []);
  const causes = reports.flatMap((report) => report.causes);
  if (causes.some(({ code }) => code.startsWith("disk-"))) return null;
  const writer = reportOf(leaderOf(probes)) ?? reports.find(({ mode }) => mode === "standalone");
  return writer?.zxid ?? null;
}

export function reportOf(probe: Probe | undefined): ServerReport | undefined {
  return probe?.report?.ok === true ? probe.report.value : undefined;
}

/** Returns the member that leads. Of two, it is the one with the later epoch. */
export function leaderOf(probes: readonly Probe[]): Probe | undefined {
  const zxidOf = (probe: Probe): bigint => reportOf(probe)?.zxid ?? 0n;
  return probes
    .filter((probe) => reportOf(probe)?.mode === "leader" && probe.member.isForeign !== true)
    .filter((probe) => !lacksOthers(probe, probes))
    .sort(
      (left, right) =>
        Number(left.isUnconfirmed === true) - Number(right.isUnconfirmed === true) ||
        Number(isAlone(left)) - Number(isAlone(right)) ||
        Number(zxidOf(right) - zxidOf(left)),
    )[0];
}

/** Whether a member's configuration has only its own line, while others count it as theirs. */
export function lacksOthers(probe: Probe, probes: readonly Probe[]): boolean {
  const own = reportOf(probe)?.config;
  if (own?.servers.size !== 1) return false;
  return probes.some((other) => {
    const config = reportOf(other)?.config;
    if (!config || config.servers.size === 1 || config.version < own.version) return false;
    return [...own.servers.keys()].every((sid) => config.servers.has(sid));
  });
}

/** Whether a member's disk is incomplete, so that it cannot vote. */
export function isIncomplete(probe: Probe): boolean {
  const codes = ["incomplete-disk", "resyncing-after-damage"];
  return reportOf(probe)?.causes.some(({ code }) => codes.includes(code)) === true;
}

/** Whether a member has last served as the only voter. */
export function isAlone(probe: Probe): boolean {
  return reportOf(probe)?.standing?.branch?.isAlone === true;
}

/**
 * Returns the last zxid that a learner has applied and, if the leader reports it, has on its disk.
 * Returns null for other members. A learner that serves has the whole history before its leader's
 * epoch, even if it reports an earlier zxid.
 */
export function positionOf(probe: Probe, probes: readonly Probe[]): bigint | null {
  const own = reportOf(probe);
  const leader = reportOf(leaderOf(probes));
  const isLearner = own?.mode === "follower" || own?.mode === "observer";
  if (!isLearner || own.zxid === null || probe.member.isForeign === true) return null;
  const epochStart = ((leader?.zxid ?? 0n) >> 32n) << 32n;
  const acked = own.mode === "follower" ? leader?.learners.get(own.id ?? -1) : undefined;
  const position = acked !== undefined && acked < own.zxid ? acked : own.zxid;
  return position < epochStart ? epochStart : position;
}

async function probeMember(member: Member, shared: AskOptions): Promise<Probe> {
  const { address, admin } = member;
  if (address === null) return { member, report: null, monitor: null };
  const options = memberOptions(member, shared);
  const report = await askMember(member, options);
  if (!report.ok && report.unprovenReport !== undefined) {
    const value = report.unprovenReport;
    return { member, report: { ok: true, value }, monitor: null, isUnconfirmed: true };
  }
  if (report.ok && report.value.mode !== null) {
    const monitor = await askMonitor(address, adminOf(member, report.value, options), options);
    return { member, report, monitor };
  }
  if (report.ok || report.code === "silent" || admin === undefined) {
    return { member, report, monitor: null };
  }
  const state = await askAdmin(admin, "member_state", options);
  const isRecovering = state.ok && state.value.role === "recovering";
  return { member, report, monitor: null, isRecovering };
}

async function askAgain(probe: Probe, options: AskOptions): Promise<Probe> {
  const { member, report } = probe;
  if (report?.ok !== true) return probe;
  if (probe.isUnconfirmed === true) return probeMember(member, options);
  return { ...probe, report: await askMember(member, options) };
}
