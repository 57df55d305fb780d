/** The records that several Kerberos messages share (RFC 4120 §5.2, §5.5.1). */
import { randomInt } from "node:crypto";
import { DerValue } from "./der-reader.ts";
import * as der from "./der-writer.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Key } from "./key.ts";
import type { Principal } from "./principal.ts";

/** The encoded version of the protocol. */
export const VERSION = der.integer(5);

/** Types of messages. RFC 4120 calls a login AS, a ticket request TGS, and a service request AP. */
export const Message = {
  ticket: 1,
  authenticator: 2,
  ticketPart: 3,
  loginRequest: 10,
  loginReply: 11,
  ticketRequest: 12,
  ticketReply: 13,
  serviceRequest: 14,
  serviceReply: 15,
  loginReplyPart: 25,
  ticketReplyPart: 26,
  serviceReplyPart: 27,
  error: 30,
} as const;

/** A ticket as its owner keeps it. */
export interface Ticket {
  readonly client: Principal;
  readonly service: Principal;
  /** The message that only the service can open. */
  readonly encoded: Buffer;
  readonly sessionKey: Key;
  readonly endMs: number;
}

/** The proof that the sender of a ticket has its session key now. */
export interface Authenticator {
  readonly usage: number;
  readonly checksum: Buffer;
  readonly nowMs: number;
  readonly microseconds: number;
  /** Asks the service to prove its identity, and proposes how to protect later messages. */
  readonly mutual?: { readonly key: Key; readonly sequence: number };
}

const MUTUAL_REQUIRED = 0x2000_0000;
const PLAIN_NAME = 1;
const SERVICE_NAME = 2;

/** Reads the realm in field `number` of a record, and the name in the next field. */
export function readPrincipal(record: DerValue, number: number): Principal {
  const name = record.field(number + 1);
  const parts = name.field(1).items();
  return { parts: parts.map((part) => part.text()), realm: record.field(number).text() };
}

export function writeName({ parts }: Principal): Buffer {
  const type = parts[0] === "krbtgt" ? SERVICE_NAME : PLAIN_NAME;
  return der.record({ 0: der.integer(type), 1: der.list(parts.map(der.text)) });
}

/** Writes bytes with a number for their type: the form of keys and checksums. */
export function writeTyped(type: number, bytes: Buffer): Buffer {
  return der.record({ 0: der.integer(type), 1: der.bytes(bytes) });
}

export function readKey(record: DerValue): Key {
  return new Key(record.field(0).integer(), record.field(1).bytes());
}

export function writeKey(key: Key): Buffer {
  return writeTyped(key.type, key.export());
}

/** Writes an encrypted record. */
export function seal(key: Key, usage: number, plain: Buffer): Buffer {
  return der.record({ 0: der.integer(key.type), 2: der.bytes(key.encrypt(usage, plain)) });
}

/**
 * Opens an encrypted record with the first of `keys` that fits. The key version in the record is
 * not trusted to find it, because tools for Active Directory write arbitrary versions to keytabs.
 *
 * @param failure - the reason to report if no key fits.
 */
export function unseal(
  record: DerValue,
  keys: readonly Key[],
  usage: number,
  failure: string,
): DerValue {
  const type = record.field(0).integer();
  const cipher = record.field(2).bytes();
  for (const key of keys) {
    const plain = key.type === type ? key.decrypt(usage, cipher) : null;
    if (plain !== null) return new DerValue(plain);
  }
  const version = record.optional(1)?.integer();
  const versionText = version === undefined ? "" : `, key version ${version}`;
  throw new KerberosError(`${failure} (encryption type ${type}${versionText})`);
}

/** Writes the message that presents a ticket to its service. */
export function writeServiceRequest(ticket: Ticket, authenticator: Authenticator): Buffer {
  const { usage, checksum, nowMs, microseconds, mutual } = authenticator;
  const plain = der.message(Message.authenticator, {
    0: VERSION,
    1: der.text(ticket.client.realm),
    2: writeName(ticket.client),
    3: checksum,
    4: der.integer(microseconds),
    5: der.time(nowMs),
    6: mutual === undefined ? null : writeKey(mutual.key),
    7: mutual === undefined ? null : der.integer(mutual.sequence),
  });
  return der.message(Message.serviceRequest, {
    0: VERSION,
    1: der.integer(Message.serviceRequest),
    2: der.flags(mutual === undefined ? 0 : MUTUAL_REQUIRED),
    3: ticket.encoded,
    4: seal(ticket.sessionKey, usage, plain),
  });
}

/** Returns the microseconds for a timestamp. Services take two equal timestamps for a replay. */
export function randomMicroseconds(): number {
  return randomInt(1_000_000);
}

/** Returns a nonce or a first sequence number. Some implementations read these with a sign. */
export function randomNumber(): number {
  return randomInt(1, 2 ** 30);
}
