/**
 * Charges one connection's work to the account of its identity, and applies that account's limits.
 * A request above a rate is delayed before it is decoded, and all later ones stay behind it. When
 * the client logs in, the connection and its watches move to another account.
 */
import { assertDefined } from "../../base/index.ts";
import type { WatchAllowance } from "../../tree/index.ts";
import { DELAY_FRACTION, OpCode, SYNC_FRACTION_MIN } from "../../wire/index.ts";
import type { Id } from "../../wire/index.ts";
import type { Account } from "./account.ts";
import type { Accounts } from "./accounts.ts";
import { Pacer, type Waiter } from "./pacer.ts";

/** Pings have their own limit for each connection, far above what any client needs. */
const PING_LIMITS = { requestsPerSecond: 100, bytesPerSecond: 0 };
/** The size of a sync of `/`, with which the holder of a lock confirms its lease. */
const LEASE_SYNC_BYTES = 17;
/** Login packets of a connection that never wait, because its address may be deep in debt. */
const FREE_LOGINS = 8;
const LENGTH_BYTES = 4;
const XID_BYTES = 4;

export interface MeteredConnection {
  /** Replaced, not changed in place, when the client logs in. */
  readonly authInfo: readonly Id[];
  readonly timeoutMs: number;
  /** Offers the delayed request again, if there is one. */
  endDelay(): void;
}

export class Meter implements WatchAllowance, Waiter {
  readonly #accounts: Accounts;
  readonly #connection: MeteredConnection;
  /** Null before the first request, and after the end. */
  #account: Account | null = null;
  /** The identities by which the account was chosen. */
  #ids: readonly Id[] | null = null;
  /** True once the connection counts among those of its account. */
  #isCounted = false;
  #watches = 0;
  #readers = 0;
  #restoredWatches = 0;
  #hasTurn = false;
  #loginCount = 0;
  #freeSyncAtMs = -Infinity;
  #pings: Pacer | undefined;

  constructor(accounts: Accounts, connection: MeteredConnection) {
    this.#accounts = accounts;
    this.#connection = connection;
  }

  get watchCount(): number {
    return this.#watches;
  }

  /** Charges a request's frame, or returns false: then it must be offered again at `endDelay`. */
  admit(buffer: Buffer, offset: number, end: number): boolean {
    if (this.#ids !== this.#connection.authInfo) {
      this.detach();
      this.attach();
    }
    const account = assertDefined(this.#account, "a request has an account");
    const { pacer } = account;
    const bytes = end - offset + LENGTH_BYTES;
    if (pacer !== null && !this.#pace(pacer, buffer.readInt32BE(offset + XID_BYTES), bytes)) {
      account.add("delayedRequests", 1);
      return false;
    }
    account.received(bytes);
    return true;
  }

  /** Charges a reply or an event. Heartbeats are only counted. */
  sent(frameBytes: number, isHeartbeat: boolean): void {
    const account = this.#account;
    if (account === null) return;
    account.sent(frameBytes + LENGTH_BYTES);
    if (!isHeartbeat) account.pacer?.spend(0, frameBytes + LENGTH_BYTES);
  }

  /** Counts the connection, at its first admitted request after the logins; false if refused. */
  countConnection(mayRefuse: boolean): boolean {
    if (this.#isCounted) return true;
    const account = assertDefined(this.#account, "a request has an account");
    const { watches } = account.holder.limits;
    const bringsTooMany = this.#watches > 0 && watches > 0 && account.usage.watches > watches;
    if (mayRefuse && (bringsTooMany || !account.hasRoomFor("connections"))) {
      account.add("refusedSessions", 1);
      this.#accounts.warn(account, bringsTooMany ? "watches" : "connections");
      return false;
    }
    this.#isCounted = true;
    account.add("connections", 1);
    return true;
  }

  /** Has the connection counted again, with its watches, for the account of a late login. */
  recount(): void {
    if (this.#isCounted) this.#account?.add("connections", -1);
    this.#isCounted = false;
  }

  /** Exempts as many watches from the limit as the client restores, even after they fire. */
  restoring(count: number): void {
    this.#restoredWatches += count;
  }

  grantReader(): boolean {
    return this.#account?.hasRoomFor("readers") ?? true;
  }

  countReaders(change: number): void {
    this.#readers += change;
    this.#account?.add("readers", change);
  }

  close(): void {
    this.detach();
    this.#accounts.meters.delete(this);
  }

  // WatchAllowance and Waiter

  grantWatch(path: string): boolean {
    const account = this.#account;
    const isRestored = this.#watches < this.#restoredWatches;
    if (isRestored || account === null || account.hasRoomFor("watches"))
      return this.#accounts.room?.grantsWatch(path, isRestored) ?? true;
    account.add("refusedWatches", 1);
    this.#accounts.warn(account, "watches");
    return false;
  }

  countWatches(change: number): void {
    this.#watches += change;
    this.#account?.add("watches", change);
  }

  takeTurn(): void {
    this.#hasTurn = true;
    this.retry();
  }

  // Changes of the account

  attach(): void {
    this.#ids = this.#connection.authInfo;
    this.#account = this.#accounts.acquire(this.#ids);
    this.#accounts.meters.add(this);
    this.#addUsage(this.#account, 1);
  }

  detach(): void {
    const account = this.#account;
    if (account === null) return;
    // A second wait for the same request could be too long.
    if (account.pacer?.leave(this) === true) this.#hasTurn = true;
    this.#pings?.leave(this);
    this.#addUsage(account, -1);
    this.#accounts.release(account);
    this.#account = null;
  }

  retry(): void {
    this.#connection.endDelay();
  }

  #addUsage(account: Account, sign: 1 | -1): void {
    account.add("watches", sign * this.#watches);
    account.add("readers", sign * this.#readers);
    if (this.#isCounted) account.add("connections", sign);
  }

  #pace(shared: Pacer, type: number, bytes: number): boolean {
    if (!this.#hasTurn && this.#takeFreePass(type, bytes)) return true;
    const { clock } = this.#accounts;
    const pacer = type === OpCode.ping ? (this.#pings ??= new Pacer(PING_LIMITS, clock)) : shared;
    if (!this.#hasTurn && !pacer.isFree()) {
      pacer.enter(this, this.#connection.timeoutMs * DELAY_FRACTION);
      return false;
    }
    this.#hasTurn = false;
    pacer.spend(1, bytes);
    return true;
  }

  /** Logins, lease syncs and the end of a session are free, in the amounts that a session needs. */
  #takeFreePass(type: number, bytes: number): boolean {
    if (type === OpCode.auth || type === OpCode.sasl) return ++this.#loginCount <= FREE_LOGINS;
    if (type !== OpCode.sync || bytes !== LEASE_SYNC_BYTES) return type === OpCode.closeSession;
    const nowMs = this.#accounts.clock.monotonicMs();
    if (nowMs < this.#freeSyncAtMs) return false;
    // The client's timer may be a little early.
    this.#freeSyncAtMs = nowMs + 0.9 * this.#connection.timeoutMs * SYNC_FRACTION_MIN;
    return true;
  }
}
