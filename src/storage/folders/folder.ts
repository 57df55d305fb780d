/**
 * A directory of the storage, with changes that survive a power failure. A file's bytes are fsynced
 * before its name, and a changed name is durable only after its directory has been fsynced, too.
 * This code is for rare operations; the log has its own, shorter path (`log-file-writer.ts`).
 * Failures are `StorageError`s that name the operation and the file.
 */
import path from "node:path";
import { errnoOf } from "../../base/index.ts";
import { OUTER_FOLDER_MODE, cannotSyncFolder } from "../../system/files/index.ts";
import { WireError } from "../../wire/index.ts";
import { noKeys, type DiskKeys } from "../encryption/disk-keys.ts";
import { StorageError, isOutOfSpace } from "../storage-error.ts";
import type { FileOps, OpenMode, OpenedFile } from "./file-ops.ts";

export type TextWriter = Pick<Folder, "replaceText">;

/** With these errors a directory was not opened, so no fsync has failed or lost anything. */
const OPEN_ERRORS = new Set<string | undefined>(["ENOENT", "EMFILE", "ENFILE"]);

/** One directory of some file system. */
export class Folder {
  readonly files: FileOps;
  /** Absolute. */
  readonly path: string;
  /** The keys of the logs and snapshots in it. */
  readonly keys: DiskKeys;

  constructor(files: FileOps, folder: string, keys = noKeys) {
    this.files = files;
    this.path = folder;
    this.keys = keys;
  }

  /** Returns the absolute path of a file in this directory. */
  fileOf(name: string): string {
    return path.join(this.path, name);
  }

  /** Returns a directory inside this one. */
  within(name: string): Folder {
    return new Folder(this.files, this.fileOf(name), this.keys);
  }

  /** Creates the directory and its missing parents, and makes their names durable. */
  async create(mode?: number): Promise<void> {
    // Node's recursive mkdir never ends in a directory that accepts no new ones, such as /proc.
    if (await this.files.exists(this.path)) return;
    const parent = new Folder(this.files, path.dirname(this.path));
    if (parent.path !== this.path) await parent.create(OUTER_FOLDER_MODE);
    try {
      await this.files.createFolder(this.path, mode);
    } catch (error) {
      if (errnoOf(error) === "EEXIST") return;
      throw StorageError.from(error, "create directory", this.path);
    }
    await parent.sync();
  }

  async names(): Promise<string[]> {
    try {
      return await this.files.list(this.path);
    } catch (error) {
      throw StorageError.from(error, "list directory", this.path);
    }
  }

  /** Like `names`, but a missing directory has none. */
  async namesIfExists(): Promise<string[]> {
    return (await this.files.exists(this.path)) ? this.names() : [];
  }

  /**
   * Makes created, renamed and removed names durable. Returns false when the file system cannot
   * fsync directories, as with some shared directories. Names are then only as durable as that file
   * system makes them.
   */
  async sync(): Promise<boolean> {
    try {
      await this.files.syncFolder(this.path);
      return true;
    } catch (error) {
      if (cannotSyncFolder(error)) return false;
      if (OPEN_ERRORS.has(errnoOf(error))) throw StorageError.from(error, "fsync", this.path);
      throw StorageError.ofSync(error, this.path);
    }
  }

  /** Removes a file if it exists. The removal is not durable yet. */
  async remove(name: string): Promise<void> {
    try {
      await this.files.remove(this.fileOf(name));
    } catch (error) {
      if (errnoOf(error) === "ENOENT") return;
      throw StorageError.from(error, "remove", this.fileOf(name));
    }
  }

  /**
   * Removes the named files one after the other. Each removal is durable before the next one
   * begins, so a crash leaves the later files and never a gap. Missing files count as removed.
   */
  async removeInOrder(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await this.remove(name);
      await this.sync();
    }
  }

  /** Durably renames a file. Its bytes must have been fsynced before. */
  async rename(from: string, to: string): Promise<void> {
    try {
      await this.files.rename(this.fileOf(from), this.fileOf(to));
    } catch (error) {
      throw StorageError.from(error, "rename", this.fileOf(from));
    }
    await this.sync();
  }

  /** Durably writes `text` to a file. After a crash the file holds the old text or the new one. */
  async replaceText(name: string, text: string): Promise<void> {
    await this.replaceBytes(name, Buffer.from(text, "utf8"));
  }

  /** Like `replaceText`, for bytes. */
  async replaceBytes(name: string, bytes: Buffer): Promise<void> {
    const temporary = `${name}.tmp`;
    const file = this.fileOf(temporary);
    await useFile(this.files, { file, mode: "replace", doing: "write" }, async (opened) => {
      await writeFully(opened, bytes, 0);
      await syncFile(opened, file);
    });
    await this.rename(temporary, name);
  }

  /** Returns the first `bytesMax` bytes of a file as text, or null when there is no such file. */
  async readText(name: string, bytesMax: number): Promise<string | null> {
    try {
      return await readFile(this.files, this.fileOf(name), async (opened) => {
        const bytes = Buffer.alloc(bytesMax);
        const count = await opened.read(bytes, 0);
        return bytes.toString("utf8", 0, count);
      });
    } catch (error) {
      if (error instanceof StorageError && errnoOf(error.cause) === "ENOENT") return null;
      throw error;
    }
  }

  /** Durably truncates a file to a length of `bytes`. */
  async cut(name: string, bytes: number): Promise<void> {
    const file = this.fileOf(name);
    await useFile(this.files, { file, mode: "update", doing: "truncate" }, async (opened) => {
      await opened.truncate(bytes);
      await syncFile(opened, file);
    });
  }
}

/**
 * Opens a file for reading, and closes it after `use`.
 * @throws WireError as `use` does; any other failure as StorageError.
 */
export function readFile<T>(
  files: FileOps,
  file: string,
  use: (opened: OpenedFile) => Promise<T>,
): Promise<T> {
  return useFile(files, { file, mode: "read", doing: "read" }, use);
}

/** Like `readFile`, for other modes; `doing` completes the message "Cannot …". */
export async function useFile<T>(
  files: FileOps,
  how: { readonly file: string; readonly mode: OpenMode; readonly doing: string },
  use: (opened: OpenedFile) => Promise<T>,
): Promise<T> {
  const { file, mode, doing } = how;
  try {
    const opened = await files.open(file, mode);
    const using = use(opened);
    const close = (): Promise<void> => opened.close();
    // A failed close must not hide the error before it, which may be a failed fsync.
    await using.then(close, () => close().catch(() => undefined));
    return await using;
  } catch (error) {
    if (error instanceof WireError) throw error;
    throw StorageError.from(error, doing, file);
  }
}

/**
 * Fsyncs a file that the caller writes again as a whole if the fsync fails.
 * @throws StorageError `no-space`, or `sync-failed` for any other reason.
 */
export async function syncFile(opened: OpenedFile, file: string): Promise<void> {
  try {
    await opened.sync();
  } catch (error) {
    const failure = StorageError.from(error, "fsync", file);
    throw isOutOfSpace(failure) ? failure : StorageError.ofSync(error, file);
  }
}

/** Writes all of `bytes` at `position`, in several calls if needed. Returns the end position. */
export async function writeFully(
  opened: OpenedFile,
  bytes: Uint8Array,
  position: number,
): Promise<number> {
  let from = 0;
  while (from < bytes.length) {
    from += await opened.write(from === 0 ? bytes : bytes.subarray(from), position + from);
  }
  return position + bytes.length;
}
