/**
 * Configuration in one node, parsed and validated. An invalid value is reported, and the last valid
 * one stays in use.
 */
import { ZkError, callGuarded, checkArgument, checkOptions, is } from "../../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../../client/index.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import { watchLoop } from "../watch-loop.ts";
import { Lifetime } from "../lifetime.ts";
import { isRefusal, orNull, unlessAborted } from "../retry.ts";
import { Readers } from "./readers.ts";

const OPEN = "open a LiveConfig";
const FOLLOW = "follow the configuration";

/** Options of `LiveConfig.open`. */
export interface LiveConfigOptions<T> extends RequestOptions {
  /** The value while the node does not exist. @default the last one; `open` throws without one */
  readonly fallback?: T;
  /** Called with the reason whenever the node cannot be used. @default the client's `onError` */
  readonly onProblem?: (problem: unknown) => void;
}

/** Returns the value that a node's text stands for, or throws. Any validator can do it. */
export type ConfigParser<T> = (text: string) => T | Promise<T>;

/** A value that follows a node. */
export class LiveConfig<T> implements Disposable {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #parse: ConfigParser<T>;
  readonly #options: LiveConfigOptions<T>;
  readonly #life: Lifetime;
  readonly #readers: Readers<null>;
  #current: { readonly value: T } | null = null;
  #mzxid: bigint | null = null;
  #problem: unknown = null;

  private constructor(
    client: EnsembleClient,
    path: string,
    parse: ConfigParser<T>,
    options: LiveConfigOptions<T>,
  ) {
    this.#client = client;
    this.path = path;
    this.#parse = parse;
    this.#options = options;
    this.#life = new Lifetime(client, { action: FOLLOW, path });
    this.#readers = new Readers(this.#life);
  }

  /**
   * Resolves when there is a first value.
   *
   * @throws what `parse` throws, or ZkError `noNode`, when there is none and no `fallback`.
   */
  static async open<T>(
    client: EnsembleClient,
    path: string,
    parse: ConfigParser<T>,
    options: LiveConfigOptions<T> = {},
  ): Promise<LiveConfig<T>> {
    checkClientAndPath(OPEN, client, path);
    checkArgument(OPEN, "parse", parse, is.function);
    const rules = { signal: is.signal, fallback: is.anything, onProblem: is.function };
    checkOptions(OPEN, options, rules);
    const config = new LiveConfig(client, path, parse, options);
    try {
      await unlessAborted(options.signal, config.#follow());
    } catch (error) {
      config.close();
      throw error;
    }
    config.#life.goToBackground();
    return config;
  }

  /** The newest valid value. */
  get value(): T {
    if (this.#current === null) throw new ZkError("noNode", `'${this.path}' has no value yet`);
    return this.#current.value;
  }

  /** Why the node's present content is not in use; null when `value` is up to date. */
  get problem(): unknown {
    return this.#problem;
  }

  /**
   * Iterates over the valid values, from the present one until `close`. A slow reader gets the
   * newest value, not all of them.
   */
  values(options: RequestOptions = {}): AsyncGenerator<T, void, undefined> {
    return this.#readers.follow(signalOf(FOLLOW, options), () => this.value);
  }

  /** Stops following the node. The value stays. */
  close(): void {
    this.#life.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** Follows the node in the background. Resolves when there is a first value. */
  #follow(): Promise<void> {
    return new Promise((resolve, reject) => {
      const following = watchLoop(this.#client, this.path, this.#life.signal, async (wake) => {
        await this.#reload(wake);
        if (this.#current === null) throw this.#problem;
        resolve();
        return true;
      });
      following.catch((error: unknown) => {
        // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- the caller's
        reject(error);
        this.#life.fail(error);
        if (!this.#life.hasFailed) return;
        this.#problem = this.#life.signal.reason;
        if (this.#current !== null) this.#callOnProblem(this.#problem);
      });
    });
  }

  async #reload(wake: () => void): Promise<void> {
    // Sent one after the other, so the watch is set before the data is read.
    const watching = orNull(this.#client.exists(this.path, { watch: wake }), "noAuth");
    const reading = orNull(this.#client.getData(this.path), "noNode").catch((error: unknown) => {
      // The next read may find usable data again.
      if (this.#current === null || !isRefusal(this.#client, error)) throw error;
      const isKnown = this.#mzxid === null && String(error) === String(this.#problem);
      this.#mzxid = null;
      if (!isKnown) this.#report(error);
    });
    const [found] = await Promise.all([reading, watching]);
    if (found === undefined) return;
    const mzxid = found?.stat.mzxid ?? 0n;
    if (mzxid === this.#mzxid) return;
    this.#mzxid = mzxid;
    try {
      if (found !== null) this.#use(await this.#parse(found.data?.toString("utf8") ?? ""));
      else if (this.#options.fallback !== undefined) this.#use(this.#options.fallback);
      else throw ZkError.withCode("noNode", "read the configuration", { path: this.path });
    } catch (error) {
      // A parser that reads other znodes can fail transiently, so the next read parses again.
      if (error instanceof ZkError && !isRefusal(this.#client, error)) this.#mzxid = null;
      this.#report(error);
    }
  }

  #use(value: T): void {
    if (this.#life.hasEnded) return;
    this.#problem = null;
    this.#current = { value };
    this.#readers.push(null);
  }

  #report(problem: unknown): void {
    this.#problem = problem;
    const { fallback, onProblem } = this.#options;
    if (this.#current === null && fallback !== undefined) this.#current = { value: fallback };
    if (onProblem !== undefined) this.#callOnProblem(problem);
    else if (this.#current !== null) this.#reportToClient(problem);
  }

  #callOnProblem(problem: unknown): void {
    callGuarded(
      () => this.#options.onProblem?.(problem),
      (error) => this.#reportToClient(error),
    );
  }

  #reportToClient(error: unknown): void {
    this.#client.reportError(error, { action: "use the configuration", path: this.path });
  }
}
