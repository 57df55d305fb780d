/**
 * Charges one connection's work to the account of its identity, and applies that account's limits.
 * A request waits for its rate and then for its share before it is decoded, and all later ones stay
 * behind it. When the client logs in, the connection and its watches move to another account.
 */
import { assertDefined } from "../../base/index.ts";
import type { WatchAllowance } from "../../tree/index.ts";
import { DELAY_FRACTION, OpCode, SYNC_FRACTION_MIN } from "../../wire/index.ts";
import type { Id } from "../../wire/index.ts";
import type { Account } from "./account.ts";
import type { Accounts } from "./accounts.ts";
import { Pacer, type Waiter } from "./pacer.ts";
import type { Scheduler } from "./scheduler.ts";
import { Flow } from "./share.ts";

/** Pings have their own limit for each connection, far above what any client needs. */
const PING_LIMITS = { requestsPerSecond: 100, bytesPerSecond: 0 };
/** The size of a sync of `/`, with which the holder of a lock confirms its lease. */
const LEASE_SYNC_BYTES = 17;
/** Login packets of a connection that never wait, because its address may be deep in debt. */
const FREE_LOGINS = 8;
const LENGTH_BYTES = 4;

export interface MeteredConnection {
  /** Replaced, not changed in place, when the client logs in. */
  readonly authInfo: readonly Id[];
  readonly timeoutMs: number;
  /** Offers the delayed request again, if there is one. */
  endDelay(): void;
  /** Like `endDelay`, and sends the replies at once, so that their cost is measured too. */
  takeShare(): void;
}

interface Services {
  readonly accounts: Accounts;
  readonly scheduler: Scheduler;
}

export class Meter implements WatchAllowance, Waiter {
  readonly #accounts: Accounts;
  readonly #connection: MeteredConnection;
  readonly #scheduler: Scheduler;
  readonly #requests: Flow;
  /** The pieces of long replies, which do not wait behind requests, and the one that waits. */
  #pieces: Flow | undefined;
  #sendPiece: (() => void) | undefined;
  /** Null before the first frame, and after the end. */
  #account: Account | null = null;
  /** The identities by which the account was chosen. */
  #ids: readonly Id[] | null = null;
  /** True once the connection counts among those of its account. */
  #isCounted = false;
  #watches = 0;
  #watchPathBytes = 0;
  #readers = 0;
  #restoredWatches = 0;
  #bytesInFlight = 0;
  #hasTurn = false;
  /** Whether the next request has passed the rate limits, and only waits for its share. */
  #isPaid = false;
  #hasPingedInBatch = false;
  #loginCount = 0;
  #freeSyncAtMs = -Infinity;
  #pings: Pacer | undefined;

  constructor({ accounts, scheduler }: Services, connection: MeteredConnection) {
    this.#accounts = accounts;
    this.#scheduler = scheduler;
    this.#connection = connection;
    this.#requests = new Flow(scheduler.common, () => connection.takeShare());
  }

  get watchCount(): number {
    return this.#watches;
  }

  /** The name of its account's limit rule. */
  get rule(): string {
    return this.#account?.holder.rule ?? "";
  }

  get isCounted(): boolean {
    return this.#isCounted;
  }

  /** Whether a request waits for the scheduler. */
  get awaitsShare(): boolean {
    return this.#requests.isWaiting;
  }

  /** Whether its account has requests in flight. If not, any request has room. */
  get sharesWindow(): boolean {
    return this.#requests.share.bytesInFlight > 0;
  }

  /** Like `admit` for a ConnectRequest, which no rate limits. */
  admitConnect(frameBytes: number): boolean {
    this.#currentAccount();
    return this.#scheduler.admit(this.#requests, OpCode.createSession, frameBytes, false);
  }

  /**
   * Charges a request, or returns false: then it must be offered again at `endDelay`.
   *
   * @param needsRoom whether it will be in flight, instead of being answered at once.
   */
  admit(type: number, frameBytes: number, needsRoom: boolean): boolean {
    const account = this.#currentAccount();
    const { pacer } = account;
    const bytes = frameBytes + LENGTH_BYTES;
    if (pacer !== null && !this.#isPaid && !this.#pace(pacer, type, bytes)) {
      account.add("delayedRequests", 1);
      return false;
    }
    if (type === OpCode.ping && !needsRoom && !this.#hasPingedInBatch && !this.awaitsShare) {
      this.#hasPingedInBatch = true;
    } else if (!this.#scheduler.admit(this.#requests, type, bytes, needsRoom)) {
      this.#isPaid = true;
      return false;
    }
    this.#isPaid = false;
    account.received(bytes);
    return true;
  }

