/**
 * Starts, stops and kills the process of one member, and reports its end. The process runs in its
 * own session, so that Ctrl-C on the terminal reaches only `ensemble up`, which then stops the
 * members in order. Its standard input is a pipe that nobody writes to. When `ensemble up` itself
 * is killed, the pipe closes. The member then stops, because it was started with
 * `--stop-on-stdin-end`.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { messageOf } from "../../base/index.ts";
import { DATA_FILE_MODE, FileError, readTextIfExists } from "../../system/files/index.ts";
import { podName } from "../desired/member-names.ts";
import type { MemberPaths } from "./member-files.ts";

/** How to start member processes. */
export interface ServerCommand {
  /** The program and its first arguments, up to the command's name. The options are appended. */
  readonly command: readonly string[];
  /** The whole environment of the process. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** How a process ended. One of the two is null; both are if it could not be started. */
export interface ProcessExit {
  readonly exitCode: number | null;
  readonly signal: string | null;
}

export class MemberProcess {
  readonly #child: ChildProcess;
  /** Whether it was asked to stop, so that its end is not a failure. */
  #isStopping = false;

  /**
   * Starts the server with the files in `paths`.
   *
   * @param onEnd - called once, when the process is gone or could not be started.
   * @throws FileError when its console file cannot be written.
   */
  constructor(server: ServerCommand, paths: MemberPaths, onEnd: (end: ProcessExit) => void) {
    const [program = "", ...args] = server.command;
    const options = ["--config", paths.folder, "--name", podNameOf(paths.id)];
    options.push("--log-file", paths.logFile, "--stop-on-stdin-end", "--listed-addresses");
    const consoleFile = openConsole(paths.consoleFile);
    try {
      this.#child = spawn(program, [...args, ...options], {
        cwd: paths.folder,
        env: { ...server.env },
        detached: true,
        stdio: ["pipe", consoleFile, consoleFile],
      });
    } finally {
      closeSync(consoleFile);
    }
    let hasEnded = false;
    const end = (exitCode: number | null, signal: string | null): void => {
      if (hasEnded) return;
      hasEnded = true;
      onEnd({ exitCode, signal });
    };
    // The pipe breaks when the process ends first; "exit" reports that end.
    this.#child.stdin?.on("error", () => undefined);
    this.#child.once("error", () => end(null, null));
    this.#child.once("exit", end);
  }

  /** The process id; null when the process could not be started. */
  get pid(): number | null {
    return this.#child.pid ?? null;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Asks the process to shut down cleanly. */
  stop(): void {
    this.#isStopping = true;
    this.#child.kill("SIGTERM");
  }

  kill(): void {
    this.#isStopping = true;
    this.#child.kill("SIGKILL");
  }
}

/** Returns the last line that a member's process printed, or why it cannot be read; else null. */
export function lastConsoleLine(consoleFile: string): string | null {
  try {
    const lines = (readTextIfExists(consoleFile) ?? "").split(/\r?\n/u);
    return lines.findLast((line) => line.trim() !== "") ?? null;
  } catch (error) {
    return messageOf(error);
  }
}

/** Returns the name of a pod with this id. The ensemble's name does not matter here. */
function podNameOf(id: number): string {
  return podName({ metadata: { name: "member", namespace: "local" } }, id);
}

function openConsole(file: string): number {
  try {
    return openSync(file, "w", DATA_FILE_MODE);
  } catch (error) {
    throw FileError.from(error, "write", file);
  }
}
