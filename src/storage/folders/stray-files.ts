/**
 * Finds stray files: parts of a history that no server reads. Users or their tools may have
 * renamed or compressed them, or put them beside `version-2` or into a directory inside it. A
 * server that ignored them would serve an older tree, or an empty one. The start is therefore
 * refused when a stray file has newer data than was recovered. Copies of files that are read, and
 * the leftovers of a crash, do not count as stray.
 */
import path from "node:path";
import { isMissingKey } from "../encryption/disk-keys.ts";
import { readContent } from "../file-content.ts";
import { scanLogFile } from "../log/log-file-reader.ts";
import { SESSION_KEY_NAME } from "../session-key-file.ts";
import { StorageError } from "../storage-error.ts";
import { isLeftover, parseLogNames, parseSnapshotNames, VERSION_FOLDER } from "./file-names.ts";
import type { NamedFile } from "./file-names.ts";
import type { FileOps } from "./file-ops.ts";
import { Folder, readFile } from "./folder.ts";

/** A log or snapshot that no server reads. */
interface StrayFile {
  /** The `version-2` directory in which it belongs. */
  readonly home: Folder;
  /** Where it is: in `home`, in the directory above it, or in a directory inside it. */
  readonly folder: Folder;
  readonly name: string;
  readonly kind: "log" | "snapshot";
  readonly isCompressed: boolean;
  /** Zxid in its name; null without one. */
  readonly zxid: bigint | null;
  /** The files of the same kind that servers do read, oldest first. */
  readonly read: readonly NamedFile[];
}

/** The end of a recovered history. */
interface Recovered {
  readonly lastZxid: bigint;
  /** -1 when there is no snapshot. */
  readonly snapshotZxid: bigint;
}

/** Names of logs and snapshots that were compressed by other tools than servers. */
const packedName =
  /^(log|snapshot)\.[0-9a-f]+\.(?:br|bz2|lz4|lzma|rar|snappy|tar(?:\.\w+)?|tgz|xz|z|zip|zst|7z)$/i;

/** Number of stray files that a message names. The others are probably in the same places. */
const NAMES_MAX = 5;

export class StrayFiles {
  readonly #strays: readonly StrayFile[];

  private constructor(strays: readonly StrayFile[]) {
    this.#strays = strays;
  }

  /** Searches the given `version-2` directories, their parents, and their subdirectories. */
  static async find(versioned: readonly Folder[]): Promise<StrayFiles> {
    let strays: StrayFile[] = [];
    const folders = new Map(versioned.map((folder) => [folder.path, folder]));
    for (const folder of folders.values()) strays = strays.concat(await findIn(folder));
    return new StrayFiles(strays);
  }

