/**
 * Keeps the sorted children of open nodes, for all users. The protocol only has whole listings, so
 * the console cuts them into pages itself. That works with any server, and under its ACLs.
 */
import type { EnsembleClient } from "../../client/index.ts";
import type { Stat } from "../../wire/index.ts";
import type { EnsembleContext } from "../ensemble-context.ts";

/** About 200 MB. The least recently used listings are evicted. */
const NAMES_MAX = 3_000_000;
/** The pause before a listing is refreshed, as a multiple of its read time. */
const PAUSE_FACTOR = 20;
/** A longer listing is served stale while it is refreshed. */
const AWAITED_NAMES_MAX = 10_000;

interface Listing {
  readonly names: readonly string[];
  readonly pzxid: bigint;
  /** The session that read it. A restore ends all sessions, and may lower `pzxid`. */
  readonly sessionId: bigint;
  readonly nextReadMs: number;
}

export class Listings {
  readonly #ensemble: EnsembleContext;
  /** In LRU order, least recently used first. */
  readonly #known = new Map<string, Listing>();
  readonly #reading = new Map<string, Promise<Listing>>();

  constructor(ensemble: EnsembleContext) {
    this.#ensemble = ensemble;
  }

  /** @param stat - a recent stat of the node, which tells whether its children have changed. */
  async get(client: EnsembleClient, path: string, stat: Stat): Promise<readonly string[]> {
    if (stat.numChildren === 0) return [];
    const known = this.#known.get(path);
    if (known?.sessionId !== client.sessionId) return (await this.#read(client, path)).names;
    this.#known.delete(path);
    this.#known.set(path, known);
    if (known.pzxid >= stat.pzxid || this.#nowMs() < known.nextReadMs) return known.names;
    const reading = this.#read(client, path);
    return stat.numChildren > AWAITED_NAMES_MAX ? known.names : (await reading).names;
  }

  #read(client: EnsembleClient, path: string): Promise<Listing> {
    const running = this.#reading.get(path);
    if (running !== undefined) return running;
    const reading = this.#list(client, path).finally(() => this.#reading.delete(path));
    reading.catch(() => this.#known.delete(path));
    this.#reading.set(path, reading);
    return reading;
  }

  async #list(client: EnsembleClient, path: string): Promise<Listing> {
    const startMs = this.#nowMs();
    const { children, stat } = await client.getChildren(path);
    const names = children.toSorted();
    const pauseMs = names.length > AWAITED_NAMES_MAX ? (this.#nowMs() - startMs) * PAUSE_FACTOR : 0;
    const { sessionId } = client;
    const listing = { names, sessionId, pzxid: stat.pzxid, nextReadMs: this.#nowMs() + pauseMs };
    this.#known.delete(path);
    let total = [...this.#known.values()].reduce((sum, each) => sum + each.names.length, 0);
    for (const [oldPath, old] of this.#known) {
      if (total + names.length <= NAMES_MAX) break;
      this.#known.delete(oldPath);
      total -= old.names.length;
    }
    this.#known.set(path, listing);
    return listing;
  }

  #nowMs(): number {
    return this.#ensemble.options.clock.monotonicMs();
  }
}
