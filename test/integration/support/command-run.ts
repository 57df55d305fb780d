/**
 * The `ensemble` command as a user runs it: its own process, its output, and its exit code. The
 * process is stopped at the end of the test that has started it.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { onTestFinished } from "vitest";
import { logWatch } from "../../support/secrets/log-watch.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { watchCommand } from "../../support/processes/exit-watch.ts";

/** These commands log to standard output too. The others print data there, such as ACLs. */
const SERVING = new Set(["up", "server", "member", "operator", "archive", "serve", "start"]);

/** Flags of `ensemble up` for ports that happen to be free. */
export const ANY_PORTS = ["client", "peer", "admin"].flatMap((of) => [`--${of}-port-base`, "0"]);

/** One line of the table of members. */
export interface ShownMember {
  readonly id: number;
  readonly role: string;
  readonly port: number;
  readonly adminPort: number;
  readonly pid: number;
}

/** The folder to run in, and what replaces this clone's program: a script, or a command in PATH. */
type Place = { readonly folder: string } & (
  | { readonly entry: string }
  | { readonly command: string; readonly env: Readonly<Record<string, string>> }
);

/** One run of the command. */
export class CommandRun {
  readonly child: ChildProcess;
  readonly exit: Promise<number | null>;
  output = "";
  /** Later than the exit of the process, whose last output may still be in the pipes. */
  #hasEnded = false;
  #listen: () => void = () => undefined;

  constructor(place: string | Place, ...args: string[]) {
    const at: Place = typeof place === "string" ? { folder: place, entry: ENTRY_POINT } : place;
    const [file, words, env] =
      "entry" in at ? [process.execPath, [at.entry, ...args]] : [at.command, args, at.env];
    this.child = spawn(file, words, {
      cwd: at.folder,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    watchCommand(`ensemble ${args[0] ?? ""}`, this.child);
    let errors = "";
    this.child.stderr?.on("data", (chunk: Buffer) => (errors += chunk.toString()));
    this.child.once("close", () => {
      const log = args.some((word) => SERVING.has(word)) ? this.output : errors;
      logWatch?.addText(`ensemble ${args[0] ?? ""}`, log);
    });
    this.exit = new Promise((resolve) => this.child.once("close", resolve));
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (chunk: Buffer) => {
        this.output += chunk.toString();
        this.#listen();
      });
    }
    void this.exit.then(() => {
      this.#hasEnded = true;
      this.#listen();
    });
    onTestFinished(async () => {
      this.child.kill("SIGTERM");
      await this.exit;
    });
  }

  /** Runs `e.yaml` without a console. */
  static up(folder: string, ...flags: string[]): CommandRun {
    return new CommandRun(folder, "up", "e.yaml", "--no-console", ...flags);
  }

  /** Waits until the output from `from` on matches, and returns the match. */
  async match(pattern: RegExp, from = 0): Promise<RegExpExecArray> {
    for (;;) {
      const found = pattern.exec(this.output.slice(from));
      if (found !== null) return found;
      if (this.#hasEnded) throw new Error(`Ended without a match: ${this.output}`);
      await new Promise<void>((resolve) => (this.#listen = resolve));
    }
  }

  /** Waits for the address of the console in the output from `from` on. */
  async consoleAddress(from = 0): Promise<string> {
    const [line, address] = await this.match(/^(?:Console: (.*)|The console cannot.*)\n/mu, from);
    if (address === undefined) throw new Error(line);
    return address;
  }

  /** Waits for a table in the output from `from` on; returns the members in the newest table. */
  async members(from = 0): Promise<ShownMember[]> {
    await this.match(/^Connection string: .*\n/mu, from);
    const table = this.output.slice(this.output.lastIndexOf("\nID "));
    return [
      ...table.matchAll(/^(\d+) +(\w+) +127\.0\.0\.1:(\d+) +127\.0\.0\.1:(\d+) +\S+ +(\d+)$/gmu),
    ].map(([, id, role, port, adminPort, pid]) => ({
      id: Number(id),
      role: String(role),
      port: Number(port),
      adminPort: Number(adminPort),
      pid: Number(pid),
    }));
  }
}
