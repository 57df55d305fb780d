/**
 * State shared by a client's `KeptNode`s with the same path. The last writer's data wins, and the
 * node exists until all are removed.
 */
import type { EnsembleClient } from "../client/index.ts";

/** One of the `KeptNode`s that share a path. */
export interface Keeper {
  readonly isRemoved: () => boolean;
  /** Makes it look at the node again. */
  readonly wake: () => void;
}

const byClient = new WeakMap<EnsembleClient, Map<string, SharedNode>>();

/** What the keepers of one node have in common. */
export class SharedNode {
  /** Sessions of this client that may have created the node. */
  readonly sessions = new Set<bigint>();
  /** The update whose data the node has, if that is known. */
  written: object | undefined;
  /** The latest writer is last. */
  #keepers: Keeper[] = [];
  readonly #forget: () => void;

  private constructor(forget: () => void) {
    this.#forget = forget;
  }

  /** Adds a keeper, until `leave`. */
  static join(client: EnsembleClient, path: string, keeper: Keeper): SharedNode {
    const byPath = byClient.get(client) ?? new Map<string, SharedNode>();
    const namesakes = byPath.get(path) ?? new SharedNode(() => byPath.delete(path));
    byClient.set(client, byPath.set(path, namesakes));
    namesakes.#keepers.unshift(keeper);
    return namesakes;
  }

  /** Whose data the node should have; undefined when nobody wants the node. */
  get activeKeeper(): Keeper | undefined {
    return this.#keepers.findLast((keeper) => !keeper.isRemoved());
  }

  noteWrite(keeper: Keeper, update: object): void {
    this.written = update;
    this.#keepers = [...this.#keepers.filter((one) => one !== keeper), keeper];
  }

  leave(keeper: Keeper): void {
    this.#keepers = this.#keepers.filter((one) => one !== keeper);
    this.activeKeeper?.wake();
    if (this.#keepers.length === 0) this.#forget();
  }
}
