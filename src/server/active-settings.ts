/**
 * The settings that a running server uses, and how it reloads them. New values of keys that the
 * table marks as live apply at once; all others wait for the next start. Members are not a setting
 * here: reconfiguration changes them, and edits the file as well.
 */
import { isDeepStrictEqual } from "node:util";
import { extendStreak, messageOf, type Logger, type Streak } from "../base/index.ts";
import { JAAS_KEY, TENANTS_KEY, quorumConfigOf, withTenantRules } from "../config/index.ts";
import { OPERATOR_DIGEST_KEYS, describeRevocation, findRevocations } from "../config/index.ts";
import type { LiveSettings, Revocation, ServerConfig } from "../config/index.ts";
import { findConfigKey, liveFieldOf } from "../config/keys/index.ts";
import { formatQuorumConfig } from "../wire/index.ts";
import { SessionKeys } from "./auth/index.ts";
import type { ServerTls } from "./tls/index.ts";

/** The result of a reload: the changed keys, by their names in the table. */
export interface Reloaded {
  /** Keys whose new values apply now. */
  readonly applied: readonly string[];
  /** Keys whose new values wait for a restart. */
  readonly awaitingRestart: readonly string[];
}

/** Keys that a reconfiguration itself changes in the file. */
const MEMBER_KEYS: readonly string[] = ["dynamicConfigFile", "peerType"];
/**
 * Keys that a reconfiguration removes from the file, because the server's own line then has them.
 */
const ADDRESS_KEYS: readonly string[] = ["clientPort", "clientPortAddress"];
/** Keys that select the SASL users of clients. */
const USER_KEYS = [JAAS_KEY, "sasl.serverconfig", "SASLAuthenticationProvider.superPassword"];

export class ActiveSettings {
  /** When the last reload began, by `performance.now()`. */
  loadedMs = 0;
  /** What the file of tenants of the last reload revokes, compared with the rules then in force. */
  revocations: readonly Revocation[] = [];
  readonly sessionKeys: SessionKeys;
  readonly #config: ServerConfig;
  readonly #read: () => ServerConfig;
  #prepare: (() => Promise<void>) | undefined;
  readonly #logger: Logger;
  readonly #tls: ServerTls | undefined;
  readonly #settings: Map<string, string>;
  #awaitingRestart: readonly string[] = [];
  #newest: ServerConfig;
  #failedReloads: Streak | undefined;
  #rereadKeys: () => void = () => undefined;
  readonly #listeners: ((reloaded: Reloaded) => void)[] = [];

  /** @param read - reads the configuration again, or throws a ConfigError. */
  constructor(config: ServerConfig, read: () => ServerConfig, logger: Logger, tls?: ServerTls) {
    this.sessionKeys = new SessionKeys(config);
    this.#tls = tls;
    this.#config = config;
    this.#read = read;
    this.#logger = logger;
    this.#settings = new Map(config.settings);
    this.#newest = config;
  }

  /** The text of each key that is set and in force. Includes secrets. */
  get texts(): ReadonlyMap<string, string> {
    return this.#settings;
  }

  /** Keys whose newest values wait for a restart. */
  get awaitingRestart(): readonly string[] {
    return this.#awaitingRestart;
  }

  /** `ServerConfig.settingsDigest` of the configuration that was read last. */
  get digest(): string | null {
    return this.#newest.settingsDigest;
  }

  /** The configuration that was read last. Some of it may wait for a restart. */
  get newest(): ServerConfig {
    return this.#newest;
  }

  /** By `performance.now()`. Undefined once a reload has succeeded. */
  get failedReloads(): Streak | undefined {
    return this.#failedReloads;
  }

  /** Sets what rereads the keys of the disk at each reload. It may throw a ConfigError. */
  attachKeys(reread: () => void): void {
    this.#rereadKeys = reread;
  }

  /** Sets what `prepareAndReload` waits for. See `StartServerOptions.prepareReload`. */
  attachPreparation(prepare: (() => Promise<void>) | undefined): void {
    this.#prepare = prepare;
  }

  /** Like `reload`, with all that has to be found out first. The server serves meanwhile. */
  async prepareAndReload(): Promise<Reloaded> {
    const beganMs = performance.now();
    await this.#prepare?.();
    return this.reload(beganMs);
  }

  /** Adds a listener for each reload that has found a change. */
  onChange(listener: (reloaded: Reloaded) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Reads the files again and applies the changed settings.
   *
   * @throws ConfigError when the files cannot be used; in this case nothing changes.
   */
  reload(beganMs = performance.now()): Reloaded {
    this.loadedMs = beganMs;
    this.revocations = [];
    try {
      const reloaded = this.#reload();
      this.#failedReloads = undefined;
      return reloaded;
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#failedReloads?.error) {
        this.#logger.error("Failed to reload the settings; keeping the current ones", { reason });
      }
      this.#failedReloads = extendStreak(this.#failedReloads, reason, performance.now());
      throw error;
    }
  }

