/** A distributed counter. Each update applies exactly once, even if its reply is lost. */
import { ZkError, checkArgument, checkOptions, hasCode, is } from "../client/index.ts";
import type { EnsembleClient, RequestOptions } from "../client/index.ts";
import { checkClientAndPath, signalOf } from "./checks.ts";
import { commitWithReceipt } from "./commit-once.ts";
import { withErrorContext } from "./error-context.ts";
import { catchUp, ensureNode } from "./nodes.ts";
import { inAnySession, requestOptions, orNull, pauseBeforeRetry, unlessAborted } from "./retry.ts";

/**
 * How the number is stored. "int64": as by Curator's `DistributedAtomicLong`. "int32": as by its
 * `SharedCount` and `DistributedAtomicInteger`. "text": as by kazoo's `Counter`.
 */
export type CounterFormat = "int64" | "int32" | "text";

/** Options of a `Counter`. */
export interface CounterOptions {
  /** @default "int64" */
  readonly format?: CounterFormat;
}

const CHANGE = "change the counter";
const READ = "read the counter";
const BYTES = { int64: 8, int32: 4 } as const;
/** The maximum backoff after a version conflict. */
const BACKOFF_MS_MAX = 100;

/** By client and path, the end of the last queued update. Concurrent ones would only conflict. */
const queueTails = new WeakMap<EnsembleClient, Map<string, Promise<void>>>();

/** A counter. A node that is missing or empty stands for 0. */
export class Counter {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #format: CounterFormat;

  constructor(client: EnsembleClient, path: string, options: CounterOptions = {}) {
    checkClientAndPath("make a Counter", client, path);
    checkOptions("make a Counter", options, { format: is.oneOf(["int64", "int32", "text"]) });
    this.#client = client;
    this.path = path;
    this.#format = options.format ?? "int64";
  }

  /**
   * Returns the value, with all changes that were finished before the call.
   *
   * @throws ZkError `marshallingError` when the node has no number of this format.
   */
  async get(options: RequestOptions = {}): Promise<bigint> {
    const signal = signalOf(READ, options);
    await withErrorContext(READ, this.path, signal, () => catchUp(this.#client, signal));
    return (await this.#read(signal))?.value ?? 0n;
  }

  /** Adds `amount`, and returns the new value. Throws as `update` does. */
  async add(amount = 1n, options: RequestOptions = {}): Promise<bigint> {
    checkArgument(CHANGE, "amount", amount, is.bigint);
    return this.update((value) => value + amount, options);
  }

  /**
   * Replaces the value with the result of `change`, and returns that. `change` is called again when
   * another client was faster. The updates of one client run in the order of the calls.
   *
   * @throws ZkError `badArguments` when the result overflows the format; `sessionExpired`
   *     with `outcomeUnknown` when both a reply and the session were lost.
   */
  async update(change: (value: bigint) => bigint, options: RequestOptions = {}): Promise<bigint> {
    checkArgument(CHANGE, "change", change, is.function);
    const signal = signalOf(CHANGE, options);
    const { path } = this;
    const tails = queueTails.get(this.#client) ?? new Map<string, Promise<void>>();
    const updating = Promise.resolve(tails.get(path)).then(() => this.#update(change, signal));
    const tail = Promise.allSettled([updating]).then(() => {
      if (tails.get(path) === tail) tails.delete(path);
    });
    queueTails.set(this.#client, tails.set(path, tail));
    return unlessAborted(signal, updating);
  }

  async #update(change: (value: bigint) => bigint, signal?: AbortSignal): Promise<bigint> {
    const { path } = this;
    for (let backoffMs = 1; ; backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX)) {
      const found = await this.#read(signal);
      if (found === null) {
        const zero = this.#encode(0n);
        await withErrorContext(CHANGE, path, signal, () =>
          ensureNode(this.#client, path, signal, zero),
        );
        continue;
      }
      const value = change(found.value);
      checkArgument(CHANGE, "change()", value, is.bigint);
      const op = {
        type: "setData",
        path,
        data: this.#encode(value),
        version: found.version,
      } as const;
      try {
        await withErrorContext(CHANGE, path, signal, () =>
          commitWithReceipt(this.#client, path, op, signal),
        );
        return value;
      } catch (error) {
        if (!hasCode(error, "badVersion", "noNode")) throw error;
      }
      await pauseBeforeRetry(signal, Math.random() * backoffMs);
    }
  }

  async #read(signal: AbortSignal | undefined): Promise<{ value: bigint; version: number } | null> {
    const client = this.#client;
    const path = this.path;
    const read = () => orNull(client.getData(path, requestOptions(signal)), "noNode");
    const found = await withErrorContext(READ, path, signal, () =>
      inAnySession(client, signal, read),
    );
    return found && { value: this.#decode(found.data), version: found.stat.version };
  }

  #decode(data: Buffer | null): bigint {
    if (data === null || data.length === 0) return 0n;
    if (this.#format === "text") {
      if (/^-?\d+$/u.test(data.toString())) return BigInt(data.toString());
    } else if (data.length === BYTES[this.#format]) {
      return BigInt.asIntN(8 * data.length, BigInt(`0x${data.toString("hex")}`));
    }
    const reason = `its ${data.length} bytes are not a number in the format "${this.#format}"`;
    throw ZkError.because("marshallingError", READ, { path: this.path, reason });
  }

  #encode(value: bigint): Buffer {
    if (this.#format === "text") return Buffer.from(String(value));
    const bytes = BYTES[this.#format];
    if (BigInt.asIntN(8 * bytes, value) !== value) {
      const reason = `${value} does not fit the format "${this.#format}"`;
      throw ZkError.because("badArguments", CHANGE, { path: this.path, reason });
    }
    const data = Buffer.alloc(8);
    data.writeBigInt64BE(value);
    return data.subarray(8 - bytes);
  }
}
