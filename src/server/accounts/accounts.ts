/**
 * The accounts of one server. An account outlives its last connection for a while, so that a client
 * cannot shed its debt by reconnecting, and short-lived clients show up in reports.
 */
import { assertDefined, type Clock } from "../../base/index.ts";
import type { IdentityLimits, Limits, LiveSettings } from "../../config/index.ts";
import type { Id } from "../../wire/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import { Account, Usage } from "./account.ts";
import { findHolder } from "./find-holder.ts";
import type { Share } from "./share.ts";

/** Most accounts without a connection. One more drops the one that has been idle longest. */
const IDLE_MAX = 1000;
/** Most sessions of other servers whose account is remembered. One more drops them all. */
const REMOTE_MAX = 20_000;

/** The meter of a connection, as a reload sees it. */
interface Chargeable {
  /** Subtracts its usage from its account. */
  detach(): void;
  /** Looks up its account, and adds its usage. */
  attach(): void;
  /** Lets a delayed request try again. */
  retry(): void;
}

interface Room {
  grantsWatch(path: string, isRestored: boolean, rule: string): boolean;
  keepsSession(rule: string): boolean;
}

export class Accounts {
  readonly clock: Clock;
  /** The server's limit on the memory of all accounts together. */
  readonly room: Room | undefined;
  /** The meters of the open connections that have an account. */
  readonly meters = new Set<Chargeable>();
  readonly #live: Pick<LiveSettings, "identityLimits">;
  readonly #log: RateLimitedLog;
  readonly #byId = new Map<string, Account>();
  readonly #idle = new Set<Account>();
  readonly #remote = new Map<bigint, { readonly idCount: number; readonly share: Share }>();
  #byRule = new Map<string, Usage>();
  #settings: IdentityLimits;

  constructor(
    live: Pick<LiveSettings, "identityLimits">,
    clock: Clock,
    log: RateLimitedLog,
    room?: Room,
  ) {
    this.room = room;
    this.clock = clock;
    this.#live = live;
    this.#log = log;
    this.#settings = live.identityLimits;
    this.#listRules();
  }

  get all(): Account[] {
    return [...this.#byId.values()];
  }

  /** Idle accounts count, and so do those of clients whose requests other servers forward. */
  get areSeveral(): boolean {
    return this.#byId.size > 1;
  }

  /** The sums of each rule; none if no limit and no rule is set. */
  get usageByRule(): ReadonlyMap<string, Usage> {
    const { defaults, rules } = this.#settings;
    const isUsed = rules.length > 0 || Object.values(defaults).some((limit) => limit > 0);
    return isUsed ? this.#byRule : new Map();
  }

  /** Returns the account of an identity, unless it has never been used, or was dropped as idle. */
  find(id: Id): Account | undefined {
    return this.#byId.get(keyOf(id));
  }

  /** Returns the account of a client with these identities; `release` must follow. */
  acquire(ids: readonly Id[]): Account {
    const holder = findHolder(ids, this.#settings);
    const key = keyOf(holder.id);
    const account =
      this.#byId.get(key) ?? new Account(holder, this.#usageOf(holder.rule), this.clock);
    this.#byId.set(key, account);
    this.#idle.delete(account);
    account.meterCount += 1;
    return account;
  }

  release(account: Account): void {
    account.meterCount -= 1;
    if (account.meterCount === 0) this.#idle.add(account);
  }

  /** Returns the share of another server's client. A login only adds to its identities. */
  shareOf(sessionId: bigint, ids: readonly Id[]): Share {
    const known = this.#remote.get(sessionId);
    if (known?.idCount === ids.length) return known.share;
    const account = this.acquire(ids);
    this.release(account);
    if (this.#remote.size >= REMOTE_MAX) this.#remote.clear();
    this.#remote.set(sessionId, { idCount: ids.length, share: account.share });
    return account.share;
  }

  /** Applies reloaded settings, and drops surplus idle accounts. Call it at each turn. */
  tick(): void {
    if (this.#settings !== this.#live.identityLimits) this.#reload();
    for (const oldest of this.#idle) {
      if (this.#idle.size <= IDLE_MAX) break;
      this.#idle.delete(oldest);
      this.#byId.delete(keyOf(oldest.holder.id));
    }
  }

  /** Logs that something was refused for a limit. */
  warn({ name, holder }: Account, limit: keyof Limits): void {
    const fields = { identity: name, rule: holder.rule, [limit]: holder.limits[limit] };
    this.#log.warn(`Too many ${limit} for one identity: limit reached`, fields);
  }

  #reload(): void {
    for (const meter of this.meters) meter.detach();
    this.#settings = this.#live.identityLimits;
    this.#listRules();
    this.#remote.clear();
    for (const account of this.#byId.values()) {
      const holder = findHolder([account.holder.id], this.#settings);
      account.reassign(holder, this.#usageOf(holder.rule));
    }
    for (const meter of this.meters) meter.attach();
    for (const meter of this.meters) meter.retry();
  }

  #usageOf(rule: string): Usage {
    return assertDefined(this.#byRule.get(rule), "each rule in force has its sums");
  }

  #listRules(): void {
    const names = ["default", "super", ...this.#settings.rules.map(({ name }) => name)];
    this.#byRule = new Map(names.map((name) => [name, this.#byRule.get(name) ?? new Usage()]));
  }
}

function keyOf({ scheme, id }: Id): string {
  return `${scheme}:${id}`;
}
