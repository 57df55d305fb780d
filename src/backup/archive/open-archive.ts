/** Reads what a store has of one history, from its listing and its manifests. */
import { BackupError } from "../backup-error.ts";
import { compareZxids } from "../names/recovery-point.ts";
import {
  isManifestName,
  parseBaseName,
  parsePrunedName,
  parseSeenName,
  parseVerifiedName,
  segmentsFrom,
} from "../names/object-names-format.ts";
import type { BaseName } from "../names/object-names-format.ts";
import { isReached, type RecoveryTarget } from "../names/recovery-target.ts";
import { inBatches } from "../stores/in-batches.ts";
import { checkSize, corruptObject } from "../stores/store.ts";
import { listNames, readWhole, type ArchiveStore, type StoredObject } from "../stores/store.ts";
import { latestTimeUpTo, withBadObjects, type Archive, type BadObject } from "./archive.ts";
import { joinListings, listObjects, type Listed } from "./list-objects.ts";
import { parseManifest, partsOf, type Manifest } from "./manifest-format.ts";
import { describeOldSegments, type OldSegmentOptions } from "./old-segments.ts";
import { chainFrom, findKnownEnd, findRanges, usableBases } from "./recovery-ranges.ts";
import { compareSegments, isolate, objectsBetween } from "./segment-packs.ts";
import { isUnavailable, requireAvailable } from "./store-failures.ts";

export interface OpenOptions extends OldSegmentOptions {
  /** Skips everything older than the base backup for this target. */
  readonly from?: RecoveryTarget;
  /** An earlier result of a periodic check. The listing may omit what others have added since. */
  readonly earlier?: Archive | undefined;
  /** Whether the packed segments of `earlier` are taken to be still there. */
  readonly keepsPacks?: boolean;
}

/** A partial listing starts this many transactions before the base backup. */
const LOOK_BACK = 500n;

/** @throws BackupError or FileError if the listing or the newest manifest is unavailable. */
export async function openArchive(
  store: ArchiveStore,
  ensemble: string,
  options: OpenOptions = {},
): Promise<Archive> {
  const archive = await scanArchive(store, ensemble, options);
  requireAvailable(archive.damage.values(), usableBases(archive).at(-1)?.zxid);
  return archive;
}

/** Reads the listing and those manifests that are available. */
export async function scanArchive(
  store: ArchiveStore,
  ensemble: string,
  options: OpenOptions,
): Promise<Archive> {
  const { from, earlier, keepsPacks = false } = options;
  const isOneListing = from === undefined && !keepsPacks;
  const folders = isOneListing ? [""] : ["/base", "/seen", "/pruned", "/verified"];
  const first = joinListings(
    await Promise.all(folders.map((each) => listObjects(store, ensemble + each))),
  );
  const frame = await readMetadata(store, ensemble, first.others);
  const listLog = (): Promise<Listed> => listObjects(store, `${ensemble}/log`);
  const addWholeLog = async (listed: Listed): Promise<Archive> => {
    const archive = await addLog(store, frame, listed, options);
    if (!hasGap(archive)) return archive;
    // A paginated listing can miss both a merged segment and its parts. Two listings cannot.
    return addLog(store, frame, joinListings([listed, await listLog()]), options);
  };
  if (isOneListing) return addWholeLog(first);
  const continued = keepsPacks && earlier ? await continueListing(store, frame, earlier) : null;
  if (continued !== null) return continued;
  const base = from && usableBases(frame).findLast((each) => isAllReached(from, each, frame));
  if (base !== undefined) {
    const start = base.exactFrom > LOOK_BACK ? base.exactFrom - LOOK_BACK : 0n;
    const log = await listLogFrom(store, ensemble, start, earlier);
    const bases = frame.bases.filter(({ exactFrom }) => exactFrom >= base.exactFrom);
    const part = await addLog(store, { ...frame, bases, isPart: true }, log, options);
    // If no segment begins that early, one that began even earlier may reach beyond the base.
    const reachesBase = part.segments.some(({ previous }) => previous <= base.exactFrom);
    if (reachesBase && !hasGap(part)) return part;
  }
  return addWholeLog(await listLog());
}

function listLogFrom(
  store: ArchiveStore,
  ensemble: string,
  zxid: bigint,
  earlier: Archive | undefined,
): Promise<Listed> {
  const known = earlier && objectsBetween(earlier.segments, zxid - 1n).map(({ name }) => name);
  return listObjects(store, `${ensemble}/log`, segmentsFrom(ensemble, zxid), known);
}

