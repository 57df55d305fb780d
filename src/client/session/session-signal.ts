/**
 * An AbortSignal for work that needs the session, such as the work of a lock's holder. It aborts at
 * the latest when the ensemble may have ended the session and deleted its ephemeral nodes. From its
 * first use on, regular syncs confirm that the leader hears of the client (`session-lease.ts`).
 */
import { setMaxListeners } from "node:events";
import type { Timers } from "../../system/index.ts";
import { ZkError } from "../zk-error.ts";
import type { SessionTiming } from "./session-timing.ts";
import type { Session } from "./session.ts";

/** Timers stand still while the machine sleeps, so the signal is at most this late after it. */
const CHECK_MS_MAX = 1000;

/** The signal's reason if the session is known to have ended. */
export class SessionEndedError extends ZkError {
  constructor(cause: Error | undefined) {
    super("sessionExpired", "The session has ended", { cause });
  }
}

/** The signal of the present session. */
export class SessionSignal {
  readonly #session: Session;
  readonly #timers: Timers;
  readonly #pace: SessionTiming;
  readonly #sync: () => Promise<void>;
  #cancelSync: (() => void) | null = null;
  #controller: AbortController | null = null;
  #sessionId = 0n;
  #cancelTimer: (() => void) | null = null;

  constructor(session: Session, timers: Timers, pace: SessionTiming, sync: () => Promise<void>) {
    this.#pace = pace;
    this.#sync = sync;
    this.#session = session;
    this.#timers = timers;
  }

  /** The signal. It is already aborted if the session lease is not valid. */
  get current(): AbortSignal {
    if (!this.#session.lease.needsSyncs) void this.#syncLoop();
    this.check();
    if (this.#controller !== null) return this.#controller.signal;
    if (this.#leftMs() <= 0) return AbortSignal.abort(mayHaveEnded());
    this.#controller = new AbortController();
    // Each held lock adds a listener, so there is no limit.
    setMaxListeners(0, this.#controller.signal);
    this.#sessionId = this.#session.sessionId;
    this.#arm();
    return this.#controller.signal;
  }

  /**
   * Aborts the signal if the session may have ended. Must be called when its state changes. Timers
   * are late after a pause of the process; so call it also before you rely on the signal.
   */
  check(): void {
    if (this.#session.hasEnded) this.#cancelSync?.();
    if (this.#controller === null) return;
    const { sessionId, hasEnded, endCause } = this.#session;
    const isOver = hasEnded || sessionId !== this.#sessionId;
    if (!isOver && this.#leftMs() > 0) return;
    this.#cancelTimer?.();
    const controller = this.#controller;
    this.#controller = null;
    controller.abort(isOver ? new SessionEndedError(endCause) : mayHaveEnded());
  }

  async #syncLoop(): Promise<void> {
    this.#session.lease.needsSyncs = true;
    // A sync that fails confirms nothing, and the lease runs out.
    await this.#sync().catch(() => undefined);
    if (this.#session.hasEnded) return;
    const delayMs = this.#session.timeoutMs * this.#pace.sync;
    this.#cancelSync = this.#timers.start(delayMs, () => void this.#syncLoop());
  }

  #leftMs(): number {
    return this.#session.lease.untilMs - this.#timers.monotonicMs();
  }

  #arm(): void {
    const delayMs = Math.min(CHECK_MS_MAX, Math.max(1, Math.ceil(this.#leftMs())));
    this.#cancelTimer = this.#timers.start(delayMs, () => {
      this.#cancelTimer = null;
      this.check();
      if (this.#controller !== null) this.#arm();
    });
  }
}

function mayHaveEnded(): ZkError {
  return new ZkError("sessionExpired", "The session has ended or may have expired");
}
