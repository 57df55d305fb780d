/**
 * Applies the retention policy. One run marks objects and a later run deletes them, so that a
 * restore in progress can still read them. Only a full store, which cannot store the mark, is
 * pruned immediately.
 */
import { toError } from "../../base/index.ts";
import { withBadObjects, type Archive } from "../archive/archive.ts";
import { describeFork, findFork } from "../archive/find-fork.ts";
import { listObjects } from "../archive/list-objects.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import { listUnfinished, openArchive } from "../archive/open-archive.ts";
import { checkBase } from "../archive/read-base.ts";
import { Removal } from "../archive/removal.ts";
import { isStoreFull } from "../archive/store-failures.ts";
import { BackupError } from "../backup-error.ts";
import {
  isManifestName,
  isObjectName,
  parseBaseName,
  parseMarkName,
  parsePrunedName,
  prunedName,
  type Segment,
} from "../names/object-names-format.ts";
import { inBatches } from "../stores/in-batches.ts";
import { listNames, type ArchiveStore } from "../stores/store.ts";
import { readMarks, writeMark } from "./marks.ts";
import { findPinned, listRecordedPins, readPins, syncRecordedPins, type Pin } from "./pins.ts";
import { isExpired, planPruning, type PruningPlan, type Retention } from "./plan-pruning.ts";

export interface PruneOptions {
  readonly nowMs: number;
  /** The leader's time, if known. Ages are computed from the earlier of the two clocks. */
  readonly leaderMs?: number;
  readonly retention: Retention;
  /** How long marked objects stay. */
  readonly graceMs: number;
  /** The content of the pin file, which may be a pipe. @default the file is read now */
  readonly pins?: readonly Pin[] | undefined;
}

export interface Pruned {
  readonly removedCount: number;
  /** Objects that wait for a later run. */
  readonly waitingCount: number;
  readonly warnings: readonly string[];
  /** Set if the store has refused to delete expired objects. `warnings` names the further ones. */
  readonly refusal?: BackupError;
  /** Includes those that were not tried, because a sample of their group is protected. */
  readonly protectedCount?: number;
}

type PinnedOptions = PruneOptions & { readonly pins: readonly Pin[] };
type Packs = ReadonlyMap<string, Segment>;
type Content = Pick<Archive, "segments"> & { readonly names: readonly string[] };

/** An unfinished object is considered abandoned after this long, in ms. */
const WRITING_MS_MAX = 86_400_000;

