/**
 * A queue of small work items, each delivered at least once. An item stays in the queue while a
 * consumer works on it, and returns when that consumer gives up or loses its session.
 */
import { ZkError, checkArgument, checkOptions, hasCode, is, toJson } from "../../client/index.ts";
import type { CreateNode, EnsembleClient, RequestOptions } from "../../client/index.ts";
import { onAbort } from "../../system/index.ts";
import { joinPath } from "../../wire/index.ts";
import { checkClientAndPath, isLimit, signalOf } from "../checks.ts";
import { commitWithReceipt } from "../commit-once.ts";
import { Hold } from "../hold.ts";
import { withErrorContext } from "../error-context.ts";
import { loopOver } from "../lifetime.ts";
import { catchUp, ensureNode } from "../nodes.ts";
import { inAnySession, requestOptions } from "../retry.ts";
import { Backlog } from "./backlog.ts";
import { Consumer } from "./consumer.ts";
import { ItemReader } from "./item-reader.ts";
import type { Delivery, QueueItem, QueueContext } from "./queue-item.ts";
import { queueLayouts, type QueueLayoutName, type QueueOrder } from "./queue-layouts.ts";
import { dueMsOf, plausibleDueMsOf } from "./queue-layouts.ts";

/** Options of a `Queue`. All its clients must use the same layout, order and claims. */
export interface QueueOptions {
  /** @default "curator" */
  readonly layout?: QueueLayoutName;
  /** @default "fifo" */
  readonly order?: QueueOrder;
  /** The parent of the claims, which is Curator's `lockPath`. @default the path and "-claims" */
  readonly claimsPath?: string;
  /** `put` fails at about this many items, because consumers list all of them. @default 10000 */
  readonly sizeMax?: number;
}

/** Options of `Queue.put`. */
export interface PutOptions extends RequestOptions {
  /** For the order "priority": lower numbers come first. @default 0; in kazoo's layouts 100 */
  readonly priority?: number;
  /** For the order "delay": the delivery delay. @default 0 */
  readonly delayMs?: number;
}

/** Options of `Queue.items`. */
export interface ItemsOptions extends RequestOptions {
  /** Ends the loop before the next item. Unlike `signal`, it does not abort the present one. */
  readonly drain?: AbortSignal;
}

const MAKE = "make a Queue";
const PUT = "add to the queue";
const TAKE = "take from the queue";
const SIZE_MAX = 10_000;

/** A queue. */
export class Queue {
  readonly path: string;
  readonly #place: QueueContext;
  readonly #reader: ItemReader;
  readonly #backlog: Backlog;
  readonly #order: QueueOrder;
  readonly #rankOf: (rank?: number) => string;
  readonly #sizeMax: number;

  /** @throws ZkError `badArguments` when the layout does not have the order. */
  constructor(client: EnsembleClient, path: string, options: QueueOptions = {}) {
    checkClientAndPath(MAKE, client, path);
    checkOptions(MAKE, options, {
      layout: is.oneOf(Object.keys(queueLayouts)),
      order: is.oneOf(["fifo", "priority", "delay"]),
      claimsPath: is.path,
      sizeMax: isLimit,
    });
    const { layout: name = "curator", order = "fifo" } = options;
    const layout = queueLayouts[name];
    const rankOf = layout.ranks[order];
    if (rankOf === undefined) {
      const reason = `the layout "${name}" does not support the order "${order}"`;
      throw ZkError.because("badArguments", "use the queue", { path, reason });
    }
    const [items, claims] = layout.folders(path);
    const isApart = is.where(`a path outside '${items}', which holds the items`, (value) => {
      return typeof value !== "string" || !joinPath(value, "").startsWith(joinPath(items, ""));
    });
    checkArgument(MAKE, "claimsPath", options.claimsPath, isApart);
    this.path = path;
    const onDeleted = (item: string): void => this.#backlog.deleted(item);
    this.#place = { client, layout, items, claims: options.claimsPath ?? claims, onDeleted };
    this.#reader = new ItemReader(this.#place);
    const dueTimeOf = order === "delay" ? dueMsOf : plausibleDueMsOf;
    this.#backlog = new Backlog(this.#place, this.#reader, dueTimeOf);
    this.#order = order;
    this.#rankOf = rankOf;
    this.#sizeMax = options.sizeMax ?? SIZE_MAX;
  }

