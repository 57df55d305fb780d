/**
 * The shell's terminal: prompts for lines, completes them at Tab, and asks for confirmation before
 * an action that cannot be undone. Ctrl-C clears the typed line, and stops a `watch`, a search or
 * a copy. During any other command it ends the shell. Ctrl-D leaves.
 */
import { createInterface, type Interface } from "node:readline";
import { ReadStream } from "node:tty";
import { escapeLine } from "../../system/index.ts";
import type { Ask } from "../shared/confirm.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { completeLine } from "./complete-line.ts";
import { HISTORY_LINES_MAX, type HistoryFile } from "./history-file.ts";
import type { LineSource } from "./run-lines.ts";
import type { User } from "./shell-context.ts";
import type { ShellSession } from "./shell-session.ts";

type Streams = Pick<CommandDeps, "stdin" | "stdout">;

export class Terminal implements LineSource, User {
  readonly #session: ShellSession;
  readonly #streams: Streams;
  readonly #history: HistoryFile;
  readonly #input: Interface;
  /** Lines that were typed or pasted while a command ran. */
  readonly #lines: string[] = [];
  #isClosed = false;
  /** Receives the next line, or null at the end; undefined while nobody waits for a line. */
  #waiting: ((line: string | null) => void) | undefined;
  #isQuestion = false;

  constructor({ stdin, stdout }: Streams, session: ShellSession, history: HistoryFile) {
    this.#session = session;
    this.#streams = { stdin, stdout };
    this.#history = history;
    this.#input = createInterface({
      input: stdin,
      output: stdout,
      terminal: true,
      history: history.read().reverse(),
      historySize: HISTORY_LINES_MAX,
      completer: (line, callback) => {
        completeLine(session, line).then((result) => {
          callback(null, result);
        }, callback);
      },
    });
    this.#input.on("line", (line) => {
      if (this.#waiting === undefined) this.#lines.push(line);
      else this.#answer(line);
    });
    this.#input.on("history", (lines) => {
      if (this.#isQuestion && this.#input.line.trim() !== "") lines.shift();
    });
    this.#input.on("close", () => {
      this.#isClosed = true;
      this.#answer(null);
    });
    // Without a listener Ctrl-C would only pause the input.
    this.#input.on("SIGINT", () => {
      this.#interrupt();
    });
  }

  async next(): Promise<IteratorResult<string, undefined>> {
    const { servers, state, history, currentPath } = this.#session;
    const place = currentPath === null || currentPath === "/" ? "" : ` ${escapeLine(currentPath)}`;
    const line = await this.#readLine(`[${servers} (${state}) ${history.length}${place}] `);
    if (line === null) return { done: true, value: undefined };
    this.#history.add(line);
    return { value: line };
  }

  readonly ask: Ask = async (prompt) => {
    // Drops the lines that were typed before the question, because they do not answer it.
    this.#lines.length = 0;
    this.#isQuestion = true;
    const answer = await this.#readLine(escapeLine(prompt));
    this.#isQuestion = false;
    return answer;
  };

  async lend<Result>(work: () => Promise<Result>): Promise<Result> {
    const { stdin } = this.#streams;
    this.#input.pause();
    if (stdin instanceof ReadStream) stdin.setRawMode(false);
    try {
      return await work();
    } finally {
      if (stdin instanceof ReadStream) stdin.setRawMode(true);
      if (!this.#isClosed) this.#input.resume();
    }
  }

  close(): void {
    this.#input.close();
  }

  #readLine(prompt: string): Promise<string | null> {
    const line = this.#lines.shift();
    if (line !== undefined) return Promise.resolve(line);
    if (this.#isClosed) return Promise.resolve(null);
    this.#input.setPrompt(prompt);
    this.#input.prompt();
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }

  #answer(line: string | null): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    waiting?.(line);
  }

  #interrupt(): void {
    if (this.#session.stopCommand !== undefined) {
      this.#session.stopCommand();
      return;
    }
    if (this.#waiting === undefined) {
      // Closes the session, so that the command cannot continue without the user noticing.
      this.#session.isOver = true;
      void this.#session.close();
      return;
    }
    const isEmpty = this.#input.line === "";
    this.#input.write(null, { ctrl: true, name: "e" });
    this.#input.write(null, { ctrl: true, name: "u" });
    if (this.#isQuestion) {
      this.#streams.stdout.write("\n");
      this.#answer(null);
    } else if (isEmpty) {
      this.#streams.stdout.write("\nCtrl-D or 'quit' leaves\n");
      this.#input.prompt();
    }
  }
}
