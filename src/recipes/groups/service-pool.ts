/** The instances of one service in memory, to pick one for each request without a server. */
import { checkOptions, is } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import type { TreeCache } from "../cache/tree-cache.ts";
import type { ServiceInstance } from "./service-instance.ts";

/** How to pick an instance. */
export interface PickOptions {
  /**
   * The same key gets the same instance, from all clients, while that instance is there. When
   * instances come or go, few keys move. @default round robin
   */
  readonly key?: string;
}

type Decode = (path: string, data: Buffer | null) => ServiceInstance | null;

const pickRules = { key: is.text };

interface Available extends Candidate {
  readonly instance: ServiceInstance;
}

/** The instances of a service. */
export class ServicePool implements Disposable {
  readonly #cache: TreeCache;
  readonly #decode: Decode;
  #revision = -1;
  #instances: readonly ServiceInstance[] = [];
  #available: readonly Available[] = [];
  #turn = 0;

  /** @internal */
  constructor(cache: TreeCache, decode: Decode) {
    this.#decode = decode;
    this.#cache = cache;
  }

  /** All instances, also those that are not enabled, in the order of their ids. */
  get instances(): readonly ServiceInstance[] {
    this.#catchUp();
    return this.#instances;
  }

  /** How old the list may be, as `TreeCache.ageMs`. */
  get ageMs(): number {
    return this.#cache.ageMs;
  }

  /** Returns an enabled instance; null when there is none. */
  pick(options: PickOptions = {}): ServiceInstance | null {
    checkOptions("pick an instance", options, pickRules);
    const { key } = options;
    this.#catchUp();
    if (key !== undefined) return chosenFor(key, this.#available)?.instance ?? null;
    if (this.#available.length === 0) return null;
    this.#turn = (this.#turn + 1) % this.#available.length;
    return this.#available[this.#turn]?.instance ?? null;
  }

  close(): void {
    this.#cache.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #catchUp(): void {
    const { path, revision } = this.#cache;
    if (revision === this.#revision) return;
    const paths = this.#cache.getChildren(path).map((name) => joinPath(path, name));
    this.#revision = revision;
    this.#instances = inOrder(
      paths.map((one) => this.#decode(one, this.#cache.get(one)?.data ?? null)),
    );
    this.#available = this.#instances
      .filter(({ enabled }) => enabled)
      .map((instance) => ({ instance, hash: hashOf(instance.id) }));
  }
}

/** Drops the nulls, and sorts the instances by id. */
export function inOrder(instances: readonly (ServiceInstance | null)[]): ServiceInstance[] {
  return instances
    .filter((instance) => instance !== null)
    .sort((one, other) => (one.id < other.id ? -1 : 1));
}

/** An id with its hash. */
interface Candidate {
  readonly hash: number;
}

/** Returns the 32-bit FNV-1a hash of a text. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return mix(hash);
}

/**
 * Picks a candidate by rendezvous hashing: the id with the highest score for the key wins. Clients
 * with the same ids agree, and adding or removing an id moves only that id's keys.
 */
function chosenFor<T extends Candidate>(key: string, candidates: readonly T[]): T | null {
  const keyHash = hashOf(key);
  let best: T | null = null;
  let bestScore = -1;
  for (const candidate of candidates) {
    const score = mix(Math.imul(candidate.hash, 0x9e3779b1) ^ keyHash);
    if (score <= bestScore) continue;
    best = candidate;
    bestScore = score;
  }
  return best;
}

/** Spreads the differences between similar numbers over all bits (MurmurHash3's last step). */
function mix(value: number): number {
  let mixed = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
