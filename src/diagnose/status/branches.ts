/** Finds members whose history has diverged, and describes the recovery options. No I/O. */
import { UNRECORDED_KEY, mayFollow, mayVoteTogether, newOrigin } from "../../wire/index.ts";
import { epochEnds, forkPoint, formatHex, losesWrites, outranks } from "../../wire/index.ts";
import { zxidCounter, zxidEpoch, type Standing } from "../../wire/index.ts";
import { leaderOf, reportOf, type Observation, type Probe } from "./gather-status.ts";
import { LEADERS_LINES } from "./problems.ts";

const REJOIN = "ensemble rejoin zoo.cfg --accept-data-loss";
const RECOVER = "ensemble recover zoo.cfg --accept-data-loss";

/** Members of one history, by the names that steps use. */
interface Side {
  readonly who: string[];
  /** The member with the most data. */
  readonly id?: number | null;
  readonly standing: Standing | null;
  readonly nodes: number | null;
}

/** Whether a member cannot join the leader or, without one, another member. */
export function isOnOtherBranch(probe: Probe, { probes }: Observation): boolean {
  const own = standingOf(probe);
  if (own === null) return false;
  const leader = liveMemberOf(probes);
  if (probe === leader) return false;
  const others = (leader === undefined ? probes : [leader]).flatMap((it) => standingOf(it) ?? []);
  const fits = leader === undefined ? mayFormQuorum : mayFollow;
  return others.some((other) => !fits(own, other));
}

/** A follower stands for a leader that cannot be reached from here. */
function liveMemberOf(probes: readonly Probe[]): Probe | undefined {
  const follows = (probe: Probe) => reportOf(probe)?.mode === "follower" && !probe.member.isForeign;
  return leaderOf(probes) ?? probes.find(follows);
}

function mayFormQuorum(a: Standing, b: Standing): boolean {
  const isForked = losesWrites(a, b) || losesWrites(b, a);
  return mayVoteTogether(a, b) && (!isForked || outranks(a, b) || outranks(b, a));
}

/** Returns a sentence on a member's history. */
export function describeHistory(probe: Probe): string | null {
  const standing = standingOf(probe);
  return standing === null ? null : `It has ${nameOf(standing)}`;
}

/**
 * Returns the choices between the leader's history and those of diverged members. The live data
 * comes first, unless the other side has served, and has all of its writes and more.
 *
 * @param diverged the diverged members, with the names that steps use.
 */
export function adviseOnBranches(
  diverged: ReadonlyMap<Probe, string>,
  { probes, config }: Observation,
): string[] {
  const leader = liveMemberOf(probes);
  const sides = groupByHistory(diverged);
  if (leader === undefined) {
    const keep = (side: Side): string =>
      `to keep ${describe(side)}, and discard what only the others have: ${stepToKeep(side)}`;
    return asChoices(sides.sort((a, b) => lossOf(b, a).size - lossOf(a, b).size).map(keep));
  }
  const served = standingOf(leader);
  const live = { who: ["the leader"], standing: served, nodes: reportOf(leader)?.nodes ?? null };
  const name = served === null ? "the leader's history" : nameOf(served);
  return sides.flatMap((side) => {
    const who = side.who.join(" and ");
    const hasOtherLines = served?.branch?.isAlone === true || isRecoveredAlone(side.standing);
    const lines = hasOtherLines ? `give it ${LEADERS_LINES}, ` : "";
    const ours = lossOf(side, live);
    const theirs = lossOf(live, side);
    const isVoter = config?.servers.get(BigInt(side.id ?? -1))?.role !== "observer";
    const isAutomatic =
      isVoter && !hasOtherLines && side.standing && served && outranks(side.standing, served);
    const restart = "stop the other voters, then start them one at a time; failing that, ";
    // In a split brain, both sides are live.
    const serves = [...diverged].some(
      ([one, its]) => side.who.includes(its) && reportOf(one)?.mode === "leader",
    );
    const own = `server ${leader.member.id ?? leader.member.name}`;
    const step =
      serves && isRecoveredAlone(served) && side.who.length > 1
        ? `stop ${own}, run '${REJOIN}' there, give it their server.N lines, and start it`
        : `${isAutomatic ? restart : ""}${stepToKeep(side)}`;
    const kept = serves ? `the data of ${own}` : "the live data";
    const choices = [
      `to keep ${kept}, ${name}${sizeOf(live)}, and discard ${ours.text}: ` +
        `stop ${who}, run '${REJOIN}' there, ${lines}and start it`,
      `to keep ${describe(side)}, and discard ${theirs.text}: ${step}`,
    ];
    const isSuperset = theirs.isLossless && ours.size > 0 && leader === leaderOf(probes);
    return asChoices(isSuperset && hasServed(side.standing) ? choices.reverse() : choices);
  });
}

/**
 * A disk is foreign only by the majority, which may itself have the wrong disks.
 *
 * @param foreign the members with another ensemble's disk, with the names that steps use.
 */
export function adviseOnForeignMajority(foreign: ReadonlyMap<Probe, string>): string[] {
  const newestFirst = [...foreign].sort(([a], [b]) => Number(endOf(b) - endOf(a)));
  const ensembles = Map.groupBy(newestFirst, ([probe]) => reportOf(probe)?.ensembleId);
  return Array.from(ensembles.values(), (same) => {
    const [, who] = same[0]!;
    return (
      `if ${who} has the right disk, put the others' original data directories back; failing ` +
      "that, to discard the live data: stop all servers, move the others' data directories " +
      `away, run '${RECOVER}' on ${who}, and follow its steps`
    );
  });
}

