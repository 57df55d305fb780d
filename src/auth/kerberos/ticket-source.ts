/**
 * Gets the tickets of one client, from a keytab or from the cache of `kinit`. A ticket is kept
 * until shortly before its end, so most logins need no KDC. Nothing runs in the background. The
 * files are read again for each new ticket, so new keys and a new `kinit` take effect.
 */
import type { KerberosCredentials } from "./credentials.ts";
import { readNamedFile } from "./file-reader.ts";
import { findKdcs } from "./find-kdcs.ts";
import { askKdcs } from "./kdc-network.ts";
import { logIn, requestTicket, type Kdc } from "./kdc-requests.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Keytab } from "./keytab.ts";
import { Krb5Conf } from "./krb5-conf.ts";
import { formatPrincipal, grantingService, isSamePrincipal, parsePrincipal } from "./principal.ts";
import type { Ticket } from "./records.ts";
import { findGrantingTicket } from "./ticket-cache.ts";

/** The KDCs by realm, so that the requests for one ticket ask the DNS only once. */
type KnownKdcs = Map<string, readonly string[]>;

/** A ticket with less time left is replaced. */
const MARGIN_MS = 60_000;

export class TicketSource {
  readonly #credentials: KerberosCredentials;
  readonly #wallMs: () => number;
  readonly #signal: AbortSignal;
  readonly #tickets = new Map<string, Ticket>();
  readonly #pending = new Map<string, Promise<Ticket>>();

  /** @param signal - ends all requests to KDCs. */
  constructor(credentials: KerberosCredentials, wallMs: () => number, signal: AbortSignal) {
    this.#credentials = credentials;
    this.#wallMs = wallMs;
    this.#signal = signal;
  }

  /**
   * Returns a ticket for `name/host[@REALM]`. Without a realm, the service is in the realm that the
   * configuration gives to the host, or else in the client's.
   *
   * @throws KerberosError, a temporary one when no KDC answers.
   */
  async ticketFor(service: string): Promise<Ticket> {
    const kept = this.#tickets.get(service);
    if (kept !== undefined && kept.endMs - MARGIN_MS > this.#wallMs()) return kept;
    const pending = this.#pending.get(service) ?? this.#fetch(service);
    this.#pending.set(service, pending);
    try {
      const ticket = await pending;
      this.#tickets.set(service, ticket);
      return ticket;
    } finally {
      this.#pending.delete(service);
    }
  }

  /** Drops a ticket that its service has refused. */
  forget(service: string): void {
    this.#tickets.delete(service);
  }

  async #fetch(name: string): Promise<Ticket> {
    const conf = new Krb5Conf(this.#credentials.configFile ?? null);
    try {
      return await this.#request(conf, name);
    } catch (cause) {
      // A client has no startup phase in which to warn, and an ignored line may be the cause.
      const lines = conf.ignoredLines("client");
      if (!(cause instanceof KerberosError) || lines.length === 0) throw cause;
      const { message, isTemporary } = cause;
      throw new KerberosError([message, ...lines].join("; "), { cause, isTemporary });
    }
  }

  async #request(conf: Krb5Conf, name: string): Promise<Ticket> {
    const known: KnownKdcs = new Map();
    const own = await this.#grantingTicket(conf, known);
    const home = own.client.realm;
    const kdc = this.#kdc(conf, home, known);
    const [, host = ""] = parsePrincipal(name, home).parts;
    const service = parsePrincipal(name, conf.realmOf(host) ?? home);
    if (service.realm === home) return requestTicket(kdc, own, service);
    const foreign = await requestTicket(kdc, own, grantingService(service.realm, home));
    return requestTicket(kdc, foreign, service);
  }

  async #grantingTicket(conf: Krb5Conf, known: KnownKdcs): Promise<Ticket> {
    const { keytab, principal, ticketCache } = this.#credentials;
    if (keytab !== undefined) {
      const keys = new Keytab(keytab).keysOf(principal ?? null);
      return logIn(this.#kdc(conf, keys.principal.realm, known), keys);
    }
    const file = ticketCache ?? conf.ticketCacheOf(process.getuid?.() ?? 0);
    const ticket = findGrantingTicket(readNamedFile("ticket cache", file), file, this.#wallMs());
    const { client } = ticket;
    if (principal === undefined) return ticket;
    if (isSamePrincipal(client, parsePrincipal(principal, client.realm))) return ticket;
    const found = formatPrincipal(client);
    throw new KerberosError(`expected tickets of ${principal} in '${file}', found ${found}`);
  }

  #kdc(conf: Krb5Conf, home: string, known: KnownKdcs): Kdc {
    const { kdcs: given, nameServers } = this.#credentials;
    const signal = this.#signal;
    if (given !== undefined && given.length > 0) known.set(home, given);
    return {
      wallMs: this.#wallMs,
      rules: conf.requestRules(),
      ask: async (realm, request) => {
        const kdcs = known.get(realm) ?? (await findKdcs(conf, realm, { nameServers, signal }));
        known.set(realm, kdcs);
        return askKdcs(kdcs, request, signal);
      },
    };
  }
}
