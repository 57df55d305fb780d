/**
 * Drives a session: opens connections until the session has ended, passes bytes and the time to it,
 * and carries out its pending work. Effects are delivered in order. A watch event or a state change
 * that follows a reply waits until the code that awaits the reply has run, so that this code sees
 * the reply first.
 */
import { formatAddress } from "../../base/index.ts";
import type { Timers } from "../../system/index.ts";
import type { ClientLogger } from "../client-logger.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import type { Attempt, ServerList } from "../servers/server-list.ts";
import type { Transport, TransportConnection } from "../transport/transport.ts";
import type { ZkError } from "../zk-error.ts";
import type { AuthEntry, SessionEffect, SessionRequest, SessionState } from "./session-request.ts";
import type { Session } from "./session.ts";

/** How a connection, or an attempt to open one, has ended. */
export interface ConnectionEnd {
  readonly server: ServerAddress;
  /** How far it had come: `requested` means that the server did not answer the ConnectRequest. */
  readonly stage: "opening" | "requested" | "accepted";
  readonly isByClient: boolean;
  readonly cause: Error | null;
}

/** Dependencies of a driver. */
export interface SessionDriverParts {
  readonly timers: Timers;
  readonly logger: ClientLogger;
  readonly transport: Transport;
  readonly servers: ServerList;
  readonly session: Session;
  /** Carries out one effect. Its errors are logged, and do not stop the rest. */
  readonly deliver: (effect: SessionEffect) => void;
  /** Called before the effects of that end are delivered. */
  readonly ended: (end: ConnectionEnd) => void;
}

/**
 * Delays before each attempt to move to a server. It may lag by a few milliseconds, and rejects a
 * client that has seen a later zxid.
 */
const MOVE_DELAYS_MS = [0, 20, 50, 100];

/**
 * The minimum reconnect interval for a client with a token. A server that skips the token accepts
 * the session before it disconnects, so the usual backoff does not apply.
 */
const TOKEN_PAUSE_MS = 200;

/** The backoff per consecutive rejection of the session, and its maximum. */
const REFUSAL_PAUSE_MS = 100;
const REFUSAL_PAUSE_MS_MAX = 2000;

/** A closing session retries at this interval, unless no server is reachable in these rounds. */
const CLOSING_PAUSE_MS = 100;
const CLOSING_ROUNDS = 2;

/** Runs one session over a transport. */
export class SessionDriver {
  readonly #parts: SessionDriverParts;
  #connection: TransportConnection | null = null;
  /**
   * The connection that was left for its silence, until a server answers. A stalled server accepts
   * no new connection, but will read a closeSession on this one.
   */
  #silent: TransportConnection | null = null;
  #server: ServerAddress | null = null;
  #isRequested = false;
  #unreachableInARow = 0;
  #lastFailure: Error | null = null;
  /** Attempts to make before those of the list. */
  #moves: Attempt[] = [];
  #cancelAttempt: () => void = () => undefined;
  #cancelTimer: () => void = () => undefined;
  #timerAtMs = Infinity;
  #acceptedAtMs = -Infinity;
  #pumpIsDue = false;
  #undelivered: SessionEffect[] = [];
  #isDelivering = false;

  constructor(parts: SessionDriverParts) {
    this.#parts = parts;
  }

  /**
   * The reason why the last connection ended or could not be opened; null before the first failure.
   */
  get lastFailure(): Error | null {
    return this.#lastFailure;
  }

  /** The server of the newest attempt to connect. */
  get server(): ServerAddress | null {
    return this.#server;
  }

  /** Begins to look for a server. Must be called only once. */
  start(): void {
    this.#planAttempt();
  }

  submit(request: SessionRequest): void {
    this.#parts.session.submit(request, this.#nowMs());
    this.#pumpSoon();
  }

  /** Drops a request that has not been sent yet; returns false when it has been sent. */
  withdraw(request: SessionRequest): boolean {
    return this.#parts.session.withdraw(request);
  }

  /** Moves the session to another server; if that fails, to any of the list. */
  moveTo(server: ServerAddress): void {
    this.#moves = MOVE_DELAYS_MS.map((delayMs) => ({ server, delayMs }));
    this.#parts.session.leave();
    this.#pumpSoon();
  }

  giveUpSession(): void {
    this.#parts.session.giveUp();
    this.#pumpSoon();
  }

  resetAfterDataLoss(cause: ZkError): void {
    const { session, servers } = this.#parts;
    session.resetAfterDataLoss(cause);
    if (this.#connection === null) {
      servers.succeeded();
      this.#planAttempt();
    }
    this.#pumpSoon();
  }

  addAuth(entry: AuthEntry): void {
    this.#parts.session.addAuth(entry, this.#nowMs());
    this.#pumpSoon();
  }

  close(): void {
    this.#parts.session.close(this.#nowMs());
    this.#moves = [];
    this.#unreachableInARow = 0;
    if (this.#connection === null) this.#planAttempt();
    this.#pumpSoon();
  }

  #nowMs(): number {
    return this.#parts.timers.monotonicMs();
  }

