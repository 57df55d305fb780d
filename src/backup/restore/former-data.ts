/**
 * Reads the epochs and sequence numbers that clients may have seen in the data being replaced.
 * Corruption causes only a warning, because it may be the reason for the restore.
 */
import { readdir } from "node:fs/promises";
import path from "node:path";
import { Folder, StorageError, versionDirOf, nodeFiles, readEpochs } from "../../storage/index.ts";
import { readSnapshotFile, readVolumeRecord, type DiskKeys } from "../../storage/index.ts";
import { FileError } from "../../system/files/index.ts";
import type { DataTree } from "../../tree/index.ts";
import { StatAt, WireError, zxidEpoch } from "../../wire/index.ts";
import type { SnapshotSink, VolumeRecord } from "../../wire/index.ts";
import { isAsideName } from "../point-in-time/aside-folders.ts";
import { readRestoredNote } from "../point-in-time/restored-folder.ts";
import { isServerFolder, listServerFiles, walkLogs } from "../point-in-time/server-files.ts";
import type { ServerFile, ServerFiles } from "../point-in-time/server-files.ts";
import type { KnownEpochs } from "./begin-branch.ts";
import { noteCounters } from "./prepare-tree.ts";

/** Returns null also for a corrupt record. The server then gets the identity from its leader. */
export async function readVolumeOf(folder: string): Promise<VolumeRecord | null> {
  return readVolumeRecord(new Folder(nodeFiles, await versionDirOf(folder))).catch(
    (error: unknown) => {
      if (error instanceof StorageError && error.code === "corrupt-volume") return null;
      throw error;
    },
  );
}

export class FormerData implements KnownEpochs {
  servedEpoch = 0;
  acceptedEpoch = 0;
  hasLogs = false;
  readonly warnings: string[] = [];
  readonly #tree: DataTree;
  readonly #counters: Map<string, number>;

  /** @param counters gets the counters that are above those of the restored `tree`. */
  constructor(tree: DataTree, counters: Map<string, number>) {
    this.#tree = tree;
    this.#counters = counters;
  }

  /**
   * Reads a `dataDir` or a `dataLogDir`, and what earlier restores have set aside in it.
   *
   * @param isAsideOnly whether to leave out the data in use.
   */
  async readFolder(folder: string, keys: DiskKeys, isAsideOnly = false): Promise<void> {
    const names = await readdir(folder).catch((error: unknown) => {
      throw FileError.from(error, "read", folder);
    });
    for (const name of [...(isAsideOnly ? [] : ["."]), ...names.filter(isAsideName)]) {
      const each = path.join(folder, name);
      await this.#tolerate(async () => {
        if (await isServerFolder(each))
          await this.read(await listServerFiles(each, each, keys), -1n);
      });
    }
  }

  /** Reads the epochs, the snapshots, and the logs after a transaction. */
  async read(files: ServerFiles, after: bigint): Promise<void> {
    const { home, logs, snapshots } = files;
    this.hasLogs ||= logs.length > 0;
    // The epoch of a restore that never served must not raise the next one.
    const note = await readRestoredNote(home);
    this.#noteEpochs(note?.servedEpoch ?? 0, note?.acceptedEpoch ?? 0);
    for (const { zxid } of note === null ? [...snapshots, ...logs] : logs) {
      this.#noteEpochs(zxidEpoch(zxid), 0);
    }
    await this.#tolerate(async () => {
      const { currentEpoch, acceptedEpoch } = await readEpochs(home);
      if (note === null) this.#noteEpochs(currentEpoch ?? 0, acceptedEpoch ?? 0);
      else if (acceptedEpoch !== note.epoch) this.#noteEpochs(0, acceptedEpoch ?? 0);
    });
    // The logs have what happened between the oldest snapshot and the newest.
    for (const each of snapshots.toReversed()) if (await this.#readSnapshot(each, files)) break;
    const [oldest] = snapshots;
    if (oldest !== undefined && snapshots.length > 1) await this.#readSnapshot(oldest, files);
    await this.#tolerate(() => this.#readLogs(files, after));
  }

  #noteEpochs(served: number, accepted: number): void {
    this.servedEpoch = Math.max(this.servedEpoch, served);
    this.acceptedEpoch = Math.max(this.acceptedEpoch, served, accepted);
  }

  async #readLogs(files: ServerFiles, after: bigint): Promise<void> {
    let last = 0n;
    const end = await walkLogs(files, after, ({ zxid, payload, damage }) => {
      last = zxid;
      if (zxid <= after) return true;
      if (damage !== null) this.#warn(damage);
      noteCounters(this.#tree, this.#counters, payload);
      return true;
    });
    if (end.damage !== null) this.#warn(end.damage);
    this.#noteEpochs(zxidEpoch(last), 0);
  }

  /** Returns whether the snapshot could be read. */
  #readSnapshot({ file }: ServerFile, { home }: ServerFiles): Promise<boolean> {
    // Only the checksum at the end shows whether the numbers are right.
    const found = new Map<string, number>();
    const sink: SnapshotSink = {
      session: () => undefined,
      acl: () => undefined,
      takeEncoded: (nodes) => {
        const { view } = nodes;
        while (nodes.read() && view.getInt32(nodes.statAt + StatAt.cversion) === 0) nodes.skip();
      },
      node: ({ path: place, stat: { cversion } }) => {
        if (cversion === 0 || cversion <= (this.#tree.getNode(place)?.cversion ?? cversion)) return;
        found.set(place === "" ? "/" : place, cversion);
      },
    };
    const read = async (): Promise<void> => {
      await readSnapshotFile(file, sink, home.keys);
      for (const [place, counter] of found) {
        this.#counters.set(place, Math.max(this.#counters.get(place) ?? 0, counter));
      }
    };
    return this.#tolerate(read, `'${file}' is corrupt: `);
  }

  async #tolerate(read: () => Promise<void>, wherePrefix = ""): Promise<boolean> {
    try {
      await read();
      return true;
    } catch (error) {
      if (error instanceof WireError) this.#warn(wherePrefix + error.message);
      else if (error instanceof StorageError || error instanceof FileError)
        this.#warn(error.message);
      else throw error;
      return false;
    }
  }

  #warn(reason: string): void {
    const warning = `Sequence numbers recorded only in an unreadable file may be reused: ${reason}`;
    if (!this.warnings.includes(warning)) this.warnings.push(warning);
  }
}
