/**
 * A barrier holds clients back while its node exists. It is shared with Curator's
 * `DistributedBarrier` and kazoo's `Barrier`.
 */
import type { EnsembleClient, RequestOptions } from "../client/index.ts";
import { checkClientAndPath, signalOf } from "./checks.ts";
import { watchLoop } from "./watch-loop.ts";
import { catchUp, ensureNode } from "./nodes.ts";
import { inAnySession, requestOptions, orNull } from "./retry.ts";

/** A barrier. It belongs to no session: it stays until any client removes it. */
export class Barrier {
  readonly path: string;
  readonly #client: EnsembleClient;

  constructor(client: EnsembleClient, path: string) {
    checkClientAndPath("make a Barrier", client, path);
    this.#client = client;
    this.path = path;
  }

  /** Sets the barrier, unless it is set. */
  async set(options: RequestOptions = {}): Promise<void> {
    const signal = signalOf("set the barrier", options);
    return ensureNode(this.#client, this.path, signal);
  }

  /** Removes the barrier, if it is set. */
  async remove(options: RequestOptions = {}): Promise<void> {
    const signal = signalOf("remove the barrier", options);
    await inAnySession(this.#client, signal, () =>
      orNull(this.#client.delete(this.path, -1, requestOptions(signal)), "noNode"),
    );
  }

  /** Resolves when the barrier is not set, or has been removed, even if it was set again since. */
  async wait(options: RequestOptions = {}): Promise<void> {
    const signal = signalOf("wait at the barrier", options);
    await catchUp(this.#client, signal);
    let awaited: bigint | undefined;
    await watchLoop(this.#client, this.path, signal, async (watch) => {
      const found = await orNull(this.#client.getData(this.path, { watch }), "noNode");
      awaited ??= found?.stat.czxid;
      return found !== null && found.stat.czxid === awaited;
    });
  }
}
