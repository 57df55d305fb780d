/**
 * Pins keep base backups from expiring. A line of a pin file is `<history> <zxid>` for one base
 * backup, or `since <time>` for all that were begun since then. A base backup has the log that it
 * needs, so no segment is pinned.
 *
 * A pin file is the whole list. The archive also records pins, for the runs that have no such file.
 */
import { parseTime } from "../../base/index.ts";
import { readFailureReason, readUserText } from "../../system/files/index.ts";
import type { Archive } from "../archive/archive.ts";
import { folderOf, listHistories } from "../archive/histories.ts";
import { beginOf, type Manifest } from "../archive/manifest-format.ts";
import { openArchive } from "../archive/open-archive.ts";
import { usableBases } from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";
import { parsePinnedName, pinnedName } from "../names/object-names-format.ts";
import { listNames, type ArchiveStore } from "../stores/store.ts";

export interface BasePin {
  readonly history: string;
  readonly zxid: bigint;
}

export type Pin = BasePin | { readonly sinceMs: number };

export function formatPins(pins: readonly Pin[]): string {
  const lines = pins.map((pin) =>
    "sinceMs" in pin
      ? `since ${new Date(pin.sinceMs).toISOString()}\n`
      : `${pin.history} 0x${pin.zxid.toString(16)}\n`,
  );
  return [...new Set(lines)].sort().join("");
}

/** @throws BackupError if the file is missing or malformed: nothing may be pruned then. */
export function readPins(file: string, nowMs: number): Pin[] {
  const refuse = (problem: string) =>
    new BackupError("usage", `Nothing is pruned, because the pin file '${file}' ${problem}`);
  let text: string;
  try {
    text = readUserText(file);
  } catch (error) {
    throw refuse(`cannot be read: ${readFailureReason(error)}`);
  }
  return text.split("\n").flatMap((whole, index): Pin[] => {
    const line = whole.trim();
    if (line === "" || line.startsWith("#")) return [];
    const [, history, zxid] = /^([\w.~-]+)\s+(0x[0-9a-f]{1,16})$/iu.exec(line) ?? [];
    if (history !== undefined && zxid !== undefined) return [{ history, zxid: BigInt(zxid) }];
    const since = line.startsWith("since ") ? parseTime(line.slice("since ".length), nowMs) : {};
    if ("timeMs" in since) return [{ sinceMs: Number(since.timeMs) }];
    throw refuse(`is invalid in line ${index + 1}: expected '<history> <zxid>' or 'since <time>'`);
  });
}

/**
 * Checks a pin file that a person has written. An archiver's may name the backups of other stores.
 *
 * @throws BackupError if a line names no base backup, because the one that is meant would expire.
 */
export async function readKnownPins(
  store: ArchiveStore,
  file: string,
  nowMs: number,
): Promise<Pin[]> {
  const all = readPins(file, nowMs);
  const pins = all.filter((pin) => "zxid" in pin);
  const { names } = await listHistories(store);
  const pinned = names.filter((name) => pins.some(({ history }) => folderOf(history) === name));
  const archives = await Promise.all(pinned.map((name) => openArchive(store, name)));
  const unknown = pins.filter((pin) =>
    archives.every((one) => findPinned(one, [pin]).length === 0),
  );
  if (unknown.length === 0) return all;
  const problem = `the pin file '${file}' names base backups that the archive lacks`;
  const lines = formatPins(unknown).trimEnd();
  throw new BackupError("usage", `Nothing is pruned, because ${problem}:\n${lines}`);
}

/** Returns the base backups of a history that must stay. */
export function findPinned(archive: Archive, pins: readonly Pin[]): Manifest[] {
  const usable = new Set(usableBases(archive));
  return pins.flatMap((pin) => {
    if ("sinceMs" in pin) return archive.bases.filter((base) => beginOf(base) >= pin.sinceMs);
    if (folderOf(pin.history) !== archive.ensemble) return [];
    const all = archive.bases.filter(({ exactFrom }) => exactFrom === pin.zxid);
    const good = all.filter((base) => usable.has(base));
    // An idle ensemble gets ever more base backups of one zxid.
    return good.length === 0 ? all : [...good.slice(0, 1), ...good.slice(-1)];
  });
}

/** The name says all, so no reader needs the content. */
export async function recordPin(store: ArchiveStore, { history, zxid }: BasePin): Promise<void> {
  await store.create(pinnedName(history, zxid), [Buffer.from('{"version":1}\n')]);
}

export async function listRecordedPins(store: ArchiveStore, history: string): Promise<BasePin[]> {
  const zxids = (await listNames(store, `${history}/pinned`)).map(parsePinnedName);
  return zxids.filter((zxid) => zxid !== null).map((zxid) => ({ history, zxid }));
}

/**
 * Records the pins of a file. A record goes only after its base backup, because the file may lag.
 *
 * @param recorded was listed before `archive`, so none is of a base backup that it lacks as yet.
 */
export async function syncRecordedPins(
  store: ArchiveStore,
  { ensemble: history, bases }: Archive,
  pins: readonly Pin[],
  recorded: readonly BasePin[],
): Promise<void> {
  const stored = new Set(bases.map(({ exactFrom }) => exactFrom));
  const known = new Set(recorded.map(({ zxid }) => zxid));
  const wanted = new Set(
    pins.flatMap((pin) => ("zxid" in pin && folderOf(pin.history) === history ? pin.zxid : [])),
  );
  for (const zxid of wanted)
    if (stored.has(zxid) && !known.has(zxid)) await recordPin(store, { history, zxid });
  for (const zxid of known)
    if (!stored.has(zxid) && !wanted.has(zxid)) await store.remove(pinnedName(history, zxid));
}
