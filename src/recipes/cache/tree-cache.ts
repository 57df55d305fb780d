/**
 * A node and all its descendants in memory, for reads without a server. A persistent watch names
 * the nodes that have changed, and the cache reads them again. Changes during the loss of a
 * connection have no events, so afterwards it reads everything again. Ensemble also names a node
 * whose read permission has changed; with other servers, `CacheAudit` finds it.
 */
import {
  ZkError,
  checkArgument,
  checkOptions,
  hasCode,
  is,
  tellOfRemoval,
} from "../../client/index.ts";
import type {
  DataAndStat,
  EnsembleClient,
  RequestOptions,
  WatchEvent,
} from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { checkClientAndPath, isLimit, signalOf } from "../checks.ts";
import { Lifetime } from "../lifetime.ts";
import { catchUp } from "../nodes.ts";
import { ReadBacklog } from "../read-backlog.ts";
import { inAnySession, isRefusal, orNull, pauseBeforeRetry, unlessAborted } from "../retry.ts";
import { CacheAudit } from "./cache-audit.ts";
import { CachedTree, bytesOf, type CacheChange, type CachedNode } from "./cached-tree.ts";
import { Readers } from "./readers.ts";

const BYTES_MAX = 64 * 1024 * 1024;
const CHECK_MS = 5000;

/** Options of `TreeCache.open`. */
export interface TreeCacheOptions extends RequestOptions {
  /**
   * The most memory that the nodes may take, roughly. A cache that needs more fails: it is not
   * updated any more, and its methods throw `quotaExceeded`. A descendant that alone needs more is
   * left out.
   *
   * @default 64 MiB
   */
  readonly bytesMax?: number;
  /** How often to ask the servers whether the cache is up to date, in ms. @default 5000 */
  readonly checkMs?: number;
}

/**
 * A subtree cache. Each node only moves to newer states, but the cache is not a consistent
 * snapshot. Nodes that this client cannot read are missing; see `problems`.
 */
export class TreeCache implements Disposable {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #bytesMax: number;
  readonly #tree = new CachedTree();
  readonly #backlog: ReadBacklog;
  readonly #life: Lifetime;
  readonly #readers: Readers<CacheChange>;
  readonly #bad: BadNodes;
  readonly #audit: CacheAudit;
  /** Why the nodes in memory are not to be used. */
  #failure: { readonly error: unknown } | null = null;
  /** Pending while a watch that the program has removed is being set again. */
  #watching = Promise.resolve();
  #syncedMs = -Infinity;
  #hits = 0;
  #misses = 0;
  #revision = 0;

