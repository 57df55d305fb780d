/**
 * Checks the transactions from a leader on arrival, before anything is logged. A transaction that
 * this version cannot read closes the link. If it were logged or applied first, it could only stop
 * the server.
 */
import {
  RECORD_HEAD_BYTES,
  TxnView,
  WireError,
  formatHex,
  payloadEnd,
  type Run,
} from "../../wire/index.ts";

const received = new TxnView();

/** @throws WireError when a transaction of the run cannot be read. */
export function checkReceivedRun({ bytes }: Run): void {
  for (let at = 0; at < bytes.length; at = payloadEnd(bytes, at) + 1) {
    checkReceivedTxn(bytes, at + RECORD_HEAD_BYTES, payloadEnd(bytes, at));
  }
}

/** @throws WireError when the payload `[start, end)` of `bytes` cannot be read. */
function checkReceivedTxn(bytes: Buffer, start: number, end: number): void {
  try {
    received.read(bytes, start, end);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const zxid = end - start >= 20 ? formatHex(bytes.readBigInt64BE(start + 12)) : "without a zxid";
    throw new WireError(error.code, `Cannot decode transaction ${zxid}: ${error.message}`);
  }
}