  /** @param left a server that the client has just given up on. */
  #planAttempt(left: ServerAddress | null = null): void {
    const { session, servers, timers } = this.#parts;
    this.#cancelAttempt();
    if (session.hasEnded) return;
    const { server, delayMs } = this.#moves.shift() ?? servers.next(left);
    const nowMs = this.#nowMs();
    // Only the attempts keep a session alive that no server has room for.
    const unservedMs = Math.min(
      session.refusals.unserved * REFUSAL_PAUSE_MS,
      session.timeoutMs / 6,
    );
    const pauseMs = Math.max(
      // A pause must leave time for the attempts after it.
      Math.min(
        Math.max(delayMs, unservedMs),
        session.isClosing ? CLOSING_PAUSE_MS : session.lease.waitBudgetMs(nowMs) / 4,
      ),
      session.credentials.hasToken ? this.#acceptedAtMs + TOKEN_PAUSE_MS - nowMs : 0,
      Math.min(session.refusals.inARow * REFUSAL_PAUSE_MS, REFUSAL_PAUSE_MS_MAX),
    );
    this.#cancelAttempt = timers.start(pauseMs, () => {
      this.#cancelAttempt = () => undefined;
      this.#open(server);
    });
  }

  #open(server: ServerAddress): void {
    const { session, transport, logger } = this.#parts;
    if (session.hasEnded) return;
    this.#server = server;
    this.#isRequested = false;
    logger.debug("Connecting to server", { server: formatAddress(server) });
    session.opening(this.#nowMs());
    const connection: TransportConnection = transport.connect(server, {
      opened: () => {
        if (this.#connection !== connection) return;
        this.#isRequested = true;
        session.opened(this.#nowMs());
        this.#pump();
      },
      received: (chunk) => {
        // It must not take the place of the next connection under `maxClientCnxns`.
        if (this.#silent === connection && !session.isClosing) this.#setSilent(null);
        if (this.#connection !== connection) return;
        session.received(chunk, this.#nowMs());
        this.#pump();
      },
      closed: (cause) => {
        if (this.#connection !== connection) return;
        this.#onClosed(cause, false);
        this.#pump();
      },
    });
    this.#connection = connection;
    this.#pump();
  }

  #onClosed(cause: Error | null, isByClient: boolean): void {
    this.#connection = null;
    this.#lastFailure = cause ?? new Error("the server closed the connection");
    const { session, servers, logger, ended } = this.#parts;
    const reason = this.#lastFailure.message;
    if (!session.hasEnded) logger.debug("Connection to server ended", { reason });
    const unanswered = this.#isRequested ? "requested" : "opening";
    const stage = session.state === "connected" ? "accepted" : unanswered;
    session.closed(cause);
    this.#unreachableInARow = stage === "opening" ? this.#unreachableInARow + 1 : 0;
    if (session.isClosing && this.#unreachableInARow >= CLOSING_ROUNDS * servers.size)
      session.giveUp();
    if (this.#server !== null) ended({ server: this.#server, stage, isByClient, cause });
    this.#planAttempt(isByClient && session.state === "disconnected" ? this.#server : null);
  }

  /** Pumps after the current code has run, so that all its requests leave together. */
  #pumpSoon(): void {
    if (this.#pumpIsDue) return;
    this.#pumpIsDue = true;
    queueMicrotask(() => {
      this.#pumpIsDue = false;
      this.#pump();
    });
  }

  /** Performs the session's pending I/O and effects. */
  #pump(): void {
    for (;;) {
      const { bytes, drop, isSilent, finalClose, effects } = this.#parts.session.ready();
      if (bytes !== null) this.#connection?.send(bytes);
      if (finalClose !== null) this.#silent?.send(Buffer.from(finalClose));
      if (finalClose !== null && this.#isRequested) this.#connection?.send(finalClose);
      for (const effect of effects) this.#undelivered.push(effect);
      const connection = this.#connection;
      if (drop === null || connection === null) break;
      if (isSilent) this.#setSilent(connection);
      else connection.close();
      this.#onClosed(drop, true);
    }
    if (this.#parts.session.state !== "disconnected") this.#setSilent(null);
    if (this.#parts.session.hasEnded) {
      this.#cancelAttempt();
      this.#cancelTimer();
    } else {
      this.#armTimer();
    }
    if (!this.#isDelivering) this.#deliver();
  }

  #setSilent(connection: TransportConnection | null): void {
    this.#silent?.close();
    this.#silent = connection;
  }

  #armTimer(): void {
    const { session, timers } = this.#parts;
    const deadlineMs = session.deadlineMs();
    // Keeps an earlier timer, because every request moves the deadline back. A timer that fires too
    // early costs only one `tick`.
    if (this.#timerAtMs <= deadlineMs) return;
    this.#cancelTimer();
    this.#timerAtMs = deadlineMs;
    const leftMs = Math.max(0, Math.ceil(deadlineMs - this.#nowMs()));
    this.#cancelTimer = timers.start(leftMs, () => {
      // After a pause of the process, timers run before the replies that have come meanwhile.
      timers.defer(() => {
        this.#cancelTimer();
        this.#timerAtMs = Infinity;
        session.tick(this.#nowMs());
        this.#pump();
      });
    });
  }

  #deliver(): void {
    this.#isDelivering = true;
    let hasSettled = false;
    let at = 0;
    for (; at < this.#undelivered.length; at++) {
      const effect = this.#undelivered[at]!;
      const isReply = effect.type === "settled" || effect.type === "auth";
      if (!isReply && hasSettled) break;
      hasSettled ||= isReply;
      this.#deliverOne(effect);
    }
    this.#undelivered.splice(0, at);
    if (this.#undelivered.length === 0) {
      this.#isDelivering = false;
      return;
    }
    this.#parts.timers.defer(() => {
      this.#deliver();
    });
  }

  #deliverOne(effect: SessionEffect): void {
    const { deliver, logger, servers } = this.#parts;
    if (effect.type === "state" && answers.has(effect.state)) {
      servers.succeeded();
      this.#acceptedAtMs = this.#nowMs();
      this.#moves = [];
    }
    try {
      deliver(effect);
    } catch (error) {
      logger.error("Client cannot deliver an event", { effect: effect.type, error });
    }
  }
}

/** States that a server's answer leads to: the next attempt to connect needs no pause. */
const answers: ReadonlySet<SessionState> = new Set<SessionState>(["connected", "expired"]);
