/**
 * Recognises reconfigurations among transactions without decoding every transaction. The
 * replication core treats payloads as bytes, but must see reconfigurations before they are logged.
 * A reconfiguration is a SetDataTxn of `/zookeeper/config` whose header has the type `reconfig`
 * (ZooKeeper 3.5 and later).
 */
import { intAt } from "./big-endian.ts";
import { JuteReader } from "./jute-reader.ts";
import { OpCode } from "./protocol.ts";
import { WireError } from "./wire-error.ts";

/** Offset of a transaction's type, which comes after clientId, cxid, zxid and time. */
export const TYPE_OFFSET = 28;
const HEADER_BYTES = 32;

/** Whether the payload that begins at `start`, and has a whole header, is a reconfiguration. */
export function isReconfigAt(bytes: Buffer, start: number): boolean {
  return intAt(bytes, start + TYPE_OFFSET) === OpCode.reconfig;
}

/**
 * Returns the text of the configuration that a reconfiguration creates; undefined for any other
 * transaction.
 *
 * @throws WireError for a reconfiguration that cannot be decoded.
 */
export function reconfigText(payload: Buffer): string | undefined {
  if (payload.length < HEADER_BYTES || !isReconfigAt(payload, 0)) return undefined;
  const reader = new JuteReader(payload.subarray(HEADER_BYTES));
  reader.readRequiredString("transaction path");
  const data = reader.readBuffer();
  if (data === null) throw new WireError("bad-value", "Cannot decode reconfig: it has no text");
  return data.toString("utf8");
}