function hasGap(archive: Archive): boolean {
  const end = findKnownEnd(archive);
  return findRanges(archive).some(({ to }) => archive.logFrom <= to.zxid && to.zxid < end);
}

/** Returns the objects of incomplete base backups, which have no manifest. */
export async function listUnfinished(
  store: ArchiveStore,
  ensemble: string,
): Promise<(BaseName & { readonly name: string })[]> {
  const names = new Set(await listNames(store, `${ensemble}/base`));
  return [...names].flatMap((name) => {
    const base = parseBaseName(name);
    return base === null || names.has(base.manifest) ? [] : [{ name, ...base }];
  });
}

/** Whether the target is at or after a base backup, and after all that came before it. */
function isAllReached(
  target: RecoveryTarget,
  { exactFrom, lineage }: Manifest,
  frame: Archive,
): boolean {
  // After a clock step, any earlier segment may cover the time. Format 2 has few, so list all.
  if (target.kind === "time" && lineage !== null) return false;
  return isReached(target, { exactFrom, timeMs: latestTimeUpTo(frame, exactFrom) });
}

/** Returns the archive without its segments. */
async function readMetadata(
  store: ArchiveStore,
  ensemble: string,
  objects: readonly StoredObject[],
): Promise<Archive> {
  const names = objects.map(({ name }) => name);
  const sizes = new Map(objects.map(({ name, bytes }) => [name, bytes]));
  const bases: Manifest[] = [];
  const damage = new Map<string, BadObject>();
  await inBatches(names.filter(isManifestName), async (name) => {
    try {
      const base = parseManifest((await readWhole(store, name)).toString("utf8"), name);
      bases.push(base);
      for (const part of partsOf(base)) {
        const error = checkSize(store, part, sizes.get(part.name));
        if (error !== null) damage.set(part.name, { name: part.name, zxid: base.exactFrom, error });
      }
    } catch (cause) {
      // It was pruned meanwhile.
      if (cause instanceof BackupError && cause.code === "not-found") return;
      const error = isUnavailable(cause) ? cause : corruptObject(store, name, cause);
      damage.set(name, { name, zxid: parseBaseName(name)?.zxid ?? 0n, error });
    }
  });
  bases.sort(
    (left, right) =>
      compareZxids(left.exactFrom, right.exactFrom) ||
      (left.snapshot.name < right.snapshot.name ? -1 : 1),
  );
  const verified = names.map(parseVerifiedName).filter((timeMs) => timeMs !== null);
  return {
    ensemble,
    bases,
    segments: [],
    notes: names.map(parseSeenName).filter((note) => note !== null),
    damage,
    logFrom: names.map(parsePrunedName).findLast((zxid) => zxid !== null) ?? 0n,
    verifiedMs: verified.length === 0 ? null : verified.reduce((a, b) => Math.max(a, b)),
    isPart: false,
  };
}

async function addLog(
  store: ArchiveStore,
  frame: Archive,
  { segments: named, damage, others }: Listed,
  options: OldSegmentOptions,
): Promise<Archive> {
  const old = await describeOldSegments(store, { ...frame, segments: named }, others, options);
  // Restores begin at a base backup, and pruning cuts there.
  const cuts = frame.bases.map(({ exactFrom }) => exactFrom);
  const segments = isolate([...named, ...old.segments].sort(compareSegments), cuts);
  return withBadObjects({ ...frame, segments }, [...damage, ...old.damage]);
}

/**
 * Returns the archive with the packed part of an earlier listing, and a new listing of the rest.
 * Null if there is no such part, or if the two do not fit together.
 */
async function continueListing(
  store: ArchiveStore,
  frame: Archive,
  earlier: Archive,
): Promise<Archive | null> {
  const cut = earlier.segments.findLast(({ pack }) => pack !== undefined)?.last.zxid;
  if (cut === undefined || frame.logFrom !== earlier.logFrom) return null;
  const { ensemble, isPart } = earlier;
  const segments = earlier.segments.filter(({ first }) => first.zxid <= cut);
  const damage = segments.flatMap(({ name }) => earlier.damage.get(name) ?? []);
  const rest = await listLogFrom(store, ensemble, cut + 1n, earlier);
  const start = isPart ? (earlier.bases[0]?.exactFrom ?? 0n) : 0n;
  const bases = frame.bases.filter(({ exactFrom }) => exactFrom >= start);
  const listed = joinListings([{ segments, damage, others: [] }, rest]);
  const archive = await addLog(store, { ...frame, bases, isPart }, listed, {});
  return chainFrom(archive, cut).at(-1)?.last.zxid === findKnownEnd(archive) ? archive : null;
}
