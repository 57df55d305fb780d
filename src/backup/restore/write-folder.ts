/**
 * Writes a tree as the data directory of a server, ours or ZooKeeper's. The directory is complete
 * before it gets its name, so a crash leaves either all of it or nothing that a server reads.
 */
import { chmod, mkdtemp, readdir, rename, rm, rmdir } from "node:fs/promises";
import path from "node:path";
import { errnoOf, type Logger } from "../../base/index.ts";
import { Folder, Storage, VERSION_FOLDER, noKeys, nodeFiles } from "../../storage/index.ts";
import type { DiskKeys } from "../../storage/index.ts";
import {
  FileError,
  PRIVATE_FILE_MODE,
  PRIVATE_FOLDER_MODE,
  createFolder,
} from "../../system/files/index.ts";
import { DIGEST_VERSION, TreeRecovery, type DataTree } from "../../tree/index.ts";
import { lendSnapshotBody } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import type { BranchStart } from "./begin-branch.ts";

/** The beginning of the name of a directory in which data is being written. */
const DRAFT_PREFIX = ".restoring-";
const CHUNK_BYTES = 512 * 1024;

export interface WriteOptions {
  readonly logger: Logger;
  readonly keys?: DiskKeys;
  readonly signal?: AbortSignal;
  readonly start: Pick<BranchStart, "currentEpoch" | "acceptedEpoch" | "volume">;
  /** The membership that the server keeps. @default none */
  readonly activeConfig?: string | null;
}

/** @throws BackupError `not-empty` when `dataDir` has data; FileError when it cannot get any. */
export async function checkDestination(dataDir: string): Promise<void> {
  await requireEmpty(dataDir);
  await withDraft(dataDir, () => Promise.resolve());
}

/** @throws BackupError, FileError or StorageError; nothing is left behind. */
export async function writeFolder(
  tree: DataTree,
  dataDir: string,
  options: WriteOptions,
): Promise<void> {
  await requireEmpty(dataDir);
  await withDraft(dataDir, async (draft) => {
    const written = await writeDraft(tree, draft, options);
    // Replaces the empty directory that may exist.
    await rename(written, path.join(dataDir, VERSION_FOLDER));
    await new Folder(nodeFiles, path.resolve(dataDir)).sync().catch(async (error: unknown) => {
      await rename(path.join(dataDir, VERSION_FOLDER), written);
      throw error;
    });
  });
}

/** Runs `use` with a private temporary directory in `dataDir`. Removes a new `dataDir` if empty. */
export async function withDraft<T>(
  dataDir: string,
  use: (draft: string) => Promise<T>,
): Promise<T> {
  const removeIfEmpty = createPrivateFolder(dataDir);
  let draft: string | undefined;
  try {
    const stale = (await readdir(dataDir)).filter((name) => name.startsWith(DRAFT_PREFIX));
    draft = await mkdtemp(path.join(dataDir, DRAFT_PREFIX));
    // Earlier drafts are deleted with this one. After the move, nobody can publish a part of them.
    for (const name of stale)
      await rename(path.join(dataDir, name), path.join(draft, name)).catch(() => undefined);
    return await use(draft);
  } catch (error) {
    const isSystems = errnoOf(error)?.startsWith("E") === true;
    throw isSystems ? FileError.from(error, "write", dataDir) : error;
  } finally {
    // A failed cleanup must neither hide the cause nor fail a completed restore.
    if (draft !== undefined) await rm(draft, { recursive: true }).catch(() => undefined);
    await removeIfEmpty().catch(() => undefined);
  }
}

/**
 * Creates a directory if it is missing. Returns a function that removes what was created, as far as
 * it is empty.
 *
 * @throws FileError
 */
export function createPrivateFolder(given: string): () => Promise<void> {
  const folder = path.resolve(given);
  const topmost = createFolder(folder, PRIVATE_FOLDER_MODE);
  if (topmost === null) return () => Promise.resolve();
  return async () => {
    for (let each = folder; each.length >= topmost.length; each = path.dirname(each)) {
      if ((await readdir(each)).length > 0) return;
      await rmdir(each);
    }
  };
}

/** Writes a private `version-2` directory into `draft`, and returns its path. */
export async function writeDraft(
  tree: DataTree,
  draft: string,
  { logger, keys = noKeys, signal, start, activeConfig = null }: WriteOptions,
): Promise<string> {
  const storage = await Storage.open({
    dataDir: draft,
    dataLogDir: draft,
    logger,
    keys,
    preAllocBytes: 0,
    snapRetainCount: 1,
    trustEmpty: false,
    forceSync: true,
  });
  try {
    await storage.recover(new TreeRecovery(), 0);
    const { lastProcessedZxid: zxid } = tree;
    const chunks = lendSnapshotBody(tree, () => CHUNK_BYTES);
    await storage.writeSnapshot(untilStopped(chunks, signal), {
      lastProcessedZxid: zxid,
      digest: () => ({ zxid, version: DIGEST_VERSION, digest: tree.digest }),
    });
    await storage.saveAcceptedEpoch(start.acceptedEpoch);
    await storage.saveCurrentEpoch(start.currentEpoch);
    await storage.saveVolume(start.volume);
    if (activeConfig !== null) await storage.saveActiveConfig(activeConfig);
  } finally {
    await storage.close();
  }
  signal?.throwIfAborted();
  const written = path.join(draft, VERSION_FOLDER);
  for (const name of await readdir(written))
    await chmod(path.join(written, name), PRIVATE_FILE_MODE);
  await chmod(written, PRIVATE_FOLDER_MODE);
  return written;
}

/** Ends early at a stop. The caller must then discard what was written. */
function* untilStopped(chunks: Iterable<Buffer>, signal?: AbortSignal): Generator<Buffer> {
  for (const chunk of chunks) {
    if (signal?.aborted === true) return;
    yield chunk;
  }
}

async function requireEmpty(dataDir: string): Promise<void> {
  const folder = path.join(dataDir, VERSION_FOLDER);
  try {
    if ((await readdir(folder)).length === 0) return;
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return;
    throw FileError.from(error, "read", folder);
  }
  throw new BackupError(
    "not-empty",
    `'${folder}' has data: move it aside first, so that you can roll back. ` +
      "With --into zoo.cfg, the command does that for you",
  );
}
