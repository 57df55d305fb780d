/**
 * The composition root of the `ensemble` command: connects the commands with the clock, the logger,
 * the signals and the environment of this process. Nothing outside `main/` reads the command line
 * or the environment, handles signals, or exits.
 */
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { basename } from "node:path";
import { inspect } from "node:util";
import { CommanderError } from "commander";
import { hideSecrets, markHidden, type Logger } from "../base/index.ts";
import { exitCodeOf } from "../cli/exit-code.ts";
import { createPlugin, createProgram } from "../cli/program.ts";
import { explainDenial } from "../system/files/explain-denial.ts";
import { serverClock, systemTimers } from "../system/index.ts";
import { commandOf, manifest, quickstartFile } from "../system/installation.ts";
import {
  onRelayedSignal,
  behaveAsServer,
  checkArguments,
  endBySignal,
  findInheritedDescriptors,
  hideExperimentalWarnings,
  onStopSignal,
  releaseStreams,
  StandardStreams,
} from "../system/process/index.ts";
import type { ClosableLogger, LoggerOptions } from "../system/process/index.ts";
import type { SharedPipes } from "../system/process/share-pipes.ts";
import { SERVER_COMMANDS } from "../system/server-commands.ts";
import { exitCodeOfSignal } from "../system/watchdog/index.ts";

const loggers: ClosableLogger[] = [];
/** Loggers whose records are read separately from what the process prints: in a file or a pipe. */
const remoteLoggers: ClosableLogger[] = [];

/** The commands that run until they are stopped. */
const servingCommands = new Set([
  ...SERVER_COMMANDS,
  "up",
  "operator",
  "console",
  "archive",
  "serve",
  "start",
]);

/** How long a server that has stopped waits for the reader of its last lines. */
const FLUSH_MS_MAX = 1000;

const descriptors = findInheritedDescriptors();
const streams = new StandardStreams(process.stdout, process.stderr);
let commandName = "";
let isServing = false;
let exitCode = 0;
/** The signals that this process has caught on behalf of a wrapped command. */
const relayedSignals = new Set<NodeJS.Signals>();
const again = { isWanted: false };
const started = Promise.withResolvers<{ prepareAndReload(): Promise<unknown> }>();

async function main(pipes: SharedPipes): Promise<void> {
  hideExperimentalWarnings();
  shortenClientWarnings();
  let describeServer = (): string => "";
  const isPlugin = basename(process.argv[1] ?? "").startsWith("kubectl-ensemble");
  const program = await (isPlugin ? createPlugin : createProgram)({
    stdin: process.stdin,
    stdout: process.stdout,
    stderr: process.stderr,
    env: process.env,
    clock: systemTimers,
    version: manifest.version,
    host: hostname(),
    workingFolder: process.cwd(),
    args: process.argv.slice(2),
    self: commandOf("ensemble", process.execArgv),
    watchdog: commandOf("watchdog"),
    descriptors,
    quickstartFile,
    readConsolePage: async () => (await import("../console/read-page.ts")).readConsolePage(),
    startServer: async (options) => {
      // Loaded only here to save time and memory, because most commands run no server.
      const { controlPauses, tuneEngine } = await import("../system/process/tune-engine.ts");
      tuneEngine();
      const { startServer } = await import("../server/index.ts");
      const server = await startServer({ ...options, clock: serverClock });
      controlPauses(() => server.isShared());
      describeServer = () => server.describe();
      started.resolve(server);
      return server;
    },
    createLogger,
    onRelayedSignal: (handler) => {
      onRelayedSignal((signal) => {
        relayedSignals.add(signal);
        handler(signal);
      });
    },
    onStopSignal: (handler) => {
      onStopSignal(handler, SERVER_COMMANDS.includes(commandName));
      // A command that only prints, such as `top | head`, has no purpose without a reader.
      if (!isServing) streams.onClosed(handler);
    },
    onStdinEnd: pipes.onStdinEnd,
    runAgain: () => {
      again.isWanted = true;
      onStopSignal(() => (again.isWanted = false));
    },
    setExitCode: (code) => {
      exitCode = code;
    },
  });
  // The parser may refuse the rest of the line, and then no action runs.
  program.hook("preSubcommand", (_, command) => {
    commandName = command.name();
  });
  program.hook("preAction", (_, command) => {
    commandName = command.name();
    checkArguments(process.argv.slice(2));
    isServing = servingCommands.has(commandName);
    const isShellScript = commandName === "shell" && command.args.length === 0;
    if (isServing || isShellScript) pipes.neverBlock();
    if (isServing) behaveAsServer(() => describeServer());
    if (SERVER_COMMANDS.includes(commandName)) process.on("SIGHUP", reload);
  });
  await program.parseAsync();
}

