/**
 * The record of `run-once`: JSON in the node `result` below the path. The runner writes it before
 * its command starts, and again with the exit code. Each write is a transaction that also checks
 * the runner's node below `lock`, so only the holder of the lock can change the record.
 */
import { MultiError, joinPath } from "../../client/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import { orNull, patiently } from "../../recipes/index.ts";
import type { Hold } from "../../recipes/index.ts";
import { ScriptError } from "./script-error.ts";

/** One run. Times are in ISO 8601, by the runner's clock. */
export interface Run {
  readonly id: string;
  readonly token: string;
  readonly startedAt: string;
  /** Both are null until the command has ended. */
  readonly endedAt: string | null;
  readonly exitCode: number | null;
}

export class RunRecord {
  readonly lockPath: string;
  readonly #client: EnsembleClient;
  readonly #path: string;

  constructor(client: EnsembleClient, path: string) {
    this.lockPath = joinPath(path, "lock");
    this.#client = client;
    this.#path = joinPath(path, "result");
  }

  /** Returns the last run; null if there is none. @throws ScriptError for other content. */
  async read(signal: AbortSignal): Promise<Run | null> {
    const node = await patiently(signal, async () => {
      await this.#client.sync("/", { signal });
      return orNull(this.#client.getData(this.#path, { signal }), "noNode");
    });
    if (node === null) return null;
    const run = parseRun(Buffer.from(node.data ?? "").toString());
    if (run !== null) return run;
    throw new ScriptError("failed", `'${this.#path}' is no record of run-once: use another path`);
  }

  /** Replaces the record, or deletes it for null. Returns false if the hold has ended. */
  async write(hold: Hold, run: Run | null): Promise<boolean> {
    const { signal } = hold;
    try {
      // Looks again in each attempt, because an earlier one may have lost only its reply.
      await patiently(signal, async () => {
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

function parseRun(text: string): Run | null {
  try {
    const { id, token, startedAt, endedAt, exitCode } = JSON.parse(text) as Record<string, unknown>;
    if (typeof id !== "string" || typeof token !== "string" || !isTime(startedAt)) return null;
    const start = { id, token, startedAt };
    if (endedAt === null && exitCode === null) return { ...start, endedAt, exitCode };
    return isTime(endedAt) && isExitCode(exitCode) ? { ...start, endedAt, exitCode } : null;
  } catch {
    // The text is no JSON, or no object.
    return null;
  }
}

function isTime(value: unknown): value is string {
  return typeof value === "string" && /^[\d-]+T[\d:.]+Z$/u.test(value);
}

function isExitCode(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= 255;
}
