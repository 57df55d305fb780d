/** Replaces `node:fs/promises` in simulated processes. Has only the functions that are used. */
import { constants } from "node:fs";
import { systemError } from "./disk.ts";
import { operations, type FileOperations } from "./file-operations.ts";
import {
  contentOf,
  openFile,
  readFrom,
  resizeFile,
  syncFile,
  systemFile,
  writeTo,
} from "./open-file.ts";

export { constants };

/** An open file or folder. */
class SimFileHandle {
  /** -1 after the close, as in Node. */
  fd: number;
  readonly #all: FileOperations;

  constructor(all: FileOperations, fd: number) {
    this.#all = all;
    this.fd = fd;
  }

  async read(
    target: Buffer,
    offset = 0,
    length = target.length - offset,
    at: number | null = null,
  ): Promise<{ bytesRead: number; buffer: Buffer }> {
    const slice = target.subarray(offset, offset + length);
    const bytesRead = await this.#do("read", () => readFrom(this.#file, slice, at));
    return { bytesRead, buffer: target };
  }

  async write(
    bytes: Buffer,
    offset = 0,
    length = bytes.length - offset,
    at: number | null = null,
  ): Promise<{ bytesWritten: number; buffer: Buffer }> {
    const slice = bytes.subarray(offset, offset + length);
    const bytesWritten = await this.#do("change", () => writeTo(this.#file, slice, at));
    return { bytesWritten, buffer: bytes };
  }

  async writeFile(content: string | Buffer): Promise<void> {
    await this.write(Buffer.from(content as string));
  }

  stat(): Promise<{ size: number }> {
    return this.#do("read", () => ({ size: contentOf(this.#file).size }));
  }

  truncate(size = 0): Promise<void> {
    return this.#do("change", () => resizeFile(this.#file, size));
  }

  sync(): Promise<void> {
    return this.#do("sync", () => syncFile(this.#file));
  }

  datasync(): Promise<void> {
    return this.sync();
  }

  close(): Promise<void> {
    return this.#all.promise("close", () => {
      if (this.fd >= 0) this.#all.close(this.fd);
      this.fd = -1;
    });
  }

  get #file() {
    return this.#all.get(this.fd);
  }

  #do<T>(kind: "read" | "change" | "sync", effect: () => T): Promise<T> {
    return this.#all.promise(kind, effect);
  }
}

export function open(path: string, flags: string | number = "r"): Promise<SimFileHandle> {
  const all = operations();
  return all.promise("change", () => {
    return new SimFileHandle(all, all.open(openFile(all.disk, path, flags)));
  });
}

export function readFile(path: string, encoding?: string): Promise<Buffer | string> {
  const all = operations();
  const system = systemFile(path);
  return all.promise("read", () => {
    const bytes = Buffer.from((system ?? all.disk.file(path, "open")).bytes);
    return encoding === undefined ? bytes : bytes.toString("utf8");
  });
}

export function readdir(path: string): Promise<string[]> {
  const all = operations();
  return all.promise("read", () => all.disk.namesIn(path));
}

export function rename(from: string, to: string): Promise<void> {
  const all = operations();
  return all.promise("change", () => all.disk.rename(from, to));
}

export function unlink(path: string): Promise<void> {
  const all = operations();
  return all.promise("change", () => all.disk.remove(path));
}

export function rm(path: string, { force = false, recursive = false } = {}): Promise<void> {
  const all = operations();
  return all.promise("change", () => {
    if (force && all.disk.find(path) === undefined) return;
    if (recursive && all.disk.find(path) === "folder") {
      all.disk.wipe(`${path}/`);
      all.disk.removeFolder(path);
    } else all.disk.remove(path);
  });
}

export function mkdir(path: string): Promise<void> {
  const all = operations();
  return all.promise("change", () => all.disk.makeFolder(path));
}

export function access(path: string): Promise<void> {
  const all = operations();
  return all.promise("read", () => {
    if (all.disk.find(path) === undefined) throw systemError("ENOENT", "access", path);
  });
}

export function writeFile(path: string, content: string): Promise<void> {
  const all = operations();
  return all.promise("change", () => {
    writeTo(openFile(all.disk, path, "w"), Buffer.from(content), null);
  });
}

/** Only checks that the file exists, because the simulation has no permissions. */
export function chmod(path: string): Promise<void> {
  return access(path);
}

/** Only checks that the file exists, because the simulation has no owners. */
export function lchown(path: string): Promise<void> {
  return access(path);
}

export function rmdir(path: string): Promise<void> {
  const all = operations();
  return all.promise("change", () => all.disk.removeFolder(path));
}

export function stat(path: string) {
  const all = operations();
  return all.promise("read", () => {
    const size = all.disk.find(path) === "folder" ? 0 : all.disk.file(path, "stat").size;
    return { size, mode: 0o644, isDirectory: () => all.disk.find(path) === "folder" };
  });
}

/** The simulated disk has no links. */
export async function realpath(path: string): Promise<string> {
  await access(path);
  return path;
}

/** Fails, as on a file system that does not tell its size. */
export function statfs(path: string): Promise<never> {
  return Promise.reject(systemError("ENOSYS", "statfs", path));
}

export async function mkdtemp(prefix: string): Promise<string> {
  const path = `${prefix}${operations().disk.temporaryCount++}`;
  await mkdir(path);
  return path;
}