  #reload(): Reloaded {
    const next = this.#read();
    const changed = this.#changedKeys(next);
    const changesTls = changed.some((name) => liveFieldOf(name) === "quorumTls");
    const commitTls = changesTls ? this.#tls?.prepare(next) : undefined;
    const commitKeys = this.sessionKeys.prepareReload(next);
    // The last step that may fail, and the first that changes anything.
    this.#rereadKeys();
    commitTls?.();
    commitKeys();
    const applied = changed.some((name) => USER_KEYS.includes(name)) ? [] : this.#applyUsers(next);
    if (!changed.includes(TENANTS_KEY)) applied.push(...this.#applyTenants(next));
    const keepsLogins = isDeepStrictEqual(loginsOf(this.#config), loginsOf(next));
    if (!keepsLogins && !changed.includes(JAAS_KEY)) changed.push(JAAS_KEY);
    const awaitingRestart = this.#changesMembers(next) ? ["server.*"] : [];
    for (const name of changed) {
      const field = liveFieldOf(name);
      if (field !== undefined) this.#apply(field, next);
      else if (!this.#applyOperatorDigests(name, next)) {
        awaitingRestart.push(name);
        continue;
      }
      applied.push(name);
      const text = next.settings.get(name);
      if (text === undefined) this.#settings.delete(name);
      else this.#settings.set(name, text);
    }
    if (applied.length > 0 || String(awaitingRestart) !== String(this.#awaitingRestart)) {
      for (const listener of this.#listeners) listener({ applied, awaitingRestart });
    }
    const known = new Set(this.#newest.warnings.map(({ message }) => message));
    for (const { message } of next.warnings) if (!known.has(message)) this.#logger.warn(message);
    this.#awaitingRestart = awaitingRestart;
    this.#newest = next;
    this.#logger.info("Configuration reloaded", { applied, awaitingRestart });
    return { applied, awaitingRestart };
  }

  #apply(field: keyof LiveSettings, next: ServerConfig): void {
    // All parts of the server share this object, and see the new value when they next read it.
    const value = field === "identityLimits" ? this.#limitsOf(next) : next.live[field];
    Object.assign(this.#config.live, { [field]: value });
  }

  /** Returns whether `name` is applied. Only a start decides whether a server has an operator. */
  #applyOperatorDigests(name: string, { auth }: ServerConfig): boolean {
    const { operatorDigest, secondOperatorDigest } = auth;
    const staysManaged = operatorDigest !== null && this.#config.auth.operatorDigest !== null;
    if (!staysManaged || !OPERATOR_DIGEST_KEYS.some((key) => key === name)) return false;
    Object.assign(this.#config.auth, { operatorDigest, secondOperatorDigest });
    return true;
  }

  /** The tenants' limits are those in force, which may differ from those in the file. */
  #limitsOf({ live }: ServerConfig): LiveSettings["identityLimits"] {
    return withTenantRules(live.identityLimits, this.#config.auth.tenancy);
  }

  /** Replaces the DIGEST-MD5 users of clients. Returns the applied keys. */
  #applyUsers({ auth: { saslPasswords } }: ServerConfig): string[] {
    const before = this.#config.auth.saslPasswords;
    if (!before || !saslPasswords || isDeepStrictEqual(before, saslPasswords)) return [];
    Object.assign(this.#config.auth, { saslPasswords });
    return [JAAS_KEY];
  }

  /** The file takes effect when a quorum has loaded it: see `tenants/file-votes.ts`. */
  #applyTenants({ auth: { tenantsFile, tenancy } }: ServerConfig): string[] {
    if (tenancy !== undefined && !tenantsFile?.isMissing)
      this.revocations = findRevocations(this.#config.auth.tenancy, tenancy);
    for (const one of this.revocations)
      this.#logger.warn("Tenant's login revoked by the file", { change: describeRevocation(one) });
    if (isDeepStrictEqual(this.#config.auth.tenantsFile, tenantsFile)) return [];
    Object.assign(this.#config.auth, { tenantsFile });
    return [TENANTS_KEY];
  }

  #changedKeys({ settings, clientPort }: ServerConfig): string[] {
    const names = new Set([...this.#settings.keys(), ...settings.keys()]);
    return [...names].filter((name) => {
      const key = findConfigKey(name);
      if (key === null || key.support !== undefined || MEMBER_KEYS.includes(name)) return false;
      const hasMoved = ADDRESS_KEYS.includes(name) && !settings.has(name) && clientPort !== null;
      const before = this.#settings.get(name) ?? key.default;
      return !hasMoved && before !== (settings.get(name) ?? key.default);
    });
  }

  /** Whether the list of members was edited. With reconfiguration enabled, edits do not count. */
  #changesMembers(next: ServerConfig): boolean {
    if (this.#config.reconfigEnabled) return false;
    const [before, after] = [this.#config, next].map((config) =>
      formatQuorumConfig(quorumConfigOf(config)),
    );
    return before !== after;
  }
}

/** Returns what the JAAS file configures, for comparison. */
function loginsOf({ auth, quorumSasl }: ServerConfig): unknown[] {
  const keyOf = (module: typeof auth.kerberos) => [module?.keytab, module?.principal];
  const peers = quorumSasl?.mechanism;
  const ofPeers = peers?.kind === "kerberos" ? [peers.learner, peers.server].map(keyOf) : peers;
  return [auth.saslPasswords, keyOf(auth.kerberos), ofPeers];
}
