/**
 * An ephemeral node that is recreated with its latest data in each new session, until it is
 * removed. A single loop creates, writes and deletes it, so a late retry cannot resurrect a removed
 * node. A rejected request does not end that loop.
 */
import { ZkError, checkArgument, copyData, hasCode, is } from "../client/index.ts";
import type { EnsembleClient, NodeData, RequestOptions } from "../client/index.ts";
import type { Stat } from "../wire/index.ts";
import { checkClientAndPath, signalOf } from "./checks.ts";
import { watchLoop } from "./watch-loop.ts";
import { Lifetime } from "./lifetime.ts";
import { SharedNode, type Keeper } from "./shared-node.ts";
import { isRefusal, orNull, unlessAborted, whileConnected } from "./retry.ts";

/** Data that the node should have, with the caller that waits for it. */
interface Update {
  readonly data: NodeData;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

const KEEP = "keep the node";
/** A node that outlasts so many session timeouts does not belong to a process that has crashed. */
const CONFLICT_TIMEOUTS = 2;

/** An ephemeral node that is recreated after session loss, like Curator's `PersistentNode`. */
export class KeptNode implements AsyncDisposable {
  readonly path: string;
  readonly #client: EnsembleClient;
  readonly #life: Lifetime;
  readonly #keeper: Keeper = { isRemoved: () => this.#isRemoved, wake: () => this.#wake() };
  readonly #shared: SharedNode;
  /** What is not written yet, oldest first. */
  readonly #updates: Update[] = [];
  #written: Update | undefined;
  #running = Promise.resolve();
  #isRemoved = false;
  #problem: unknown = null;
  #conflictTimer: NodeJS.Timeout | undefined;
  #wake: () => void = () => undefined;

  private constructor(client: EnsembleClient, path: string) {
    this.#client = client;
    this.path = path;
    this.#life = new Lifetime(client, { action: KEEP, path });
    this.#shared = SharedNode.join(client, path, this.#keeper);
  }

  /**
   * Resolves when the node exists. Missing parents are created as containers. If another session
   * has a node of this name, waits for its end: it may be the own node of a process that crashed.
   * Kept nodes of one client and path share the node, until the last of them is removed.
   *
   * @throws the signal's reason; nothing is left behind then. ZkError `nodeExists` when the node
   *     exists and is not ephemeral.
   */
  static async create(
    client: EnsembleClient,
    path: string,
    data: NodeData = "",
    options: RequestOptions = {},
  ): Promise<KeptNode> {
    checkClientAndPath(KEEP, client, path);
    checkArgument(KEEP, "data", data, is.data);
    signalOf(KEEP, options)?.throwIfAborted();
    const node = new KeptNode(client, path);
    const written = node.update(data, options);
    node.#running = node.#run();
    try {
      await written;
      return node;
    } catch (error) {
      void node.remove();
      throw error;
    }
  }

  /**
   * Why the node could not be recreated, or null. Also reported to the client's `onError`. The next
   * update or connection retries.
   */
  get problem(): unknown {
    return this.#problem;
  }

  /**
   * Replaces the data; resolves when the ensemble has this data, or newer data.
   *
   * @throws ZkError when this data is refused; the node is kept with its former data then. The
   *     signal's reason, which ends only the wait.
   */
  async update(data: NodeData, options: RequestOptions = {}): Promise<void> {
    checkArgument("update the node", "data", data, is.data);
    const signal = signalOf("update the node", options);
    signal?.throwIfAborted();
    if (this.#isRemoved) throw wasRemoved(this.path);
    this.#life.signal.throwIfAborted();
    const written = new Promise<void>((resolve, reject) => {
      this.#updates.push({ data: copyData(data), resolve, reject });
    });
    this.#wake();
    await unlessAborted(signal, written);
  }

  /**
   * Deletes the node, which does not come back. Resolves when it is deleted; while no server can be
   * reached, deletes it in the background. Never rejects, and may be called again.
   */
  async remove(): Promise<void> {
    this.#isRemoved = true;
    // An update without a reply may have been carried out.
    if (this.#updates.length > 0) this.#shared.written = undefined;
    this.#rejectUpdates(wasRemoved(this.path));
    this.#trackConflict(false);
    this.#wake();
    await whileConnected(this.#client, this.#running);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.remove();
  }

  async #run(): Promise<void> {
    const forget = this.#client.onState(() => {
      if (this.#problem !== null) this.#wake();
    });
    try {
      await watchLoop(this.#client, this.path, this.#life.signal, (wake) => {
        this.#wake = wake;
        return this.#reconcile();
      });
    } catch (error) {
      this.#life.fail(error);
      this.#rejectUpdates(error);
      const isWanted = this.#written !== undefined && !this.#isRemoved;
      if (isWanted && !hasCode(error, "clientClosed")) this.#report(error);
    } finally {
      forget();
      this.#shared.leave(this.#keeper);
      this.#trackConflict(false);
      this.#life.close();
    }
  }

