/**
 * Writes a base backup: the leader's fuzzy snapshot as it streams in, the transactions that make it
 * consistent, then the manifest. An interrupted backup has no manifest and is ignored.
 */
import { createHash } from "node:crypto";
import { PassThrough, pipeline, type Readable } from "node:stream";
import { constants, createZstdCompress } from "node:zlib";
import { SnapshotFileEncoder } from "../../storage/index.ts";
import { JuteWriter } from "../../wire/index.ts";
import type { EncodedNodes, SnapshotNode, SnapshotSink } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import { baseFolder } from "../names/object-names-format.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { BaseLog } from "./base-log.ts";
import { pointOfTxn } from "./log-content.ts";
import { formatManifest, type BasePart, type Lineage, type Manifest } from "./manifest-format.ts";
import { StampReader, type EarlierSnapshot } from "./stamps.ts";

/** Receives the body of a snapshot. */
export interface SnapshotReceiver extends Pick<SnapshotSink, "node" | "takeEncoded"> {
  /** Copies a piece; returns false if no more should be read until `onDrain` calls back. */
  write(chunk: Buffer): boolean;
  onDrain(resume: () => void): void;
  end(): void;
}

/** The snapshot does not know its digest: the transactions after it carry theirs. */
const NO_DIGEST = { zxid: 0n, version: 2, digest: 0n };

/** Each piece that enters or leaves the compressor costs a round trip to the thread pool. */
const BATCH_BYTES = 512 * 1024;
const ZSTD_OPTIONS = { chunkSize: BATCH_BYTES, params: { [constants.ZSTD_c_checksumFlag]: 1 } };

interface BaseStart {
  readonly ensemble: string;
  /** Zxid of the leader's snapshot. */
  readonly zxid: bigint;
  readonly beginMs: number;
  readonly lineage: Lineage;
  /** The snapshot to compare its stamps with. */
  readonly earlier?: EarlierSnapshot | null;
}

export class BaseWriter implements SnapshotReceiver {
  readonly stamps: StampReader;
  readonly #lineage: Lineage;
  readonly #store: ArchiveStore;
  readonly #folder: string;
  readonly #zxid: bigint;
  readonly #encoder = new SnapshotFileEncoder();
  readonly #batch = new JuteWriter();
  readonly #body = new PassThrough();
  readonly #snapshot: Promise<BasePart>;
  #log: BaseLog | undefined;
  #last: RecoveryPoint | undefined;
  #latestMs = 0;
  #nodeCount = 0;
  #dataBytes = 0;

  constructor(store: ArchiveStore, { ensemble, zxid, beginMs, lineage, earlier }: BaseStart) {
    this.stamps = new StampReader(earlier);
    this.#lineage = lineage;
    this.#store = store;
    this.#folder = baseFolder(ensemble, zxid, beginMs);
    this.#zxid = zxid;
    this.#body.write(this.#encoder.header());
    this.#snapshot = this.#write("snapshot", this.#body);
    this.#snapshot.catch(() => undefined);
  }

  /** Resolves when the whole snapshot is written; rejects as soon as that fails. */
  get written(): Promise<unknown> {
    return this.#snapshot;
  }

  /** Whether a transaction was added, which gives the base backup its timestamp. */
  get hasLog(): boolean {
    return this.#log !== undefined;
  }

  write(chunk: Buffer): boolean {
    this.#dataBytes += chunk.length;
    this.#batch.writeRaw(this.#encoder.body(chunk));
    return this.#batch.length < BATCH_BYTES || this.#body.write(this.#batch.takeCopy());
  }

  onDrain(resume: () => void): void {
    this.#body.once("drain", resume);
  }

  node(node: SnapshotNode): void {
    this.#nodeCount += 1;
    this.stamps.node(node);
  }

  takeEncoded(nodes: EncodedNodes): void {
    while (nodes.read() && this.stamps.tryEncoded(nodes)) {
      nodes.skip();
      this.#nodeCount += 1;
    }
  }

  end(): void {
    this.#batch.writeRaw(this.#encoder.trailer(NO_DIGEST, this.#zxid));
    this.#body.end(this.#batch.takeCopy());
  }

  /** Adds a transaction after the snapshot. Returns false if more should wait for `logDrained`. */
  add(payload: Buffer): boolean {
    this.#last = pointOfTxn(payload);
    this.#latestMs = Math.max(this.#latestMs, this.#last.timeMs);
    this.#log ??= new BaseLog((body) => this.#snapshot.then(() => this.#write("log", body)));
    return this.#log.add(payload);
  }

  async logDrained(): Promise<void> {
    await this.#log?.drained();
  }

  /**
   * Completes the base, which is exact after the last added transaction.
   *
   * @param time the time of the base if no transaction was added.
   */
  async finish(time: Pick<Manifest, "timeMs" | "isLeaderTime">): Promise<Manifest> {
    const snapshot = await this.#snapshot;
    const log = (await this.#log?.end()) ?? null;
    const { zxid: exactFrom, timeMs } = this.#last ?? { zxid: this.#zxid, ...time };
    const latestMs = Math.max(this.#latestMs, timeMs, this.#lineage.latestMs);
    const manifest = {
      zxid: this.#zxid,
      exactFrom,
      timeMs,
      isLeaderTime: this.hasLog || time.isLeaderTime,
      nodeCount: this.#nodeCount,
      dataBytes: this.#dataBytes,
      snapshot,
      log,
      lineage: { ...this.#lineage, latestMs },
      stamps: this.stamps.stamps,
    };
    const text = Buffer.from(formatManifest(manifest));
    await this.#create(`${this.#folder}manifest.json`, [text]);
    return manifest;
  }

  /** Aborts the base backup. */
  abandon(reason: Error): void {
    this.#body.destroy(reason);
    this.#log?.abandon();
  }

  async #write(kind: "snapshot" | "log", body: Readable): Promise<BasePart> {
    const compressed = createZstdCompress(ZSTD_OPTIONS);
    // An error ends the reading of `compressed`, and so reaches `finish`.
    const content: AsyncIterable<Buffer> = pipeline(body, compressed, () => undefined);
    const sum = createHash("sha256");
    let bytes = 0;
    async function* counted(): AsyncGenerator<Buffer> {
      for await (const chunk of content) {
        sum.update(chunk);
        bytes += chunk.length;
        yield chunk;
      }
    }
    const name = `${this.#folder}${kind}.${this.#zxid.toString(16)}.zst`;
    await this.#create(name, counted());
    return { name, bytes, sha256: this.#store.encrypts === true ? null : sum.digest("hex") };
  }

  async #create(name: string, content: Iterable<Buffer> | AsyncIterable<Buffer>): Promise<void> {
    if (await this.#store.create(name, content)) return;
    throw new BackupError("refused", `Cannot write '${name}' in ${this.#store.title}: it exists`);
  }
}
