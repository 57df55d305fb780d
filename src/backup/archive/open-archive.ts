/** Reads what a store has of one history, from its listing and its manifests. */
import { BackupError } from "../backup-error.ts";
import { compareZxids } from "../names/recovery-point.ts";
import {
  isManifestName,
  parseBaseName,
  parsePrunedName,
  parseSeenName,
  parseSegmentName,
  parseVerifiedName,
  segmentsFrom,
} from "../names/object-names-format.ts";
import type { BaseName, Segment } from "../names/object-names-format.ts";
import { isReached, type RecoveryTarget } from "../names/recovery-target.ts";
import { inBatches } from "../stores/in-batches.ts";
import { corruptObject } from "../stores/store.ts";
import { listNames, readWhole, type ArchiveStore, type StoredObject } from "../stores/store.ts";
import { latestTimeUpTo, withBadObjects, type Archive, type BadObject } from "./archive.ts";
import { parseManifest, partsOf, type Manifest } from "./manifest-format.ts";
import { describeOldSegments, type OldSegmentOptions } from "./old-segments.ts";
import { findKnownEnd, findRanges, usableBases } from "./recovery-ranges.ts";
import { isUnavailable, requireAvailable } from "./store-failures.ts";

export interface OpenOptions extends OldSegmentOptions {
  /** Skips everything older than the base backup for this target. */
  readonly from?: RecoveryTarget;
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
  const { from } = options;
  const folders = from === undefined ? [""] : ["/base", "/seen", "/pruned", "/verified"];
  const objects = (await Promise.all(folders.map((each) => store.list(ensemble + each)))).flat();
  const frame = await readMetadata(store, ensemble, objects);
  const addWholeLog = async (listed: readonly StoredObject[]): Promise<Archive> => {
    const archive = await addLog(store, frame, listed, options);
    if (!hasGap(archive)) return archive;
    // A paginated listing can miss both a merged segment and its parts. Two listings cannot.
    const both = [...listed, ...(await store.list(`${ensemble}/log`))];
    return addLog(store, frame, [...new Map(both.map((it) => [it.name, it])).values()], options);
  };
  if (from === undefined) return addWholeLog(objects);
  const base = usableBases(frame).findLast((each) => isAllReached(from, each, frame));
  if (base !== undefined) {
    const start = base.exactFrom > LOOK_BACK ? base.exactFrom - LOOK_BACK : 0n;
    const log = await store.list(`${ensemble}/log`, segmentsFrom(ensemble, start));
    const bases = frame.bases.filter(({ exactFrom }) => exactFrom >= base.exactFrom);
    const part = await addLog(store, { ...frame, bases, isPart: true }, log, options);
    // If no segment begins that early, one that began even earlier may reach beyond the base.
    const reachesBase = part.segments.some(({ previous }) => previous <= base.exactFrom);
    if (reachesBase && !hasGap(part)) return part;
  }
  return addWholeLog(await store.list(`${ensemble}/log`));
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
  objects: readonly StoredObject[],
  options: OldSegmentOptions,
): Promise<Archive> {
  const named: Segment[] = [];
  const damage: BadObject[] = [];
  for (const { name, bytes } of objects) {
    const segment = parseSegmentName(name);
    if (segment === null) continue;
    named.push(segment);
    const error = checkSize(store, segment, bytes);
    if (error !== null) damage.push({ name, zxid: segment.first.zxid, error });
  }
  const old = await describeOldSegments(store, { ...frame, segments: named }, objects, options);
  const segments = [...named, ...old.segments].sort(
    (left, right) =>
      compareZxids(left.previous, right.previous) || compareZxids(right.last.zxid, left.last.zxid),
  );
  return withBadObjects({ ...frame, segments }, [...damage, ...old.damage]);
}

function checkSize(
  store: ArchiveStore,
  { name, bytes }: { readonly name: string; readonly bytes: number },
  found: StoredObject["bytes"] | undefined,
): BackupError | null {
  if (found === undefined) return corruptObject(store, name, "it is missing");
  if (found === null || found >= bytes) return null;
  return corruptObject(store, name, `it has ${found} bytes: expected ${bytes}`);
}
