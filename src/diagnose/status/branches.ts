/** Finds members whose history has diverged, and describes the recovery options. No I/O. */
import {
  UNRECORDED_KEY,
  mayFollow,
  mayVoteTogether,
  newOrigin,
  formatHex,
  type Standing,
} from "../../wire/index.ts";
import { isIncomplete, leaderOf, reportOf, type Observation, type Probe } from "./gather-status.ts";
import { LEADERS_LINES } from "./problems.ts";

const REJOIN = "ensemble rejoin zoo.cfg --accept-data-loss";
const RECOVER = "ensemble recover zoo.cfg --accept-data-loss";

/** Members of one history, by the names that steps use. */
interface Side {
  readonly who: string[];
  readonly standing: Standing | null;
}

/** Whether a member cannot join the leader or, without one, another member. */
export function isOnOtherBranch(probe: Probe, { probes }: Observation): boolean {
  const own = standingOf(probe);
  if (own === null) return false;
  const leader = leaderOf(probes);
  if (probe === leader) return false;
  const others = (leader === undefined ? probes : [leader]).flatMap((it) => standingOf(it) ?? []);
  const fits = leader === undefined ? mayVoteTogether : mayFollow;
  return others.some((other) => !fits(own, other));
}

/** Returns a sentence on a member's history. */
export function describeHistory(probe: Probe): string | null {
  const standing = standingOf(probe);
  return standing === null ? null : `It has ${nameOf(standing)}`;
}

/**
 * Returns the choices between the leader's history and those of diverged members.
 *
 * @param diverged the diverged members, with the names that steps use.
 */
export function adviseOnBranches(
  diverged: ReadonlyMap<Probe, string>,
  { probes }: Observation,
): string[] {
  const leader = leaderOf(probes);
  // An incomplete disk cannot be kept.
  const intact = new Map([...diverged].filter(([probe]) => !isIncomplete(probe)));
  const sides = groupByHistory(leader === undefined ? intact : diverged);
  if (leader === undefined) {
    const keep = (side: Side): string =>
      `to keep ${describe(side)}, and discard what only the others have: ${stepToKeep(side)}`;
    // A restore that has never served has no write of its own, so it comes last.
    const isUnused = ({ standing }: Side): number =>
      Number(newOrigin(standing ?? {}) !== undefined);
    return sides
      .sort((a, b) => isUnused(a) - isUnused(b))
      .map((side, index) => `${index === 0 ? "" : "or, "}${keep(side)}`);
  }
  const served = standingOf(leader);
  const name = served === null ? "the leader's history" : nameOf(served);
  return sides.flatMap((side) => {
    const who = side.who.join(" and ");
    const hasOtherLines = served?.branch?.isAlone === true || isRecoveredAlone(side.standing);
    const lines = hasOtherLines ? `give it ${LEADERS_LINES}, ` : "";
    const keepServed =
      `to keep the live data, ${name}, and discard ${lossOf(side.standing, served, who)}: ` +
      `stop ${who}, run '${REJOIN}' there, ${lines}and start it`;
    if (![...intact.values()].includes(side.who[0] ?? "")) return [keepServed];
    return [
      keepServed,
      `or, to keep ${describe(side)}, and discard ` +
        `${lossOf(served, side.standing, "the leader")}: ${stepToKeep(side)}`,
    ];
  });
}

function isRecoveredAlone(standing: Standing | null): boolean {
  return standing?.branch?.isAlone === true && standing.branch.origin?.cause === "recovery";
}

function groupByHistory(diverged: ReadonlyMap<Probe, string>): Side[] {
  const sides = new Map<string, Side>();
  const newestFirst = [...diverged].sort(([a], [b]) => Number(endOf(b) - endOf(a)));
  for (const [probe, who] of newestFirst) {
    const standing = standingOf(probe);
    const key = (standing && (newOrigin(standing)?.key ?? standing.historyId)) ?? who;
    const side = sides.get(key) ?? { who: [], standing };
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

/** Says what `own` has beyond `other`. */
function lossOf(own: Standing | null, other: Standing | null, owner: string): string {
  if (own !== null && newOrigin(own) !== undefined) return "a restore that has never served";
  const [ours, theirs] = [own?.branch?.origin, other?.branch?.origin];
  const isFrom = (child: typeof ours, parent: Standing | null): boolean =>
    child !== undefined && child.history === (parent?.historyId ?? null);
  const fork = isFrom(ours, other) ? ours : isFrom(theirs, own) ? theirs : undefined;
  if (fork !== undefined) return `the writes of ${owner} after ${formatHex(fork.zxid)}`;
  const isSame = own?.historyId === other?.historyId;
  return isSame ? `the writes that only ${owner} has` : `all data of ${owner}`;
}

function describe({ who, standing }: Side): string {
  return `the data of ${who.join(" and ")}${standing === null ? "" : `, ${nameOf(standing)}`}`;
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

function endOf(probe: Probe): bigint {
  return standingOf(probe)?.lastZxid ?? 0n;
}
