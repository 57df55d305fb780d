/**
 * A semaphore: up to `limit` clients at a time hold a permit. Clients take turns at a lock; who has
 * the lock waits for a free permit, takes it, and releases the lock. Shared with Curator's
 * `InterProcessSemaphoreV2`, or with kazoo's `Semaphore`.
 */
import {
  MultiError,
  ZkError,
  checkArgument,
  deleteForSure,
  hasCode,
  is,
} from "../../client/index.ts";
import type { CreatedNode, EnsembleClient, RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { BadNodes } from "../bad-nodes.ts";
import { checkClientAndPath, signalOf } from "../checks.ts";
import { Hold } from "../hold.ts";
import { catchUp, childrenOf, ensureNode } from "../nodes.ts";
import { inAnySession, orNull, requestOptions, pauseBeforeRetry } from "../retry.ts";
import { untilWoken } from "../wake-up.ts";
import type { AcquireOptions } from "./contend.ts";
import { foreignProblem, lockLayouts, type LockLayoutName } from "./lock-layouts.ts";
import { Lock, readLockOptions, type LockOptions } from "./lock.ts";
import { readParticipants, type Participants } from "./participants.ts";
import { refuseRivals } from "./rivals.ts";
import { runWhileHeld, type HeldWork } from "./run-while-held.ts";
import { PERMIT_NAME, limitOf, semaphoreLayouts } from "./semaphore-layouts.ts";

/** A semaphore. If its holders have different limits, the lowest applies. */
export class Semaphore {
  readonly #client: EnsembleClient;
  readonly #path: string;
  readonly #permits: string;
  readonly #limit: number;
  readonly #id: string;
  readonly #layout: LockLayoutName;
  readonly #turns: Lock;
  readonly #bad: BadNodes;

  /** @throws ZkError `badArguments` when `limit` is not a whole number above 0. */
  constructor(client: EnsembleClient, path: string, limit: number, options: LockOptions = {}) {
    checkClientAndPath("make a Semaphore", client, path);
    checkArgument("make a Semaphore", "limit", limit, is.integer(1));
    const { id, layout } = readLockOptions("make a Semaphore", options);
    this.#path = path;
    this.#client = client;
    this.#permits = semaphoreLayouts[layout].permits(path);
    this.#limit = limit;
    this.#id = id;
    this.#layout = layout;
    this.#bad = new BadNodes(client, "find the holder of");
    this.#turns = new Lock(client, semaphoreLayouts[layout].turns(path), { id, layout });
  }

  /**
   * Waits for a permit, through outages, too.
   *
   * @throws the signal's reason; nothing is left behind then. ZkError `badArguments` when other
   *     clients use another recipe or layout on the path, or kazoo's have another limit.
   */
  async acquire(options: AcquireOptions = {}): Promise<Hold> {
    const signal = signalOf("take a permit", options);
    await this.#prepare(signal);
    for (;;) {
      const turn = await this.#turns.acquire(options);
      try {
        await this.#untilFree(turn, signal);
        const permit = turn.isHeld ? await this.#take(turn, signal) : null;
        if (permit !== null) return permit;
      } finally {
        void turn.release();
      }
    }
  }

  /**
   * Returns a permit if one is free; otherwise null. Waits for a server, and while another client
   * is about to take a permit.
   */
  async tryAcquire(options: AcquireOptions = {}): Promise<Hold | null> {
    const signal = signalOf("take a permit", options);
    await this.#prepare(signal);
    await catchUp(this.#client, signal);
    while (await this.#isFree(signal)) {
      const turn = await this.#turns.tryAcquire(options);
      if (turn === null) {
        await pauseBeforeRetry(signal);
        continue;
      }
      try {
        const permit = (await this.#isFree(signal)) ? await this.#take(turn, signal) : null;
        if (permit !== null) return permit;
      } finally {
        void turn.release();
      }
    }
    return null;
  }

  /** Runs `work` with a permit, and releases it afterwards. Throws as `Lock.run` does. */
  run<T>(work: HeldWork<T>, options: AcquireOptions = {}): Promise<T> {
    return runWhileHeld(() => this.acquire(options), work, options);
  }

  /** Returns who holds a permit and who waits for one, of all clients. */
  async participants(options: RequestOptions = {}): Promise<Participants> {
    const { library } = lockLayouts[this.#layout];
    const sideFolder = semaphoreLayouts[this.#layout].turns(this.#path);
    const place = { kind: "semaphore", library, folder: this.#permits, sideFolder } as const;
    const participants = await readParticipants(this.#client, place, options);
    this.#noteForeign(await this.#list(this.#permits, options.signal));
    return participants;
  }

  /** Clients of another recipe or layout would not count these permits. */
  async #refuseOthers(signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    const path = this.#path;
    const action = "take a permit of";
    const children = await this.#list(path, signal);
    await refuseRivals(this.#layout, action, { client, path, children, signal });
    const foreign = children.find(semaphoreLayouts[this.#layout].isForeign);
    if (foreign === undefined) return;
    throw ZkError.because("badArguments", action, { path, reason: foreignProblem(foreign) });
  }

  #list(path: string, signal: AbortSignal | undefined): Promise<string[]> {
    const client = this.#client;
    return inAnySession(client, signal, () => childrenOf(client, path, requestOptions(signal)));
  }

  /** Kazoo stores the limit in the parent node, and rejects a different one. */
  async #prepare(signal: AbortSignal | undefined): Promise<void> {
    await this.#refuseOthers(signal);
    if (this.#layout !== "kazoo") return;
    const limit = await inAnySession(this.#client, signal, async () => {
      await this.#makeFolder(signal);
      const { data } = await this.#client.getData(this.#permits, requestOptions(signal));
      return Buffer.from(data ?? "").toString();
    });
    if (!/^\d+$/u.test(limit) || Number(limit) === this.#limit) return;
    const message = `The semaphore '${this.#permits}' has the limit ${limit}, not ${this.#limit}`;
    throw new ZkError("badArguments", message, { path: this.#permits });
  }

  async #makeFolder(signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    const path = this.#permits;
    const options = { mode: "container", parents: "container", ...requestOptions(signal) } as const;
    if (this.#layout === "kazoo") await ensureNode(client, path, signal, String(this.#limit));
    else await orNull(client.create(path, "", options), "nodeExists");
  }

  async #isFree(signal: AbortSignal | undefined): Promise<boolean> {
    return this.#countFree(await this.#list(this.#permits, signal)) > 0;
  }

  /** Curator counts every child as a permit. The result is negative if there are too many. */
  #countFree(taken: readonly string[]): number {
    this.#noteForeign(taken);
    const limit = taken.reduce((lowest, name) => Math.min(lowest, limitOf(name)), this.#limit);
    return limit - taken.length;
  }

  /** In kazoo's layout, a foreign child is refused instead. */
  #noteForeign(taken: readonly string[]): void {
    if (this.#layout !== "curator") return;
    this.#bad.noteForeign(this.#permits, taken, PERMIT_NAME, "takes up a permit");
  }

  /** Waits for a free permit while `turn` is held. */
  async #untilFree(turn: Hold, signal: AbortSignal | undefined): Promise<void> {
    const { isForeign } = semaphoreLayouts[this.#layout];
    let isFree = false;
    while (turn.isHeld && !isFree) {
      await untilWoken(this.#client, [this.#permits], signal, async (watch) => {
        const taken = await childrenOf(this.#client, this.#permits, { watch });
        isFree = this.#countFree(taken) > 0;
        const isMixed = this.#permits === this.#path && taken.some(isForeign);
        return !isFree && !isMixed && turn.isHeld;
      });
      if (!isFree) await this.#refuseOthers(signal);
    }
  }

  /** Takes a permit with the lock `turn`; returns null when the lock was lost. */
  async #take(turn: Hold, signal: AbortSignal | undefined): Promise<Hold | null> {
    const name = semaphoreLayouts[this.#layout].nameOf(turn.path, this.#limit);
    const path = joinPath(this.#permits, name);
    let permit: Hold | null = null;
    try {
      const node = await inAnySession(this.#client, signal, () => this.#create(turn, path, signal));
      // If clients with different recipes or layouts race, at least one now sees the other's node.
      const [taken] = await Promise.all([
        this.#list(this.#permits, signal),
        this.#refuseOthers(signal),
      ]);
      // A client of another library may have continued after losing its lock.
      const isValid = this.#countFree(taken) >= 0 && taken.includes(name);
      permit = node !== null && isValid ? Hold.of(this.#client, node) : null;
      return permit;
    } finally {
      if (permit === null) void deleteForSure(this.#client, path);
    }
  }

  /** Creates a permit's node if `turn` is still held; otherwise returns null. */
  async #create(
    turn: Hold,
    path: string,
    signal: AbortSignal | undefined,
  ): Promise<CreatedNode | null> {
    try {
      const transaction = turn.transaction().create(path, this.#id, { mode: "ephemeral" });
      await transaction.commit(requestOptions(signal));
    } catch (error) {
      if (error instanceof MultiError && error.code === "noNode") {
        if (error.failedIndex === 0) return null;
        await this.#makeFolder(signal);
        return this.#create(turn, path, signal);
      }
      // The node exists if an earlier attempt was carried out, but its reply was lost.
      if (!hasCode(error, "nodeExists")) throw error;
    }
    const stat = await this.#client.exists(path, requestOptions(signal));
    return stat && { path, stat };
  }
}
