/**
 * The machine's file system, as the storage uses it. It calls Node's callback functions instead of
 * `FileHandle`, so that an operation of the log costs one promise and one trip to a thread. On
 * Linux `create-synced` uses O_DSYNC, which combines a write and an fdatasync in one trip.
 * Elsewhere O_DSYNC is not used, because its guarantees differ. O_DIRECT would save allocating
 * pages, but feeds and learners read the open log through the page cache, and the two must not mix.
 */
import fs from "node:fs";
import {
  DATA_FILE_MODE,
  DATA_FOLDER_MODE,
  PRIVATE_FILE_MODE,
  PUBLIC_FILE_MODE,
  pathExists,
} from "../../system/files/index.ts";
import { StorageError } from "../storage-error.ts";
import type { FileOps, OpenMode, OpenedFile } from "./file-ops.ts";
import { lockDataFolder } from "./folder-lock.ts";

const { O_CREAT, O_DSYNC, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY } = fs.constants;

const WRITES_CAN_SYNC = process.platform === "linux";

const flagsOf: Record<OpenMode, number> = {
  read: O_RDONLY,
  update: O_RDWR,
  create: O_RDWR | O_CREAT | O_EXCL,
  "create-synced": O_RDWR | O_CREAT | O_EXCL | (WRITES_CAN_SYNC ? O_DSYNC : 0),
  "create-private": O_WRONLY | O_CREAT | O_EXCL,
  replace: O_WRONLY | O_CREAT | O_TRUNC,
};

/** The machine's file system. */
export const nodeFiles: FileOps = {
  open: (file, mode) => open(file, mode, DATA_FILE_MODE),
  list: (folder) => call((done) => fs.readdir(folder, done)),
  async exists(file) {
    try {
      return pathExists(file);
    } catch (error) {
      throw StorageError.from((error as Error).cause, "stat", file);
    }
  },
  deviceOf: (file) => fs.statSync(file, { throwIfNoEntry: false })?.dev,
  rename: (from, to) => callVoid((done) => fs.rename(from, to, done)),
  remove: (file) => callVoid((done) => fs.unlink(file, done)),
  createFolder: (folder, mode = DATA_FOLDER_MODE) =>
    callVoid((done) => fs.mkdir(folder, mode, done)),
  async syncFolder(folder) {
    const fd = await call<number>((done) => fs.open(folder, O_RDONLY, done));
    try {
      await callVoid((done) => fs.fsync(fd, done));
    } finally {
      await callVoid((done) => fs.close(fd, done));
    }
  },
  lock: lockDataFolder,
};

/** The same for files without data, which other users may read. */
export const publicFiles: FileOps = {
  ...nodeFiles,
  open: (file, mode) => open(file, mode, PUBLIC_FILE_MODE),
};

async function open(file: string, mode: OpenMode, usualMode: number): Promise<OpenedFile> {
  const permissions = mode === "create-private" ? PRIVATE_FILE_MODE : usualMode;
  const fd = await call<number>((done) => fs.open(file, flagsOf[mode], permissions, done));
  return new NodeFile(fd, mode === "create-synced" && WRITES_CAN_SYNC);
}

/**
 * Owns a descriptor. The system gives a closed descriptor's number to the next socket or file, so
 * nothing may use the number during or after the close.
 */
class NodeFile implements OpenedFile {
  readonly isSyncedByWrite: boolean;
  readonly #fd: number;
  #inFlight = 0;
  #closing: Promise<void> | undefined;
  #whenIdle: (() => void) | undefined;

  constructor(fd: number, isSyncedByWrite: boolean) {
    this.#fd = fd;
    this.isSyncedByWrite = isSyncedByWrite;
  }

  async size(): Promise<number> {
    const { size } = await this.#use<fs.Stats>((done) => fs.fstat(this.#fd, done));
    return size;
  }

  read(target: Uint8Array, position: number): Promise<number> {
    return this.#use((done) => fs.read(this.#fd, target, 0, target.length, position, done));
  }

  write(bytes: Uint8Array, position: number): Promise<number> {
    return this.#use((done) => fs.write(this.#fd, bytes, 0, bytes.length, position, done));
  }

  truncate(bytes: number): Promise<void> {
    return this.#use((done) => fs.ftruncate(this.#fd, bytes, done));
  }

  sync(): Promise<void> {
    return this.#use((done) => fs.fsync(this.#fd, done));
  }

  syncData(): Promise<void> {
    return this.#use((done) => fs.fdatasync(this.#fd, done));
  }

  close(): Promise<void> {
    return (this.#closing ??= callVoid((done) => {
      this.#whenIdle = () => fs.close(this.#fd, done);
      if (this.#inFlight === 0) this.#whenIdle();
    }));
  }

  #use<T>(operation: (done: (error: Error | null, result?: T) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#closing !== undefined) throw new StorageError("closed", "File is closed");
      operation((error, result) => {
        if (error === null) resolve(result as T);
        else reject(error);
        this.#inFlight -= 1;
        if (this.#inFlight === 0) this.#whenIdle?.();
      });
      // Counted afterwards, because a call with invalid arguments throws and never calls back.
      this.#inFlight += 1;
    });
  }
}

/** Returns a promise for a callback-style operation. */
function call<T>(operation: (done: (error: Error | null, result: T) => void) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    operation((error, result) => {
      if (error === null) resolve(result);
      else reject(error);
    });
  });
}

/** Like `call`, for operations without a result; `close` may leave the error undefined. */
function callVoid(operation: (done: (error?: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    operation((error) => {
      if (error === null || error === undefined) resolve();
      else reject(error);
    });
  });
}
