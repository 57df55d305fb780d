/**
 * Appends lines to a file that is rotated by size: `a.log` becomes `a1.log`, and so on. Lines wait
 * in a bounded backlog while the disk is slow or fails. winston's file transport would stop for
 * good at its first error. Another program, such as logrotate, may rename, delete or truncate the
 * file at any time: each batch goes to the file that the path names then.
 */
import type { BigIntStats } from "node:fs";
import { open, readdir, rename, stat, type FileHandle } from "node:fs/promises";
import path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DATA_FILE_MODE } from "./file-modes.ts";
import { createFolder } from "./text-files.ts";

/** Further records are lost, and the loss is logged. */
const BACKLOG_BYTES_MAX = 20 * 1000 * 1000;
const RETRY_MS = 500;
/** logrotate creates the new file just after its rename, and sets aside one that it finds there. */
const REOPEN_MS = 100;
/** How long a compressor may take from reading a file's end to deleting the file. */
const COMPRESS_MS = 500;

interface RotatingFileOptions {
  readonly file: string;
  readonly fileBytesMax: number;
  readonly oldFilesMax: number;
  /** `problem` completes a sentence whose subject is the log. */
  readonly report: (problem: string, fields: { lost: number; error?: unknown }) => void;
}

export class RotatingFile {
  readonly #options: RotatingFileOptions;
  readonly #lines: string[] = [];
  /** The unwritten part of the current batch. */
  #batch = Buffer.alloc(0);
  #backlogBytes = 0;
  #lost = 0;
  #handle: FileHandle | undefined;
  #draining: Promise<void> | undefined;
  #isClosed = false;

  /** @throws FileError if the directory cannot be created. */
  constructor(options: RotatingFileOptions) {
    this.#options = options;
    createFolder(path.dirname(options.file));
    // Creates the file, even if no line follows.
    this.#draining = this.#drain();
  }

  write(line: string): void {
    if (this.#isClosed) return;
    if (this.#backlogBytes >= BACKLOG_BYTES_MAX) {
      if (this.#lost === 0) this.#report("is falling behind: records are being lost");
      this.#lost += 1;
      return;
    }
    this.#lines.push(line);
    this.#backlogBytes += Buffer.byteLength(line);
    this.#draining ??= this.#drain();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#draining;
    await this.#closeFile();
    if (this.#backlogBytes > 0) this.#report("closed with unwritten records");
  }

  async #drain(): Promise<void> {
    let failures = 0;
    do {
      const isLastTry = this.#isClosed;
      try {
        await this.#writeBatch();
        failures = 0;
      } catch (error) {
        if (failures++ === 0) this.#report("cannot be written", { error });
        if (isLastTry) break;
        await this.#closeFile();
        await delay(RETRY_MS);
      }
    } while (this.#backlogBytes > 0);
    this.#draining = undefined;
  }

  async #writeBatch(): Promise<void> {
    const handle = (this.#handle ??= await open(this.#options.file, "a", DATA_FILE_MODE));
    const [opened, named] = await Promise.all([handle.stat({ bigint: true }), this.#statPath()]);
    if (!isSameFile(opened, named)) {
      await this.#closeFile();
      return delay(REOPEN_MS);
    }
    if (this.#batch.length === 0) {
      let room = this.#options.fileBytesMax - Number(opened.size);
      if (room <= 0) return this.#rotate();
      // A batch takes three turns of the event loop, so a fixed size would fall behind under load.
      const count = this.#lines.findIndex(({ length }) => (room -= length) <= 0) + 1 || Infinity;
      this.#batch = Buffer.from(this.#lines.splice(0, count).join(""));
    }
    const { bytesWritten } = await handle.write(this.#batch);
    if (!isSameFile(opened, await this.#statPath())) {
      // A rotation has overtaken the write. If it deletes the file, the batch is written again.
      await delay(COMPRESS_MS);
      if ((await handle.stat()).nlink === 0) return;
    }
    this.#batch = this.#batch.subarray(bytesWritten);
    this.#backlogBytes -= bytesWritten;
    if (this.#lost === 0 || this.#backlogBytes > BACKLOG_BYTES_MAX / 2) return;
    this.#report("has caught up");
    this.#lost = 0;
  }

  /** Returns null on any error: opening the path again either works or reports the cause. */
  #statPath(): Promise<BigIntStats | null> {
    return stat(this.#options.file, { bigint: true }).catch(() => null);
  }

  /** Shifts files only up to the first free number, so that a retry drops no further file. */
  async #rotate(): Promise<void> {
    await this.#closeFile();
    const { dir, name, ext } = path.parse(path.resolve(this.#options.file));
    const nameOf = (age: number): string => `${name}${age === 0 ? "" : age}${ext}`;
    const names = await readdir(dir);
    let age = 0;
    while (age < this.#options.oldFilesMax && names.includes(nameOf(age))) age++;
    for (; age > 0; age--)
      await rename(path.join(dir, nameOf(age - 1)), path.join(dir, nameOf(age)));
  }

  async #closeFile(): Promise<void> {
    await this.#handle
      ?.close()
      .catch((error: unknown) => this.#report("cannot be closed", { error }));
    this.#handle = undefined;
  }

  #report(problem: string, fields = {}): void {
    this.#options.report(problem, { lost: this.#lost, ...fields });
  }
}

function isSameFile(opened: BigIntStats, named: BigIntStats | null): boolean {
  return opened.ino === named?.ino && opened.dev === named.dev;
}
