/** Today's code as a version. Its short commands run in the process of the test. */
import { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import type { Command } from "commander";
import { nullLogger } from "../../../src/base/index.ts";
import { exitCodeOf } from "../../../src/cli/exit-code.ts";
import type { ProgramDeps } from "../../../src/cli/program-deps.ts";
import { createProgram } from "../../../src/cli/program.ts";
import { commandOf, manifest } from "../../../src/system/installation.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import type { CommandResult } from "../../support/processes/run-command.ts";
import type { RunOptions, Version } from "./version.ts";

export const today: Version = {
  root: fileURLToPath(new URL("../../..", import.meta.url)),
  entry: ENTRY_POINT,
  run,
};

async function run(args: readonly string[], options: RunOptions = {}): Promise<CommandResult> {
  const result = { stdout: "", stderr: "", exitCode: 0 };
  const collect = (name: "stdout" | "stderr"): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done) {
        result[name] += chunk.toString();
        done();
      },
    });
  // Only commands that run servers use the other parts of the process.
  const deps: Partial<ProgramDeps> = {
    stdin: Readable.from([Buffer.from(options.input ?? "")]),
    stdout: collect("stdout"),
    stderr: collect("stderr"),
    env: { PATH: process.env["PATH"] },
    clock: systemTimers,
    version: manifest.version,
    host: "host",
    args,
    self: commandOf("ensemble"),
    watchdog: commandOf("watchdog"),
    descriptors: [],
    createLogger: () => Promise.resolve(nullLogger),
    onRelayedSignal: () => undefined,
    onStopSignal: () => undefined,
    setExitCode: (code) => (result.exitCode = code),
  };
  const program = await createProgram(deps as ProgramDeps);
  const redirect = (command: Command): void => {
    command.configureOutput({
      writeOut: (text) => (result.stdout += text),
      writeErr: (text) => (result.stderr += text),
    });
    command.commands.forEach(redirect);
  };
  redirect(program);
  let name = "";
  program.hook("preSubcommand", (_, command) => void (name = command.name()));
  program.hook("preAction", (_, command) => void (name = command.name()));
  try {
    await program.parseAsync(args, { from: "user" });
  } catch (error) {
    result.exitCode = exitCodeOf(error, name);
    result.stderr += String(error);
  }
  return result;
}
