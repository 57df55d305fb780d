/**
 * Lists, reads, writes and removes the snapshots of a directory. Format: `snapshot-format.ts`;
 * compressed snapshots: `snapshot-compression.ts`. A snapshot is written under a name that no
 * server reads, fsynced, and then renamed. A file with the name of a snapshot is therefore always
 * whole.
 *
 * Each turn of the event loop encodes one chunk, adds it to the checksum and passes it to the file
 * system. The file is fsynced as it grows, because one large fsync at the end would delay the
 * fsyncs of the log.
 */
import { pipeline } from "node:stream/promises";
import { Summary, type Logger } from "../../base/index.ts";
import { formatHex, type SnapshotSink } from "../../wire/index.ts";
import type { DiskKey } from "../encryption/disk-keys.ts";
import { encryptedKind } from "../encryption/encrypted-header.ts";
import { encryptSnapshot } from "../encryption/snapshot-cipher.ts";
import { compressionOf, readHead } from "../file-content.ts";
import {
  damagedSnapshotName,
  installedSnapshotName,
  isUnfinishedSnapshot,
  parseDamagedNames,
  parseInstalledNames,
  parseSnapshotNames,
  snapshotFileName,
  unfinishedSnapshotName,
  type SnapshotFile,
} from "../folders/file-names.ts";
import type { OpenedFile } from "../folders/file-ops.ts";
import { readFile, syncFile, useFile, writeFully, type Folder } from "../folders/folder.ts";
import type { AclMarks } from "../log/retained-logs.ts";
import { StorageError } from "../storage-error.ts";
import { compressor, type SnapshotCompression } from "./snapshot-compression.ts";
import { SnapshotFileEncoder, snapshotEnding, SNAPSHOT_HEADER_BYTES } from "./snapshot-format.ts";
import type { SnapshotDigest, SnapshotTrailer } from "./snapshot-format.ts";
import { hasEnding, readSnapshotFile } from "./snapshot-reader.ts";
import { SyncSteps } from "./sync-steps.ts";

/** A snapshot about to be written. */
export interface SnapshotInfo {
  /**
   * The snapshot holds every transaction up to this zxid, and perhaps some effects of later ones.
   * The file is named after this zxid, and recovery replays the log from the next transaction on.
   */
  readonly lastProcessedZxid: bigint;
  /**
   * Returns the tree's digest at the time of the call, which comes after the last chunk. If the
   * function is missing or returns null, the snapshot records that there is no digest yet.
   */
  digest?(): SnapshotDigest | null;
  /** Called once the snapshot is written. */
  aclMarks?(isEncrypted: boolean): AclMarks;
  /** True if clients wait for the log meanwhile: see `SyncSteps`. @default false */
  readonly isBesideLog?: boolean;
}

/** Counters since the start, for metrics. */
export interface SnapshotStats {
  /** Size of the last snapshot's file. */
  lastSnapshotBytes: number;
  lastSnapshotMs: number;
  /** Durations of all snapshots written, in ms. */
  readonly snapshotMs: Summary;
}

const noDigest: SnapshotDigest = { zxid: 0n, version: 2, digest: 0n };

/** The snapshots in one directory. */
export class SnapshotStore {
  readonly stats: SnapshotStats = {
    lastSnapshotBytes: 0,
    lastSnapshotMs: 0,
    snapshotMs: new Summary(),
  };
  readonly #folder: Folder;
  readonly #compression: SnapshotCompression | null;
  readonly #logger: Logger;
  /** Names of snapshots known to be whole, because all but plain ones must be read to check it. */
  readonly #knownComplete = new Set<string>();

  /** @param compression compression of new snapshots. */
  constructor(folder: Folder, compression: SnapshotCompression | null, logger: Logger) {
    this.#folder = folder;
    this.#compression = compression;
    this.#logger = logger;
  }