  /** Reconciles the node with the desired state. Returns false after `remove`. */
  async #reconcile(): Promise<boolean> {
    for (;;) {
      const wanted = this.#isRemoved ? undefined : (this.#updates.at(-1) ?? this.#written);
      try {
        if (await (wanted === undefined ? this.#delete() : this.#write(wanted))) {
          return wanted !== undefined;
        }
      } catch (error) {
        if (!isRefusal(this.#client, error)) throw error;
        if (wanted === undefined) {
          this.#client.reportError(error, { action: "remove the node", path: this.path });
          return false;
        }
        const at = this.#updates.indexOf(wanted);
        if (at >= 0) this.#updates.splice(at, 1)[0]?.reject(error);
        else if (!this.#isRemoved) {
          this.#report(error);
          return true;
        }
      }
    }
  }

  /** Resolves with false when another attempt is needed. */
  async #write(wanted: Update): Promise<boolean> {
    const client = this.#client;
    const path = this.path;
    const stat = await client.exists(path, { watch: this.#wake });
    const { sessionId } = client;
    if (wanted === this.#written && this.#shared.activeKeeper !== this.#keeper) {
      this.#trackConflict(false);
      this.#problem = null;
      return true;
    }
    const isOthers = stat !== null && stat.ephemeralOwner !== sessionId;
    if (stat?.ephemeralOwner === 0n) {
      const reason = "the node exists and is not ephemeral";
      throw ZkError.because("nodeExists", "create", { path, reason });
    }
    if (this.#isRemoved || (isOthers && (await this.#deleteIfOwn(stat)))) return false;
    this.#trackConflict(isOthers);
    if (isOthers) return true;
    if (sessionId !== 0n) this.#shared.sessions.add(sessionId);
    if (stat === null) {
      const options = { mode: "ephemeral", parents: "container" } as const;
      const made = await orNull(client.createWithStat(path, wanted.data, options), "nodeExists");
      if (made === null) return false;
      this.#shared.sessions.add(made.stat.ephemeralOwner);
    } else if (this.#shared.written !== wanted) {
      if ((await orNull(client.setData(path, wanted.data), "noNode")) === null) return false;
    }
    this.#written = wanted;
    this.#shared.noteWrite(this.#keeper, wanted);
    this.#problem = null;
    for (const { resolve } of this.#updates.splice(0, this.#updates.indexOf(wanted) + 1)) resolve();
    return true;
  }

  /** Resolves with false when another attempt is needed. */
  async #delete(): Promise<boolean> {
    if (this.#shared.sessions.size === 0) return true;
    // The create of a lost connection may not have arrived yet at this server.
    await this.#client.sync(this.path);
    const stat = await this.#client.exists(this.path);
    return (
      stat === null || this.#shared.activeKeeper !== undefined || !(await this.#deleteIfOwn(stat))
    );
  }

  /** Deletes the node if a session of this client has made it; resolves with whether one has. */
  async #deleteIfOwn({ ephemeralOwner, version }: Stat): Promise<boolean> {
    if (!this.#shared.sessions.has(ephemeralOwner)) return false;
    await orNull(this.#client.delete(this.path, version), "noNode", "badVersion");
    return true;
  }

  /** The wait for another session's node has no timeout, so a long wait is reported. */
  #trackConflict(isWaiting: boolean): void {
    if (!isWaiting || this.#isRemoved) {
      clearTimeout(this.#conflictTimer);
      this.#conflictTimer = undefined;
      return;
    }
    this.#conflictTimer ??= setTimeout(() => {
      const reason = "another session owns this node; waiting for it to be deleted";
      this.#report(ZkError.because("nodeExists", "create", { path: this.path, reason }));
    }, CONFLICT_TIMEOUTS * this.#client.sessionTimeoutMs);
  }

  #report(problem: unknown): void {
    const isNew = String(problem) !== String(this.#problem);
    this.#problem = problem;
    if (isNew) this.#client.reportError(problem, { action: KEEP, path: this.path });
  }

  #rejectUpdates(error: unknown): void {
    for (const { reject } of this.#updates.splice(0)) reject(error);
  }
}

function wasRemoved(path: string): ZkError {
  return new ZkError("noNode", `'${path}' was removed by its owner`);
}
