/**
 * The two KDC exchanges (RFC 4120 §3.1, §3.3). A login (AS) returns a ticket-granting ticket, with
 * which the client requests service tickets (TGS).
 */
import { DerValue } from "./der-reader.ts";
import * as der from "./der-writer.ts";
import { errorCodeOf } from "./kdc-network.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Usage, type Key } from "./key.ts";
import type { LoginKeys } from "./keytab.ts";
import type { RequestRules } from "./krb5-conf.ts";
import { formatPrincipal, grantingService, isSameService, type Principal } from "./principal.ts";
import {
  Message,
  VERSION,
  randomMicroseconds,
  randomNumber,
  readKey,
  readPrincipal,
  seal,
  unseal,
  writeName,
  writeServiceRequest,
  writeTyped,
  type Ticket,
} from "./records.ts";

/** The KDC transport and the clock. */
export interface Kdc {
  readonly ask: (realm: string, request: Buffer) => Promise<DerValue>;
  readonly wallMs: () => number;
  readonly rules: RequestRules;
}

/** What a request asks for. Its answer must repeat the service and the nonce. */
interface KdcRequest {
  readonly kind: "login" | "ticket";
  readonly client: Principal;
  readonly service: Principal;
  readonly nonce: number;
  /** The answer is encrypted with one of these. */
  readonly keys: readonly Key[];
}

const PREAUTH_REQUIRED = 25;
/** Types of pre-authentication data (§7.5.2). */
const PreauthType = { ticket: 1, timestamp: 2, keyTypes: 19 } as const;
const WRONG_KEY = "the key in the keytab is wrong or outdated";

/** The usual refusals, by their codes (§7.5.9). */
const KDC_ERRORS: ReadonlyMap<number, string> = new Map([
  [1, "the client's account has expired"],
  [6, "client not found in Kerberos database"],
  [7, "server not found in Kerberos database"],
  [12, "its policy forbids it"],
  [14, "the client or service has no key of a requested AES type"],
  [18, "the client's account is locked"],
  [23, "the client's password has expired"],
  [24, WRONG_KEY],
  [PREAUTH_REQUIRED, "no key in the keytab supports the required pre-authentication"],
  [31, "it cannot decrypt the request"],
  [32, "the ticket-granting ticket has expired"],
  [37, "clock skew too great"],
  [68, "wrong realm"],
]);

/** Gets a TGT. @throws KerberosError */
export async function logIn(
  kdc: Kdc,
  { principal: client, keys: all }: LoginKeys,
): Promise<Ticket> {
  const { types, source } = kdc.rules.login;
  const keys = all.filter(({ type }) => types.includes(type));
  if (keys.length === 0) {
    throw new KerberosError(
      `the keytab has no key for ${formatPrincipal(client)} that ${source} allows`,
    );
  }
  const service = grantingService(client.realm);
  const order: KdcRequest = { kind: "login", client, service, nonce: randomNumber(), keys };
  const body = writeBody(order, kdc);
  const first = await kdc.ask(client.realm, writeRequest(order, body, null));
  const key = errorCodeOf(first) === PREAUTH_REQUIRED ? chooseKey(first, keys) : undefined;
  if (key === undefined) return readAnswer(first, order);
  const now = der.record({ 0: der.time(kdc.wallMs()), 1: der.integer(randomMicroseconds()) });
  const proof = writePreauth(PreauthType.timestamp, seal(key, Usage.timestamp, now));
  return readAnswer(await kdc.ask(client.realm, writeRequest(order, body, proof)), order);
}

/** Gets a ticket for a service, with a TGT for its realm. @throws KerberosError */
export async function requestTicket(
  kdc: Kdc,
  granting: Ticket,
  service: Principal,
): Promise<Ticket> {
  const { client, sessionKey: key } = granting;
  const order: KdcRequest = { kind: "ticket", client, service, nonce: randomNumber(), keys: [key] };
  const body = writeBody(order, kdc);
  const presented = writeServiceRequest(granting, {
    usage: Usage.ticketRequestAuthenticator,
    checksum: writeTyped(key.checksumType, key.checksum(Usage.ticketRequestChecksum, body)),
    nowMs: kdc.wallMs(),
    microseconds: randomMicroseconds(),
  });
  const request = writeRequest(order, body, writePreauth(PreauthType.ticket, presented));
  return readAnswer(await kdc.ask(service.realm, request), order);
}

function writeBody(
  { kind, client, service, nonce, keys }: KdcRequest,
  { wallMs, rules }: Kdc,
): Buffer {
  // The KDC encrypts its answer to a login with the first type that it has a key of.
  const preferred = kind === "login" ? keys.map(({ type }) => type) : [];
  return der.record({
    0: der.flags(0),
    1: kind === "login" ? writeName(client) : null,
    2: der.text(service.realm),
    3: writeName(service),
    5: der.time(wallMs() + rules.lifetimeMs),
    7: der.integer(nonce),
    8: der.list([...new Set([...preferred, ...rules[kind].types])].map(der.integer)),
  });
}

function writePreauth(type: number, value: Buffer): Buffer {
  return der.list([der.record({ 1: der.integer(type), 2: der.bytes(value) })]);
}

function writeRequest({ kind }: KdcRequest, body: Buffer, proof: Buffer | null): Buffer {
  const type = Message[`${kind}Request`];
  return der.message(type, { 1: VERSION, 2: der.integer(type), 3: proof, 4: body });
}

/** Returns a key of a type that the KDC lists in its pre-authentication request. */
function chooseKey(demand: DerValue, keys: readonly Key[]): Key | undefined {
  const data = demand.message(Message.error).optional(12);
  const hints = data === null ? [] : new DerValue(data.bytes()).items();
  const hint = hints.find((one) => one.field(1).integer() === PreauthType.keyTypes);
  if (hint === undefined) return keys[0];
  const types = new DerValue(hint.field(2).bytes()).items().map((one) => one.field(0).integer());
  return keys.find(({ type }) => types.includes(type));
}

function readAnswer(answer: DerValue, { kind, client, service, nonce, keys }: KdcRequest): Ticket {
  const what = kind === "login" ? "the login" : `a ticket for ${formatPrincipal(service)}`;
  const subject = `${what} as ${formatPrincipal(client)}`;
  const code = errorCodeOf(answer);
  if (code !== null) {
    const reason = KDC_ERRORS.get(code) ?? "see the KDC log";
    throw new KerberosError(`the KDC rejected ${subject}: ${reason} (error ${code})`);
  }
  const reply = answer.message(Message[`${kind}Reply`]);
  const hint = kind === "login" ? `: ${WRONG_KEY}` : "";
  const failure = `the KDC response for ${subject} cannot be decrypted${hint}`;
  const opened = unseal(reply.field(6), keys, Usage[`${kind}Reply`], failure);
  // MIT's KDC marks both kinds of answer as the second kind (§5.4.2).
  const { loginReplyPart, ticketReplyPart } = Message;
  const part = opened.message(opened.isMessage(loginReplyPart) ? loginReplyPart : ticketReplyPart);
  if (part.field(2).integer() !== nonce) {
    throw new KerberosError(`the KDC response for ${subject} belongs to another request`);
  }
  const granted = readPrincipal(part, 9);
  if (!isSameService(granted, service)) {
    const expected = formatPrincipal(service);
    const found = formatPrincipal(granted);
    throw new KerberosError(`expected the KDC's ticket to be for ${expected}, found ${found}`);
  }
  return {
    client: readPrincipal(reply, 3),
    service,
    encoded: reply.field(5).encoded,
    sessionKey: readKey(part.field(0)),
    endMs: part.field(7).time(),
  };
}