  /** @throws StorageError `misplaced-files` when a stray file has newer data than was recovered. */
  async refuseNewer(recovered: Recovered): Promise<void> {
    const newer: StrayFile[] = [];
    for (const stray of this.#strays) if (await isNewer(stray, recovered)) newer.push(stray);
    if (newer.length > 0) throw strayError(newer);
  }

  /** Returns the error to report for a failed recovery: stray files may be what it lacked. */
  explain(error: unknown): unknown {
    if (!(error instanceof StorageError)) return error;
    const missing = this.#strays.filter((stray) => !isDuplicate(stray) && isMissed(stray, error));
    return missing.length > 0 ? strayError(missing) : error;
  }
}

/**
 * Rejects stray files beside a `version-2` directory that does not exist: a new one would hide
 * them.
 * @throws StorageError `misplaced-files`
 */
export async function refuseStrayFilesBeside(files: FileOps, versioned: string): Promise<void> {
  const strays = await StrayFiles.find([new Folder(files, versioned)]);
  await strays.refuseNewer({ lastZxid: 0n, snapshotZxid: -1n });
}

/**
 * Rejects stray files of `version-2` directories that are newer than what was read from them.
 * @throws StorageError `misplaced-files`
 */
export async function refuseStrayFiles(
  versioned: readonly Folder[],
  lastZxid: bigint,
): Promise<void> {
  await (await StrayFiles.find(versioned)).refuseNewer({ lastZxid, snapshotZxid: 0n });
}

async function findIn(home: Folder): Promise<StrayFile[]> {
  const above = new Folder(home.files, path.dirname(home.path), home.keys);
  const names = await home.namesIfExists();
  const read = { log: parseLogNames(names), snapshot: parseSnapshotNames(names) };
  const known = new Set([...read.log, ...read.snapshot].map(({ name }) => name));
  const unread = names.filter((name) => !known.has(name) && !isOurs(name));
  const places = [
    // There are few files here, so each is identified by its content, whatever its name.
    { folder: home, candidates: unread },
  ];
  // Above data that was set aside are the server's later files.
  if (path.basename(home.path) === VERSION_FOLDER) {
    places.push({ folder: above, candidates: (await above.namesIfExists()).filter(isSuspicious) });
  }
  for (const name of unread) {
    const folder = home.within(name);
    const below = await folder.files.list(folder.path).catch(() => []);
    places.push({ folder, candidates: below.filter(isSuspicious) });
  }
  const strays: StrayFile[] = [];
  for (const { folder, candidates } of places) {
    for (const name of candidates) {
      const content = await identify(folder, name);
      if (content === null) continue;
      strays.push({ home, folder, name, ...content, zxid: zxidIn(name), read: read[content.kind] });
    }
  }
  return strays;
}

/** Whether a file is a server's own, or a hidden one of a file system or an interrupted copy. */
function isOurs(name: string): boolean {
  if (/^(?:\.|damaged-|installed-|quarantine|given-up-)|\.tmp$/.test(name) || isLeftover(name))
    return true;
  if (name === SESSION_KEY_NAME) return true;
  return /^(?:acceptedEpoch|activeConfig|currentEpoch|newestLog|retained|volume\.json)$/.test(name);
}

function isSuspicious(name: string): boolean {
  return !isOurs(name) && /(?:log|snapshot)[^a-z]*[0-9a-f]/i.test(name);
}

function zxidIn(name: string): bigint | null {
  const digits = /(?:log|snapshot)\.([0-9a-f]{1,16})(?![0-9a-z])/i.exec(name)?.[1];
  return digits === undefined ? null : BigInt(`0x${digits}`);
}

async function identify(
  folder: Folder,
  name: string,
): Promise<Pick<StrayFile, "kind" | "isCompressed"> | null> {
  try {
    const content = await readFile(folder.files, folder.fileOf(name), readContent);
    if (content !== null) {
      return { kind: content.kind, isCompressed: content.compression !== null };
    }
  } catch {
    // This is a directory, or a file that a server could not read under another name either.
    return null;
  }
  // Files that other tools have compressed are recognised by their names.
  const kind = packedName.exec(name)?.[1]?.toLowerCase();
  return kind === "log" || kind === "snapshot" ? { kind, isCompressed: true } : null;
}

async function isNewer(stray: StrayFile, { lastZxid, snapshotZxid }: Recovered): Promise<boolean> {
  const { folder, name, kind, isCompressed, zxid, read } = stray;
  if (isDuplicate(stray)) return false;
  // A log ends before the next one begins. If servers read a later log, this one is not newer.
  if (kind === "log" && zxid !== null && read.some((next) => next.zxid > zxid)) return false;
  if (kind === "log" && !isCompressed) {
    const scanning = scanLogFile(folder.files, folder.fileOf(name), () => true, folder.keys);
    const scan = await scanning.catch((error: unknown) => {
      // Without its key, nothing shows that the file is older. Beside an empty disk it is newer.
      if (isMissingKey(error) && (snapshotZxid >= 0n || lastZxid > 0n)) throw error;
      return null;
    });
    if (scan !== null) return (scan.lastZxid ?? 0n) > lastZxid;
  }
  if (zxid === null) return snapshotZxid < 0n && lastZxid === 0n;
  // The end of a compressed log is unknown, so it may be newer.
  return zxid > lastZxid || kind === "log";
}

/** Whether servers read a file with the same zxid. The stray file is then a copy. */
function isDuplicate({ zxid, read }: StrayFile): boolean {
  return read.some((file) => file.zxid === zxid);
}

/** Whether a recovery may have failed because this file was missing. */
function isMissed({ kind, zxid }: StrayFile, { code, gap }: StorageError): boolean {
  if (code === "missing-snapshot") return true;
  return kind === "log" && zxid !== null && gap !== null && zxid > gap.after && zxid < gap.before;
}

function strayError(strays: readonly StrayFile[]): StorageError {
  const names = strays.slice(0, NAMES_MAX).map(({ folder, name, isCompressed }) => {
    return `'${folder.fileOf(name)}'${isCompressed ? " (compressed)" : ""}`;
  });
  const more = strays.length > NAMES_MAX ? ` and ${strays.length - NAMES_MAX} more` : "";
  const list = `${names.join(", ")}${more}`;
  const message = `Cannot start: found newer data in misplaced or misnamed files: ${list}`;
  const [first] = strays;
  const details = first === undefined ? {} : { file: first.folder.fileOf(first.name) };
  return new StorageError("misplaced-files", `${message}; ${adviceFor(first)}`, details);
}

function adviceFor(stray: StrayFile | undefined): string {
  const { path: folder } = stray?.folder ?? { path: "" };
  const { path: home } = stray?.home ?? { path: "" };
  if (folder === path.dirname(home)) {
    if (path.basename(folder) !== VERSION_FOLDER) return `move them to '${home}'`;
    return `set dataDir or dataLogDir to '${path.dirname(folder)}'`;
  }
  if (folder !== home) return `move them to '${home}', or out of it to start without them`;
  return (
    "decompress them if needed and name each log.<zxid> or snapshot.<zxid>, or move them out of " +
    "the directory to start without them"
  );
}
