#!/usr/bin/env -S node --max-semi-space-size=8
/**
 * The composition root of the `ensemble` command: connects the commands with the clock, the logger,
 * the signals and the environment of this process. Nothing outside `main/` reads the command line
 * or the environment, handles signals, or exits.
 */
import "./node-floor.ts";
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { Command } from "commander";
import {
  registerBackup,
  registerDecrypt,
  registerInspect,
  registerMember,
  registerMirror,
  registerOperator,
  registerRecover,
  registerServer,
  registerShell,
  registerSubtree,
  registerUp,
} from "../cli/index.ts";
import type { CommandDeps, ServeDeps } from "../cli/index.ts";
import { loadServerConfig } from "../config/index.ts";
import { exitCodeOf } from "./exit-code.ts";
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

const print = (line: string): void => {
  console.log(line);
};

async function main(): Promise<void> {
  let describeServer = (): string => "";
  const program = new Command("ensemble")
    .description("A ZooKeeper-compatible coordination service that runs itself")
    .version(readVersion(), "-V, --version", "print the version")
    .configureOutput({
      outputError: (text, write) => write(text.replace(/^error: /u, "ensemble: ")),
    })
    .hook("preAction", (_, command) => {
      commandName = command.name();
      if (servingCommands.has(commandName)) behaveAsServer(() => describeServer());
    });
  registerUp(program, {
    clock: systemClock,
    workingFolder: process.cwd(),
    quickstartFile: fileURLToPath(new URL("../../manifests/quickstart.yaml", import.meta.url)),
    server: {
      command: [process.execPath, ...process.execArgv, fileURLToPath(import.meta.url), "member"],
      env: process.env,
    },
    print,
    onStopSignal,
  });
  const serving: ServeDeps = {
    loadServerConfig,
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
    onStdinEnd: (handler) => process.stdin.once("close", handler).resume(),
  };
  registerServer(program, {
    ...serving,
    print,
    checkSurroundings: async (config) => {
      const { checkSurroundings } = await import("../server/index.ts");
      return checkSurroundings(config, systemClock);
    },
    checkSafety: async (config) => {
      const { checkSafety } = await import("../server/index.ts");
      return checkSafety(config, systemClock);
    },
    jvmFlags: {
      server: process.env["SERVER_JVMFLAGS"],
      common: process.env["JVMFLAGS"],
    },
  });
  registerMember(program, { ...serving, podName: process.env["POD_NAME"] ?? null });
  registerOperator(program, {
    createLogger,
    onStopSignal,
    env: process.env,
    host: process.env["POD_NAME"] ?? hostname(),
    podNamespace: process.env["POD_NAMESPACE"] ?? null,
  });
  registerDataCommands(program);
  program
    .command("version")
    .description("print the version")
    .action(() => console.log(readVersion()));
  await program.parseAsync();
}

/** Adds the commands that work on the nodes and files of an ensemble. */
function registerDataCommands(program: Command): void {
  const { stdin, stdout, stderr, env } = process;
  const deps: CommandDeps = {
    stdin,
    stdout,
    stderr,
    env,
    clock: systemClock,
    onStopSignal,
    setExitCode: (code) => {
      exitCode = code;
    },
  };
  registerShell(program, deps);
  registerRecover(program, { loadServerConfig, print });
  registerBackup(program, { clock: systemClock, print, stderr, env, onStopSignal });
  registerSubtree(program, deps);
  registerMirror(program, { clock: systemClock, print, onStopSignal, host: hostname(), env });
  registerInspect(program, { print });
  registerDecrypt(program, { print });
}

function createLogger({ file, level }: Omit<LoggerOptions, "isTerminal">): ClosableLogger {
  const isTerminal = process.stderr.isTTY;
  const logger = createWinstonLogger({ file, level, isTerminal });
  loggers.push(logger);
  if (file !== null || !isTerminal) remoteLoggers.push(logger);
  return logger;
}

function readVersion(): string {
  const text = readFileSync(new URL("../../package.json", import.meta.url), "utf8");
  return (JSON.parse(text) as { version: string }).version;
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
