/**
 * Brings a learner or an archiver up to date at the pace of its link: an optional snapshot, then
 * the backlog of committed transactions, which grows meanwhile. The newest part of the backlog is
 * buffered, and the rest is read from the log. So memory does not depend on the duration.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Fifo, formatBytes } from "../../base/index.ts";
import { StorageError, type LogHistory, type Storage } from "../../storage/index.ts";
import { JuteWriter, PacketType, runPacket, runsOf } from "../../wire/index.ts";
import { snapshotPieces, writeQuorumPacket } from "../../wire/index.ts";
import type { LinkDialect, Run, SnapshotSource } from "../../wire/index.ts";
import type { History } from "../../zab/index.ts";

interface CatchUpOptions {
  readonly storage: Storage;
  readonly history: History;
  /** The backlog begins after this zxid. */
  readonly zxid: bigint;
  /** The log, if it is already open at `zxid`. The catch-up closes it. */
  readonly log: LogHistory | undefined;
  readonly dialect: LinkDialect;
  readonly bufferBytesMax: number;
}

const KIB = 1024;
const PIECE_BYTES_MAX = 2048 * KIB;
/** Memory of a buffered run besides its bytes. */
const RUN_OVERHEAD_BYTES = 256;
/** Pause between two reads of the log for transactions that are not on disk yet, in ms. */
const POLL_MS = 20;
/** Rates over a shorter time are noise. */
const RATE_MS_MIN = 3000;

export class CatchUp {
  sentZxid: bigint;
  readonly #options: CatchUpOptions;
  readonly #startMs = performance.now();
  readonly #releaseHold: () => void;
  /** All applied transactions after `#bufferedAfter`. None of them was sent. */
  readonly #buffer = new Fifo<Run>();
  #bufferedAfter: bigint;
  #bufferedBytes = 0;
  readonly #bufferedBytesMax: number = Infinity;
  #log: Promise<LogHistory | null> | undefined;
  #writtenBytes = 0;
  #sentBytes = 0;
  #isClosed = false;

  constructor(options: CatchUpOptions) {
    const { storage, history, zxid, log } = options;
    this.#options = options;
    this.sentZxid = zxid;
    this.#log = log && Promise.resolve(log);
    this.#releaseHold = storage.holdLog(zxid);
    this.#bufferedAfter = zxid > history.oldest ? zxid : history.oldest;
    for (const run of history.after(this.#bufferedAfter)) this.applied(run);
    this.#writtenBytes = 0;
    // These runs are in memory anyway, and the log may no longer have them.
    this.#bufferedBytesMax = this.#bufferedBytes + options.bufferBytesMax;
  }

  /** Bytes by which the writes have outrun the receiver since the start. */
  get deficitBytes(): number {
    return this.#writtenBytes - this.#sentBytes;
  }

  get isFallingBehind(): boolean {
    return this.deficitBytes > 0 && performance.now() - this.#startMs > RATE_MS_MIN;
  }

  describeRates(): string {
    const seconds = (performance.now() - this.#startMs) / 1000;
    const rate = (bytes: number): string => `${formatBytes(bytes / seconds)}/s`;
    return `It receives ${rate(this.#sentBytes)}, and clients write ${rate(this.#writtenBytes)}`;
  }

  applied(run: Run): void {
    this.#buffer.push(run);
    this.#writtenBytes += run.bytes.length;
    this.#bufferedBytes += run.bytes.length + RUN_OVERHEAD_BYTES;
    this.#shrinkBuffer(this.#bufferedBytesMax);
    // Seeking can take seconds, so it overlaps with the snapshot. A read reports errors.
    if (this.sentZxid < this.#bufferedAfter) this.#openLog().catch(() => undefined);
  }

  /** Yields one piece per turn. Pieces grow with a turn's duration and writes, to keep pace. */
  *snapshot(tree: SnapshotSource): Generator<Buffer, void, undefined> {
    let pieceBytes = 16 * KIB;
    for (const piece of snapshotPieces(tree, () => pieceBytes)) {
      const yieldedAtMs = performance.now();
      const writtenBefore = this.#writtenBytes;
      this.#sentBytes += piece.length;
      yield piece;
      pieceBytes = Math.min(16 + 64 * (performance.now() - yieldedAtMs), 256) * KIB;
      pieceBytes = Math.min(pieceBytes + this.#writtenBytes - writtenBefore, PIECE_BYTES_MAX);
    }
  }

  /**
   * Yields the transactions as the packets of a DIFF. Calls `caughtUp` before the last piece,
   * which ends with the last applied transaction. @throws StorageError
   */
  async *backlog(caughtUp: () => void): AsyncGenerator<Buffer, void, undefined> {
    const writer = new JuteWriter();
    const pieceBytesMax = Math.min(PIECE_BYTES_MAX, this.#options.bufferBytesMax / 4);
    for (let writtenBefore = this.#writtenBytes; !this.#isClosed;) {
      // A piece must outweigh the writes since the last one, or the sender would be too slow.
      const bytes = Math.min(64 * KIB + 2 * (this.#writtenBytes - writtenBefore), pieceBytesMax);
      writtenBefore = this.#writtenBytes;
      const runs =
        this.sentZxid < this.#bufferedAfter
          ? runsOf(await this.#readLog(bytes))
          : this.#shrinkBuffer(this.#bufferedBytes - bytes);
      for (const run of runs) this.#write(writer, run);
      if (this.sentZxid === this.#bufferedAfter && this.#buffer.length === 0) {
        caughtUp();
        this.close();
      }
      if (writer.length > 0) yield writer.takeCopy();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#releaseHold();
    this.#log?.then((log) => log?.close()).catch(() => undefined);
    this.#log = Promise.resolve(null);
  }

  /** Removes and returns the oldest runs, until at most `bytesMax` remain. */
  #shrinkBuffer(bytesMax: number): Run[] {
    const runs: Run[] = [];
    while (this.#bufferedBytes > bytesMax) {
      const run = this.#buffer.shift();
      if (run === undefined) break;
      this.#bufferedBytes -= run.bytes.length + RUN_OVERHEAD_BYTES;
      this.#bufferedAfter = run.last;
      runs.push(run);
    }
    return runs;
  }

  #openLog(): Promise<LogHistory | null> {
    this.#log ??= this.#options.storage.openHistory(this.sentZxid);
    // An open log has a hold of its own, which moves along.
    this.#releaseHold();
    return this.#log;
  }

  async #readLog(bytes: number): Promise<Buffer[]> {
    const log = await this.#openLog();
    if (log === null) throw new StorageError("missing-log", "Log files were deleted");
    const found = await log.read(this.#bufferedAfter, bytes);
    // Transactions that other servers have committed may not be on this disk yet.
    if (found.length === 0) await sleep(POLL_MS);
    return found.filter(({ zxid }) => zxid > this.sentZxid).map(({ payload }) => payload);
  }

  #write(writer: JuteWriter, run: Run): void {
    const packets = this.#options.dialect.spell(runPacket(PacketType.diffRun, run));
    for (const packet of packets) writeQuorumPacket(writer, packet);
    this.sentZxid = run.last;
    this.#sentBytes += run.bytes.length;
  }
}
