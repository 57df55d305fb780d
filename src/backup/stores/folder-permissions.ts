/**
 * Chooses the permissions of new objects in a directory archive. Data objects are private.
 * Directories and metadata hold only names, zxids and times, and follow the umask. A shared archive
 * stays shared: new objects get the group and other permissions of its base backups, and the group
 * permissions of a setgid root directory. Existing files are never changed.
 */
import type { Stats } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { errnoOf } from "../../base/index.ts";
import { FileError, PRIVATE_FILE_MODE } from "../../system/files/index.ts";
import { isObjectName } from "../names/object-names-format.ts";
import { FORBIDDEN, readEntries, statIn } from "./folder-walk.ts";

const GROUP = 0o070;
const OTHERS = 0o007;
const READ_WRITE = 0o666;
const SETGID = 0o2000;

/** Extra permissions and ownership for a new file or directory. */
export interface Grant {
  readonly mode: number;
  /** Set when root writes to another user's archive; else null. */
  readonly owner: { readonly uid: number; readonly gid: number } | null;
}

export class FolderPermissions {
  readonly #root: string;
  /** The base backup object whose permissions are the template. */
  #sample: string | null = null;

  constructor(root: string) {
    this.#root = root;
  }

  /** Looks at the archive each time, because its owner may share it while an archiver runs. */
  async read(): Promise<{ readonly file: Grant; readonly folder: Grant }> {
    const top = statIn(this.#root, "");
    const topMode = top?.mode ?? 0;
    const found = await this.#readSample();
    // In a world-writable directory, anyone could plant a template to gain access to new objects.
    const isTrusted =
      (topMode & 0o002) === 0 || [top?.uid, process.geteuid?.()].includes(found?.uid);
    const sample = isTrusted ? found : null;
    const ofVolume = (topMode & SETGID) === 0 ? 0 : topMode & GROUP;
    const ofSample = (sample?.mode ?? 0) & classesOf(topMode);
    const mode = (ofVolume | ofSample) & READ_WRITE;
    const isForOther = process.geteuid?.() === 0 && sample !== null && sample.uid !== 0;
    const owner = isForOther ? { uid: sample.uid, gid: sample.gid } : null;
    return { file: { mode, owner }, folder: { mode: topMode & classesOf(mode), owner } };
  }

  async #readSample(): Promise<Stats | null> {
    try {
      const known = this.#sample === null ? null : statIn(this.#root, this.#sample);
      if (known !== null) return known;
      this.#sample = await this.#findSample();
      return this.#sample === null ? null : statIn(this.#root, this.#sample);
    } catch (error) {
      // Permissions that this user may not read are not passed on.
      if (error instanceof FileError && FORBIDDEN.includes(errnoOf(error.cause) ?? "")) return null;
      throw error;
    }
  }

  async #findSample(): Promise<string | null> {
    const failures: unknown[] = [];
    const list = (folder: string) =>
      readEntries(this.#root, folder).catch((error: unknown) => void failures.push(error));
    for (const history of (await readEntries(this.#root, "")).folders.sort()) {
      for (const base of (await list(`${history}/base`))?.folders.sort().reverse() ?? []) {
        const sample = (await list(base))?.files.find(
          (name) => holdsData(name) && isObjectName(name),
        );
        if (sample !== undefined) return sample;
      }
    }
    if (failures.length > 0) throw failures[0];
    return null;
  }
}

/** Returns the mode with which to create an object; the umask applies to it. */
export function creationModeOf(name: string): number {
  return holdsData(name) ? PRIVATE_FILE_MODE : READ_WRITE;
}

/** Gives permissions to a file or directory that was just created, if its file system has any. */
export async function applyGrant(handle: FileHandle, { mode, owner }: Grant): Promise<void> {
  try {
    const present = mode === 0 ? 0 : (await handle.stat()).mode & 0o7777;
    if ((present & mode) !== mode) await handle.chmod(present | mode);
    if (owner !== null) await handle.chown(owner.uid, owner.gid);
  } catch (error) {
    if (!["EPERM", "ENOTSUP", "ENOSYS", "EINVAL"].includes(errnoOf(error) ?? "")) throw error;
  }
}

function holdsData(name: string): boolean {
  return !name.endsWith(".json");
}

/** Returns the full group and other masks, for each that has any permission in `mode`. */
function classesOf(mode: number): number {
  return ((mode & GROUP) === 0 ? 0 : GROUP) | ((mode & OTHERS) === 0 ? 0 : OTHERS);
}
