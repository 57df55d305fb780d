/** Runs the programs of a release. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { EnsembleError, errnoOf } from "../../src/base/index.ts";

const OUTPUT_CHARACTERS_MAX = 4000;

/**
 * Shows the program's output only if it fails. `signal` kills the program and its children, and the
 * promise settles when they have ended.
 */
export async function runProgram(
  [program, ...args]: readonly [string, ...string[]],
  cwd: string,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  const child = spawn(program, args, { cwd, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
  }
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } catch (error) {
      if (errnoOf(error) !== "ESRCH") throw error;
    }
  };
  signal.addEventListener("abort", kill);
  await once(child, "close").finally(() => signal.removeEventListener("abort", kill));
  signal.throwIfAborted();
  if (child.exitCode === 0) return;
  const end = `ended with ${child.exitCode ?? child.signalCode}`;
  throw new EnsembleError("refused", `'${[program, ...args].join(" ")}' ${end}:\n${output}`);
}

/** Packs without the builder's name. The name of `file` decides on the compression. */
export function packFolder(
  file: string,
  folder: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const flags = ["--auto-compress", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  return runProgram(["tar", "-cf", file, ...flags, ...names], folder, signal);
}
