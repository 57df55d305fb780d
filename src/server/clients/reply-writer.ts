/**
 * Writes what a server sends on one connection (reply headers, watch events, the end of frames) and
 * counts it. The caller writes the body of a reply. All error codes pass here, and are translated
 * for ClickHouse. Metrics count the original ones.
 */
import type { TxnReply } from "../../tree/index.ts";
import { ErrorCode, EventType, KeeperState, OpCode, Xid } from "../../wire/index.ts";
import { toClickHouseCode, type JuteWriter } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { ConnectionActivity, ConnectionStatistics } from "../metrics/statistics.ts";

export interface ReplyCounters {
  readonly statistics: ConnectionStatistics;
  readonly metrics: ServerMetrics;
}

interface Recipient {
  readonly activity: ConnectionActivity;
  readonly meter: Meter;
  readonly isClickHouse: boolean;
}

/** An error in a multi: a type, a flag, and the code twice. */
const ERROR_RESULT = { bytes: 13, codesAt: [5, 9] };

export class ReplyWriter {
  /** Takes the bodies of replies. */
  readonly out: JuteWriter;
  /** Whether a request with an xid of the client's own sequence has been answered. */
  hasAnswered = false;
  readonly #counters: ReplyCounters;
  readonly #recipient: Recipient;

  constructor(out: JuteWriter, counters: ReplyCounters, recipient: Recipient) {
    this.out = out;
    this.#counters = counters;
    this.#recipient = recipient;
  }

  /** Begins a reply; returns the frame to pass to `end`. */
  begin(xid: number, zxid: bigint, err: number): number {
    if (xid >= 0) this.hasAnswered = true;
    const frame = this.out.reserveInt();
    this.out.writeInt(xid);
    this.out.writeLong(zxid);
    this.out.writeInt(this.#codeOf(err));
    if (err !== ErrorCode.ok) this.#counters.metrics.noteError(err);
    return frame;
  }

  /** Turns the reply whose body begins at `body` into an error. */
  fail(body: number, err: number): void {
    this.out.rewind(body);
    this.out.patchInt(body - 4, this.#codeOf(err));
    this.#counters.metrics.noteError(err);
  }

  /** Appends the body of the reply to a write of this type. */
  writeResults(reply: TxnReply, type: number): void {
    const { out } = this;
    const start = out.length;
    reply.writeTo(out);
    if (type !== OpCode.multi || !this.#recipient.isClickHouse) return;
    const { bytes, codesAt } = ERROR_RESULT;
    const body = out.peek().subarray(start);
    // A multi that has failed has only errors, and a shorter end mark.
    for (let at = 0; at + bytes <= body.length; at += bytes) {
      if (body.readInt32BE(at) !== OpCode.error) break;
      for (const codeAt of codesAt)
        body.writeInt32BE(toClickHouseCode(body.readInt32BE(at + codeAt)), at + codeAt);
    }
  }

  /** Ends a reply or an event; returns the length of its frame. `restBytes` are sent later. */
  end(frame: number, restBytes = 0, isHeartbeat = false): number {
    this.countSent();
    const bytes = this.out.length - frame - 4 + restBytes;
    this.out.patchInt(frame, bytes);
    this.#counters.metrics.responseSizes.note(bytes);
    this.#recipient.meter.sent(bytes, isHeartbeat);
    return bytes;
  }

  /** Writes a watch event or a keepalive; returns the length of its frame. */
  notify(type: EventType, path: string, zxid: bigint): number {
    const frame = this.begin(Xid.notification, zxid, ErrorCode.ok);
    this.out.writeInt(type);
    this.out.writeInt(KeeperState.syncConnected);
    this.out.writeString(path);
    if (type === EventType.none) return this.end(frame, 0, true);
    const { metrics } = this.#counters;
    const bytes = this.end(frame);
    metrics.watchBytes += bytes;
    metrics.watchEvents += 1;
    return bytes;
  }

  /** Counts a frame that was written elsewhere. */
  countSent(): void {
    this.#recipient.activity.sent += 1;
    this.#counters.statistics.sent += 1;
  }

  #codeOf(err: number): number {
    return this.#recipient.isClickHouse ? toClickHouseCode(err) : err;
  }
}
