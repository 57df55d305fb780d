/**
 * The current JWT verification keys. They are reloaded periodically, and early when a token names
 * an unknown key. If a load fails, the last keys stay valid indefinitely: an unreachable issuer
 * must not lock out the clients of a coordination service.
 */
import { createLocalJWKSet, type JWK } from "jose";
import { messageOf, type Logger } from "../../../base/index.ts";

/** The least time between two loads, whatever clients send. */
const PAUSE_MS = 1000;
/** The time until the next load after a failure. */
const RETRY_MS = 2000;
/** The longest wait for a load. A client gets no answer to its pings meanwhile. */
const WAIT_MS = 2500;

export type KeySet = ReturnType<typeof createLocalJWKSet>;

export interface IssuerKeysOptions {
  readonly load: (stopped: AbortSignal) => Promise<JWK[]>;
  /** The time between two regular loads. */
  readonly intervalMs: number;
  readonly logger: Logger;
}

export class IssuerKeys {
  readonly #options: IssuerKeysOptions;
  readonly #stopped = new AbortController();
  #set = createLocalJWKSet({ keys: [] });
  #stamp = "";
  #problem: string | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** True from the end of a pause until the next load begins. */
  #isIdle = false;
  /** Callers that wait for the next load to begin and end. */
  #waiting: PromiseWithResolvers<boolean> | null = null;
  #firstLoad: Promise<boolean> | null = null;

  constructor(options: IssuerKeysOptions) {
    this.#options = options;
  }

  get set(): KeySet {
    return this.#set;
  }

  /** The reason why the last load failed; null if it did not. */
  get problem(): string | null {
    return this.#problem;
  }

  start(): void {
    this.#firstLoad = this.#load();
  }

  stop(): void {
    this.#stopped.abort();
    this.#isIdle = false;
    clearTimeout(this.#timer);
    this.#waiting?.resolve(false);
  }

  /** Resolves with true when `set` is up to date, and with false if that cannot be had soon. */
  async refresh(): Promise<boolean> {
    if (this.#problem !== null || this.#stopped.signal.aborted) return false;
    const late = Promise.withResolvers<boolean>();
    const timer = setTimeout(() => late.resolve(false), WAIT_MS).unref();
    const isLoaded = await Promise.race([this.#firstLoad ?? this.#nextLoad(), late.promise]);
    clearTimeout(timer);
    return isLoaded;
  }

  #nextLoad(): Promise<boolean> {
    if (this.#isIdle) return this.#load();
    this.#waiting ??= Promise.withResolvers();
    return this.#waiting.promise;
  }

  async #load(): Promise<boolean> {
    const { signal } = this.#stopped;
    clearTimeout(this.#timer);
    this.#isIdle = false;
    try {
      this.#adopt(await this.#options.load(signal));
    } catch (error) {
      if (!signal.aborted) this.#fail(messageOf(error));
    }
    this.#firstLoad = null;
    if (signal.aborted) return false;
    this.#timer = setTimeout(() => this.#endPause(), PAUSE_MS).unref();
    return this.#problem === null;
  }

  #endPause(): void {
    if (this.#waiting !== null) {
      this.#waiting.resolve(this.#load());
      this.#waiting = null;
      return;
    }
    this.#isIdle = true;
    const intervalMs = this.#problem === null ? this.#options.intervalMs : RETRY_MS;
    this.#timer = setTimeout(() => void this.#load(), intervalMs - PAUSE_MS).unref();
  }

  #adopt(keys: JWK[]): void {
    const stamp = JSON.stringify(keys);
    if (stamp === this.#stamp && this.#problem === null) return;
    this.#set = createLocalJWKSet({ keys });
    this.#stamp = stamp;
    this.#problem = null;
    this.#options.logger.info("Loaded JWT signing keys", { ids: keys.map(({ kid }) => kid) });
  }

  #fail(reason: string): void {
    if (reason === this.#problem) return;
    this.#problem = reason;
    this.#options.logger.warn("Cannot load JWT signing keys; keeping the previous ones", {
      reason,
    });
  }
}
