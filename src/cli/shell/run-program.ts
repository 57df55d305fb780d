/** Runs another program: an editor, the command of `watch`, or the scripts of `zkServer.sh`. */
import { execFile, spawn, type SpawnOptions } from "node:child_process";
import { setImmediate as nextTurn } from "node:timers/promises";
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

/** Returns both outputs of a program, and the system's error if any. */
export function readProgramOutput(
  [file = "", ...args]: readonly string[],
  { env, timeoutMs }: { readonly env: SpawnOptions["env"]; readonly timeoutMs: number },
): Promise<{ readonly output: string; readonly stderr: string; readonly failure: string | null }> {
  const limits = {
    timeout: timeoutMs,
    killSignal: "SIGKILL",
    maxBuffer: OUTPUT_BYTES_MAX,
  } as const;
  return new Promise((resolve) => {
    const child = execFile(file, args, { env, ...limits }, (error, output, stderr) => {
      const code = error?.killed === true ? "ETIMEDOUT" : error?.code;
      resolve({ output, stderr, failure: typeof code === "string" ? code : null });
    });
    // A daemon that the program has started may keep this pipe open. Between two turns, the event
    // loop reads all that the program itself has written.
    child.once("exit", () => {
      void nextTurn()
        .then(() => nextTurn())
        .then(() => child.stderr?.destroy());
    });
  });
}
