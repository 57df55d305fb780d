/**
 * The record of `run-once`: JSON in the node `result` below the path. The runner writes it before
 * its command starts, and again with the exit code. Each write is a transaction that also checks
 * the runner's node below `lock`, so only the holder of the lock can change the record.
 */
import { MultiError, type EnsembleClient } from "../../client/index.ts";
import { RUN_NODES, orNull, parseRun, withRetry } from "../../recipes/index.ts";
import type { Hold, Run } from "../../recipes/index.ts";
import { joinPath } from "../../wire/index.ts";
import { ScriptError } from "./script-error.ts";

export class RunRecord {
  readonly lockPath: string;
  readonly #client: EnsembleClient;
  readonly #path: string;

  constructor(client: EnsembleClient, path: string) {
    this.lockPath = joinPath(path, RUN_NODES.lock);
    this.#client = client;
    this.#path = joinPath(path, RUN_NODES.record);
  }

  /** Returns the last run; null if there is none. @throws ScriptError for other content. */
  async read(signal: AbortSignal): Promise<Run | null> {
    const node = await withRetry(signal, async () => {
      await this.#client.sync("/", { signal });
      return orNull(this.#client.getData(this.#path, { signal }), "noNode");
    });
    if (node === null) return null;
    const run = parseRun(Buffer.from(node.data ?? "").toString());
    if (run !== null) return run;
    throw new ScriptError("failed", `'${this.#path}' is not a run-once record: use another path`);
  }

  /** Replaces the record, or deletes it for null. Returns false if the hold has ended. */
  async write(hold: Hold, run: Run | null): Promise<boolean> {
    const { signal } = hold;
    try {
      // Looks again in each attempt, because an earlier one may have lost only its reply.
      await withRetry(signal, async () => {
        const exists = (await this.#client.exists(this.#path, { signal })) !== null;
        const guarded = hold.transaction();
        if (run !== null) {
          const write = exists ? "setData" : "create";
          await guarded[write](this.#path, JSON.stringify(run)).commit({ signal });
        } else if (exists) {
          await guarded.delete(this.#path).commit({ signal });
        }
      });
      return true;
    } catch (error) {
      if (!hold.isHeld || (error instanceof MultiError && error.failedIndex === 0)) return false;
      throw error;
    }
  }
}
