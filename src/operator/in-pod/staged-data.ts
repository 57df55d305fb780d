/**
 * Restored data on a member's volume, beside the data in use. It arrives in `restoring`, and gets
 * the name `restored-<identity>` when it is whole. The identity is the one that the ensemble has
 * after the switch to this data.
 */
import { rm, stat, statfs } from "node:fs/promises";
import path from "node:path";
import type { MemberTls, Offer } from "../../backup/index.ts";
import { formatBytes } from "../../base/index.ts";
import {
  Folder,
  VERSION_FOLDER,
  findNeededKeys,
  nodeFiles,
  parseSnapshotNames,
  readServerKeys,
} from "../../storage/index.ts";
import type { MountedSettings } from "./mounted.ts";

const PARTIAL = "restoring";
const COMPLETE_PREFIX = "restored-";

/** Room for the log to grow in, besides the room for snapshots. */
const LOG_HEADROOM_BYTES = 16 * 2 ** 20;

export interface StageOptions {
  readonly ensembleUid: string;
  readonly source: string;
  readonly tls: MemberTls | undefined;
  /** The checksum that the offer must have. @default any */
  readonly checksum?: string;
  /** The most memory that the data may take. @default any */
  readonly dataBytesMax?: number;
  readonly signal?: AbortSignal;
}

/** Returns the directory with the whole data for an identity; null if the volume has none. */
export async function findStaged(dataDir: string, ensembleUid: string): Promise<Folder | null> {
  const folder = dataFolder(dataDir).within(`${COMPLETE_PREFIX}${ensembleUid}`);
  return (await nodeFiles.exists(folder.path)) ? folder : null;
}

/** Gets the data, unless it is there. @throws BackupError or StorageError; no part of it stays. */
export async function stage(settings: MountedSettings, options: StageOptions): Promise<Folder> {
  const { ensembleUid, source, tls, checksum, dataBytesMax = Infinity, signal } = options;
  const found = await findStaged(settings.dataDir, ensembleUid);
  const keys = readServerKeys(settings.encryption);
  if (found !== null) {
    const hasKey = ({ keyId }: { readonly keyId: string | null }): boolean =>
      keyId === null || keys.all.some(({ id }) => id === keyId);
    if ((await findNeededKeys([found])).every(hasKey)) return found;
    // Its key has left the key file since.
    await removeStaged(settings.dataDir, null);
  }
  const data = dataFolder(settings.dataDir);
  const arriving = new Folder(nodeFiles, data.fileOf(PARTIAL), keys);
  const accept = async (offer: Offer): Promise<void> => {
    if (checksum !== undefined && offer.checksum !== checksum) {
      throw new Error("the offered data has changed");
    }
    if (offer.footprintBytes > dataBytesMax) {
      throw new Error(
        `it takes ${formatBytes(offer.footprintBytes)} of memory, and a member has ` +
          `${formatBytes(dataBytesMax)} for data. Raise spec.resources.limits.memory`,
      );
    }
    await checkFreeSpace(data, offer);
  };
  // Loaded only here, to save memory: restores are rare.
  const { fetchRestored } = await import("../../backup/index.ts");
  await fetchRestored(source, arriving, { accept, tls, ...(signal && { signal }) });
  const name = `${COMPLETE_PREFIX}${ensembleUid}`;
  await data.rename(PARTIAL, name);
  return data.within(name);
}

/** Removes all restored data that is not in use, except that for the identity `kept`. */
export async function removeStaged(dataDir: string, kept: string | null): Promise<void> {
  const data = dataFolder(dataDir);
  const remove = (): Promise<void> => rm(data.fileOf(PARTIAL), { recursive: true, force: true });
  await remove();
  for (const name of await data.names()) {
    if (!name.startsWith(COMPLETE_PREFIX) || name === `${COMPLETE_PREFIX}${kept ?? ""}`) continue;
    // Rename it first, so that a crash leaves no partial data under the final name.
    await data.rename(name, PARTIAL);
    await remove();
  }
}

/** The member must be able to write its next snapshot, whichever data it serves by then. */
async function checkFreeSpace(data: Folder, { files }: Offer): Promise<void> {
  const offered = files.reduce((sum, { bytes }) => sum + bytes, 0);
  const needed = offered + Math.max(offered, await snapshotBytes(data)) + LOG_HEADROOM_BYTES;
  const { bavail, blocks, bsize } = await statfs(data.path);
  if (blocks === 0 || bavail * bsize >= needed) return;
  throw new Error(
    `it needs ${formatBytes(needed)} on the volume, and ${formatBytes(bavail * bsize)} are free. ` +
      "Raise spec.storage.size, or delete the before-<uid> directories of earlier restores",
  );
}

/** Returns the size of the newest snapshot in use; 0 without one. */
async function snapshotBytes(data: Folder): Promise<number> {
  const folder = data.within(VERSION_FOLDER);
  if (!(await nodeFiles.exists(folder.path))) return 0;
  const newest = parseSnapshotNames(await folder.names()).at(-1);
  return newest === undefined ? 0 : (await stat(folder.fileOf(newest.name))).size;
}

function dataFolder(dataDir: string): Folder {
  return new Folder(nodeFiles, path.resolve(dataDir));
}
