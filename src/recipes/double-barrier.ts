/**
 * A double barrier lets a number of members begin together and end together. Each member has an
 * ephemeral node, and the one that completes the number creates `ready`. It is shared with
 * Curator's `DistributedDoubleBarrier` and kazoo's `DoubleBarrier`.
 */
import { ZkError, checkArgument, is } from "../client/index.ts";
import type { EnsembleClient, RequestOptions, Watcher } from "../client/index.ts";
import { joinPath } from "../wire/index.ts";
import { checkClientAndPath, signalOf } from "./checks.ts";
import { KeptNode } from "./kept-node.ts";
import { Lifetime } from "./lifetime.ts";
import { childrenOf, ensureNode, watchIfExists } from "./nodes.ts";
import { inAnySession, requestOptions, orNull, unlessAborted } from "./retry.ts";
import { endWatches, untilWoken } from "./wake-up.ts";

/** The node that lets the members enter. */
export const READY = "ready";
const KAZOO_MEMBER = /^[\da-f]{32}$/u;
/** A UUID, with or without its dashes. */
const MEMBER = /^[\da-f]{8}(?:-?[\da-f]{4}){4}[\da-f]{8}$/u;

/** One member's view of a double barrier. Use a new path for each round. */
export class DoubleBarrier implements AsyncDisposable {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #size: number;
  readonly #ready: string;
  readonly #name: string = crypto.randomUUID();
  #node: KeptNode | null = null;
  /** The call of `enter` or `leave` that waits. */
  #call: Lifetime | null = null;

  /** @throws ZkError `badArguments` when `size` is not a whole number above 0. */
  constructor(client: EnsembleClient, path: string, size: number) {
    checkClientAndPath("make a DoubleBarrier", client, path);
    checkArgument("make a DoubleBarrier", "size", size, is.integer(1));
    this.#client = client;
    this.path = path;
    this.#size = size;
    this.#ready = joinPath(path, READY);
  }

  /**
   * Resolves when `size` members have entered.
   *
   * @throws the signal's reason; this client is not a member then. ZkError `badArguments` while
   *     another call of this object waits: each member needs an object of its own; and when
   *     the path has a child that is not a member.
   */
  enter(options: RequestOptions = {}): Promise<void> {
    return this.#exclusive("enter the barrier", options, (signal) => this.#enter(signal));
  }

  /** Resolves when all members have left, or have lost their sessions. Throws as `enter` does. */
  leave(options: RequestOptions = {}): Promise<void> {
    return this.#exclusive("leave the barrier", options, (signal) => this.#leave(signal));
  }

  /** Ends the membership without waiting for the others. A call that waits fails. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#call?.close();
    return this.#withdraw();
  }

  async #exclusive(
    action: string,
    options: RequestOptions,
    step: (signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const { path } = this;
    const signal = signalOf(action, options);
    if (this.#call !== null) {
      const reason = "this member is already waiting; use one DoubleBarrier per member";
      throw ZkError.because("badArguments", action, { path, reason });
    }
    this.#call = new Lifetime(this.#client, { action, path }, signal);
    try {
      await step(this.#call.signal);
    } finally {
      this.#call.close();
      this.#call = null;
    }
  }

  async #enter(signal: AbortSignal): Promise<void> {
    const client = this.#client;
    let isReady = false;
    // Kazoo deletes `ready` as soon as one member leaves, so the event may be its only trace.
    const note: Watcher = ({ type }) => {
      isReady ||= type === "nodeCreated" || type === "nodeDeleted";
    };
    const mustWait = async (watch: Watcher): Promise<boolean> => {
      if ((await client.exists(this.#ready, { watch })) !== null) isReady = true;
      if (!isReady && (await this.#members()).length >= this.#size) {
        await ensureNode(client, this.#ready, signal);
        isReady = true;
      }
      return !isReady;
    };
    const noting = inAnySession(client, signal, () => client.exists(this.#ready, { watch: note }));
    try {
      await unlessAborted(signal, noting);
      this.#node ??= await KeptNode.create(client, joinPath(this.path, this.#name), "", { signal });
      signal.throwIfAborted();
      while (!isReady) await untilWoken(client, [this.#ready], signal, mustWait);
    } catch (error) {
      void this.#withdraw();
      throw error;
    } finally {
      endWatches(client, [this.#ready], note, noting);
    }
  }

  async #leave(signal: AbortSignal): Promise<void> {
    const client = this.#client;
    try {
      for (;;) {
        const members = await inAnySession(client, signal, () => this.#members(signal));
        const others = members.filter((name) => name !== this.#name);
        // Kazoo would wait for `ready` as for a member.
        if (others.length === 0 || others.some((name) => KAZOO_MEMBER.test(name))) {
          const remove = () => client.delete(this.#ready, -1, requestOptions(signal));
          await inAnySession(client, signal, () => orNull(remove(), "noNode"));
        }
        // The first member leaves last, so that the others need to watch only its node.
        const isFirst = members[0] === this.#name;
        const awaited = others.at(isFirst ? -1 : 0);
        if (awaited === undefined) return;
        if (!isFirst) void this.#withdraw();
        const path = joinPath(this.path, awaited);
        await untilWoken(client, [path], signal, (watch) => watchIfExists(client, path, watch));
      }
    } finally {
      await this.#withdraw();
    }
  }

  async #withdraw(): Promise<void> {
    const node = this.#node;
    this.#node = null;
    await node?.remove();
  }

  async #members(signal?: AbortSignal): Promise<string[]> {
    const children = await childrenOf(this.#client, this.path, requestOptions(signal));
    const members = children.filter((name) => name !== READY).sort();
    const foreign = members.find((name) => !MEMBER.test(name));
    if (foreign === undefined) return members;
    const reason = `its child '${foreign}' is not a member, but Curator and kazoo would count it`;
    throw ZkError.because("badArguments", "use the barrier", { path: this.path, reason });
  }
}