  private constructor(client: EnsembleClient, path: string, bytesMax: number) {
    this.#client = client;
    this.path = path;
    this.#bytesMax = bytesMax;
    this.#backlog = new ReadBacklog((one, isDeep) => this.#read(one, isDeep), client.batchMax);
    this.#life = new Lifetime(client, { action: "keep the cache", path });
    this.#life.onEnd(() => client.removeWatcher(path, this.#onEvent));
    tellOfRemoval(this.#onEvent);
    this.#readers = new Readers(this.#life);
    this.#bad = new BadNodes(client, "cache");
    this.#audit = new CacheAudit({
      client,
      root: path,
      tree: this.#tree,
      problems: this.#bad.problems,
      signal: this.#life.signal,
      readAgain: (one, isDeep) => this.#backlog.add(one, isDeep),
    });
  }

  /**
   * Resolves when the cache has been filled. The node need not exist yet.
   *
   * @throws ZkError `unimplemented` when the server is older than ZooKeeper 3.6; `quotaExceeded`
   *     when the nodes need more memory than `bytesMax`; `noAuth` when the root may not be read.
   */
  static async open(
    client: EnsembleClient,
    path: string,
    options: TreeCacheOptions = {},
  ): Promise<TreeCache> {
    checkClientAndPath("open a TreeCache", client, path);
    const rules = { signal: is.signal, bytesMax: isLimit, checkMs: is.milliseconds() };
    checkOptions("open a TreeCache", options, rules);
    const cache = new TreeCache(client, path, options.bytesMax ?? BYTES_MAX);
    try {
      await cache.#watch(options.signal);
      cache.#backlog.add(path, true);
      await cache.#catchUp(options.signal);
      cache.#life.signal.throwIfAborted();
    } catch (error) {
      cache.close();
      throw error;
    }
    cache.#life.goToBackground();
    void cache.#checkLoop(options.checkMs ?? CHECK_MS);
    return cache;
  }

  /** The number of nodes. */
  get size(): number {
    return this.#tree.size;
  }

  /** How many calls of `get` have found a node. */
  get hits(): number {
    return this.#hits;
  }

  /** How many calls of `get` have found none. */
  get misses(): number {
    return this.#misses;
  }

  /**
   * Nodes that are missing or may have missing children, with the reason: too large, or no read
   * permission. Each is also reported to the client's `onError`.
   */
  get problems(): ReadonlyMap<string, unknown> {
    return this.#bad.problems;
  }

  /** Grows with each change of the cache. */
  get revision(): number {
    this.#throwIfFailed();
    return this.#revision;
  }

  /**
   * How old the cache may be: it has all writes that were committed this many milliseconds ago.
   * Grows while no server can be reached, and after `close`. With ZooKeeper, a lost read permission
   * can take longer to show in `problems`: 5 s for each 20 nodes.
   */
  get ageMs(): number {
    return performance.now() - this.#syncedMs;
  }

  /** Returns a node, or null when it does not exist. The `stat` is of the last change of `data`. */
  get(path: string): CachedNode | null {
    this.#throwIfFailed();
    const node = this.#tree.get(path);
    if (node === undefined) checkArgument("read the cache", "path", path, is.path);
    if (node === undefined) this.#misses += 1;
    else this.#hits += 1;
    return node ?? null;
  }

  /** Returns the names of a node's children, in no particular order. */
  getChildren(path: string): string[] {
    this.#throwIfFailed();
    checkArgument("read the cache", "path", path, is.path);
    return [...this.#tree.childrenOf(path)];
  }

  /**
   * Iterates over the changes from now on, until the cache is closed. Changes that the reader has
   * not taken yet are merged: one for each path.
   */
  changes(options: RequestOptions = {}): AsyncGenerator<CacheChange, void, undefined> {
    return this.#readers.add(signalOf("follow the cache", options), ({ path }) => path);
  }

  /**
   * Iterates over what `take` returns: at once, and again after changes, until the cache is closed.
   * Changes that the reader has not taken yet count as one.
   */
  snapshots<T>(take: () => T, options: RequestOptions = {}): AsyncGenerator<T, void, undefined> {
    checkArgument("follow the cache", "take", take, is.function);
    return this.#readers.follow(signalOf("follow the cache", options), take);
  }

  /**
   * Resolves when the cache has all writes that were committed before the call, and has tried the
   * nodes in `problems` again. It costs one request for each node, which concurrent calls share.
   */
  async refresh(options: RequestOptions = {}): Promise<void> {
    const signal = signalOf("refresh the cache", options);
    await this.#catchUp(signal, () => {
      for (const path of this.problems.keys()) this.#backlog.add(path, true);
      return this.#audit.pass();
    });
  }

  /** Ends the updates, and all iterations. */
  close(): void {
    this.#life.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #catchUp(signal: AbortSignal | undefined, audit?: () => Promise<void>): Promise<void> {
    const nowMs = performance.now();
    // The events of earlier writes come before the answer.
    await catchUp(this.#client, signal);
    await unlessAborted(signal, this.#watching);
    await unlessAborted(signal, this.#backlog.settled());
    if (audit !== undefined) {
      const auditing = audit().catch((error: unknown) => this.#fail(error));
      await unlessAborted(signal, auditing);
      await unlessAborted(signal, this.#backlog.settled());
    }
    this.#life.throwIfFailed();
    if (!this.#life.hasEnded) this.#syncedMs = Math.max(this.#syncedMs, nowMs);
  }

  async #watchAgain(): Promise<void> {
    try {
      await this.#watch(this.#life.signal);
      this.#backlog.add(this.path, true);
    } catch (error) {
      this.#fail(error);
    }
  }

  async #watch(signal: AbortSignal | undefined): Promise<void> {
    const options = { recursive: true, ...(signal && { signal }) };
    try {
      await inAnySession(this.#client, signal, () =>
        this.#client.addWatch(this.path, this.#onEvent, options),
      );
    } catch (error) {
      if (!hasCode(error, "unimplemented")) throw error;
      const reason = "persistent watches require ZooKeeper 3.6 or later";
      throw ZkError.because("unimplemented", "cache", { path: this.path, reason, cause: error });
    }
  }

  readonly #onEvent = ({ type, path }: WatchEvent): void => {
    // The children of a bad node may be missing, so they are read with it.
    const isDeep = type === "watchSet" || this.#bad.problems.has(path);
    if (type !== "watchLost") this.#backlog.add(path, isDeep);
    else if (!this.#client.hasEnded) this.#watching = this.#watchAgain();
  };

  /** Reads a node, and returns the paths of its children if they must be read, too. */
  async #read(path: string, isDeep: boolean): Promise<string[]> {
    const { signal } = this.#life;
    try {
      const [found, listed] = await inAnySession(this.#client, signal, () =>
        this.#fetch(path, isDeep),
      );
      this.#put(path, found);
      if (!isDeep) return [];
      // Children that are not listed any more are read, too, and then found to be missing.
      const children = listed.map((name) => joinPath(path, name));
      const bad = path === this.path ? [...this.#bad.problems.keys()] : [];
      const below = [...children, ...this.#tree.childPaths(path), ...bad];
      return [...new Set(below)].filter((one) => one !== path);
    } catch (error) {
      if (!signal.aborted) this.#fail(error);
      return [];
    }
  }

  /** Reads a node, and with `isDeep` its child names, skipping what is unreadable. */
  async #fetch(path: string, isDeep: boolean): Promise<[DataAndStat | null, string[]]> {
    const client = this.#client;
    let problem: unknown = null;
    const refused = (error: unknown): null => {
      if (!isRefusal(client, error)) throw error;
      problem = error;
      return null;
    };
    // Without the list of the root, the cache would know nothing.
    const unlisted = (error: unknown): null => {
      if (path === this.path) throw error;
      return refused(error);
    };
    const [found, listed] = await Promise.all([
      orNull(client.getData(path), "noNode").catch(refused),
      isDeep ? orNull(client.getChildren(path), "noNode").catch(unlisted) : null,
    ]);
    const isTooLarge =
      path !== this.path && found !== null && bytesOf({ path, data: found.data }) > this.#bytesMax;
    if (isTooLarge) problem = this.#overflow(path, "it needs");
    if (problem === null) this.#bad.problems.delete(path);
    else if (!this.#life.hasEnded) this.#bad.add(path, problem);
    return [isTooLarge ? null : found, listed?.children ?? []];
  }

  #overflow(path: string, subject: string): ZkError {
    const reason = `${subject} more than ${this.#bytesMax} bytes (bytesMax)`;
    return ZkError.because("quotaExceeded", "cache", { path, reason });
  }

  #put(path: string, found: DataAndStat | null): void {
    if (this.#life.hasEnded) return;
    const change = this.#tree.set(path, found);
    if (change === null) return;
    this.#revision += 1;
    this.#readers.push(change);
    if (this.#tree.bytes > this.#bytesMax) this.#fail(this.#overflow(this.path, "its nodes need"));
  }

  async #checkLoop(checkMs: number): Promise<void> {
    const { signal } = this.#life;
    while (!signal.aborted) {
      await pauseBeforeRetry(signal, checkMs);
      try {
        await this.#catchUp(signal, () => this.#audit.step(checkMs));
      } catch (error) {
        this.#life.fail(error);
      }
    }
  }

  #fail(error: unknown): void {
    if (this.#life.hasEnded) return;
    if (isRefusal(this.#client, error)) this.#failure ??= { error };
    this.#life.fail(error);
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }
}
