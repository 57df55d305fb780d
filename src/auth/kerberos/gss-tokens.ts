/** The tokens in which GSS-API carries Kerberos (RFC 4121): those of a login, and wrapped ones. */
import { timingSafeEqual } from "node:crypto";
import { DerValue } from "./der-reader.ts";
import * as der from "./der-writer.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Usage, type Key } from "./key.ts";
import { writeTyped } from "./records.ts";

/** How the tokens of a login begin: the identifier of Kerberos 5, and the kind of the token. */
const PREFIXES = {
  request: Buffer.from("06092a864886f7120102020100", "hex"),
  reply: Buffer.from("06092a864886f7120102020200", "hex"),
} as const;

/** What an initiator asks for (§4.1.1.1). */
export const GssFlag = { mutual: 2, sequence: 8, integrity: 32 } as const;

/** The SASL security layer "none" (RFC 4752 §3.3). ZooKeeper has no other. */
export const NO_LAYER = 1;

const CHECKSUM_TYPE = 0x8003;
const FLAGS_OFFSET = 20;
const HEADER_BYTES = 16;
const FROM_ACCEPTOR = 1;
const ACCEPTOR_KEY = 4;

export function frame(kind: keyof typeof PREFIXES, message: Buffer): Buffer {
  return der.value(der.Tag.application, PREFIXES[kind], message);
}

export function unframe(kind: keyof typeof PREFIXES, token: Buffer): DerValue {
  const prefix = PREFIXES[kind];
  const tag = der.Tag.application;
  const body = token[0] === tag ? new DerValue(token).body(tag) : null;
  if (body?.subarray(0, prefix.length).equals(prefix) !== true) {
    throw new KerberosError(`expected a Kerberos ${kind} (GSSAPI), found another message`);
  }
  return new DerValue(body.subarray(prefix.length));
}

/** Writes flags as the checksum of an authenticator, after 16 bytes of empty channel bindings. */
export function writeFlags(flags: number): Buffer {
  const bytes = Buffer.alloc(FLAGS_OFFSET + 4);
  bytes.writeUInt32LE(16);
  bytes.writeUInt32LE(flags, FLAGS_OFFSET);
  return writeTyped(CHECKSUM_TYPE, bytes);
}

export function readFlags(checksum: DerValue): number {
  const bytes = checksum.field(1).bytes();
  if (checksum.field(0).integer() !== CHECKSUM_TYPE || bytes.length < FLAGS_OFFSET + 4) {
    throw new KerberosError("expected GSS-API flags in the authenticator");
  }
  return bytes.readUInt32LE(FLAGS_OFFSET);
}

export type Side = "initiator" | "acceptor";

/** What both sides have agreed on. In a SASL login, each side wraps exactly one message. */
export interface Context {
  readonly key: Key;
  /** Whether the acceptor chose the key. */
  readonly isAcceptorKey: boolean;
  /** The sequence number of each side's message. */
  readonly sequences: Readonly<Record<Side, number>>;
}

/** Protects a message against changes, without encryption (§4.2.6.2). */
export function wrap(context: Context, sender: Side, message: Buffer): Buffer {
  const isAcceptor = sender === "acceptor";
  const flags = (isAcceptor ? FROM_ACCEPTOR : 0) | (context.isAcceptorKey ? ACCEPTOR_KEY : 0);
  const header = Buffer.concat([Buffer.of(0x05, 0x04, flags, 0xff)], HEADER_BYTES);
  header.writeUInt32BE(context.sequences[sender] >>> 0, 12);
  const usage = isAcceptor ? Usage.acceptorWrap : Usage.initiatorWrap;
  const checksum = context.key.checksum(usage, message, header);
  header.writeUInt16BE(checksum.length, 4);
  return Buffer.concat([header, message, checksum]);
}

/** Returns the message in a token. Wrapping it again must give the same token. */
export function unwrap(context: Context, sender: Side, token: Buffer): Buffer {
  if (token.length > HEADER_BYTES) {
    // A sender may rotate the bytes behind the header, as Windows does.
    const body = token.subarray(HEADER_BYTES);
    const turn = token.readUInt16BE(6) % body.length;
    const header = token.subarray(0, HEADER_BYTES);
    const straight = Buffer.concat([header, body.subarray(turn), body.subarray(0, turn)]);
    straight.writeUInt16BE(0, 6);
    const message = straight.subarray(HEADER_BYTES, -token.readUInt16BE(4));
    const expected = wrap(context, sender, message);
    if (expected.length === straight.length && timingSafeEqual(expected, straight)) return message;
  }
  throw new KerberosError("a wrapped message was changed, or belongs to another login");
}
