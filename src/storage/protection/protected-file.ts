/**
 * A log or snapshot needed for restart. It is held open, so its content survives an unlink and can
 * be copied back. The file is identified by its last bytes, because some file systems have no
 * stable inode numbers.
 */
import { errnoOf } from "../../base/index.ts";
import type { OpenedFile } from "../folders/file-ops.ts";
import { readFile, syncFile, useFile, writeFully, type Folder } from "../folders/folder.ts";
import { StorageError } from "../storage-error.ts";

/** The last bytes of what was written, and the offset after them. */
export interface FileEnd {
  readonly offset: number;
  readonly bytes: Buffer;
}

export type HeldFile = Pick<OpenedFile, "read" | "close">;

/** A log that is being written. */
interface GrowingFile {
  end(): FileEnd;
  lend(): HeldFile;
}

/** Enough for the digest at the end of a record, or the checksum at the end of a snapshot. */
export const END_BYTES = 16;
const COPY_BYTES = 1024 * 1024;

export class ProtectedFile {
  readonly folder: Folder;
  readonly name: string;
  /** A snapshot of this zxid makes the file needless; null for a log that may still grow. */
  upTo: bigint | null;
  /** Whether the file is gone, and cannot be copied back. */
  isLost = false;
  #held: HeldFile | null;
  #end: (() => FileEnd) | null;
  /** The end at the last check. It shows a file that was emptied and then written further. */
  #earlier: FileEnd | null;

  constructor(folder: Folder, name: string, upTo: bigint | null, growing?: GrowingFile) {
    this.folder = folder;
    this.name = name;
    this.upTo = upTo;
    this.#held = growing?.lend() ?? null;
    this.#end = growing === undefined ? null : () => growing.end();
    this.#earlier = growing?.end() ?? null;
  }

  get file(): string {
    return this.folder.fileOf(this.name);
  }

  /**
   * Opens the file. On failure it is only watched, or the previous descriptor stays open.
   * Returns false if the file is not there.
   */
  async hold(): Promise<boolean> {
    try {
      const held = await this.folder.files.open(this.file, "read");
      await this.release();
      this.#held = held;
      if (this.#end !== null) return true;
      const offset = await held.size();
      const end = { offset, bytes: await readBefore(held, offset, Math.min(offset, END_BYTES)) };
      this.#end = () => end;
      return true;
    } catch (error) {
      // After any other error, the next check finds out whether the file is there.
      return !isMissing(StorageError.from(error, "open", this.file));
    }
  }

  async release(): Promise<void> {
    const held = this.#held;
    this.#held = null;
    // All that was written through it is fsynced, so a failure says nothing about the data.
    await held?.close().catch(() => undefined);
  }

  /** Whether the path still refers to this file. @throws StorageError */
  isInPlace(): Promise<boolean> {
    return unlessMissing(
      readFile(this.folder.files, this.file, (opened) => this.#matches(opened)),
      false,
    );
  }

  /**
   * Copies the file, which must have stopped growing, back to its name. Another file with that name
   * is renamed. Returns false if the bytes are gone too. @throws StorageError
   */
  async recreate(): Promise<boolean> {
    const { folder, name } = this;
    await unlessMissing(folder.rename(name, `damaged-${name}`), undefined);
    const held = this.#held;
    const size = this.#end?.().offset;
    if (held === null || size === undefined || !(await this.#matches(held))) return false;
    const draft = `unfinished-copy-of-${name}`;
    const how = { file: folder.fileOf(draft), mode: "replace", doing: "write" } as const;
    try {
      await useFile(folder.files, how, (copy) => copyStart(held, size, copy, how.file));
    } catch (error) {
      await folder.remove(draft);
      throw error;
    }
    await folder.rename(draft, name);
    await this.hold();
    return true;
  }

  async #matches(opened: HeldFile): Promise<boolean> {
    const now = this.#end?.() ?? null;
    for (const end of this.#earlier?.offset === now?.offset ? [now] : [this.#earlier, now]) {
      if (end === null) continue;
      if (!end.bytes.equals(await readBefore(opened, end.offset, end.bytes.length))) return false;
    }
    this.#earlier = now;
    return true;
  }
}

/** Returns `otherwise` if the operation fails because a file or directory is not there. */
export async function unlessMissing<T>(operation: Promise<T>, otherwise: T): Promise<T> {
  try {
    return await operation;
  } catch (error) {
    if (isMissing(error)) return otherwise;
    throw error;
  }
}

export function isMissing(error: unknown): boolean {
  const code = error instanceof StorageError ? errnoOf(error.cause) : undefined;
  // NFS says ESTALE of a file that another machine has removed.
  return code === "ENOENT" || code === "ESTALE";
}

async function readBefore(opened: HeldFile, offset: number, count: number): Promise<Buffer> {
  const bytes = Buffer.alloc(count);
  return bytes.subarray(0, await opened.read(bytes, offset - count));
}

async function copyStart(from: HeldFile, size: number, to: OpenedFile, file: string) {
  const bytes = Buffer.allocUnsafe(Math.min(size, COPY_BYTES));
  for (let at = 0; at < size;) {
    const count = await from.read(bytes.subarray(0, size - at), at);
    if (count === 0) throw new Error(`its source ends at ${at} bytes, expected ${size}`);
    at = await writeFully(to, bytes.subarray(0, count), at);
    // One large fsync at the end would delay the fsyncs of the log.
    await syncFile(to, file);
  }
}
