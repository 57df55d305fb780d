/**
 * An archive in a local, mounted or NFS directory. A new object is written to a temporary file in
 * the same directory and fsynced. It is published by a hard link, which unlike a rename fails if
 * the name exists. Without hard link support, only one archiver may write.
 */
import { randomUUID } from "node:crypto";
import { constants, createReadStream } from "node:fs";
import { link, mkdir, open, rename, rmdir, unlink } from "node:fs/promises";
import path from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { CodedError, errnoOf } from "../../base/index.ts";
import { FileError, cannotSyncFolder, pathExists } from "../../system/files/index.ts";
import { SortedRecords } from "../../system/index.ts";
import { BackupError } from "../backup-error.ts";
import { isObjectName } from "../names/object-names-format.ts";
import { FolderPermissions, applyGrant, creationModeOf, type Grant } from "./folder-permissions.ts";
import { readEntries, statIn, walkFiles } from "./folder-walk.ts";
import { requireWhole, type ArchiveStore, type StoredObject } from "./store.ts";

/** The name of an object that is being written, as `create` chooses it. */
const TEMP_NAME = /^\.(.+)\.[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/u;
const PAGE_SIZE = 1000;
/**
 * A listing has the sizes of only so many of the newest segments. Linux charges the container for
 * each cached inode, and ext4 may invoke the OOM killer instead of evicting them.
 */
const SIZED_MAX = 20_000;
/** For each so many names in a directory, one periodic check skips reading it. An hour's worth. */
const NAMES_PER_CHECK = 3600;
const PIN = constants.O_RDONLY | constants.O_NONBLOCK;

export class FolderStore implements ArchiveStore {
  readonly title: string;
  readonly #root: string;
  readonly #permissions: FolderPermissions;
  /** Its newest segments, whoever has won their names. */
  readonly #created: string[] = [];
  #shortChecksLeft = 0;

  constructor(folder: string) {
    this.title = folder;
    this.#root = path.resolve(folder);
    this.#permissions = new FolderPermissions(this.#root);
  }

  async listFolders(): Promise<string[]> {
    return (await readEntries(this.#root, "")).folders.sort();
  }

  async list(folder: string, after?: string): Promise<StoredObject[]> {
    return (await Array.fromAsync(this.pages(folder, after))).flat();
  }

  async *pages(
    folder: string,
    after = "",
    known?: Iterable<string>,
  ): AsyncGenerator<StoredObject[]> {
    const names = new SortedRecords();
    let unsizedCount = -SIZED_MAX;
    for await (const name of this.#namesIn(folder, known)) {
      if (name <= after || path.basename(name).startsWith(".")) continue;
      names.add({ path: name });
      if (isSegment(name)) unsizedCount += 1;
    }
    const page: StoredObject[] = [];
    for (const { path: name } of names.values()) {
      const isUnsized = isSegment(name) && unsizedCount-- > 0;
      // Another process may have removed it meanwhile.
      const found = isUnsized ? { size: null } : statIn(this.#root, name);
      if (found === null || page.push({ name, bytes: found.size }) < PAGE_SIZE) continue;
      yield page.splice(0);
      await nextTurn();
    }
    yield page;
  }

  async *read(name: string): AsyncGenerator<Buffer> {
    const file = path.join(this.#root, name);
    try {
      for await (const chunk of createReadStream(file, { highWaterMark: 256 * 1024 })) {
        yield chunk as Buffer;
      }
    } catch (error) {
      if (errnoOf(error) === "ENOENT" || errnoOf(error) === "ENOTDIR") {
        throw new BackupError("not-found", `The archive has no object '${file}'`);
      }
      throw errnoOf(error) === undefined ? error : FileError.from(error, "read", file);
    }
  }

  async create(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<boolean> {
    const file = path.join(this.#root, name);
    const folder = path.dirname(file);
    if (isSegment(name) && this.#created.push(name) > NAMES_PER_CHECK) this.#created.shift();
    const aside = path.join(folder, `.${path.basename(file)}.${randomUUID()}`);
    try {
      await createFolder(this.#root, { mode: 0, owner: null });
      const grants = await this.#permissions.read();
      await createFolder(folder, grants.folder);
      const handle = await open(aside, "wx", creationModeOf(name));
      try {
        await applyGrant(handle, grants.file);
        for await (const chunk of content) await handle.writeFile(chunk);
        await handle.sync();
      } finally {
        await handle.close();
      }
      const isOurs = await linkExclusive(aside, file);
      await removeFile(aside);
      // The name may be taken by an earlier attempt that failed before this fsync.
      await syncFolder(folder);
      if (isOurs) return true;
      const found = statIn(this.#root, name);
      requireWhole(this, name, found?.isFile() === true ? found.size : undefined);
      return false;
    } catch (error) {
      await unlink(aside).catch(() => undefined);
      await this.#removeEmptyBase(name);
      if (error instanceof CodedError) throw error;
      throw errnoOf(error) === undefined ? error : FileError.from(error, "write", file);
    }
  }

  async remove(name: string): Promise<void> {
    const file = path.join(this.#root, name);
    // Linux caches the name of a deleted file at the container's expense, unless the file is open.
    const handle = isSegment(name) ? await open(file, PIN).catch(() => null) : null;
    await removeFile(file).finally(() => handle?.close().catch(() => undefined));
    await this.#removeEmptyBase(name);
  }

  async removeUnfinished(folder: string, untilMs: number): Promise<number> {
    let count = 0;
    for await (const name of walkFiles(this.#root, folder)) {
      const meant = TEMP_NAME.exec(path.basename(name))?.[1];
      if (meant === undefined || !isObjectName(`${path.dirname(name)}/${meant}`)) continue;
      // Another run may remove the same files.
      if ((statIn(this.#root, name)?.mtimeMs ?? untilMs) >= untilMs) continue;
      await this.remove(name);
      count += 1;
    }
    return count;
  }

  /** A directory cannot be read from a name on. */
  async *#namesIn(folder: string, known?: Iterable<string>): AsyncGenerator<string> {
    if (known !== undefined && this.#shortChecksLeft-- > 0) {
      yield* known;
      yield* this.#created.filter((name) => name.startsWith(`${folder}/`));
      return;
    }
    let count = 0;
    for await (const name of walkFiles(this.#root, folder)) {
      count += 1;
      yield name;
    }
    this.#shortChecksLeft = Math.max(this.#shortChecksLeft, Math.floor(count / NAMES_PER_CHECK));
  }

  /** Each base has a directory of its own, which would stay otherwise. */
  async #removeEmptyBase(name: string): Promise<void> {
    if (!/^[^/]+\/base\/[^/]+\/[^/]+$/u.test(name)) return;
    await rmdir(path.dirname(path.join(this.#root, name))).catch(() => undefined);
  }
}

/** Creates a directory and those above it, and makes them durable. */
async function createFolder(folder: string, grant: Grant): Promise<void> {
  if (pathExists(folder)) return;
  const parent = path.dirname(folder);
  await createFolder(parent, grant);
  try {
    await mkdir(folder);
    const handle = await open(folder, constants.O_DIRECTORY | constants.O_NOFOLLOW);
    await applyGrant(handle, grant).finally(() => handle.close());
    await syncFolder(parent);
  } catch (error) {
    // Another writer was faster.
    if (errnoOf(error) === "EEXIST") return syncFolder(parent);
    // A retry would skip the permissions and the fsync of an existing directory.
    await rmdir(folder).catch(() => undefined);
    throw error;
  }
}

/** Gives `aside` the name `file`. Returns false if that exists. */
async function linkExclusive(aside: string, file: string): Promise<boolean> {
  try {
    await link(aside, file);
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    const hasNoLinks = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"].includes(errnoOf(error) ?? "");
    if (!hasNoLinks) throw error;
    if (pathExists(file)) return false;
    await rename(aside, file);
  }
  return true;
}

async function removeFile(file: string): Promise<void> {
  try {
    await unlink(file);
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw FileError.from(error, "remove", file);
  }
}

async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } catch (error) {
    if (!cannotSyncFolder(error)) throw error;
  } finally {
    await handle.close();
  }
}

/** Segments are the only objects of which a store can have hundreds of thousands. */
function isSegment(name: string): boolean {
  return name.includes("/log/");
}
