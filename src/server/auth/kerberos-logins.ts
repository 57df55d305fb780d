/**
 * Accepts Kerberos logins, and names the users of clients (ZooKeeper 3.9
 * `SaslServerCallbackHandler`). Only a server that is configured for Kerberos loads this file.
 */
import { devNull } from "node:os";
import type { SaslAcceptor } from "../../auth/index.ts";
import {
  GssapiAcceptor,
  KerberosError,
  Keytab,
  Krb5Conf,
  ReplayCache,
  formatPrincipal,
  verifyNegotiation,
} from "../../auth/kerberos/index.ts";
import type { KeytabEntry, Principal, Service, ServiceRules } from "../../auth/kerberos/index.ts";
import type { Clock } from "../../base/index.ts";
import { ConfigError, applyPrincipalRules, type KerberosSettings } from "../../config/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";

/** The service that ZooKeeper's clients ask for by default. */
const SERVICE = "zookeeper";

export class KerberosLogins {
  /** The lines of the Kerberos configuration that have no effect. */
  readonly warnings: string[] = [];
  readonly #settings: KerberosSettings;
  readonly #clock: Clock;
  readonly #limitedLog: RateLimitedLog;
  readonly #keytab: Keytab;
  readonly #replays = new ReplayCache();
  /** The first parts of the names that tickets may be for. A keytab can hold other services too. */
  readonly #services: readonly string[];
  readonly #defaultRealm: string;
  readonly #rules: ServiceRules;
  #keys: readonly KeytabEntry[];

  /**
   * @param service - the service that the other side asks for.
   * @throws ConfigError when the keytab or the Kerberos configuration cannot be used.
   */
  constructor(
    settings: KerberosSettings,
    clock: Clock,
    limitedLog: RateLimitedLog,
    service = SERVICE,
  ) {
    this.#settings = settings;
    this.#clock = clock;
    this.#limitedLog = limitedLog;
    this.#keytab = new Keytab(settings.keytab);
    try {
      const { principal, defaultRealm } = settings;
      const own = principal === null ? null : this.#keytab.keysOf(principal).principal;
      this.#services = [service, own?.parts[0] ?? service];
      this.#keys = this.#readKeys();
      const { realm } = own ?? this.#keys[0]!.principal;
      const conf = this.#readConf();
      this.#defaultRealm = defaultRealm ?? conf.defaultRealm ?? realm;
      this.#rules = conf.serviceRules();
      this.warnings.push(...conf.ignoredLines("service"));
    } catch (cause) {
      throw toConfigError(settings, cause);
    }
    logIgnored(this.warnings, limitedLog);
  }

  /** Starts the login of one connection. `userOf` throws a SaslError to refuse a principal. */
  begin(userOf = (client: Principal): string => this.#userOf(client)): SaslAcceptor {
    return new GssapiAcceptor({ ...this.#service, userOf });
  }

  /** Checks a login that is one token, as in HTTP. */
  negotiate(token: Buffer): { readonly user: string } | { readonly reason: string } {
    try {
      return { user: this.#userOf(verifyNegotiation(token, this.#service)) };
    } catch (error) {
      if (!(error instanceof KerberosError)) throw error;
      return { reason: error.message };
    }
  }

  get #service(): Service {
    return {
      keys: () => this.#currentKeys(),
      replays: this.#replays,
      rules: this.#rules,
      wallMs: () => this.#clock.wallMs(),
    };
  }

  /** As in Java, krb5.conf is optional if a property sets the realm. */
  #readConf(): Krb5Conf {
    try {
      return new Krb5Conf(this.#settings.configFile);
    } catch (error) {
      if (this.#settings.defaultRealm === null || !(error instanceof KerberosError)) throw error;
      this.warnings.push(`Kerberos uses its defaults, because ${error.message}`);
      return new Krb5Conf(devNull);
    }
  }

  #readKeys(): readonly KeytabEntry[] {
    const entries = this.#keytab.read();
    const keys = entries.filter(({ principal }) =>
      this.#services.includes(principal.parts[0] ?? ""),
    );
    if (keys.length > 0) return keys;
    const { keytab, principal } = this.#settings;
    const name = principal ?? `${this.#services[0]!}/<host>`;
    throw new KerberosError(`the keytab '${keytab}' has no AES key for ${name}`);
  }

  #currentKeys(): readonly KeytabEntry[] {
    try {
      this.#keys = this.#readKeys();
    } catch (error) {
      if (!(error instanceof KerberosError)) throw error;
      const fields = { reason: error.message };
      this.#limitedLog.warn("Cannot reload the keytab; keeping the previous keys", fields);
    }
    return this.#keys;
  }

  #userOf(client: Principal): string {
    const { rules, removeHost, removeRealm } = this.#settings;
    const { parts, realm } = client;
    const name = formatPrincipal(client);
    if (parts.length > 2 || ![...parts, realm].every(isPlain)) {
      throw new KerberosError(`expected a principal as name[/host]@REALM, found ${name}`);
    }
    const short = applyPrincipalRules(rules, client, this.#defaultRealm);
    if (short === null) {
      const hint = `the default realm is ${this.#defaultRealm}`;
      throw new KerberosError(`no rule of security.auth_to_local matches ${name} (${hint})`);
    }
    if (!isPlain(short)) {
      const expected = "expected a name without '/' and '@'";
      throw new KerberosError(`security.auth_to_local turns ${name} into '${short}': ${expected}`);
    }
    const host = removeHost || parts[1] === undefined ? "" : `/${parts[1]}`;
    return `${short}${host}${removeRealm ? "" : `@${realm}`}`;
  }
}

export function logIgnored(lines: readonly string[], log: RateLimitedLog): void {
  for (const reason of lines) log.warn("Ignoring part of krb5.conf", { reason }, reason);
}

/** Turns a KerberosError about the files of a login module into a ConfigError. */
export function toConfigError({ place }: KerberosSettings, cause: unknown): unknown {
  if (!(cause instanceof KerberosError)) return cause;
  const expected = `files that Kerberos can use, but ${cause.message}`;
  return new ConfigError({ ...place, key: "Krb5LoginModule", expected }, { cause });
}

/** Whether a part of a name has no separator, with which it could pass for another name. */
function isPlain(part: string): boolean {
  return /^[^/@]+$/u.test(part);
}
