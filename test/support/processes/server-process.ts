/**
 * A server of either program as a child process with its output in a file: start, wait until it
 * serves, stop gracefully, kill. This file does not depend on the command. It remembers every
 * process that it starts until the process exits. When this process exits for any reason that still
 * runs exit handlers, it kills the remaining servers by pid. A failing test or benchmark therefore
 * leaves no server behind.
 */
import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DEADLINE_MS } from "../deadline.ts";
import { logWatch, runsEnsemble } from "../secrets/log-watch.ts";
import { askServerMode, type ServerMode } from "../clients/four-letter-word.ts";
import { watchCommand, watchServer } from "./exit-watch.ts";

/** The command to run. */
export interface ServerCommand {
  /** Short name for messages, for example "apache-1". */
  readonly name: string;
  readonly file: string;
  readonly args: readonly string[];
  /** Working directory; the log is written here as `<name>.log`, appended over restarts. */
  readonly folder: string;
  /** The address where the server will serve clients. @default "127.0.0.1" */
  readonly host?: string;
  readonly clientPort: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Set for a script that runs an Ensemble server. @default what the arguments show */
  readonly runsServer?: boolean;
}

/** A started server. */
export interface ServerProcess {
  readonly name: string;
  readonly pid: number;
  readonly host: string;
  readonly clientPort: number;
  /** File with the server's standard output and standard error. */
  readonly logPath: string;
  /** Resolves when the process has ended, with its exit code or signal. Never rejects. */
  readonly exited: Promise<string>;
  /** Whether the process has ended. */
  hasExited(): boolean;
  /** Sends SIGTERM, then SIGKILL if the process still exists after `timeoutMs` (default 15 s). */
  stop(timeoutMs?: number): Promise<void>;
  /** Sends SIGKILL; resolves when the process is gone. */
  kill(): Promise<void>;
}

const SERVERS = new Set(["server", "member"]);
const POLL_MS = 50;
const LOG_TAIL_CHARACTERS = 3_000;
const livePids = new Set<number>();
let exitHandlerInstalled = false;

/** Starts `command` and returns at once; see {@link waitUntilServing}. */
export async function startServerProcess(command: ServerCommand): Promise<ServerProcess> {
  const logPath = path.join(command.folder, `${command.name}.log`);
  const log = openSync(logPath, "a");
  const child = spawn(command.file, command.args, {
    cwd: command.folder,
    env: { ...process.env, ...command.env },
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  const watch = runsEnsemble(command.args) ? logWatch : undefined;
  watch?.addFile(logPath);
  const { runsServer = watch !== undefined && command.args.some((word) => SERVERS.has(word)) } =
    command;
  if (runsServer)
    watchServer(command.name, child, () =>
      existsSync(logPath) ? readFileSync(logPath, "utf8") : "",
    );
  else if (watch !== undefined) watchCommand(command.name, child);
  let ended = false;
  const exited = new Promise<string>((resolve) => {
    child.once("exit", (code, signal) => {
      ended = true;
      livePids.delete(child.pid ?? 0);
      watch?.addFolder(command.folder);
      resolve(signal ?? `exit code ${code}`);
    });
  });
  const pid = await new Promise<number>((resolve, reject) => {
    child.once("error", (error) => {
      reject(new Error(`Cannot start ${command.name} (${command.file})`, { cause: error }));
    });
    child.once("spawn", () => {
      resolve(child.pid ?? 0);
    });
  });
  if (!ended) {
    remember(pid);
  }
  return {
    name: command.name,
    pid,
    host: command.host ?? "127.0.0.1",
    clientPort: command.clientPort,
    logPath,
    exited,
    hasExited: () => ended,
    stop: async (timeoutMs = 15_000) => {
      child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), timeoutMs);
      await exited;
      clearTimeout(timer);
    },
    kill: async () => {
      child.kill("SIGKILL");
      await exited;
    },
  };
}

/**
 * Waits until every one of `servers` answers `srvr` with a mode; returns the modes in order.
 * @throws Error with the end of the log when one exits first or `timeoutMs` passes.
 */
export async function waitUntilServing(
  servers: readonly ServerProcess[],
  timeoutMs = DEADLINE_MS,
): Promise<ServerMode[]> {
  const deadlineMs = performance.now() + timeoutMs;
  const modes: ServerMode[] = [];
  for (const server of servers) {
    let mode: ServerMode | undefined;
    while (mode === undefined) {
      if (server.hasExited()) {
        throw new Error(
          `Server ${server.name} ended (${await server.exited}) before it served; ` +
            (await describeLog(server)),
        );
      }
      if (performance.now() > deadlineMs) {
        throw new Error(
          `Server ${server.name} does not serve clients after ${timeoutMs} ms; ` +
            (await describeLog(server)),
        );
      }
      mode = await askServerMode(server.host, server.clientPort);
      if (mode === undefined) {
        await sleep(POLL_MS);
      }
    }
    modes.push(mode);
  }
  return modes;
}

/** Kills, by pid, every server started here that is still running. For exit and signal handlers. */
export function killAllServers(): void {
  for (const pid of livePids) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process ended before the signal, which is fine.
    }
  }
}

function remember(pid: number): void {
  if (!exitHandlerInstalled) {
    exitHandlerInstalled = true;
    process.on("exit", killAllServers);
  }
  livePids.add(pid);
}

async function describeLog(server: ServerProcess): Promise<string> {
  const text = await readFile(server.logPath, "utf8");
  return `the end of ${server.logPath}:\n${text.slice(-LOG_TAIL_CHARACTERS)}`;
}