/** Prunes one history by what it holds itself. */
export async function prune(
  store: ArchiveStore,
  ensemble: string,
  options: PruneOptions,
): Promise<Pruned> {
  const { nowMs, graceMs } = options;
  const warnings: string[] = [];
  const warn = (error: unknown): void => void warnings.push(toError(error).message);
  const leftoverCount =
    (await removeLeftovers(store, ensemble, nowMs - WRITING_MS_MAX, warn).catch(warn)) ?? 0;
  const { archive, pins } = await openWithPins(store, ensemble, options, warn);
  const { isAllExpired, plan } = await decide(store, archive, { ...options, pins }, warnings);
  const { names: unneeded, segments } = isAllExpired
    ? await listContent(store, ensemble)
    : await listPlanned(store, archive, plan);
  const packs: Packs = new Map(segments.filter(({ pack }) => pack).map((one) => [one.name, one]));
  const toMark = { ensemble, names: unneeded, segments, hasPacks: packs.size > 0 };
  const { due, waiting, dueMarks } = await readMarks(store, toMark, options);
  let left = graceMs === 0 ? [] : unneeded.filter((name) => !due.has(name));
  const unmarked = left.filter((name) => !waiting.has(name));
  try {
    if (unmarked.length > 0) await writeMark(store, { ...toMark, names: unmarked }, nowMs);
  } catch (error) {
    if (!isStoreFull(error)) throw error;
    warnings.push(`${toError(error).message}. Deleting expired objects without a grace period`);
    left = [];
  }
  const removal = new Removal(store);
  const finish = async (waits: readonly string[]): Promise<Pruned> => {
    const waitingCount = waits.reduce((sum, name) => sum + (packs.get(name)?.pack?.count ?? 1), 0);
    const pruned = { removedCount: removal.removedCount + leftoverCount, waitingCount, warnings };
    const [cause, ...others] = removal.refusals;
    const protectedCount = removal.keptCount;
    if (cause === undefined) return pruned;
    // Expired credentials get the same statuses, but fail here too.
    await store.listFolders();
    others.forEach(warn);
    const more = protectedCount > 1 ? `. ${protectedCount} expired objects are protected` : "";
    const refusal = new BackupError("unavailable", cause.message + more, { cause });
    return { ...pruned, refusal, protectedCount };
  };
  if (isAllExpired) {
    // All or nothing: a partly deleted history could appear to have ended earlier.
    if (left.length > 0) return finish(unneeded);
    await removeHistory(removal, unneeded, packs);
    if (removal.keptCount > 0) return finish([]);
    const marks = (await listNames(store, `${ensemble}/unneeded`)).filter(isObjectName);
    await inBatches(marks, (mark) => store.remove(mark));
    return finish([]);
  }
  const staying = new Set(left);
  const removed = unneeded.filter((name) => !staying.has(name));
  // An earlier run may have removed objects and then failed to write its note.
  const lacksNote =
    unneeded.length === 0 && (plan?.needed.lineage?.follows ?? 0n) > archive.logFrom;
  if (plan !== null && (removed.length > 0 || lacksNote)) {
    const note = (): Promise<void> => noteLogStart(store, ensemble, plan.needed.exactFrom, warn);
    const isNoted = await note().then(
      () => true,
      (error: unknown) => {
        if (graceMs > 0 && !isStoreFull(error)) throw error;
        return false;
      },
    );
    await removeObjects(removal, removed, packs);
    if (!isNoted) await note().catch(warn);
  }
  for (const name of removal.kept) dueMarks.delete(due.get(name) ?? "");
  await inBatches([...dueMarks], (mark) => store.remove(mark).catch(warn));
  return finish(left);
}

/** Opens a history, and reads its pins from the pin file or else from the archive. */
async function openWithPins(
  store: ArchiveStore,
  ensemble: string,
  { nowMs, retention: { pinFile }, pins: given }: PruneOptions,
  warn: (error: unknown) => void,
): Promise<{ readonly archive: Archive; readonly pins: readonly Pin[] }> {
  const recorded = await listRecordedPins(store, ensemble);
  const archive = await openArchive(store, ensemble);
  if (pinFile === undefined) return { archive, pins: recorded };
  // After the listing, so that the pins are no older than any base backup in it.
  const pins = given ?? readPins(pinFile, nowMs);
  await syncRecordedPins(store, archive, pins, recorded).catch(warn);
  return { archive, pins };
}

/** Decides whether a whole history goes, and otherwise which of its objects do. */
async function decide(
  store: ArchiveStore,
  archive: Archive,
  options: PinnedOptions,
  warnings: string[],
): Promise<{ readonly isAllExpired: boolean; readonly plan: PruningPlan | null }> {
  const { nowMs, leaderMs = Infinity, retention, pins } = options;
  const clocks = { earlierMs: Math.min(nowMs, leaderMs), laterMs: Math.max(nowMs, leaderMs) };
  const isAllExpired =
    isExpired(archive, retention, clocks) &&
    findFork(archive) === null &&
    findPinned(archive, pins).length === 0;
  const ages = { ...options, nowMs: clocks.earlierMs };
  return {
    isAllExpired,
    plan: isAllExpired ? null : await planSafely(store, archive, ages, warnings),
  };
}

