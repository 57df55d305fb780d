/**
 * The histories in a store. The first one under a name has that name as its directory. Each later
 * one, of an ensemble that was rebuilt, copied or restored, has `~2`, `~3` and so on after it.
 */
import { toError } from "../../base/index.ts";
import { BackupError } from "../backup-error.ts";
import {
  isHistoryName,
  isManifestName,
  originName,
  parseOldSegmentName,
  parseSeenName,
  parseSegmentName,
} from "../names/object-names-format.ts";
import { listNames, pagesOf, type ArchiveStore } from "../stores/store.ts";
import { formatOrigin, hasOtherId, hasOtherMembers, readOriginNote } from "./origin.ts";
import type { Origin } from "./origin.ts";

const CLAIMS_MAX = 1000;

export interface Histories {
  /** In the order in which they began under each name. */
  readonly names: readonly string[];
  /** The directories that may be histories and cannot be listed, and a sentence for each. */
  readonly unread: readonly string[];
  readonly warnings: readonly string[];
}

/** Skips directories that no archiver wrote. @throws if none can be listed. */
export async function listHistories(store: ArchiveStore): Promise<Histories> {
  const names: string[] = [];
  const unlisted = new Map<string, Error>();
  const folders = sortHistories((await store.listFolders()).filter(isHistoryName));
  for (const folder of folders) {
    try {
      if (await hasPoints(store, folder)) names.push(folder);
    } catch (error) {
      unlisted.set(folder, toError(error));
    }
  }
  const [first] = unlisted.values();
  if (names.length === 0 && first !== undefined) throw first;
  // A directory named like a known history counts as one, even if it cannot be listed.
  const families = new Set(names.map(familyOf));
  const isOne = (folder: string): boolean =>
    names.includes(folder) || (unlisted.has(folder) && families.has(familyOf(folder)));
  const unknown = [...unlisted].filter(([folder]) => !isOne(folder));
  const warnings = unknown.map(([, { message }]) => `${message}. It may contain a history`);
  return { names: folders.filter(isOne), unread: unknown.map(([folder]) => folder), warnings };
}

/** Returns a history's name without its `~N` suffix. */
export function familyOf(folder: string): string {
  return folder.replace(/~\d+$/u, "");
}

/** Returns the directory that a user's name means. `~1` says that the first history is meant. */
export function folderOf(name: string): string {
  return name.replace(/~1$/u, "");
}

/** Returns the name that means this directory, also once it has later histories. */
export function exactNameOf(folder: string): string {
  return folder === familyOf(folder) ? `${folder}~1` : folder;
}

/** Returns the directories `name`, `name~2` and so on, oldest first. */
export function membersOfFamily(folders: readonly string[], name: string): string[] {
  return sortHistories(folders.filter((folder) => familyOf(folder) === name));
}

/**
 * Returns a directory for a new history. Two archivers of one ensemble get the same, and those of
 * two ensembles never do.
 *
 * @param taken the directories that hold the recovery points of other histories.
 */
export async function claimHistory(
  store: ArchiveStore,
  name: string,
  origin: Origin,
  taken: readonly string[],
): Promise<string> {
  const last = Math.max(0, ...taken.map(numberOf));
  for (let number = last + 1; number <= last + CLAIMS_MAX; number += 1) {
    const folder = number === 1 ? name : `${name}~${number}`;
    if (await store.create(originName(folder), [formatOrigin(origin)])) return folder;
    const first = await readOriginNote(store, originName(folder));
    if (first !== null && !hasOtherId(first, origin) && !hasOtherMembers(first, origin)) {
      return folder;
    }
  }
  const problem = `${CLAIMS_MAX} directories for '${name}' are taken. Use another location`;
  throw new BackupError("refused", `Cannot start a history in ${store.title}: ${problem}`);
}

/** Whether a directory has a recovery point, or has had one. */
async function hasPoints(store: ArchiveStore, folder: string): Promise<boolean> {
  if ((await listNames(store, `${folder}/base`)).some(isManifestName)) return true;
  const notes = await listNames(store, `${folder}/seen`);
  if (notes.some((name) => parseSeenName(name) !== null)) return true;
  for await (const page of pagesOf(store, `${folder}/log`))
    if (page.some(({ name }) => parseSegmentName(name) ?? parseOldSegmentName(name))) return true;
  return false;
}

function numberOf(folder: string): number {
  return Number(/~(\d+)$/u.exec(folder)?.[1] ?? 1);
}

function sortHistories(folders: readonly string[]): string[] {
  return folders.toSorted((left, right) => {
    const one = familyOf(left);
    const other = familyOf(right);
    return one === other ? numberOf(left) - numberOf(right) : one < other ? -1 : 1;
  });
}
