/** The client protocol's extension for exactly-once writes (docs/internals/protocol.md). */
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";

/** As the password for a new session, it requests a keyed session. Other servers ignore it. */
export const KEY_REQUEST = Buffer.from("ensemble-once-v1");

/** Fetches the result of the write with the request's xid. The reply's body is that reply. */
export const RESULT_OP = 2002;

/** A keyed session's id has the server's id, three bits with this mark, and its key's hash. */
export const KEYED_MARK = 0b011;
export const KEY_HASH_BITS = 53n;

/** The values of `RecoveryResponse.lastXid` that are not xids. */
export const LastXid = { none: 0, unknown: -1 } as const;

/** As `afterZxid`: the client needs no results, so the server need not catch up first. */
export const NOTHING_IN_DOUBT = -1n;

/** "ONCE" */
const MAGIC = 0x4f4e4345;

/** Follows the ConnectRequest that resumes a keyed session. */
export interface RecoveryRequest {
  readonly key: Buffer;
  /** No unanswered write has this zxid or a lower one. */
  readonly afterZxid: bigint;
}

/** Follows the ConnectResponse for the owner of a keyed session. */
export interface RecoveryResponse {
  readonly key: Buffer;
  /** The ensemble's history id; null if the writes on this connection cannot be recovered. */
  readonly history: string | null;
  readonly zxid: bigint;
  /** The session's last logged write after `afterZxid`. No later one can still take effect. */
  readonly lastXid: number;
}

export function isKeyedSession(sessionId: bigint): boolean {
  return Number(BigInt.asUintN(3, sessionId >> KEY_HASH_BITS)) === KEYED_MARK;
}

export function readRecoveryRequest(reader: JuteReader): RecoveryRequest | undefined {
  const key = readKey(reader);
  return key && { key, afterZxid: reader.readLong() };
}

export function writeRecoveryRequest(writer: JuteWriter, request: RecoveryRequest): void {
  writer.writeInt(MAGIC);
  writer.writeBuffer(request.key);
  writer.writeLong(request.afterZxid);
}

export function readRecoveryResponse(reader: JuteReader): RecoveryResponse | undefined {
  const key = readKey(reader);
  if (key === undefined) return undefined;
  return { key, history: reader.readString(), zxid: reader.readLong(), lastXid: reader.readInt() };
}

export function writeRecoveryResponse(writer: JuteWriter, response: RecoveryResponse): void {
  writer.writeInt(MAGIC);
  writer.writeBuffer(response.key);
  writer.writeString(response.history);
  writer.writeLong(response.zxid);
  writer.writeInt(response.lastXid);
}

function readKey(reader: JuteReader): Buffer | undefined {
  if (reader.remaining < 4 || reader.readInt() !== MAGIC) return undefined;
  return Buffer.from(reader.readBuffer() ?? []);
}
