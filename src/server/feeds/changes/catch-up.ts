/**
 * Feeds the readers that are behind: from the log, then from the newest transactions in memory.
 * Readers that are close to each other share a scan of the log, which takes one step in a turn.
 * The work of a step is bounded, whatever the backlog and the number of readers.
 */
import { Fifo, assertDefined, messageOf } from "../../../base/index.ts";
import type { LogHistory } from "../../../storage/index.ts";
import { TxnView, formatHex, payloadZxid, payloadsOf } from "../../../wire/index.ts";
import type { Replica } from "../../replica/replica.ts";
import { ReaderGroup } from "./reader-group.ts";
import type { ChangeReader } from "./change-reader.ts";

const SCANS_MAX = 4;
/** A reader joins a scan that is at most so many transactions behind it. */
const NEAR_TXNS = 50_000n;
/** An open scan keeps its files from being purged, so it is begun again after this time. */
const SCAN_MS_MAX = 30_000;
const RECENT_BYTES_MAX = 4 * 1024 * 1024;
/** A step ends with the transaction that exceeds this much work; see `Audience.offer`. */
const STEP_BYTES = RECENT_BYTES_MAX;

interface Scan {
  readonly audience: ReaderGroup;
  readonly fromZxid: bigint;
  startMs: number;
  log: LogHistory | undefined;
  /** The result of the last read, which may be partly offered; undefined during a read. */
  found: Awaited<ReturnType<LogHistory["read"]>> | undefined;
}

/** All transactions after `base`. */
interface Recent {
  base: bigint;
  readonly payloads: Fifo<Buffer>;
  bytes: number;
}

export class CatchUp {
  /** The source position of waiting readers, which have received nothing yet. */
  readonly position = -1n;
  readonly #replica: Replica;
  readonly #arrive: (reader: ChangeReader) => void;
  readonly #waiting = new Set<ChangeReader>();
  readonly #scans = new Set<Scan>();
  /** Readers that need no scan, because their backlog is in memory. */
  readonly #near = new ReaderGroup(0n);
  readonly #view = new TxnView();
  /** Kept while anybody is behind. A scan alone might never reach a log that grows fast. */
  #recent: Recent | undefined;

  /** @param arrive called with each reader that has caught up with the tree. */
  constructor(replica: Replica, arrive: (reader: ChangeReader) => void) {
    this.#replica = replica;
    this.#arrive = arrive;
  }

  add(reader: ChangeReader): void {
    reader.source = this;
    this.#waiting.add(reader);
    this.#replica.schedule();
  }

  delete(reader: ChangeReader): void {
    this.#waiting.delete(reader);
  }

  applied(txn: TxnView): void {
    const recent = this.#recent;
    if (recent === undefined) return;
    recent.payloads.push(txn.payload());
    recent.bytes += txn.payloadBytes;
    while (recent.bytes > RECENT_BYTES_MAX) {
      const oldest = assertDefined(recent.payloads.shift(), "the bytes belong to payloads");
      recent.bytes -= oldest.length;
      recent.base = payloadZxid(oldest);
    }
  }

