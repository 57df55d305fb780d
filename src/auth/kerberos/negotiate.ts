/**
 * Kerberos in one HTTP request: the token of `Authorization: Negotiate` (RFC 4559). It is a ticket
 * with its authenticator, bare or inside the first message of SPNEGO (RFC 4178).
 */
import { DerValue } from "./der-reader.ts";
import { Tag } from "./der-writer.ts";
import { GssFlag, frame, readFlags, unframe, writeFlags } from "./gss-tokens.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Usage } from "./key.ts";
import type { Principal } from "./principal.ts";
import { randomMicroseconds, writeServiceRequest, type Ticket } from "./records.ts";
import { verifyRequest, type Service } from "./verify-request.ts";

const SPNEGO = Buffer.from("06062b0601050502", "hex");

/** The flags of a client that begins a SASL exchange with mutual authentication. */
const SASL_EXCHANGE_FLAGS = GssFlag.mutual | GssFlag.sequence;

/** @param nowMs - milliseconds since 1970 UTC. */
export function writeNegotiation(ticket: Ticket, nowMs: number): Buffer {
  const request = writeServiceRequest(ticket, {
    usage: Usage.authenticator,
    checksum: writeFlags(GssFlag.integrity),
    nowMs,
    microseconds: randomMicroseconds(),
  });
  return frame("request", request);
}

/**
 * Returns the sender of a token. The beginning of a SASL exchange is refused: only its later steps
 * keep a recording from being repeated at another server.
 *
 * @throws KerberosError with the reason for a refusal.
 */
export function verifyNegotiation(token: Buffer, service: Service): Principal {
  const { client, authenticator } = verifyRequest(unframe("request", unwrapped(token)), service);
  if ((readFlags(authenticator.field(3)) & SASL_EXCHANGE_FLAGS) !== SASL_EXCHANGE_FLAGS)
    return client;
  throw new KerberosError("expected a token for one request, found the start of a SASL exchange");
}

function unwrapped(token: Buffer): Buffer {
  const body = token[0] === Tag.application ? new DerValue(token).body(Tag.application) : token;
  if (!body.subarray(0, SPNEGO.length).equals(SPNEGO)) return token;
  const first = new DerValue(body.subarray(SPNEGO.length)).body(Tag.field);
  return new DerValue(first).field(2).bytes();
}
