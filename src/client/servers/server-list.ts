/**
 * Chooses the next server to try, and the pause before the attempt. The servers are shuffled once,
 * so that clients spread over the ensemble, and then tried in turn. Members that the caller did not
 * name come last in each round, because they may be unreachable from the client.
 *
 * Pauses within a round are at most 20 ms, because another server may well be available. Each round
 * that fails doubles the pause before the next round, up to a limit. Random jitter shortens that
 * pause by up to half, so that clients that lost the same server do not all reconnect at the same
 * moment.
 */
import { assertDefined, randomInt, type Random } from "../../base/index.ts";
import type { ServerAddress } from "./connect-string.ts";

/** Pauses between attempts to connect. */
export interface BackoffOptions {
  /** The pause after the first round that failed. */
  readonly backoffMs: number;
  /** The longest pause. */
  readonly backoffMsMax: number;
}

/** One attempt to connect. */
export interface Attempt {
  readonly server: ServerAddress;
  /** Milliseconds to wait before the attempt. */
  readonly delayMs: number;
}

/** The longest pause within a round. */
const IN_ROUND_MS_MAX = 20;

/** The servers of a connection string, in the order of attempts. */
export class ServerList {
  readonly #servers: ServerAddress[];
  readonly #random: Random;
  readonly #backoff: BackoffOptions;
  #others: readonly ServerAddress[] = [];
  #next = 0;
  #failures = 0;

  /** @param servers at least one. */
  constructor(servers: readonly ServerAddress[], random: Random, backoff: BackoffOptions) {
    this.#servers = shuffled(servers, random);
    this.#random = random;
    this.#backoff = backoff;
  }

  get size(): number {
    return this.#servers.length + this.#others.length;
  }

  get all(): ServerAddress[] {
    return [...this.#servers, ...this.#others];
  }

  /** Sets the servers that are tried when none of the caller's accepts the session. */
  alsoTry(others: readonly ServerAddress[]): void {
    this.#others = others;
  }

  /**
   * Returns the next attempt, which counts as failed until `succeeded` is called.
   *
   * @param silent a server that is not tried again at once, if there is another.
   */
  next(silent: ServerAddress | null = null): Attempt {
    const attempt = this.#take();
    if (attempt.server !== silent || this.size === 1) return attempt;
    return { server: this.#take().server, delayMs: attempt.delayMs };
  }

  #take(): Attempt {
    const at = this.#failures % this.size;
    const other = this.#others[at - this.#servers.length];
    const server = other ?? assertDefined(this.#servers[this.#next], "Server list is empty");
    if (other === undefined) this.#next = (this.#next + 1) % this.#servers.length;
    const delayMs = this.#delayMs();
    this.#failures += 1;
    return { server, delayMs };
  }

  /**
   * Records that the last attempt led to a session. The next attempt then starts without a pause.
   */
  succeeded(): void {
    this.#failures = 0;
  }

  #delayMs(): number {
    if (this.#failures === 0) return 0;
    const rounds = Math.floor(this.#failures / this.size);
    if (rounds === 0) return randomInt(this.#random, 0, IN_ROUND_MS_MAX + 1);
    const doubled = this.#backoff.backoffMs * 2 ** Math.min(rounds - 1, 30);
    const wholeMs = Math.min(doubled, this.#backoff.backoffMsMax);
    const withJitterMs = Math.round(wholeMs * (1 - this.#random.next() / 2));
    // Only the first attempt of a round has a long pause; the other servers follow almost at once.
    const isRoundStart = this.#failures % this.size === 0;
    return isRoundStart ? withJitterMs : Math.min(withJitterMs, IN_ROUND_MS_MAX);
  }
}

function shuffled(servers: readonly ServerAddress[], random: Random): ServerAddress[] {
  const result = [...servers];
  for (let index = result.length - 1; index > 0; index--) {
    const other = randomInt(random, 0, index + 1);
    [result[index], result[other]] = [result[other]!, result[index]!];
  }
  return result;
}
