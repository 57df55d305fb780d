/** Selects among `name`, `name~2` and so on when the user did not specify a history. */
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";
import type { Archive } from "./archive.ts";
import { familyOf } from "./histories.ts";
import { openArchive } from "./open-archive.ts";
import { UNKNOWN_ORIGIN, hasOtherMembers, type Origin } from "./origin.ts";
import { findKnownEnd, findKnownPoints } from "./recovery-ranges.ts";
import { shareStamps } from "./stamps.ts";

/**
 * Returns the only history that covers the target. Without one, it chooses only if each history
 * began with a restore of its own ensemble: after a rebuild, the newest may be an empty tree.
 *
 * @param names in the order in which they began.
 * @returns null if the user must choose.
 */
export async function inferHistory(
  store: ArchiveStore,
  names: readonly string[],
  target: RecoveryTarget,
): Promise<string | null> {
  if (new Set(names.map(familyOf)).size !== 1) return null;
  const all: Archive[] = [];
  for (const name of names) all.push(await openArchive(store, name));
  const places = all.map((archive) => locateTarget(target, archive));
  const holders = names.filter((_, index) => places[index] === "within");
  if (holders.length > 0) return holders.length === 1 ? holders[0]! : null;
  if (!all.every((archive, index) => isRestoredFrom(archive, all.slice(0, index)))) return null;
  // If a target was given, this history rejects it and reports the nearest recovery point.
  return names[Math.max(0, places.lastIndexOf("after"))]!;
}

/** A gap or corruption within a history changes nothing: another history is no substitute. */
function locateTarget(target: RecoveryTarget, archive: Archive): "before" | "within" | "after" {
  if (target.kind === "latest") return "after";
  const points = findKnownPoints(archive);
  if (target.kind === "time") {
    if (!points.some(({ timeMs }) => timeMs <= target.timeMs)) return "before";
    return target.timeMs <= lastTimeOf(archive) ? "within" : "after";
  }
  if (target.zxid < (points[0]?.zxid ?? 0n)) return "before";
  return target.zxid <= findKnownEnd(archive) ? "within" : "after";
}

/** Whether `archive` began with a restore on the servers of the last history in `earlier`. */
function isRestoredFrom(archive: Archive, earlier: readonly Archive[]): boolean {
  const last = earlier.at(-1);
  if (last === undefined) return true;
  const stamps = archive.bases[0]?.stamps ?? null;
  if (stamps === null || stamps.restoredAt === 0n) return false;
  const bases = earlier.flatMap((each) => each.bases);
  return (
    stamps.restoredAt !== last.bases.at(-1)?.stamps?.restoredAt &&
    bases.some((base) => base.stamps === null || shareStamps(base.stamps, stamps)) &&
    !hasOtherMembers(originAt(last, -1), originAt(archive, 0)) &&
    lastTimeOf(last) <= lastTimeOf(archive)
  );
}

function originAt({ bases }: Archive, index: number): Origin {
  return bases.at(index)?.lineage?.origin ?? UNKNOWN_ORIGIN;
}

/** A history extends to the last time that an archiver saw it idle. */
function lastTimeOf(archive: Archive): number {
  const times = findKnownPoints(archive).map(({ timeMs }) => timeMs);
  const quiet = archive.notes.map(({ untilMs }) => untilMs);
  return [...times, ...quiet].reduce((left, right) => Math.max(left, right), 0);
}
