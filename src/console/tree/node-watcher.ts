/**
 * Follows the nodes that one page shows. A watch reports a changed value at once. It is set again
 * only in the next round, so a node that changes all the time costs a few reads a second. Stats are
 * also read now and then, because these watches do not fire for children and ACLs.
 */
import { setTimeout as delay } from "node:timers/promises";
import { ZkError, type EnsembleClient, type WatchEvent } from "../../client/index.ts";
import type { Stat } from "../../wire/index.ts";
import type { EnsembleContext } from "../ensemble-context.ts";

const ROUND_MS = 250;

interface CachedNode {
  /** An error if the node's ACL hides it. */
  readonly stat: Promise<Stat | null | ZkError>;
  readonly readMs: number;
  isChanged: boolean;
  data?: { readonly mzxid: bigint; readonly bytes: Buffer };
}

/** Counts the watchers of each path: they share the session, and so the servers' watches. */
class WatchRefCounts {
  readonly byPath = new Map<string, number>();
}

export class NodeWatcher {
  readonly #ensemble: EnsembleContext;
  readonly #client: EnsembleClient;
  readonly #seen = new Map<string, CachedNode>();
  /** The paths of the present round. */
  readonly #wanted = new Set<string>();

  private constructor(ensemble: EnsembleContext, client: EnsembleClient) {
    this.#ensemble = ensemble;
    this.#client = client;
  }

  /** Yields the result of `look` at once, and again whenever it differs. */
  static async *follow<View>(
    { ensemble, signal }: { readonly ensemble: EnsembleContext; readonly signal: AbortSignal },
    readView: (watcher: NodeWatcher, client: EnsembleClient) => Promise<View>,
  ): AsyncGenerator<View, void, undefined> {
    let shown: string | undefined;
    while (!signal.aborted) {
      const client = await ensemble.reader();
      const watcher = new NodeWatcher(ensemble, client);
      try {
        while (!signal.aborted && (await ensemble.reader()) === client) {
          const view = await readView(watcher, client);
          watcher.#dropUnwanted();
          const text = JSON.stringify(view);
          if (text !== shown) yield view;
          shown = text;
          await delay(ROUND_MS);
        }
      } finally {
        watcher.#wanted.clear();
        watcher.#dropUnwanted();
      }
    }
  }

  /** Returns a stat that is at most `ageMsMax` old; null if the node does not exist. */
  stat(path: string, ageMsMax: number): Promise<Stat | null | ZkError> {
    const nowMs = this.#ensemble.options.clock.monotonicMs();
    const seen = this.#seen.get(path);
    this.#wanted.add(path);
    if (seen === undefined) this.#countUser(path, 1);
    else if (!seen.isChanged && nowMs - seen.readMs <= ageMsMax) return seen.stat;
    const stat = unlessDenied(this.#client.exists(path, { watch: this.#onEvent }));
    this.#seen.set(path, { ...seen, stat, readMs: nowMs, isChanged: false });
    return stat;
  }

  /** Returns the value with its own stat, which may be newer than the given one. */
  async data(path: string, stat: Stat): Promise<{ bytes: Buffer; stat: Stat } | ZkError> {
    const seen = this.#seen.get(path);
    if (seen?.data?.mzxid === stat.mzxid) return { bytes: seen.data.bytes, stat };
    const read = await unlessDenied(this.#client.getData(path));
    if (read instanceof ZkError) return read;
    const bytes = read.data ?? Buffer.alloc(0);
    if (seen !== undefined) seen.data = { mzxid: read.stat.mzxid, bytes };
    return { bytes, stat: read.stat };
  }

  readonly #onEvent = ({ path }: WatchEvent): void => {
    const seen = this.#seen.get(path);
    if (seen !== undefined) seen.isChanged = true;
  };

  #dropUnwanted(): void {
    for (const path of this.#seen.keys()) {
      if (this.#wanted.has(path)) continue;
      this.#seen.delete(path);
      this.#client.removeWatcher(path, this.#onEvent);
      // This fails if the watch has fired.
      if (this.#countUser(path, -1) === 0) this.#client.removeWatches(path, "data").catch(() => 0);
    }
    this.#wanted.clear();
  }

  #countUser(path: string, change: number): number {
    const { byPath } = this.#ensemble.part(WatchRefCounts);
    const count = (byPath.get(path) ?? 0) + change;
    if (count > 0) byPath.set(path, count);
    else byPath.delete(path);
    return count;
  }
}

/** Returns the error instead of throwing it if an ACL forbids the read, or the node is gone. */
export async function unlessDenied<Result>(read: Promise<Result>): Promise<Result | ZkError> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof ZkError && ["noAuth", "noNode"].includes(error.code)) return error;
    throw error;
  }
}
