/**
 * The clients' requests: sets and reads of a few registers that all clients use at the same time,
 * so that they conflict; sequential nodes below one parent; and one ephemeral node for each
 * session. New registers replace the old ones every few seconds, which keeps the history of each
 * register short enough to be searched.
 */
import { randomInt, type Random } from "../../../src/base/index.ts";
import type { Asked, History } from "../../history/operation.ts";

const REGISTER_MS = 4000;
const REGISTERS = 3;
const CLOSE_CHANCE = 0.005;
/** Chance that a batch only reads, so that only its syncs have to wait for a quorum. */
const READING_CHANCE = 0.4;
const queuePrefix = "/queue/n-";

const plain: Asked = {
  kind: "get",
  path: "",
  value: "",
  version: -1,
  isSynced: false,
  hasWatch: false,
};

/** All nodes of a run lie below these. */
export const PARENTS = ["/queue", "/ephemerals", "/registers"];

/** Returns the parents, and all registers that a run of this length uses. */
export function pathsToMake(durationMs: number): string[] {
  const count = (Math.ceil(durationMs / REGISTER_MS) + 1) * REGISTERS;
  const registers = Array.from({ length: count }, (_, index) => `/registers/${index}`);
  return [...PARENTS, ...registers];
}

export class Workload {
  readonly #random: Random;
  readonly #history: History;
  readonly #registerCount: number;
  readonly #startedMs = performance.now();
  #valueCount = 0;
  /** Each session's ephemeral node. */
  readonly #ephemerals = new Map<bigint, string>();
  #ephemeralCount = 0;
  /** Number of operations that were searched for ephemeral nodes. */
  #seenCount = 0;

  constructor(random: Random, history: History, durationMs: number) {
    this.#random = random;
    this.#history = history;
    this.#registerCount = pathsToMake(durationMs).length - 3;
  }

  /** Returns the first request of a session. */
  opening(): Asked[] {
    const path = `/ephemerals/${this.#ephemeralCount++}`;
    return [{ ...plain, kind: "createEphemeral", path, value: this.#value() }];
  }

  /** Returns the next requests of a session, which are sent all at once. */
  batch(session: bigint): Asked[] {
    if (this.#random.next() < CLOSE_CHANCE) return [{ ...plain, kind: "close" }];
    this.#noteEphemerals();
    const [from, to] = this.#random.next() < READING_CHANCE ? [0.5, 1] : [0, 1];
    return Array.from({ length: randomInt(this.#random, 1, 8) }, () =>
      this.#one(session, from + (to - from) * this.#random.next()),
    );
  }

  /** Returns a request that keeps a session alive and changes nothing. */
  rest(session: bigint): Asked[] {
    this.#noteEphemerals();
    return [{ ...plain, path: this.#ephemerals.get(session) ?? "/ephemerals", isSynced: true }];
  }

  /** Returns the request that `chance` selects: writes below 0.5, reads from there on. */
  #one(session: bigint, chance: number): Asked {
    const register = this.#register();
    if (chance < 0.25) return { ...plain, kind: "set", path: register, value: this.#value() };
    if (chance < 0.4) {
      const version = this.#versionOf(register);
      return { ...plain, kind: "set", path: register, value: this.#value(), version };
    }
    if (chance < 0.5) {
      return { ...plain, kind: "createSequential", path: queuePrefix, value: this.#value() };
    }
    if (chance < 0.7) return { ...plain, path: register, isSynced: true };
    if (chance < 0.85) return { ...plain, path: register, hasWatch: true };
    return { ...plain, path: this.#ephemeralToRead(session), isSynced: chance < 0.95 };
  }

  #register(): string {
    const now = performance.now() - this.#startedMs;
    const first = Math.floor(now / REGISTER_MS) * REGISTERS;
    const index = first + randomInt(this.#random, 0, REGISTERS);
    return `/registers/${Math.min(index, this.#registerCount - 1)}`;
  }

  /** Returns the newest version that any client knows of, which is right about half of the time. */
  #versionOf(path: string): number {
    const { operations } = this.#history;
    for (let index = operations.length - 1; index > operations.length - 100; index--) {
      const { path: other, madeVersion, found } = operations[index] ?? {};
      const version = madeVersion ?? found?.version;
      if (other === path && version !== undefined) return version;
    }
    return 0;
  }

  /** Returns the session's own node, or the node of a session that has ended. */
  #ephemeralToRead(session: bigint): string {
    const { ends } = this.#history;
    const own = this.#ephemerals.get(session);
    const over = ends[randomInt(this.#random, 0, Math.max(1, ends.length))];
    const other = over === undefined ? undefined : this.#ephemerals.get(over.session);
    return (this.#random.next() < 0.5 ? own : other) ?? own ?? "/ephemerals/none";
  }

  #noteEphemerals(): void {
    const { operations } = this.#history;
    for (; this.#seenCount < operations.length; this.#seenCount++) {
      const { kind, session, path } = operations[this.#seenCount] ?? {};
      if (kind === "createEphemeral" && session !== undefined) {
        this.#ephemerals.set(session, path ?? "");
      }
    }
  }

  #value(): string {
    this.#valueCount += 1;
    return `value-${this.#valueCount}`;
  }
}
