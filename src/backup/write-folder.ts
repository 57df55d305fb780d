/**
 * Writes a tree as the data folder of a server, ours or ZooKeeper's. The folder is complete before
 * it gets its name, so a crash leaves either all of it or nothing that a server reads.
 */
import { randomUUID } from "node:crypto";
import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import path from "node:path";
import { errnoOf } from "../base/index.ts";
import { FileError } from "../files/index.ts";
import type { Logger } from "../observe/index.ts";
import { Storage, VERSION_FOLDER, noKeys } from "../storage/index.ts";
import type { DiskKeys } from "../storage/index.ts";
import { DIGEST_VERSION, TreeRecovery } from "../tree/index.ts";
import type { DataTree } from "../tree/index.ts";
import { encodeSnapshotBody, zxidEpoch } from "../wire/index.ts";
import { BackupError } from "./backup-error.ts";

/** @throws BackupError `not-empty` when `dataDir` has data. */
export async function refuseData(dataDir: string): Promise<void> {
  const folder = path.join(dataDir, VERSION_FOLDER);
  try {
    if ((await readdir(folder)).length === 0) return;
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return;
    throw FileError.from(error, "read", folder);
  }
  throw new BackupError(
    "not-empty",
    `'${folder}' has data: move it away first, so that you can go back to it`,
  );
}

/** @throws BackupError, FileError or StorageError; nothing is left behind. */
export async function writeFolder(
  tree: DataTree,
  dataDir: string,
  logger: Logger,
  keys = noKeys,
): Promise<void> {
  await refuseData(dataDir);
  const aside = path.join(dataDir, `.restoring-${randomUUID()}`);
  try {
    await mkdir(aside, { recursive: true });
    await writeData(tree, aside, logger, keys);
    // Replaces the empty folder that may exist.
    await rename(path.join(aside, VERSION_FOLDER), path.join(dataDir, VERSION_FOLDER));
    const handle = await open(dataDir, "r");
    await handle.sync().finally(() => handle.close());
  } catch (error) {
    throw errnoOf(error)?.startsWith("E") === true
      ? FileError.from(error, "write", dataDir)
      : error;
  } finally {
    await rm(aside, { recursive: true, force: true });
  }
}

async function writeData(
  tree: DataTree,
  dataDir: string,
  logger: Logger,
  keys: DiskKeys,
): Promise<void> {
  const storage = await Storage.open({
    dataDir,
    dataLogDir: dataDir,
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
    await storage.writeSnapshot(encodeSnapshotBody(tree), {
      lastProcessedZxid: zxid,
      digest: () => ({ zxid, version: DIGEST_VERSION, digest: tree.digest }),
    });
    await storage.saveAcceptedEpoch(zxidEpoch(zxid));
    await storage.saveCurrentEpoch(zxidEpoch(zxid));
  } finally {
    await storage.close();
  }
}
