/** The requests in flight on one connection: sends them, and checks and counts their replies. */
import type { RawConnection, ReplySink } from "../raw-connection.ts";
import { replyErrorCode, replyXid } from "../raw-frames.ts";
import type { RequestSource } from "../workload.ts";
import type { Meter } from "./meter.ts";

type Connection = Pick<RawConnection, "setSink" | "write" | "isFlushed">;

/** One connection with at most `depth` requests in flight. */
export class Pipeline implements ReplySink {
  /** Rejects when the connection is lost, or a reply is wrong. */
  readonly failed: Promise<never>;
  /** Called after the replies of one read, with the time of that read. */
  onReplies: ((nowMs: number) => void) | undefined;
  readonly #connection: Connection;
  readonly #source: RequestSource;
  readonly #depth: number;
  readonly #meter: Meter;
  /** For each request in flight. These are rings, because replies come in order. */
  readonly #dueMs: Float64Array;
  readonly #replyBytes: Int32Array;
  #out = Buffer.alloc(0);
  #nextXid = 1;
  #expectedXid = 1;
  /** The time of the read that is being handled. All its replies share this one clock reading. */
  #nowMs = 0;
  #fail: ((error: Error) => void) | undefined;

  constructor(connection: Connection, source: RequestSource, depth: number, meter: Meter) {
    this.#connection = connection;
    this.#source = source;
    this.#depth = depth;
    this.#meter = meter;
    this.#dueMs = new Float64Array(depth);
    this.#replyBytes = new Int32Array(depth);
    this.failed = new Promise((_resolve, reject) => (this.#fail = reject));
    connection.setSink(this);
  }

  /** The number of requests that may be sent now. */
  get room(): number {
    return this.#depth - (this.#nextXid - this.#expectedXid);
  }

  /** Sends `count` requests in one write. Their latency counts from `dueMs`. */
  send(count: number, dueMs: number): void {
    const bytes = count * this.#source.frameBytesMax;
    if (this.#out.length < bytes || !this.#connection.isFlushed)
      this.#out = Buffer.allocUnsafe(bytes);
    let end = 0;
    for (let sent = 0; sent < count; sent++) {
      const slot = this.#nextXid % this.#depth;
      end = this.#source.writeNext(this.#out, end, this.#nextXid++);
      this.#dueMs[slot] = dueMs;
      this.#replyBytes[slot] = this.#source.replyBytes;
    }
    this.#connection.write(this.#out.subarray(0, end));
  }

  /** Replaces {@link onReplies}, and waits for the replies that are still due. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (this.room === this.#depth) resolve();
      };
      this.onReplies = check;
      check();
    });
  }

  onReply(chunk: Buffer, start: number, end: number): void {
    const xid = replyXid(chunk, start);
    if (xid !== this.#expectedXid) {
      throw new Error(`Replies out of order: got xid ${xid}, expected ${this.#expectedXid}`);
    }
    const slot = this.#expectedXid++ % this.#depth;
    if (this.#nowMs === 0) this.#nowMs = performance.now();
    this.#meter.latencies.record((this.#nowMs - this.#dueMs[slot]!) * 1000);
    if (replyErrorCode(chunk, start) !== 0) {
      this.#meter.errors += 1;
    } else if (end - start === this.#replyBytes[slot]) {
      this.#source.onReply(chunk, start, end);
    } else {
      throw new Error(`A reply has ${end - start} bytes, expected ${this.#replyBytes[slot]!}`);
    }
  }

  onChunkEnd(): void {
    if (this.#nowMs !== 0) this.onReplies?.(this.#nowMs);
    this.#nowMs = 0;
  }

  onClosed(error: Error): void {
    this.#fail?.(error);
  }
}
