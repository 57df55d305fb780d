/**
 * Writes what a server sends on one connection (reply headers, watch events, the end of frames) and
 * counts it. The caller writes the body of a reply.
 */
import { ErrorCode, EventType, KeeperState, Xid, type JuteWriter } from "../../wire/index.ts";
import type { Meter } from "../accounts/index.ts";
import type { ServerMetrics } from "../metrics/index.ts";
import type { ConnectionActivity, ConnectionStatistics } from "../metrics/statistics.ts";

export interface ReplyCounters {
  readonly statistics: ConnectionStatistics;
  readonly metrics: ServerMetrics;
}

export class ReplyWriter {
  /** Takes the bodies of replies. */
  readonly out: JuteWriter;
  readonly #counters: ReplyCounters;
  readonly #activity: ConnectionActivity;
  readonly #meter: Meter;

  constructor(
    out: JuteWriter,
    counters: ReplyCounters,
    activity: ConnectionActivity,
    meter: Meter,
  ) {
    this.out = out;
    this.#counters = counters;
    this.#activity = activity;
    this.#meter = meter;
  }

  /** Begins a reply; returns the frame to pass to `end`. */
  begin(xid: number, zxid: bigint, err: number): number {
    const frame = this.out.reserveInt();
    this.out.writeInt(xid);
    this.out.writeLong(zxid);
    this.out.writeInt(err);
    if (err !== ErrorCode.ok) this.#counters.metrics.noteError(err);
    return frame;
  }

  /** Turns the reply whose body begins at `body` into an error. */
  fail(body: number, err: number): void {
    this.out.rewind(body);
    this.out.patchInt(body - 4, err);
    this.#counters.metrics.noteError(err);
  }

  /** Ends a reply or an event; returns the length of its frame. `restBytes` are sent later. */
  end(frame: number, restBytes = 0, isHeartbeat = false): number {
    this.countSent();
    const bytes = this.out.length - frame - 4 + restBytes;
    this.out.patchInt(frame, bytes);
    this.#counters.metrics.responseSizes.note(bytes);
    this.#meter.sent(bytes, isHeartbeat);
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
    this.#activity.sent += 1;
    this.#counters.statistics.sent += 1;
  }
}