/** A disk whose join was interrupted has data from an epoch that it has not entered. */
function hasServed(standing: Standing | null): boolean {
  return standing !== null && zxidEpoch(standing.lastZxid) <= standing.currentEpoch;
}

function asChoices(steps: readonly string[]): string[] {
  return steps.map((step, index) => (index === 0 ? step : `or, ${step}`));
}

function isRecoveredAlone(standing: Standing | null): boolean {
  return standing?.branch?.isAlone === true && standing.branch.origin?.cause === "recovery";
}

function groupByHistory(diverged: ReadonlyMap<Probe, string>): Side[] {
  const sides = new Map<string, Side>();
  const newestFirst = [...diverged].sort(([a], [b]) => Number(endOf(b) - endOf(a)));
  for (const [probe, who] of newestFirst) {
    const standing = standingOf(probe);
    const name = (standing && (newOrigin(standing)?.key ?? standing.historyId)) ?? who;
    const first = sides.get(name)?.standing;
    const key = standing && first && losesWrites(standing, first) ? who : name;
    const nodes = reportOf(probe)?.nodes ?? null;
    const side = sides.get(key) ?? { who: [], id: probe.member.id, standing, nodes };
    side.who.push(who);
    sides.set(key, side);
  }
  return [...sides.values()];
}

function stepToKeep({ who: [first = ""], standing }: Side): string {
  const origin = standing === null ? undefined : newOrigin(standing);
  const recover = `stop all servers, run '${RECOVER}' on ${first}, and follow its steps`;
  if (origin === undefined || origin.key === UNRECORDED_KEY) return recover;
  const restore =
    origin.cause === "undo"
      ? "the 'To undo it' command that the restore has printed there"
      : `'ensemble restore ARCHIVE --zxid ${formatHex(origin.zxid)} --into zoo.cfg' ` +
        "with the same archive";
  return `stop the other voters, run ${restore} on each, and start them; failing that, ${recover}`;
}

/** What `side` has beyond `kept`. Its size is in transactions or, without a fork point, znodes. */
function lossOf(side: Side, kept: Side): { text: string; size: number; isLossless?: true } {
  const own = side.standing;
  const other = kept.standing;
  const owner = side.who.join(" and ");
  if (own && newOrigin(own)) return { text: "a restore that has never served", size: -1 };
  const fork = own?.ancestry && other?.ancestry ? forkPoint(own, other) : 0n;
  const lastZxid = own?.ancestry?.writeZxid ?? own?.lastZxid ?? 0n;
  if (own && lastZxid <= fork)
    return { text: `only the sessions of ${owner}`, size: 0, isLossless: true };
  if (own === null || fork <= 0n)
    return { text: describeLoss(own, other, owner), size: side.nodes ?? 0 };
  const size = epochEnds({ ...own, lastZxid })
    .filter((end) => end > fork)
    .map((end) => (zxidEpoch(end) === zxidEpoch(fork) ? Number(end - fork) : zxidCounter(end)))
    .reduce((sum, count) => sum + count, 0);
  return { text: `the writes of ${owner} after ${formatHex(fork)} (about ${size})`, size };
}

function describeLoss(own: Standing | null, other: Standing | null, owner: string): string {
  const ours = own?.branch?.origin;
  const theirs = other?.branch?.origin;
  const isFrom = (child: typeof ours, parent: Standing | null): boolean =>
    child !== undefined && child.history === (parent?.historyId ?? null);
  const fork = isFrom(ours, other) ? ours : isFrom(theirs, own) ? theirs : undefined;
  if (fork !== undefined) return `the writes of ${owner} after ${formatHex(fork.zxid)}`;
  const isSame = own?.historyId === other?.historyId;
  return isSame ? `the writes that only ${owner} has` : `all data of ${owner}`;
}

function describe(side: Side): string {
  const history = side.standing === null ? "" : `, ${nameOf(side.standing)}`;
  return `the data of ${side.who.join(" and ")}${history}${sizeOf(side)}`;
}

function sizeOf({ nodes }: Side): string {
  return nodes === null ? "" : ` with ${nodes} znodes`;
}

function nameOf(standing: Standing): string {
  const { historyId, branch, lastZxid } = standing;
  const name = (id: string | null | undefined): string =>
    typeof id === "string" ? `history ${id.slice(0, 8)}` : "an unnamed history";
  const reach = `${name(historyId)} up to ${formatHex(lastZxid)}`;
  if (branch?.origin === undefined) return reach;
  const { cause, history, zxid, key } = branch.origin;
  const from =
    key === UNRECORDED_KEY ? "an unknown point" : `${formatHex(zxid)} of ${name(history)}`;
  if (newOrigin(standing) !== undefined) return `a restore to ${from}`;
  const how = { restore: "restored", undo: "restored", recovery: "recovered", alone: "run alone" };
  return `${reach} (${how[cause]} from ${from})`;
}

function standingOf(probe: Probe): Standing | null {
  return reportOf(probe)?.standing ?? null;
}

export function endOf(probe: Probe): bigint {
  return standingOf(probe)?.lastZxid ?? 0n;
}
