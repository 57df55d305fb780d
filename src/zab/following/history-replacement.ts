/**
 * Truncates the history (TRUNC) or replaces it with a snapshot (SNAP), as its leader demands.
 * Packets that arrive before the disk is done are held until then.
 */
import { assert, Fifo } from "../../base/index.ts";
import { PacketType, formatHex, type LinkPacket } from "../../wire/index.ts";
import { startDiskOp, type PeerContext } from "../peer-context.ts";
import type { LinkId } from "../ready.ts";

export class HistoryReplacement {
  readonly #context: PeerContext;
  readonly #held = new Fifo<LinkPacket>();
  #isUnderWay = false;
  /** zxid of the snapshot that the leader sends; -1 if it sends none. */
  #snapshotZxid = -1n;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Begins to carry out TRUNC, or a SNAP that came on `link`. */
  begin(link: LinkId, { type, zxid }: LinkPacket, isUnproven: boolean): void {
    const { outbox, logger, log, history, volume } = this.#context;
    assert(!this.#isUnderWay, "one replacement is under way at a time");
    assert(log.holds(history), "a history is replaced before anything is added to it");
    logger.info("Truncating or replacing history", { type, zxid: formatHex(zxid) });
    this.#isUnderWay = true;
    const seq = outbox.nextSeq();
    if (type === PacketType.trunc) {
      assert(zxid >= (volume.committedZxid ?? zxid), "no known commit is truncated");
      startDiskOp(this.#context, { seq, kind: "truncate", zxid });
    } else {
      this.#snapshotZxid = zxid;
      startDiskOp(this.#context, { seq, kind: "install-snapshot", link, zxid, isUnproven });
    }
  }

  /** Whether `zxid` is in the snapshot that was sent. */
  covers(zxid: bigint): boolean {
    return zxid <= this.#snapshotZxid;
  }

  /** Holds a packet if it has to wait; returns false if it need not. */
  holds(packet: LinkPacket): boolean {
    if (this.#isUnderWay) this.#held.push(packet);
    return this.#isUnderWay;
  }

  /** Notes that the disk is done, so that the held packets can be taken. */
  end(): void {
    this.#isUnderWay = false;
  }

  /** Removes and returns the oldest held packet; undefined if none can be taken yet. */
  takeHeld(): LinkPacket | undefined {
    return this.#isUnderWay ? undefined : this.#held.shift();
  }
}
