/** Names what the listing of an archive, and the reads so far, show to be corrupt or missing. */
import { formatHex } from "../../wire/index.ts";
import { compareZxids, formatPoint } from "../names/recovery-point.ts";
import type { Archive } from "./archive.ts";
import { describeFork, findFork } from "./find-fork.ts";
import { chainFrom, findKnownPoints } from "./recovery-ranges.ts";

/** Returns a sentence for each problem that the archive shows so far. */
export function findProblems(archive: Archive): string[] {
  const fork = findFork(archive);
  const damage = [...archive.damage.values()].sort((a, b) => compareZxids(a.zxid, b.zxid));
  return [
    ...damage.map(
      ({ name, error }) => `${error.message}${isRedundant(archive, name) ? REDUNDANT : ""}`,
    ),
    ...findLosses(archive),
    ...(fork === null ? [] : [describeFork(archive, fork)]),
  ];
}

const REDUNDANT = ". Other segments contain all its transactions, so you can remove it";

function isRedundant(archive: Archive, name: string): boolean {
  const segment = archive.segments.find((each) => each.name === name && each.old === undefined);
  if (segment === undefined) return false;
  return (chainFrom(archive, segment.previous).at(-1)?.last.zxid ?? 0n) >= segment.last.zxid;
}

/** Finds transactions that the archive once had, because an object continues or names them. */
function findLosses(archive: Archive): string[] {
  const { ensemble, bases, segments, notes, logFrom, damage } = archive;
  const ends = new Set(segments.map(({ last }) => last.zxid));
  const damaged = [...damage.values()].map(({ zxid }) => zxid);
  const has = (zxid: bigint, except?: object): boolean =>
    zxid <= logFrom ||
    ends.has(zxid) ||
    bases.some((base) => base !== except && base.exactFrom === zxid) ||
    segments.some(({ previous, last }) => previous < zxid && zxid <= last.zxid);
  const lost = [
    ...segments.map(({ previous }) => previous).filter((zxid) => !has(zxid)),
    ...notes.map(({ zxid }) => zxid).filter((zxid) => !has(zxid)),
    ...bases.flatMap((base) => {
      const follows = base.lineage?.follows ?? 0n;
      return has(follows, base) ? [] : [follows];
    }),
  ];
  const known = findKnownPoints(archive);
  return [...new Set(lost)].sort(compareZxids).flatMap((zxid) => {
    const before = known.findLast((point) => point.zxid < zxid);
    // A corrupt object with an unknown end may contain it, and is already reported.
    const isNamed = [...damage.keys()].some((name, index) => {
      const isOpen = !segments.some((each) => each.name === name && each.old === undefined);
      return isOpen && damaged[index]! >= (before?.zxid ?? 0n) && damaged[index]! <= zxid;
    });
    if (isNamed) return [];
    const from = before === undefined ? "" : `after ${formatPoint(before)} and `;
    return [`'${ensemble}' is missing the transactions ${from}up to ${formatHex(zxid)}`];
  });
}