  /** Call at the end of each turn, when the tree has the whole history. */
  flush(nowMs: number, hasRoom: boolean): void {
    const near = this.#near;
    let count = near.readers.size;
    for (const scan of this.#scans) {
      if (scan.found !== undefined && nowMs - scan.startMs > SCAN_MS_MAX) this.#close(scan);
      count += scan.audience.readers.size;
    }
    if (count + this.#waiting.size === 0) {
      this.#recent = undefined;
      return;
    }
    if (!hasRoom) return;
    const recent = (this.#recent ??= this.#fromMemory());
    if (near.position < recent.base) this.#requeue(near);
    if (near.readers.size === 0) near.position = recent.base;
    const inOrder = [...this.#waiting].sort((one, other) => Number(one.position - other.position));
    // A reader that `near` has passed waits for its next pass.
    for (const reader of inOrder) {
      const { position } = reader;
      if (position >= near.position) near.add(reader);
      else if (position < recent.base) this.#scanFor(position, nowMs)?.audience.add(reader);
    }
    this.#stepInMemory(near, recent);
    for (const scan of this.#scans) this.#step(scan, recent);
  }

  /** Call when all readers are gone. The history may then be cut or replaced. */
  reset(): void {
    for (const scan of this.#scans) this.#close(scan);
    this.#recent = undefined;
  }

  #fromMemory(): Recent {
    const { history } = this.#replica.peer;
    const recent = { base: history.oldest, payloads: new Fifo<Buffer>(), bytes: 0 };
    for (const payload of history.after(recent.base).flatMap(payloadsOf)) {
      recent.payloads.push(payload);
      recent.bytes += payload.length;
    }
    return recent;
  }

  /** Returns undefined while all scans are in use by others. */
  #scanFor(zxid: bigint, nowMs: number): Scan | undefined {
    const scans = [...this.#scans];
    const near = scans.find(({ audience: { position } }) => {
      return position <= zxid && zxid - position <= NEAR_TXNS;
    });
    if (near !== undefined) return near;
    if (scans.length >= SCANS_MAX) {
      const idle = scans.find(({ audience }) => audience.readers.size === 0);
      if (idle === undefined) return undefined;
      this.#close(idle);
    }
    const audience = new ReaderGroup(zxid);
    const scan = { audience, fromZxid: zxid, startMs: nowMs, log: undefined, found: [] };
    this.#scans.add(scan);
    return scan;
  }

  #step(scan: Scan, recent: Recent): void {
    const { audience, found } = scan;
    // A scan without readers stays where it is: a slow reader will need it there.
    if (found === undefined || audience.readers.size === 0) return;
    if (audience.position >= recent.base) {
      this.#stepInMemory(audience, recent);
      if (audience.readers.size === 0) this.#close(scan);
      return;
    }
    // The log also contains uncommitted proposals.
    const last = this.#replica.tree.lastProcessedZxid;
    const due = found.filter(({ zxid }) => zxid > audience.position && zxid <= last);
    if (!this.#offer(audience, (at) => due[at]?.payload)) return;
    if (audience.position < recent.base) void this.#read(scan);
    else this.#step(scan, recent);
  }

  /** Never rejects. */
  async #read(scan: Scan): Promise<void> {
    const { audience } = scan;
    scan.found = undefined;
    try {
      if (scan.log === undefined) {
        scan.log = (await this.#replica.logSync.open(audience.position)) ?? undefined;
        audience.position = scan.log?.position ?? audience.position;
        // A slow seek must not use up the time of the scan.
        scan.startMs = this.#replica.turns.nowMs();
      }
      if (scan.log === undefined) this.#refuseFirst(scan, "this server's log begins later");
      else if (this.#scans.has(scan)) scan.found = await scan.log.read();
    } catch (error) {
      this.#refuseFirst(scan, `this server cannot read its log (${messageOf(error)})`);
    }
    // The scan may have been closed while its log was being opened.
    if (!this.#scans.has(scan)) this.#close(scan);
    // At the end of the log, the next tick is soon enough.
    if (scan.found?.length !== 0) this.#replica.schedule();
  }

  /** Ends a scan that cannot go on. The readers that are ahead of it get another one. */
  #refuseFirst(scan: Scan, why: string): void {
    const { audience, fromZxid } = scan;
    for (const reader of audience.readers) {
      const { position } = reader;
      if (position > fromZxid && position > audience.position) continue;
      const reason = `the changes after ${formatHex(position)} are gone: ${why}`;
      reader.refuse({ code: "tooOld", reason });
    }
    this.#close(scan);
  }

  #stepInMemory(audience: ReaderGroup, { base, payloads }: Recent): void {
    if (audience.readers.size === 0) return;
    let lowest = this.#replica.tree.lastProcessedZxid;
    for (const { position } of audience.readers) if (position < lowest) lowest = position;
    // A binary search skips what every reader has.
    let from = 0;
    audience.position = base;
    for (let to = payloads.length; from < to;) {
      const middle = (from + to) >>> 1;
      const zxid = payloadZxid(assertDefined(payloads.at(middle), "the index is in range"));
      if (zxid > lowest) to = middle;
      else [from, audience.position] = [middle + 1, zxid];
    }
    if (!this.#offer(audience, (at) => payloads.at(from + at))) return;
    for (const reader of audience.readers) this.#arrive(reader);
    this.#replica.schedule();
  }

  /** Offers payloads for one step. Returns false if it has stopped before their end. */
  #offer(audience: ReaderGroup, payloadAt: (index: number) => Buffer | undefined): boolean {
    for (let at = 0, bytes = 0; bytes < STEP_BYTES && audience.readers.size > 0; at++) {
      const payload = payloadAt(at);
      if (payload === undefined) return true;
      bytes += audience.offer(this.#view.read(payload, 0, payload.length));
    }
    this.#replica.schedule();
    return false;
  }

  #requeue({ readers }: ReaderGroup): void {
    for (const reader of readers) {
      reader.leaveSource();
      this.add(reader);
    }
  }

  #close(scan: Scan): void {
    this.#scans.delete(scan);
    this.#requeue(scan.audience);
    void scan.log?.close();
  }
}