  /**
   * Adds an item, once, even if a reply is lost.
   *
   * @throws ZkError `quotaExceeded` when the queue is full; `sessionExpired` with `outcomeUnknown`
   *     when both a reply and the session were lost.
   */
  async put(message: string | Uint8Array, options: PutOptions = {}): Promise<void> {
    const { client, claims } = this.#place;
    const op = await this.#opOf(message, options);
    const { signal } = options;
    const commit = () => commitWithReceipt(client, claims, op, signal);
    await withErrorContext(PUT, this.path, signal, () => this.#withFolders(signal, commit));
  }

  /**
   * Returns the operation that adds an item, for a transaction or for `done({ ops })`.
   *
   * @throws ZkError `quotaExceeded` when the queue is full.
   */
  async putOp(message: string | Uint8Array, options: PutOptions = {}): Promise<CreateNode> {
    const { client, items } = this.#place;
    const op = await this.#opOf(message, options);
    const { signal } = options;
    const readParent = () => client.getData(items, requestOptions(signal));
    await this.#withFolders(signal, () => inAnySession(client, signal, readParent));
    return op;
  }

  /** Adds a value as JSON, as `put` does. Consumers read it with `item.json()`. */
  async putJson(value: unknown, options: PutOptions = {}): Promise<void> {
    await this.put(toJson(value), options);
  }

  /** Returns the number of items, with those that are claimed or not due. */
  async size(options: RequestOptions = {}): Promise<number> {
    const signal = signalOf("count the items", options);
    await catchUp(this.#place.client, signal);
    return this.#count(signal);
  }

  /** Claims the first item that is free and due; returns null when there is none. */
  async tryTake(options: RequestOptions = {}): Promise<QueueItem | null> {
    const signal = signalOf(TAKE, options);
    await catchUp(this.#place.client, signal);
    return (await this.#consumer(signal).tryTake())?.item ?? null;
  }

  /**
   * Waits for an item, through outages, too, and claims it. A node that is no item of this queue,
   * or cannot be read, stays where it is, and goes to the client's `onError`.
   *
   * @throws the signal's reason; no item is claimed then.
   */
  async take(options: RequestOptions = {}): Promise<QueueItem> {
    return (await this.#consumer(signalOf(TAKE, options)).take()).item;
  }

  /**
   * Takes one item after the other, until the client is closed. One that is not done at the end of
   * its iteration is requeued.
   *
   * @throws the signal's reason. The signal of the present item aborts with it.
   */
  items(options: ItemsOptions = {}): AsyncGenerator<QueueItem, void, undefined> {
    checkOptions(TAKE, options, { signal: is.signal, drain: is.signal });
    const { drain, signal: stop } = options;
    const context = { action: TAKE, path: this.path };
    const steps = (signal: AbortSignal) => this.#items(signal, drain);
    return loopOver(this.#place.client, context, requestOptions(stop), steps);
  }

  async *#items(signal: AbortSignal, drain: AbortSignal | undefined): AsyncGenerator<QueueItem> {
    while (drain?.aborted !== true) {
      const delivery = await this.#takeUnless(signal, drain);
      if (delivery === null) return;
      const { item, hold } = delivery;
      try {
        Hold.lend(hold, signal);
        yield item;
      } finally {
        await item.release();
      }
    }
  }

  /** Returns null when `drain` aborts before there is an item. */
  async #takeUnless(signal: AbortSignal, drain: AbortSignal | undefined): Promise<Delivery | null> {
    const waiting = new AbortController();
    const forgets = [signal, drain].map((one) => onAbort(one, (reason) => waiting.abort(reason)));
    try {
      return await this.#consumer(waiting.signal).take();
    } catch (error) {
      if (drain?.aborted === true && !signal.aborted) return null;
      throw error;
    } finally {
      for (const forget of forgets) forget();
    }
  }

  #consumer(signal: AbortSignal | undefined): Consumer {
    return new Consumer({
      place: this.#place,
      reader: this.#reader,
      backlog: this.#backlog,
      withFolders: (attempt) => this.#withFolders(signal, attempt),
      signal,
    });
  }

  /** @throws ZkError `quotaExceeded` when the queue is full. */
  async #opOf(message: string | Uint8Array, options: PutOptions): Promise<CreateNode> {
    const { layout, items } = this.#place;
    checkArgument(PUT, "message", message, is.bytes);
    // The layout checks the two numbers, since it has their ranges.
    checkOptions(PUT, options, { signal: is.signal, priority: is.anything, delayMs: is.anything });
    const { signal } = options;
    const path = joinPath(items, layout.prefix + this.#rankOf(this.#rankIn(options)));
    const data = layout.encode([bytesOf(message)]);
    const isFull = async (): Promise<boolean> =>
      (await this.#count(signal)) >= this.#sizeMax &&
      (await this.size(requestOptions(signal))) >= this.#sizeMax;
    if (await withErrorContext(PUT, this.path, signal, isFull)) {
      const reason = `it has ${this.#sizeMax} items (sizeMax)`;
      throw ZkError.because("quotaExceeded", PUT, { path: this.path, reason });
    }
    return { type: "create", path, data, mode: "persistentSequential" };
  }

  #rankIn({ priority, delayMs }: PutOptions): number | undefined {
    for (const [order, rank] of Object.entries({ priority, delay: delayMs })) {
      if (rank === undefined || order === this.#order) continue;
      const reason = `a ${order} needs the order "${order}", but the queue has "${this.#order}"`;
      throw ZkError.because("badArguments", PUT, { path: this.path, reason });
    }
    return priority ?? delayMs;
  }

  async #count(signal: AbortSignal | undefined): Promise<number> {
    const { client, items } = this.#place;
    const stat = await inAnySession(client, signal, () =>
      client.exists(items, requestOptions(signal)),
    );
    return stat?.numChildren ?? 0;
  }

  /** Runs `attempt`, creating the parent nodes if they are missing. */
  async #withFolders<T>(signal: AbortSignal | undefined, attempt: () => Promise<T>): Promise<T> {
    const { client, items, claims } = this.#place;
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!hasCode(error, "noNode")) throw error;
      }
      for (const folder of [items, claims]) await ensureNode(client, folder, signal);
    }
  }
}

function bytesOf(message: string | Uint8Array): Buffer {
  if (typeof message === "string") return Buffer.from(message);
  return Buffer.from(message.buffer, message.byteOffset, message.byteLength);
}