  /** Returns all snapshots, oldest first, whole or not. */
  async list(): Promise<SnapshotFile[]> {
    return parseSnapshotNames(await this.#folder.names());
  }

  /** Returns the path of a snapshot that was renamed because it is corrupt. */
  async findCorrupt(): Promise<string | undefined> {
    const name = (await this.#folder.names()).find((one) => one.startsWith("damaged-snapshot."));
    return name === undefined ? undefined : this.#folder.fileOf(name);
  }

  fileOf(snapshot: SnapshotFile): string {
    return this.#folder.fileOf(snapshot.name);
  }

  /** Whether a snapshot has its ending, which proves that its writer was not interrupted. */
  async isWhole(snapshot: SnapshotFile): Promise<boolean> {
    if (snapshot.compression !== null && this.#knownComplete.has(snapshot.name)) return true;
    const ending = await this.#peekEnding(snapshot);
    if (typeof ending === "boolean") return ending;
    if (ending === "encrypted" && this.#knownComplete.has(snapshot.name)) return true;
    return this.#readEnding(snapshot);
  }

  /** Whether a snapshot lacks its ending. False for an encrypted one, where `read` finds out. */
  async isUnfinished(snapshot: SnapshotFile): Promise<boolean> {
    const ending = await this.#peekEnding(snapshot);
    return ending === "compressed" ? !(await this.#readEnding(snapshot)) : ending === false;
  }

  /** Returns whether a snapshot has its ending, or why all of it must be read to find out. */
  #peekEnding(snapshot: SnapshotFile): Promise<boolean | "compressed" | "encrypted"> {
    return readFile(this.#folder.files, this.fileOf(snapshot), async (opened) => {
      const head = await readHead(opened);
      if (encryptedKind(head) !== null) return "encrypted";
      if (compressionOf(head) !== null) return "compressed";
      const size = await opened.size();
      if (size < SNAPSHOT_HEADER_BYTES + snapshotEnding.length) return false;
      const ending = Buffer.alloc(snapshotEnding.length);
      await opened.read(ending, size - ending.length);
      return ending.equals(snapshotEnding);
    });
  }

  async #readEnding(snapshot: SnapshotFile): Promise<boolean> {
    const { files, keys } = this.#folder;
    const isWhole = await hasEnding(files, this.fileOf(snapshot), keys);
    if (isWhole) this.#knownComplete.add(snapshot.name);
    return isWhole;
  }

  /**
   * Reads a snapshot into `sink` and checks its checksums.
   * @throws WireError when it is corrupt; StorageError when it cannot be read.
   */
  async read(snapshot: SnapshotFile, sink: SnapshotSink): Promise<SnapshotTrailer> {
    const { files, keys } = this.#folder;
    const trailer = await readSnapshotFile(this.fileOf(snapshot), sink, keys, files);
    this.#knownComplete.add(snapshot.name);
    return trailer;
  }

  /**
   * Writes a snapshot under a temporary name and fsyncs it; `publish` gives it its final name.
   * `chunks` are its body; each may be overwritten by the next one.
   * Throws `cancelled` as soon as `isCancelled` returns true.
   */
  async writeTemporary(
    chunks: Iterable<Buffer> | AsyncIterable<Buffer>,
    info: SnapshotInfo,
    isCancelled: () => boolean,
  ): Promise<void> {
    const startMs = performance.now();
    const { files, keys } = this.#folder;
    const file = this.#folder.fileOf(unfinishedSnapshotName(info.lastProcessedZxid));
    const how = { file, mode: "replace", doing: "write snapshot" } as const;
    await useFile(files, how, async (opened) => {
      const bytes = encodeAll(chunks, info, isCancelled);
      const written = { file, bytes: 0 };
      const key = keys.writing;
      const write = writeTo(opened, written, key, new SyncSteps(info.isBesideLog ?? false));
      if (this.#compression === null && key === null) await write(bytes);
      else await pipeline(copies(bytes), compressor(this.#compression), write);
      this.stats.lastSnapshotBytes = written.bytes;
      await syncFile(opened, file);
    });
    if (isCancelled()) throw cancelled();
    this.stats.lastSnapshotMs = performance.now() - startMs;
    this.stats.snapshotMs.add(this.stats.lastSnapshotMs);
  }

  /** Durably gives the snapshot from `writeTemporary` its final name. */
  publish(zxid: bigint): Promise<void> {
    const file = { name: unfinishedSnapshotName(zxid), zxid, compression: this.#compression };
    return this.#publishAs(file);
  }

  /** Durably marks the snapshot from `writeTemporary` as replacing the existing history. */
  async decideInstall(zxid: bigint): Promise<void> {
    const name = installedSnapshotName(zxid, this.#compression);
    await this.#folder.rename(unfinishedSnapshotName(zxid), name);
  }

  /** Returns the snapshot that `decideInstall` marked, or null when no replacement is pending. */
  async decidedInstall(): Promise<SnapshotFile | null> {
    return parseInstalledNames(await this.#folder.names()).at(-1) ?? null;
  }

  /** Publishes the snapshot that `decideInstall` marked, and removes all later ones. */
  async publishInstalled(installed: SnapshotFile): Promise<void> {
    // A later snapshot of the old history would otherwise win at the next start.
    await this.removeAbove(installed.zxid);
    await this.#publishAs(installed);
  }

  async #publishAs({ name: present, zxid, compression }: SnapshotFile): Promise<void> {
    const name = snapshotFileName(zxid, compression);
    await this.#folder.rename(present, name);
    this.#knownComplete.add(name);
    // The same snapshot in another compression would count as one more snapshot to keep.
    const same = (await this.list()).filter((file) => file.zxid === zxid && file.name !== name);
    for (const file of same) await this.#folder.remove(file.name);
    this.#logger.info("Snapshot written", {
      zxid: formatHex(zxid),
      bytes: this.stats.lastSnapshotBytes,
      durationMs: Math.round(this.stats.lastSnapshotMs),
    });
  }

  /** Removes the files of unfinished snapshots. Never rejects; the next call tries again. */
  async discardUnfinished(): Promise<void> {
    try {
      const names = (await this.#folder.names()).filter(isUnfinishedSnapshot);
      for (const name of names) await this.#folder.remove(name);
    } catch (error) {
      this.#logger.warn("Cannot remove unfinished snapshots", { error });
    }
  }

  /** Renames a corrupt snapshot, so that users can examine it and no server reads it. */
  async setAside(snapshot: SnapshotFile): Promise<void> {
    await this.#folder.rename(snapshot.name, damagedSnapshotName(snapshot));
  }

  /** Removes the snapshots above `zxid`, newest first. */
  async removeAbove(zxid: bigint): Promise<void> {
    const later = (await this.list()).filter((snapshot) => snapshot.zxid > zxid);
    await this.#folder.removeInOrder(later.map((snapshot) => snapshot.name).reverse());
  }

  /**
   * Keeps the newest `count` whole snapshots and removes all that are older. Returns the zxid of
   * the oldest one kept, or null when there are fewer than `count`.
   */
  async purge(count: number): Promise<{ oldestKept: bigint | null; removedCount: number }> {
    const snapshots = await this.list();
    const kept: SnapshotFile[] = [];
    for (const snapshot of snapshots.toReversed()) {
      if (kept.length === count) break;
      if (await this.isWhole(snapshot)) kept.push(snapshot);
    }
    const oldestKept = kept.at(-1)?.zxid ?? null;
    if (oldestKept === null || kept.length < count) return { oldestKept: null, removedCount: 0 };
    const damaged = parseDamagedNames(await this.#folder.names());
    const old = [...damaged, ...snapshots].filter((file) => file.zxid < oldestKept);
    for (const { name } of old) {
      await this.#folder.remove(name);
      this.#knownComplete.delete(name);
    }
    if (old.length > 0) await this.#folder.sync();
    return { oldestKept, removedCount: old.length };
  }
}

/** Writes the bytes of a plain snapshot as a new file of `folder`, with its key, and fsyncs it. */
export function writeSnapshotFile(
  folder: Folder,
  name: string,
  bytes: AsyncIterable<Buffer>,
): Promise<void> {
  const file = folder.fileOf(name);
  return useFile(folder.files, { file, mode: "create", doing: "write" }, async (opened) => {
    await writeTo(opened, { file, bytes: 0 }, folder.keys.writing, new SyncSteps(true))(bytes);
    await syncFile(opened, file);
  });
}

/** Yields a snapshot's bytes: header, body and trailer. */
async function* encodeAll(
  chunks: Iterable<Buffer> | AsyncIterable<Buffer>,
  info: SnapshotInfo,
  isCancelled: () => boolean,
): AsyncGenerator<Buffer> {
  const encoder = new SnapshotFileEncoder();
  yield encoder.header();
  for await (const chunk of chunks) {
    if (isCancelled()) throw cancelled();
    yield encoder.body(chunk);
  }
  yield encoder.trailer(info.digest?.() ?? noDigest, info.lastProcessedZxid);
}

function cancelled(): StorageError {
  return new StorageError("cancelled", "Snapshot cancelled: its history is being replaced");
}

/** Compression and encryption hold a chunk beyond the next one. */
async function* copies(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) yield Buffer.from(chunk);
}

/**
 * Returns a pipeline's last stage, which writes to a file, fsyncs it as it grows, and counts bytes.
 * With a key, it encrypts the file.
 */
function writeTo(
  opened: OpenedFile,
  written: { readonly file: string; bytes: number },
  key: DiskKey | null,
  steps: SyncSteps,
) {
  return async (chunks: AsyncIterable<Buffer>): Promise<void> => {
    for await (const chunk of key === null ? chunks : encryptSnapshot(chunks, key)) {
      written.bytes = await writeFully(opened, chunk, written.bytes);
      const nowMs = performance.now();
      if (!steps.wrote(chunk.length, nowMs)) continue;
      await syncFile(opened, written.file);
      steps.synced(nowMs, performance.now());
    }
  };
}