  /** Call after the last of the frames that were offered together. */
  endBatch(): void {
    this.#hasPingedInBatch = false;
    this.#scheduler.end(this.#requests);
  }

  /** Calls `send` when the account has time for one piece of a long reply. */
  schedulePiece(send: () => void): void {
    if (this.#account === null) return;
    this.#sendPiece = send;
    this.#pieces ??= new Flow(this.#account.share, () => this.#sendPiece?.());
    this.#pieces.moveTo(this.#account.share);
    if (!this.#scheduler.admit(this.#pieces, OpCode.getChildren, 0, false)) return;
    send();
    this.#scheduler.end(this.#pieces);
  }

  /** Counts a request that is not answered at once, until `land`. */
  launch(bytes: number): void {
    this.#bytesInFlight += bytes;
    if (this.#account !== null) this.#scheduler.launch(this.#account.share, bytes);
  }

  /** Charges the work that follows: applying or answering a request in flight. */
  beginLanding(): void {
    this.#scheduler.beginLanding(this.#requests.share, this.#requests);
  }

  /** @param bytes @default all, because no more answers will follow */
  land(bytes = this.#bytesInFlight): void {
    const landed = Math.min(bytes, this.#bytesInFlight);
    this.#bytesInFlight -= landed;
    if (this.#account !== null) this.#scheduler.land(this.#account.share, landed);
  }

  /** Charges a reply or an event. Heartbeats are only counted. */
  sent(frameBytes: number, isHeartbeat: boolean): void {
    const account = this.#account;
    if (account === null) return;
    account.sent(frameBytes + LENGTH_BYTES);
    this.#scheduler.sent(frameBytes);
    if (!isHeartbeat) account.pacer?.spend(0, frameBytes + LENGTH_BYTES);
  }

  /** Counts the connection, at its first request after the logins; false if refused. */
  countConnection(mayRefuse: boolean): boolean {
    const account = assertDefined(this.#account, "a request has an account");
    const { watches } = account.holder.limits;
    const bringsTooMany = this.#watches > 0 && watches > 0 && account.usage.watches > watches;
    if (mayRefuse && (bringsTooMany || !account.hasRoomFor("connections"))) {
      account.add("refusedSessions", 1);
      this.#accounts.warn(account, bringsTooMany ? "watches" : "connections");
      return false;
    }
    if (mayRefuse && this.#accounts.room?.keepsSession(this.rule) === false) {
      account.add("refusedSessions", 1);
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
    this.#pieces?.cancel();
    this.#accounts.meters.delete(this);
  }

  // WatchAllowance and Waiter

  grantWatch(path: string): boolean {
    const account = this.#account;
    const isRestored = this.#watches < this.#restoredWatches;
    if (isRestored || account === null || account.hasRoomFor("watches"))
      return this.#accounts.room?.grantsWatch(path, isRestored, this.rule) ?? true;
    account.add("refusedWatches", 1);
    this.#accounts.warn(account, "watches");
    return false;
  }

  countWatches(change: number, pathBytes: number): void {
    this.#watches += change;
    this.#watchPathBytes += pathBytes;
    this.#account?.watched(change, pathBytes);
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
    this.#requests.moveTo(this.#account.share);
    this.#scheduler.launch(this.#account.share, this.#bytesInFlight);
  }

  detach(): void {
    const account = this.#account;
    if (account === null) return;
    // A second wait for the same request could be too long.
    if (account.pacer?.leave(this) === true) this.#hasTurn = true;
    this.#pings?.leave(this);
    this.#requests.cancel();
    this.#scheduler.land(account.share, this.#bytesInFlight);
    this.#addUsage(account, -1);
    this.#accounts.release(account);
    this.#account = null;
  }

  retry(): void {
    this.#connection.endDelay();
  }

  #currentAccount(): Account {
    if (this.#ids !== this.#connection.authInfo) {
      this.detach();
      this.attach();
    }
    return assertDefined(this.#account, "a request has an account");
  }

  #addUsage(account: Account, sign: 1 | -1): void {
    account.watched(sign * this.#watches, sign * this.#watchPathBytes);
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
