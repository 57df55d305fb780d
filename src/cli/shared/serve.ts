/** Shared code of the commands that run one server: running, logging and stopping. */
import { Option, type Command } from "commander";
import type { StagedRestore } from "../../admin/index.ts";
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { ServerSpec } from "../../wire/index.ts";

/** How a server stops. */
export interface StopOptions {
  /** Whether a leader first lets another server take over. @default true */
  readonly handsOver?: boolean;
}

export interface RunningServer {
  /** The HTTP port for commands and probes; null when the server does not serve them. */
  readonly adminPort: number | null;
  /**
   * Applies the current content of the server's files, as far as that needs no restart.
   *
   * @throws ConfigError when the files cannot be used; then nothing changes.
   */
  reload(): unknown;
  /** Sets the servers that may catch up before they are members. */
  expect(lines: readonly ServerSpec[]): void;
  /** Returns the most memory that this server's data may take. */
  dataBytesMax(): number;
  /** Stops the server gracefully. */
  stop(options?: StopOptions): Promise<void>;
  /** Resolves when the server has stopped; rejects when it cannot continue. */
  readonly done: Promise<void>;
}

/** Dependencies for running a server, which the process provides. */
export interface ServeDeps {
  readonly startServer: (options: {
    readonly config: ServerConfig;
    readonly logger: Logger;
    readonly readConfig: () => ServerConfig;
    readonly prepareReload?: (() => Promise<void>) | undefined;
    readonly stagedRestore?: (() => StagedRestore | null) | undefined;
  }) => Promise<RunningServer>;
  /** Creates a logger that writes to a file, or to standard error when `file` is null. */
  readonly createLogger: (options: {
    readonly file: string | null;
    readonly level: string;
  }) => Promise<Logger>;
  /** Calls the handler at each Ctrl-C or SIGTERM from now on. */
  readonly onStopSignal: (handler: () => void) => void;
  /** Calls the handler when standard input ends. */
  readonly onStdinEnd: (handler: () => void) => void;
}

/** Command-line flags for running a server, whatever the source of its configuration. */
export interface ServeFlags {
  readonly logFile?: string;
  readonly logLevel: string;
  readonly stopOnStdinEnd?: boolean;
}

/** Adds the options of `ServeFlags` to a command. */
export function addServeOptions(command: Command): Command {
  return command
    .option(
      "--log-file <file>",
      "write the log to this file, as JSON lines, instead of standard error",
    )
    .addOption(logLevelOption())
    .option(
      "--stop-on-stdin-end",
      "stop when standard input closes, as it does when the parent process exits",
    );
}

/** The option of every command that loads a server's configuration. */
export function propertyOption(): Option {
  const description = "a Java system property of the server, as in SERVER_JVMFLAGS";
  const collect = (text: string, before: readonly string[] = []) => [...before, text];
  return new Option("-D <name=value>", description).argParser(collect);
}

function logLevelOption(): Option {
  return new Option("--log-level <level>", "lowest level to log")
    .choices(["debug", "info", "warn", "error"])
    .default("info");
}

/** Resolves at the first request to stop the server that follows this call. */
export async function whenStopRequested(flags: ServeFlags, deps: ServeDeps): Promise<void> {
  return new Promise((resolve) => {
    deps.onStopSignal(resolve);
    if (flags.stopOnStdinEnd === true) deps.onStdinEnd(resolve);
  });
}

/** A server to run, and how to run it. */
export interface Service {
  readonly config: ServerConfig;
  readonly logger: Logger;
  /** Resolves when the server must stop. */
  readonly stopWanted: Promise<StopOptions | undefined> | Promise<void>;
  /** Returns the state of restored data on the volume, for the operator. */
  readonly stagedRestore?: () => StagedRestore | null;
  /** Reads the configuration again. @throws ConfigError */
  readonly readConfig: () => ServerConfig;
  /** Does what `readConfig` would block for, before each reload. @default nothing */
  readonly prepareReload?: () => Promise<void>;
  /** Whether the warnings of `config` are logged already. @default false */
  readonly hasWarned?: boolean;
  /** Starts a companion of the running server. It is closed before the server stops. */
  readonly accompany?: (server: RunningServer, logger: Logger) => { close(): void };
}

/** Runs a server until it is asked to stop; rejects when it cannot continue. */
export async function serve(service: Service, { startServer }: ServeDeps): Promise<void> {
  const { config, stopWanted, readConfig, prepareReload, stagedRestore, accompany } = service;
  const id = config.myId === null ? {} : { server: String(config.myId) };
  const logger = service.logger.child(id);
  for (const { code, message: warning } of service.hasWarned === true ? [] : config.warnings) {
    service.logger.warn("Configuration", { warning, code });
  }
  const server = await startServer({ config, logger, readConfig, prepareReload, stagedRestore });
  const companion = accompany?.(server, logger);
  const how = await Promise.race([stopWanted, server.done]).finally(() => companion?.close());
  await Promise.all([server.stop(how ?? {}), server.done]);
}
