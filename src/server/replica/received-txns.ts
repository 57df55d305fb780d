/**
 * Decodes the transactions from a leader once: on arrival, before anything is logged. A transaction
 * that this version cannot read closes the link. If it were logged or applied first, it could only
 * stop the server.
 */
import { Fifo } from "../../base/index.ts";
import { PacketType, WireError, decodeTxn, formatHex } from "../../wire/index.ts";
import type { DecodedTxn, QuorumPacket } from "../../wire/index.ts";
import type { HistoryEntry } from "../../zab/index.ts";

export class ReceivedTxns {
  /** The transactions that have arrived and are not applied yet, by ascending zxid. */
  readonly #waiting = new Fifo<{ readonly payload: Buffer; readonly txn: DecodedTxn }>();

  /**
   * Decodes the transaction of a packet, if there is one. Its bytes must not change afterwards.
   *
   * @throws WireError when the transaction cannot be read.
   */
  receive({ type, zxid, data: payload }: QuorumPacket): void {
    if (payload === null) return;
    if (type !== PacketType.proposal && type !== PacketType.inform) return;
    this.#waiting.push({ payload, txn: decode(zxid, payload) });
  }

  /** Returns the transaction of an entry, and decodes it if it did not arrive through `receive`. */
  decoded({ zxid, payload }: HistoryEntry): DecodedTxn {
    const waiting = this.#waiting;
    // Earlier transactions are never applied: they came with a snapshot, too.
    for (let next = waiting.peek(); next !== undefined; next = waiting.peek()) {
      if (next.payload !== payload && next.txn.header.zxid > zxid) break;
      waiting.shift();
      if (next.payload === payload) return next.txn;
    }
    return decodeTxn(payload);
  }

  /** Forgets the transactions of a leader that is no longer followed. */
  clear(): void {
    this.#waiting.clear();
  }
}

function decode(zxid: bigint, payload: Buffer): DecodedTxn {
  try {
    return decodeTxn(payload);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `Cannot take transaction ${formatHex(zxid)}: ${error.message}`;
    throw new WireError(error.code, message);
  }
}
