#!/usr/bin/env -S node --max-semi-space-size=8
/**
 * The composition root of the `ensemble` command: connects the commands with the clock, the logger,
 * the signals and the environment of this process. Nothing outside `main/` reads the command line
 * or the environment, handles signals, or exits.
 */
import "./node-floor.ts";
import { hostname } from "node:os";
import { inspect } from "node:util";
import { exitCodeOf } from "./exit-code.ts";
import { commandOf, manifest, quickstartFile } from "./installation.ts";
import { createProgram } from "./program.ts";
import { onRelayedSignal } from "./relayed-signals.ts";
import { behaveAsServer, onStopSignal } from "./server-process.ts";
import { systemClock } from "./system-clock.ts";
import { tuneEngine } from "./tune-engine.ts";
import { createWinstonLogger } from "./winston-logger.ts";
import type { ClosableLogger, LoggerOptions } from "./winston-logger.ts";

const loggers: ClosableLogger[] = [];
/** Loggers whose records are read separately from what the process prints: in a file or a pipe. */
const remoteLoggers: ClosableLogger[] = [];

/** The commands that run until they are stopped. */
const servingCommands = new Set([
  "up",
  "server",
  "member",
  "operator",
  "archive",
  "serve",
  "start",
]);

/** The name of the command that runs. */
let commandName = "";
let exitCode = 0;

async function main(): Promise<void> {
  let describeServer = (): string => "";
  const program = createProgram({
    stdin: process.stdin,
    stdout: process.stdout,
    stderr: process.stderr,
    env: process.env,
    clock: systemClock,
    version: manifest.version,
    host: hostname(),
    workingFolder: process.cwd(),
    args: process.argv.slice(2),
    self: commandOf("ensemble", process.execArgv),
    watchdog: commandOf("watchdog"),
    quickstartFile,
    startServer: async (options) => {
      tuneEngine();
      // Loaded only here to save memory, because commands such as the operator run no server.
      const { startServer } = await import("../server/index.ts");
      const server = await startServer({ ...options, clock: systemClock });
      describeServer = () => server.describe();
      return server;
    },
    createLogger,
    onStopSignal,
    onRelayedSignal,
    onStdinEnd: (handler) => process.stdin.once("close", handler).resume(),
    setExitCode: (code) => {
      exitCode = code;
    },
  });
  program.hook("preAction", (_, command) => {
    commandName = command.name();
    if (servingCommands.has(commandName)) behaveAsServer(() => describeServer());
  });
  await program.parseAsync();
}

function createLogger({ file, level }: Omit<LoggerOptions, "isTerminal">): ClosableLogger {
  const isTerminal = process.stderr.isTTY;
  const logger = createWinstonLogger({ file, level, isTerminal });
  loggers.push(logger);
  if (file !== null || !isTerminal) remoteLoggers.push(logger);
  return logger;
}

/** Returns a line for each problem that the user can solve, or the stack for a bug in Ensemble. */
function describeFailure(error: unknown): string[] {
  // Typed errors and system errors have a code. Node's own codes `ERR_…` indicate a bug in
  // Ensemble.
  if (error instanceof Error && "code" in error && !String(error.code).startsWith("ERR_")) {
    return error.message.split("\n").map((line) => `ensemble: ${line}`);
  }
  return [inspect(error)];
}

try {
  await main();
} catch (error) {
  exitCode = exitCodeOf(error, commandName);
  for (const logger of remoteLoggers) logger.error("Stopped by an error", { error });
  for (const line of describeFailure(error)) console.error(line);
}
await Promise.all(loggers.map((logger) => logger.close()));
process.exit(exitCode);
