/** The client's SASL options, and how each mechanism prepares the login to one server. */
import { randomBytes } from "node:crypto";
import { DigestMd5Initiator, type SaslInitiator } from "../../auth/index.ts";
import type { KerberosCredentials, Ticket, TicketSource } from "../../auth/kerberos/index.ts";
import type { Clock } from "../../base/index.ts";
import { systemTimers } from "../../system/index.ts";
import { ZkError } from "../zk-error.ts";

/** A login with a user and a password from the servers' JAAS file. */
export interface DigestLogin {
  readonly mechanism: "digest-md5";
  readonly user: string;
  readonly password: string;
}

/** A login with Kerberos. Without further options, it uses the tickets of `kinit`. */
export interface KerberosLogin extends KerberosCredentials {
  readonly mechanism: "kerberos";
  /**
   * The servers' principal, with or without a realm. `_HOST` stands for each server's host as the
   * connection string has it, in lower case. The DNS is not asked for another name.
   *
   * @default "zookeeper/_HOST"
   */
  readonly service?: string | undefined;
}

/** How a client logs in by SASL. */
export type SaslOptions = DigestLogin | KerberosLogin;

/** A login that is ready to begin. */
export interface PreparedLogin {
  readonly initiator: SaslInitiator;
  /** What it presents, for messages. It holds no secret. */
  readonly description: string;
  /** Reports that it failed. Returns whether the next login will have newer credentials. */
  refused(): boolean;
}

/** Prepares a login to a host. @throws SaslError */
export type Mechanism = (host: string) => Promise<PreparedLogin>;

/**
 * @param signal - aborts when the client has ended.
 * @throws ZkError `badArguments` for invalid options.
 */
export function mechanismOf(options: SaslOptions, clock: Clock, signal: AbortSignal): Mechanism {
  const name: string = options.mechanism;
  if (options.mechanism === "digest-md5") return digestMechanism(options);
  if (options.mechanism === "kerberos") return kerberosMechanism(options, clock, signal);
  throw invalid(`the mechanism 'digest-md5' or 'kerberos', found '${name}'`);
}

function digestMechanism({ user, password }: DigestLogin): Mechanism {
  if (typeof user !== "string" || user === "" || typeof password !== "string") {
    throw invalid("a user and a password");
  }
  return async () => ({
    initiator: new DigestMd5Initiator(user, password, randomBytes(30).toString("base64")),
    description: `the password of '${user}'`,
    refused: () => false,
  });
}

function kerberosMechanism(options: KerberosLogin, clock: Clock, signal: AbortSignal): Mechanism {
  if (options.keytab !== undefined && options.ticketCache !== undefined) {
    throw invalid("either a keytab or a ticket cache, found both");
  }
  const used = new WeakSet<Ticket>();
  let tickets: TicketSource | undefined;
  return async (host) => {
    const { GssapiInitiator, TicketSource, formatPrincipal } =
      await import("../../auth/kerberos/index.ts");
    tickets ??= new TicketSource(options, () => clock.wallMs(), signal);
    const service = serviceAt(host, options);
    const ticket = await tickets.ticketFor(service);
    const isOld = used.has(ticket);
    used.add(ticket);
    const owner = formatPrincipal(ticket.client);
    const target = formatPrincipal(ticket.service);
    return {
      initiator: new GssapiInitiator(ticket, clock.wallMs()),
      description: `the ticket of ${owner} for ${target}`,
      // The server's key may have changed since an old ticket was issued.
      refused: () => {
        tickets?.forget(service);
        return isOld;
      },
    };
  };
}

/** Returns a token for the header `Authorization: Negotiate` to a host. @throws SaslError */
export type Negotiator = (host: string) => Promise<Buffer>;

export function negotiatorOf(options: KerberosLogin): Negotiator {
  const wallMs = (): number => systemTimers.wallMs();
  let tickets: TicketSource | undefined;
  return async (host) => {
    const { TicketSource, writeNegotiation } = await import("../../auth/kerberos/index.ts");
    tickets ??= new TicketSource(options, wallMs, new AbortController().signal);
    return writeNegotiation(await tickets.ticketFor(serviceAt(host, options)), wallMs());
  };
}

function serviceAt(host: string, { service = "zookeeper/_HOST" }: KerberosLogin): string {
  return service.replace("_HOST", host.toLowerCase());
}

function invalid(expected: string): ZkError {
  return ZkError.because("badArguments", "use the option sasl", { reason: `expected ${expected}` });
}
