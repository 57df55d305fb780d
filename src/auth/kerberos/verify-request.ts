/**
 * Checks a ticket and its authenticator, as a service must (RFC 4120 §3.2.3). This needs keys and a
 * clock, but no KDC and no DNS.
 */
import { hash } from "node:crypto";
import type { DerValue } from "./der-reader.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Usage, refuseRc4, type Key } from "./key.ts";
import type { KeytabEntry } from "./keytab.ts";
import { DEFAULT_RULES, type ServiceRules } from "./krb5-conf.ts";
import { formatPrincipal, isSamePrincipal, isSameService, type Principal } from "./principal.ts";
import { Message, readKey, readPrincipal, unseal } from "./records.ts";
import type { ReplayCache } from "./replay-cache.ts";

/** What all logins to one service share. */
export interface Service {
  /** Returns the present keys of all names that a ticket may be for. */
  readonly keys: () => readonly KeytabEntry[];
  readonly replays: ReplayCache;
  readonly rules?: ServiceRules;
  /** Returns milliseconds since 1970 UTC. */
  readonly wallMs: () => number;
}

/** A request that has passed all checks. */
export interface VerifiedRequest {
  readonly client: Principal;
  readonly sessionKey: Key;
  readonly authenticator: DerValue;
}

const TicketFlag = { invalid: 0x0100_0000, pathChecked: 0x0008_0000, anonymous: 0x8000 } as const;

/** Longest part of an unverified name that a message repeats. */
const SHOWN_NAME_MAX = 300;

/** @throws KerberosError with the reason for a refusal. */
export function verifyRequest(message: DerValue, service: Service): VerifiedRequest {
  const request = message.message(Message.serviceRequest);
  const ticket = openTicket(request.field(3).message(Message.ticket), service.keys());
  const client = readPrincipal(ticket, 2);
  const name = formatPrincipal(client);
  const nowMs = service.wallMs();
  const { skewMs, sessionKeys } = service.rules ?? DEFAULT_RULES;
  const problem = problemOf(ticket, nowMs, skewMs);
  if (problem !== null) throw new KerberosError(`the ticket of ${name} ${problem}`);

  const sessionKey = readKey(ticket.field(1));
  // As in Java, the rule is about this key, and not about the one that encrypts the ticket.
  if (!sessionKeys.types.includes(sessionKey.type)) {
    const rule = `which ${sessionKeys.source} does not permit`;
    throw new KerberosError(
      `the ticket of ${name} has encryption type ${sessionKey.type}, ${rule}`,
    );
  }
  const sealed = request.field(4);
  const mismatch = `the authenticator does not belong to the ticket of ${name}`;
  const opened = unseal(sealed, [sessionKey], Usage.authenticator, mismatch);
  const authenticator = opened.message(Message.authenticator);
  if (!isSamePrincipal(readPrincipal(authenticator, 1), client)) throw new KerberosError(mismatch);

  const sentMs = authenticator.field(5).time();
  if (Math.abs(sentMs - nowMs) > skewMs) {
    const seconds = Math.ceil(Math.abs(sentMs - nowMs) / 1000);
    const skew = `${seconds} s ${sentMs > nowMs ? "ahead" : "behind"}`;
    const limit = `expected at most ${skewMs / 1000} s`;
    throw new KerberosError(`the clock of ${name} is ${skew}: ${limit}`);
  }
  // Only the encrypted bytes identify a request: anybody can change those around them.
  const id = hash("sha256", sealed.field(2).bytes(), "base64");
  if (!service.replays.admit({ id, client: name, sentMs }, nowMs, skewMs)) {
    throw new KerberosError(`the request of ${name} is a replay`);
  }
  return { client, sessionKey, authenticator };
}

function openTicket(ticket: DerValue, entries: readonly KeytabEntry[]): DerValue {
  const service = readPrincipal(ticket, 1);
  const name = formatPrincipal(service).slice(0, SHOWN_NAME_MAX);
  const own = entries.filter(({ principal }) => isSameService(principal, service));
  if (own.length === 0) {
    const names = new Set(entries.map(({ principal }) => formatPrincipal(principal)));
    throw new KerberosError(`expected a ticket for ${[...names].join(" or ")}, found ${name}`);
  }
  refuseRc4(ticket.field(3).field(0).integer(), `the ticket for ${name}`);
  const keys = own.map(({ key }) => key).reverse();
  const failure = `no AES key in the keytab decrypts the ticket for ${name}`;
  return unseal(ticket.field(3), keys, Usage.ticket, failure).message(Message.ticketPart);
}

/** Returns why a genuine ticket cannot be used, or null. */
function problemOf(ticket: DerValue, nowMs: number, skewMs: number): string | null {
  const flags = ticket.field(0).flags();
  if ((flags & TicketFlag.invalid) !== 0) return "is marked as invalid";
  if ((flags & TicketFlag.anonymous) !== 0) return "is anonymous";
  const hasPath = ticket.field(4).field(1).bytes().length > 0;
  if (hasPath && (flags & TicketFlag.pathChecked) === 0) {
    return "came through realms that the KDC has not checked";
  }
  const startMs = (ticket.optional(6) ?? ticket.field(5)).time();
  const endMs = ticket.field(7).time();
  if (startMs > nowMs + skewMs) return `is not valid until ${new Date(startMs).toISOString()}`;
  if (endMs < nowMs - skewMs) return `expired at ${new Date(endMs).toISOString()}`;
  return null;
}
