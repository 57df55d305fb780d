/** Shares the scans for recipes among all users, and repeats a scan while a page shows it. */
import { hasCode, type EnsembleClient } from "../../client/index.ts";
import type { EnsembleContext } from "../ensemble-context.ts";
import { Scan } from "./scan.ts";

/** The pause between scans is this multiple of the scan time, and at least `PAUSE_MS_MIN`. */
const PAUSE_FACTOR = 10;
const PAUSE_MS_MIN = 3000;
/** A scan ends when no page has asked for it for this long. */
const IDLE_TIMEOUT_MS = 5000;
/** Beyond this, the least recently used scan is evicted. */
const ROOTS_MAX = 20;

interface Search {
  /** The first scan while it runs; afterwards the last complete one. */
  shown: Scan;
  askedMs: number;
  /** Infinite while a scan runs. */
  nextMs: number;
  failure: { readonly error: unknown } | null;
}

export class Scans {
  readonly #ensemble: EnsembleContext;
  /** In LRU order, least recently used first. */
  readonly #byRoot = new Map<string, Search>();

  constructor(ensemble: EnsembleContext) {
    this.#ensemble = ensemble;
  }

  /** Returns what is known now, and starts a scan if one is due. @throws the last scan's error. */
  get(client: EnsembleClient, root: string): Scan {
    const nowMs = this.#nowMs();
    const fresh = { shown: new Scan(root), askedMs: nowMs, nextMs: nowMs, failure: null };
    const search: Search = this.#byRoot.get(root) ?? fresh;
    this.#byRoot.delete(root);
    if (search.failure !== null) throw search.failure.error;
    this.#byRoot.set(root, search);
    const [oldest = ""] = this.#byRoot.keys();
    if (this.#byRoot.size > ROOTS_MAX) this.#byRoot.delete(oldest);
    search.askedMs = nowMs;
    if (nowMs >= search.nextMs) void this.#run(client, new Scan(root), search);
    return search.shown;
  }

  async #run(client: EnsembleClient, scan: Scan, search: Search): Promise<void> {
    const startMs = this.#nowMs();
    search.nextMs = Infinity;
    if (!search.shown.progress.isDone) search.shown = scan;
    const isWanted = (): boolean => this.#nowMs() - search.askedMs < IDLE_TIMEOUT_MS;
    try {
      await scan.run(client, this.#ensemble.options.clock, isWanted);
    } catch (error) {
      // A lock's parent znode may exist only while the lock is in use.
      if (isWanted() && !hasCode(error, "noNode")) search.failure = { error };
    }
    search.nextMs = this.#nowMs();
    if (!scan.progress.isDone) return;
    search.shown = scan;
    search.nextMs += Math.max(PAUSE_MS_MIN, (search.nextMs - startMs) * PAUSE_FACTOR);
  }

  #nowMs(): number {
    return this.#ensemble.options.clock.monotonicMs();
  }
}
