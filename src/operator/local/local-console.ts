/**
 * The web console process of a local ensemble. Its failures never affect the members. It reads its
 * configuration from standard input as JSON lines, so that no secret is on a command line or in a
 * file. It exits at EOF, and so also when `ensemble up` is killed. Like a member, it runs in its
 * own session, out of the reach of Ctrl-C.
 */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createInterface } from "node:readline";
import type { ProcessExit, ServerCommand } from "./member-process.ts";

/** One line of the console's input. Only `servers` changes from line to line. */
export interface ConsoleConfig {
  /** `namespace/name` of the ensemble. */
  readonly name: string;
  /** The connection string of the members. */
  readonly servers: string;
  /** `user:password` of the operator. */
  readonly login: string;
  readonly token: string;
  /** Null for the usual port, or any free one if that is taken. */
  readonly port: number | null;
  readonly logFile: string;
}

export type ConsoleEvent =
  /** The address has the token. */
  | { readonly kind: "consoleListens"; readonly address: string }
  | ({
      readonly kind: "consoleFailed";
      /** Its last line on stderr; null if it printed none. */
      readonly lastWords: string | null;
      readonly hasListened: boolean;
      readonly willRestart: boolean;
    } & ProcessExit);

export interface LocalConsoleOptions extends Omit<ConsoleConfig, "servers" | "token"> {
  readonly program: ServerCommand;
  readonly onEvent: (event: ConsoleEvent) => void;
}

const RESTARTS_MAX = 3;
const RESTART_MS = 200;
/** The console is killed if it has not stopped after this time. */
const STOP_MS_MAX = 3000;
const TOKEN_BYTES = 24;

export class LocalConsole {
  readonly #options: LocalConsoleOptions;
  readonly #token = randomBytes(TOKEN_BYTES).toString("base64url");
  #port: number | null;
  #servers = "";
  #child: ChildProcessWithoutNullStreams | null = null;
  #ended: Promise<void> = Promise.resolve();
  #address: string | null = null;
  #hasListened = false;
  #starts = 0;
  #restartTimer: NodeJS.Timeout | undefined;
  #isStopping = false;

  constructor(options: LocalConsoleOptions) {
    this.#options = options;
    this.#port = options.port;
  }

  /** The address of the page, with the token; null while the console does not listen. */
  get address(): string | null {
    return this.#address;
  }

  /** Tells the console the present members. */
  follow(servers: string): void {
    this.#servers = servers;
    const { name, login, logFile } = this.#options;
    const config = { name, servers, login, logFile, token: this.#token, port: this.#port };
    if (this.#isStopping) return;
    this.#child?.stdin.write(`${JSON.stringify(config satisfies ConsoleConfig)}\n`);
  }

  /** Starts the console, unless it was started before. Call `follow()` first. */
  start(): void {
    if (this.#starts === 0 && !this.#isStopping) this.#spawn();
  }

  /** Resolves when the process is gone. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    clearTimeout(this.#restartTimer);
    this.#child?.stdin.end();
    const killTimer = setTimeout(() => this.kill(), STOP_MS_MAX);
    await this.#ended;
    clearTimeout(killTimer);
  }

  /** Kills the process. Call `stop()` first. */
  kill(): void {
    this.#child?.kill("SIGKILL");
  }

  #spawn(): void {
    this.#starts += 1;
    this.#ended = this.#run().then(
      (end) => this.#onExit(end),
      (error: unknown) => this.#onExit({ exitCode: null, signal: null, lastWords: String(error) }),
    );
  }

  /** Resolves at the end of the process. @throws the system's error if it cannot be started. */
  async #run(): Promise<ConsoleExit> {
    const { command, env } = this.#options.program;
    const [program = "", ...args] = command;
    const child = spawn(program, args, { env: { ...env }, detached: true });
    const ended = new Promise<ProcessExit>((resolve, reject) => {
      child.on("error", reject).once("close", (exitCode, signal) => resolve({ exitCode, signal }));
    });
    let lastWords: string | null = null;
    if (child.pid !== undefined) {
      // The pipe breaks when the process ends first; "close" reports that end.
      child.stdin.on("error", () => undefined);
      createInterface(child.stdout).on("line", (line) => this.#onLine(line));
      createInterface(child.stderr).on("line", (line) => (lastWords = line.trim() || lastWords));
      this.#child = child;
      this.follow(this.#servers);
    }
    return { ...(await ended), lastWords };
  }

  #onLine(line: string): void {
    const [, address, port = "80"] = /^Console: (http:\/\/[\d.]+(?::(\d+))?\/.*)/u.exec(line) ?? [];
    if (address === undefined || this.#isStopping) return;
    this.#address = address;
    this.#port = Number(port);
    this.#hasListened = true;
    this.#options.onEvent({ kind: "consoleListens", address });
  }

  #onExit(end: ConsoleExit): void {
    this.#child = null;
    this.#address = null;
    if (this.#isStopping) return;
    const hasListened = this.#hasListened;
    // A first start that fails by itself would fail again.
    const willRestart = (hasListened || end.signal !== null) && this.#starts <= RESTARTS_MAX;
    this.#options.onEvent({ kind: "consoleFailed", ...end, hasListened, willRestart });
    if (willRestart) this.#restartTimer = setTimeout(() => this.#spawn(), RESTART_MS);
  }
}

type ConsoleExit = ProcessExit & { readonly lastWords: string | null };
