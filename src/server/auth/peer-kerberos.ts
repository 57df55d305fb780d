/**
 * Kerberos between servers. A KDC gives tickets to every principal that it knows, so a ticket alone
 * admits nobody. Its owner must be `service/host@REALM`, with this server's service and realm.
 */
import type { SaslAcceptor, SaslInitiator } from "../../auth/index.ts";
import {
  GssapiInitiator,
  KerberosError,
  Keytab,
  Krb5Conf,
  TicketSource,
  findKdcs,
  formatPrincipal,
  type Principal,
} from "../../auth/kerberos/index.ts";
import { isWildcard, type Clock } from "../../base/index.ts";
import type { KerberosSettings, QuorumKerberos } from "../../config/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { KerberosLogins, toConfigError, logIgnored } from "./kerberos-logins.ts";
import type { PeerMechanism } from "./peer-mechanism.ts";

export class PeerKerberos implements PeerMechanism {
  readonly #service: string;
  readonly #learner: KerberosSettings;
  readonly #own: Principal;
  readonly #conf: Krb5Conf;
  readonly #clock: Clock;
  readonly #logins: KerberosLogins;
  readonly #tickets: TicketSource;
  /** The names of this server, with a placeholder for the host. */
  readonly #patterns = new Set<string>();
  readonly #stopping = new AbortController();

  /** @throws ConfigError when a keytab or the Kerberos configuration cannot be used. */
  constructor({ learner, server, service }: QuorumKerberos, clock: Clock, log: RateLimitedLog) {
    this.#service = service;
    this.#clock = clock;
    this.#logins = new KerberosLogins(server, clock, log, service.split("/")[0]);
    const { own, conf } = checkLearner(learner);
    this.#learner = learner;
    this.#own = own;
    this.#conf = conf;
    logIgnored(conf.ignoredLines("client"), log);
    this.#patterns.add(patternOf(own));
    if (server.principal !== null) {
      this.#patterns.add(patternOf(new Keytab(server.keytab).keysOf(server.principal).principal));
    }
    const credentials = {
      keytab: learner.keytab,
      principal: formatPrincipal(own),
      configFile: learner.configFile ?? undefined,
    };
    this.#tickets = new TicketSource(credentials, () => clock.wallMs(), this.#stopping.signal);
  }

  async initiate(host: string): Promise<SaslInitiator> {
    const ticket = await this.#tickets.ticketFor(this.#serviceAt(host));
    return new GssapiInitiator(ticket, this.#clock.wallMs());
  }

  accept(admit: (host: string) => void): SaslAcceptor {
    return this.#logins.begin((client) => {
      const name = formatPrincipal(client);
      if (client.parts.length !== 2 || !this.#patterns.has(patternOf(client))) {
        throw new KerberosError(`expected ${[...this.#patterns].join(" or ")}, found ${name}`);
      }
      admit(client.parts[1]!.toLowerCase());
      return name;
    });
  }

  async check(hosts: readonly string[]): Promise<string[]> {
    const warnings = [...this.#logins.warnings, ...this.#conf.ignoredLines("client")];
    const named = hosts.filter((host) => !isWildcard(host)).map((host) => host.toLowerCase());
    if (named.length > 0 && !named.includes(this.#own.parts[1]!.toLowerCase())) {
      const expected = `expected a principal for ${named.join(" or ")}, as in this server's line`;
      warnings.push(`members refuse the login as ${formatPrincipal(this.#own)}: ${expected}`);
    }
    try {
      await findKdcs(this.#conf, this.#own.realm, { signal: this.#stopping.signal });
    } catch (error) {
      if (error instanceof KerberosError && error.isTemporary) warnings.push(error.message);
      else throw toConfigError(this.#learner, error);
    }
    return warnings;
  }

  refused(host: string): void {
    this.#tickets.forget(this.#serviceAt(host));
  }

  stop(): void {
    this.#stopping.abort();
  }

  #serviceAt(host: string): string {
    return this.#service.replace("_HOST", () => host.toLowerCase());
  }
}

function patternOf({ parts: [service = ""], realm }: Principal): string {
  return formatPrincipal({ parts: [service, "<host>"], realm });
}

/** Returns the principal that this server logs in as. @throws ConfigError if it cannot log in. */
function checkLearner(settings: KerberosSettings): { own: Principal; conf: Krb5Conf } {
  try {
    // A keytab may hold other services, which must not be mistaken for the quorum service.
    const { principal } = new Keytab(settings.keytab).keysOf(settings.principal ?? "*");
    if (principal.parts.length !== 2) {
      throw new KerberosError(`${formatPrincipal(principal)} is not service/host@REALM`);
    }
    const conf = new Krb5Conf(settings.configFile);
    conf.requestRules();
    if (conf.findsKdcsInDns || conf.kdcsOf(principal.realm).length > 0) {
      return { own: principal, conf };
    }
    const reason = `'${conf.name}' names no KDC for the realm ${principal.realm}`;
    throw new KerberosError([reason, ...conf.ignoredLines("client")].join("; "));
  } catch (error) {
    throw toConfigError(settings, error);
  }
}
