/**
 * How far the log reaches. No decision depends on these marks: they are a second account, against
 * which the core checks what it logs, delivers and claims.
 *
 * Invariant: `durable <= logged`, and `History.last <= logged`. A quorum may commit what this disk
 * does not have yet, so `History.last` may be on either side of `durable`.
 */
import { assert } from "../base/index.ts";
import { PacketType, zxidCounter, type Run } from "../wire/index.ts";
import { follows, type History } from "./history.ts";
import type { Send } from "./ready.ts";

export class LogMarks {
  #logged: bigint;
  #durable: bigint;

  constructor(lastZxid: bigint) {
    this.#logged = this.#durable = lastZxid;
  }

  /** The newest transaction that was given to the disk. */
  get logged(): bigint {
    return this.#logged;
  }

  /** The newest transaction that the disk has confirmed. */
  get durable(): bigint {
    return this.#durable;
  }

  appended({ first, last, count }: Run): void {
    assert(follows(this.#logged, first), "the log has no gaps");
    assert(zxidCounter(last) - zxidCounter(first) === count - 1, "a run has no gaps");
    this.#logged = last;
  }

  persisted({ first, last }: Run): void {
    assert(first > this.#durable && last <= this.#logged, "the log becomes durable in order");
    this.#durable = last;
  }

  /** Notes that the log was truncated, replaced or discarded, and now ends at `lastZxid`. */
  replaced(lastZxid: bigint): void {
    assert(this.#durable === this.#logged, "no append overlaps a replacement of the log");
    this.#logged = this.#durable = lastZxid;
  }

  /** Whether the log holds exactly `history`, all of it durable. */
  holds({ last }: History): boolean {
    return this.#logged === last && this.#durable === last;
  }

  /** Checks the packets that are about to leave, whichever part has made them. */
  assertAcksDurable(sends: readonly Send[]): void {
    for (const { packet } of sends) {
      // A zxid with counter 0 acknowledges an epoch, not a transaction.
      if (packet.type !== PacketType.ack || zxidCounter(packet.zxid) === 0) continue;
      assert(packet.zxid <= this.#durable, "an ACK claims only what is durable");
    }
  }
}
