/** Runs another program: an editor, the command of `watch`, or the scripts of `zkServer.sh`. */
import { spawn, spawnSync, type SpawnOptions } from "node:child_process";
import { errnoOf, EnsembleError } from "../../base/index.ts";

const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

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

/** Blocks until a program ends. Returns its standard output, and the system's error if any. */
export function readProgramOutput(
  [file = "", ...args]: readonly string[],
  { env, timeoutMs }: { readonly env: SpawnOptions["env"]; readonly timeoutMs: number },
): { readonly output: string; readonly failure: string | null } {
  const { error, stdout } = spawnSync(file, args, {
    env,
    timeout: timeoutMs,
    killSignal: "SIGKILL",
    stdio: ["ignore", "pipe", "ignore"],
    encoding: "utf8",
    maxBuffer: OUTPUT_BYTES_MAX,
  });
  if (error === undefined) return { output: stdout, failure: null };
  return { output: "", failure: errnoOf(error) ?? error.message };
}