/** Verifies the base backup that starts the recovery window, and falls back to an older one. */
async function planSafely(
  store: ArchiveStore,
  opened: Archive,
  { retention, nowMs, pins }: PinnedOptions,
  warnings: string[],
): Promise<PruningPlan | null> {
  let archive = opened;
  const fork = findFork(archive);
  if (fork !== null) {
    warnings.push(`${describeFork(archive, fork)}. Nothing is pruned`);
    return null;
  }
  for (;;) {
    const plan = planPruning(archive, retention, nowMs, pins);
    if (plan === null || plan.names.length === 0) return plan;
    const damage = (await checkBase(store, plan.needed)).filter(
      ({ error }) => !isKeyMissing(error),
    );
    if (damage.length === 0) return plan;
    for (const { error } of damage)
      warnings.push(`${error.message}. Keeping the prior base backup`);
    archive = withBadObjects(archive, damage);
  }
}

async function removeObjects(
  removal: Removal,
  names: readonly string[],
  packs: Packs,
): Promise<void> {
  await removal.remove(
    names.filter((name) => parseBaseName(name) === null),
    packs,
  );
  // Manifests go first, because readers ignore a base backup without one.
  await removal.remove(names.filter(isManifestName));
  const isOrphan = (name: string): boolean => {
    const { manifest = name } = parseBaseName(name) ?? {};
    return manifest !== name && !removal.kept.has(manifest);
  };
  await removal.remove(names.filter(isOrphan));
}

/** Adds the protected parts of base backups whose manifests an earlier run has deleted. */
async function listPlanned(
  store: ArchiveStore,
  { ensemble, logFrom, segments }: Archive,
  plan: PruningPlan | null,
): Promise<Content> {
  if (plan === null) return { names: [], segments };
  const remains = (await listUnfinished(store, ensemble)).filter(({ zxid }) => zxid < logFrom);
  return { names: [...plan.names, ...remains.map(({ name }) => name)], segments };
}

/** Returns the objects of a history, but for its marks and what no archiver has written. */
async function listContent(store: ArchiveStore, ensemble: string): Promise<Content> {
  const { segments, others } = await listObjects(store, ensemble);
  const own = others.filter(({ name }) => isObjectName(name) && parseMarkName(name) === null);
  return { segments, names: [...own, ...segments].map(({ name }) => name).sort() };
}

/**
 * Deletes manifests first, oldest first: an interrupted run leaves the latest state or nothing. So
 * a protected manifest keeps the rest.
 */
async function removeHistory(
  removal: Removal,
  names: readonly string[],
  packs: Packs,
): Promise<void> {
  for (const name of names.filter(isManifestName)) {
    await removal.remove([name]);
    if (removal.kept.has(name)) return;
  }
  await removal.remove(
    names.filter((name) => !isManifestName(name)),
    packs,
  );
}

/** Removes what killed archivers have left behind before `untilMs`. */
async function removeLeftovers(
  store: ArchiveStore,
  ensemble: string,
  untilMs: number,
  warn: (error: unknown) => void,
): Promise<number> {
  const unfinished = await listUnfinished(store, ensemble);
  const removal = new Removal(store);
  await removal.remove(
    unfinished.filter(({ beginMs }) => beginMs < untilMs).map(({ name }) => name),
  );
  for (const refusal of removal.refusals) warn(refusal);
  return removal.removedCount + ((await store.removeUnfinished?.(ensemble, untilMs)) ?? 0);
}

/** Notes from where the log is complete, in place of earlier notes. */
async function noteLogStart(
  store: ArchiveStore,
  ensemble: string,
  zxid: bigint,
  warn: (error: unknown) => void,
): Promise<void> {
  const earlier = (await listNames(store, `${ensemble}/pruned`)).filter(
    (name) => (parsePrunedName(name) ?? zxid) < zxid,
  );
  await store.create(prunedName(ensemble, zxid), [Buffer.from("{}\n")]);
  // A retention policy may still protect them. Readers take the last note.
  for (const name of earlier) await store.remove(name).catch(warn);
}