/** The client warns with a stack, even of what is no bug, such as a revoked password. */
function shortenClientWarnings(): void {
  const printers = process.listeners("warning");
  process.removeAllListeners("warning").on("warning", (warning) => {
    if ("detail" in warning && String(warning.detail).startsWith("ZkError"))
      console.error(hideSecrets(`warning: ${markHidden(warning.message)}`));
    else for (const print of printers) print(warning);
  });
}

/** Waits for a server that is still starting. The server itself logs a failure. */
function reload(): void {
  started.promise.then((server) => server.prepareAndReload()).catch(() => undefined);
}

async function createLogger({ file, level }: Omit<LoggerOptions, "isTerminal">): Promise<Logger> {
  const { createWinstonLogger } = await import("../system/process/winston-logger.ts");
  const isTerminal = process.stderr.isTTY;
  const logger = createWinstonLogger({ file, level, isTerminal });
  if (loggers.length === 0 && SERVER_COMMANDS.includes(commandName)) {
    logger.info("This is Ensemble", { version: manifest.version });
  }
  loggers.push(logger);
  if (file !== null || !isTerminal) remoteLoggers.push(logger);
  return logger;
}

/** Returns a line for each problem that the user can solve, or the stack for a bug in Ensemble. */
function describeFailure(error: unknown): string[] {
  // Typed errors and system errors have a code. Node's own codes `ERR_…` indicate a bug in
  // Ensemble.
  if (error instanceof Error && "code" in error && !String(error.code).startsWith("ERR_")) {
    const lines = [...error.message.split("\n"), ...explainDenial(error)];
    return lines.map((line) => `ensemble: ${markHidden(line)}`);
  }
  return [inspect(error)];
}

function fail(error: unknown): void {
  exitCode = exitCodeOf(error, commandName);
  // The parser has printed the help, or the mistake.
  if (error instanceof CommanderError) return;
  for (const logger of remoteLoggers) logger.error("Stopped by an error", { error });
  for (const line of describeFailure(error)) console.error(hideSecrets(line));
}

/** Runs the command, and ends the process. */
export async function runCommand(pipes: SharedPipes): Promise<never> {
  // Node's own report would overtake queued records, and block for good on a full pipe.
  process.on("uncaughtException", (error) => {
    console.error(`${hideSecrets(inspect(error))}\n\nNode.js ${process.version}`);
    process.exit(1);
  });
  try {
    await main(pipes);
  } catch (error) {
    if (!streams.explains(error)) fail(error);
  }
  await Promise.all(loggers.map((logger) => logger.close()));
  if (isServing) {
    await Promise.race([streams.flush(), sleep(FLUSH_MS_MAX)]);
  } else {
    // A reader such as `less` may take any time, so Ctrl-C must end the wait.
    for (const signal of ["SIGINT", "SIGTERM"]) process.removeAllListeners(signal);
    await streams.flush();
    if (streams.failure !== undefined) {
      console.error(`ensemble: Cannot write the output: ${streams.failure.message}`);
      exitCode ||= 1;
    }
  }
  // Re-exec frees the old tree's memory without restarting the container.
  if (again.isWanted && exitCode === 0) {
    const { execPath, execArgv, argv, env } = process;
    process.execve?.(execPath, [execPath, ...execArgv, ...argv.slice(1)], env);
  }
  // The earlier listener of `sharePipes` needs the descriptors.
  process.once("exit", releaseStreams);
  // A wrapped command may have survived Ctrl-C, or have that code for a reason of its own.
  if (relayedSignals.has("SIGINT") && exitCode === exitCodeOfSignal("SIGINT"))
    endBySignal("SIGINT");
  process.exit(exitCode);
}
