/** Explains why a target cannot be restored, and names the nearest recovery points. */
import { formatHex } from "../../wire/index.ts";
import type { Archive, BadObject } from "../archive/archive.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import {
  findKnownEnd,
  findKnownPoints,
  holds,
  type RecoveryRange,
} from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";
import { formatPoint, type RecoveryPoint } from "../names/recovery-point.ts";

/** Corrupt objects that a message names. `verify` names all. */
const NAMED_MAX = 3;

const REPAIR =
  "If the ensemble still has its data, restart its archiver to fetch recent segments again, " +
  "or take a new backup";
/** Names the commands, because a restore test has no such option. */
const FORCE = "With --force, a restore or export continues anyway and reports what may be missing";

/**
 * Returns the error for a target that needs the transactions `from` to `zxid`, which no range
 * covers. A missing key takes precedence as the cause.
 */
export function unrestorableError(
  archive: Archive,
  ranges: readonly RecoveryRange[],
  zxid: bigint,
  from = zxid,
): Error {
  // Two bases may follow each other, with no segment to tell when the second began.
  const isWithin = from < zxid && ranges.some((range) => holds(range, from) && holds(range, zxid));
  const known = isWithin ? findKnownPoints(archive) : [];
  const before =
    known.find((it) => it.zxid === from) ?? ranges.findLast(({ to }) => to.zxid < zxid)?.to;
  const after =
    known.find((it) => it.zxid === zxid) ?? ranges.find((range) => range.from.zxid > from)?.from;
  const causes = [...archive.damage.values()].filter(
    (damage) =>
      damage.zxid > (before?.zxid ?? -1n) && (after === undefined || damage.zxid < after.zxid),
  );
  const locked = causes.find(({ error }) => isKeyMissing(error));
  if (locked !== undefined) return locked.error;
  const isLost =
    before !== undefined && (after !== undefined || findKnownEnd(archive) > before.zxid);
  const code = causes.length > 0 ? "damaged" : isLost ? "gap" : "not-found";
  const lines = [
    describeNearest(archive, before, after),
    ...describeBadObjects(causes),
    ...(isLost && after === undefined ? [REPAIR] : []),
    ...(code === "not-found" ? [] : [FORCE]),
  ];
  return new BackupError(code, lines.join("\n"));
}

/** Returns a line for each of the first few corrupt objects. */
export function describeBadObjects(damage: Iterable<BadObject>): string[] {
  const lines = [...damage].map(({ error }) => error.message);
  const more = lines.length - NAMED_MAX;
  if (more <= 0) return lines;
  const rest = `${more} more objects cannot be used: 'ensemble backup verify' lists them`;
  return [...lines.slice(0, NAMED_MAX), rest];
}

function describeNearest(archive: Archive, before?: RecoveryPoint, after?: RecoveryPoint): string {
  if (before !== undefined && after !== undefined) {
    const ends = `${formatPoint(before)} and ${formatPoint(after)}`;
    return `The archive has no recovery point between ${ends}: choose either with --zxid`;
  }
  if (after !== undefined) return `The archive begins at ${formatPoint(after)}, after the target`;
  if (before === undefined) return `The archive has no usable base backup of '${archive.ensemble}'`;
  const choice = `use --zxid ${formatHex(before.zxid)}`;
  const end = findKnownEnd(archive);
  if (end > before.zxid) {
    const lost = `the history reached at least ${formatHex(end)}`;
    const advice = `To restore to the earlier point, ${choice}`;
    return `The archive is restorable only up to ${formatPoint(before)}, but ${lost}. ${advice}`;
  }
  const quietMs = archive.notes.reduce((ms, { untilMs }) => Math.max(ms, untilMs), before.timeMs);
  const unknown = `has no information after ${new Date(quietMs).toISOString()}`;
  return `The archive ends at ${formatPoint(before)}, and ${unknown}. To restore that, ${choice}`;
}
