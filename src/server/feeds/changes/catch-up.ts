/**
 * Feeds the readers that are behind: from the log, then from the newest transactions in memory.
 * Readers that are close to each other share a scan of the log, which takes one step in a turn.
 */
import { Fifo, assertDefined, messageOf } from "../../../base/index.ts";
import type { LogHistory } from "../../../storage/index.ts";
import { TxnView, formatHex, payloadZxid, payloadsOf } from "../../../wire/index.ts";
import type { Replica } from "../../replica/replica.ts";
import { Audience } from "./audience.ts";
import type { ChangeReader } from "./change-reader.ts";

const SCANS_MAX = 4;
/** A reader joins a scan that is at most so many transactions behind it. */
const NEAR_TXNS = 50_000n;
/** An open scan keeps its files from being purged, so it is begun again after this time. */
const SCAN_MS_MAX = 30_000;
const RECENT_BYTES_MAX = 4 * 1024 * 1024;

interface Scan {
  readonly audience: Audience;
  readonly fromZxid: bigint;
  readonly startMs: number;
  log: LogHistory | undefined;
  /** What was read and not offered yet; undefined during a read. */
  found: Awaited<ReturnType<LogHistory["read"]>> | undefined;
}

/** All transactions after `base`. */
interface Recent {
  base: bigint;
  readonly payloads: Fifo<Buffer>;
  bytes: number;
}

export class CatchUp {
  /** For its waiting readers, which it has fed nothing. */
  readonly position = -1n;
  readonly #replica: Replica;
  readonly #arrive: (reader: ChangeReader) => void;
  readonly #waiting = new Set<ChangeReader>();
  readonly #scans = new Set<Scan>();
  readonly #view = new TxnView();
  /** Kept while anybody is behind. A scan alone might never reach a log that grows fast. */
  #recent: Recent | undefined;

  /** @param arrive takes a reader that has all that the tree has. */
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
  flush(nowMs: number): void {
    if (this.#waiting.size + this.#scans.size === 0) {
      this.#recent = undefined;
      return;
    }
    for (const scan of this.#scans) if (nowMs - scan.startMs > SCAN_MS_MAX) this.#close(scan);
    const isFeeding = [...this.#scans].some(({ audience }) => audience.readers.size > 0);
    if (!isFeeding && this.#waiting.size === 0) {
      this.#recent = undefined;
      return;
    }
    const recent = (this.#recent ??= this.#fromMemory());
    const near = new Audience(recent.base);
    const inOrder = [...this.#waiting].sort((one, other) => Number(one.position - other.position));
    for (const reader of inOrder) {
      const { position } = reader;
      (position >= recent.base ? near : this.#scanFor(position, nowMs)?.audience)?.add(reader);
    }
    this.#finish(near, recent);
    for (const scan of this.#scans) this.#step(scan, recent);
  }

  /** Call when all readers are gone, because the history may be cut or replaced. */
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
    const audience = new Audience(zxid);
    const scan = { audience, fromZxid: zxid, startMs: nowMs, log: undefined, found: [] };
    this.#scans.add(scan);
    return scan;
  }

  #step(scan: Scan, recent: Recent): void {
    const { audience, found } = scan;
    // A scan without readers stays where it is: a slow reader will need it there.
    if (found === undefined || audience.readers.size === 0) return;
    for (const { zxid, payload } of found) {
      // The log also has what is only proposed.
      if (zxid > this.#replica.tree.lastProcessedZxid) break;
      audience.offer(this.#view.read(payload, 0, payload.length));
    }
    audience.dismissFull();
    if (audience.position < recent.base) {
      void this.#read(scan);
      return;
    }
    this.#finish(audience, recent);
    this.#close(scan);
  }

  /** Never rejects. */
  async #read(scan: Scan): Promise<void> {
    const { audience } = scan;
    scan.found = undefined;
    try {
      if (scan.log === undefined) {
        scan.log = (await this.#replica.logSync.open(audience.position)) ?? undefined;
        audience.position = scan.log?.position ?? audience.position;
      }
      if (scan.log === undefined) this.#refuseFirst(scan, "this server's log begins later");
      else if (this.#scans.has(scan)) scan.found = await scan.log.read();
    } catch (error) {
      this.#refuseFirst(scan, `this server cannot read its log (${messageOf(error)})`);
    }
    // A read that was under way at the close may have opened another file.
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

  #finish(audience: Audience, { payloads }: Recent): void {
    if (audience.readers.size === 0) return;
    const fed = audience.position;
    for (const payload of payloads.slice()) {
      if (payloadZxid(payload) > fed) audience.offer(this.#view.read(payload, 0, payload.length));
    }
    audience.dismissFull();
    for (const reader of audience.readers) this.#arrive(reader);
  }

  #close(scan: Scan): void {
    this.#scans.delete(scan);
    for (const reader of scan.audience.readers) {
      reader.leaveSource();
      this.add(reader);
    }
    scan.log?.close().catch(() => undefined);
  }
}
