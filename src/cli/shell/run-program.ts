/** Runs another program for the shell: an editor, or the command of `watch`. */
import { spawn, type SpawnOptions } from "node:child_process";
import { errnoOf, EnsembleError } from "../../base/index.ts";

/**
 * Runs a program to its end. Returns null if it succeeded, else a text about how it ended.
 *
 * @throws EnsembleError `usage` when it cannot be started; the reason of `options.signal`.
 */
export async function runProgram(
  [file = "", ...args]: readonly string[],
  options: SpawnOptions,
): Promise<string | null> {
  try {
    return await new Promise((resolve, reject) => {
      spawn(file, args, options)
        .once("error", reject)
        .once("close", (code, signal) => {
          resolve(code === 0 ? null : `failed with ${signal ?? `exit code ${code ?? ""}`}`);
        });
    });
  } catch (error) {
    options.signal?.throwIfAborted();
    const reason = errnoOf(error) === "ENOENT" ? "there is no such program" : String(error);
    throw new EnsembleError("usage", `Cannot run '${file}': ${reason}`, { cause: error });
  }
}
