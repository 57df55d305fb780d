/**
 * The question with which a server checks an id at the member's election port, and its answer. The
 * question begins like a greeting with an invalid address length, so that ZooKeeper and Ensemble
 * 0.6 close the connection, and do nothing else.
 */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { GREETING_VERSION, decodeElectionGreeting } from "./notification.ts";
import { encodeElectionGreeting, type ElectionGreeting } from "./notification.ts";
import { WireError } from "./wire-error.ts";

export interface IdAnswer {
  readonly sid: bigint;
  /** The SHA-256 of the token that the sender presents to the receiver. */
  readonly digest: Buffer;
}

export type IdQuestion = IdAnswer & ElectionGreeting;

/** In place of a server's id. Its lower half is "ENSM". */
const MARK = -0x7fffffffbab1acb3n;
const DIGEST_BYTES = 32;
const ANSWER_BYTES = 16 + DIGEST_BYTES;

function longs(...values: bigint[]): Buffer {
  const writer = new JuteWriter(16);
  for (const value of values) writer.writeLong(value);
  return writer.takeCopy();
}

/** An older server waits for more after `start`, and closes the connection after `end`. */
export const INVALID_GREETING = {
  start: longs(GREETING_VERSION, MARK),
  end: Buffer.from("ffffffff", "hex"),
} as const;

const HEAD = Buffer.concat([INVALID_GREETING.start, INVALID_GREETING.end]);

export function encodeIdQuestion(question: IdQuestion): Buffer {
  return Buffer.concat([HEAD, question.digest, encodeElectionGreeting(question)]);
}

/** Whether the first bytes of a connection to the election port are those of a question. */
export function isIdQuestion(bytes: Buffer): boolean {
  return HEAD.equals(bytes.subarray(0, HEAD.length));
}

/** Returns null if more bytes are needed. @throws WireError */
export function decodeIdQuestion(bytes: Buffer): IdQuestion | null {
  const digestEnd = HEAD.length + DIGEST_BYTES;
  const decoded = decodeElectionGreeting(bytes.subarray(digestEnd));
  return decoded && { ...decoded.greeting, digest: bytes.subarray(HEAD.length, digestEnd) };
}

export function encodeIdAnswer({ sid, digest }: IdAnswer): Buffer {
  return Buffer.concat([longs(MARK, sid), digest]);
}

/** Returns null if more bytes are needed. @throws WireError */
export function decodeIdAnswer(bytes: Buffer): IdAnswer | null {
  if (bytes.length < ANSWER_BYTES) return null;
  const reader = new JuteReader(bytes);
  if (reader.readLong() !== MARK) throw new WireError("bad-value", "Cannot decode the answer");
  return { sid: reader.readLong(), digest: bytes.subarray(16, ANSWER_BYTES) };
}
