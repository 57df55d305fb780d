/**
 * The output of a command. A command makes one plain object for each result, and `Output` prints it
 * as text or as a line of JSON. Standard output has the results, and standard error all else.
 * Colour appears only on terminals, and only stresses words that are there anyway.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { styleText } from "node:util";
import { Option, type Command } from "commander";
import { hideSecrets, markHidden, type ContextFlags, withContext } from "../../../base/index.ts";
import type { CommandDeps, Screen } from "./command-deps.ts";
import { formatJsonLine, jsonLinePieces } from "./json-line.ts";
import { Progress } from "./progress.ts";
import { TextBytes } from "./text-bytes.ts";

export interface OutputFlags {
  readonly json?: boolean;
  readonly color?: "auto" | "always" | "never";
}

const BLOCK_LENGTH = 64 * 1024;

const styles = {
  good: "green",
  warning: "yellow",
  bad: "red",
  strong: "bold",
  weak: "dim",
} as const;

/** Stresses a piece of text, if the output has colours. */
export type Paint = (tone: keyof typeof styles, text: string) => string;

/** Turns a result into lines for people. It may show only what the result contains. */
export type TextPrinter<Result> = (result: Result, paint: Paint) => readonly string[];

/** Adds `--json` and `--color` to a command. */
export function addOutputOptions(command: Command): Command {
  return command
    .optionsGroup("Output:")
    .option("--json", "print one JSON object per line")
    .addOption(
      new Option("--color <when>", "use colours")
        .choices(["auto", "always", "never"])
        .default("auto"),
    )
    .optionsGroup("");
}

export class Output {
  readonly isJson: boolean;
  readonly progress: Progress;
  readonly paint: Paint;
  readonly #stdout: Screen;
  readonly #stderr: Screen;
  readonly #flags: ContextFlags;
  /** Results that are not written yet. It is empty whenever the process waits. */
  readonly #block = new TextBytes();

  constructor(
    { json = false, color = "auto", ...flags }: OutputFlags & ContextFlags,
    { stdout, stderr, env, clock }: Pick<CommandDeps, "stdout" | "stderr" | "env" | "clock">,
  ) {
    this.isJson = json;
    this.progress = new Progress(stderr, () => clock.monotonicMs(), json);
    this.#stdout = stdout;
    this.#stderr = stderr;
    this.#flags = flags;
    const allowsColor = (env["NO_COLOR"] ?? "") === "" && env["TERM"] !== "dumb";
    const hasColor = color === "auto" ? stdout.isTTY === true && allowsColor : color === "always";
    this.paint = (tone, text) =>
      hasColor ? styleText(styles[tone], text, { validateStream: false }) : text;
  }

  result<Result extends object>(result: Result, toText: TextPrinter<Result>): void {
    const lines = this.isJson ? [formatJsonLine(result)] : toText(result, this.paint);
    this.progress.end();
    this.#writeBlock();
    // As a short buffer, it would keep a whole pool in memory while it waits for the reader.
    if (lines.length > 0) write(this.#stdout, `${lines.join("\n")}\n`);
  }

  /**
   * Prints the lines that `append` adds, as one result in a stream of many. Results that are ready
   * together share a write, which happens before the process waits for anything.
   */
  streamResult(append: (out: TextBytes) => void): void {
    if (this.#block.length === 0) {
      this.progress.end();
      process.nextTick(() => this.#writeBlock());
    }
    append(this.#block);
    if (this.#block.length >= BLOCK_LENGTH) this.#writeBlock();
  }

  /** Prints a result of any size, at the reader's pace: see `jsonLinePieces`. */
  async longResult(head: object, items: Iterable<string>, lines: Generator<string>): Promise<void> {
    const pieces = this.isJson ? jsonLinePieces(head, items) : lines.map((line) => `${line}\n`);
    this.progress.end();
    for (const piece of pieces) {
      this.#block.text(piece);
      if (this.#block.length < BLOCK_LENGTH) continue;
      this.#writeBlock();
      // Writes to a file never wait, but timers and signals need their turn.
      await Promise.all([this.whenDrained(), nextTurn()]);
    }
    this.#writeBlock();
  }

  /**
   * Returns a promise if the reader is behind, so that a long list does not fill the memory. It
   * rejects if the reader has closed the pipe.
   */
  whenDrained(): Promise<void> | undefined {
    if (!this.#stdout.writableNeedDrain) return undefined;
    return new Promise((resolve, reject) => {
      this.#stdout.write("", (error) => (error ? reject(error) : resolve()));
    });
  }

  /** Prints a line that is not part of the result. */
  remark(line: string): void {
    this.progress.end();
    this.#writeBlock();
    write(this.#stderr, `${hideSecrets(withContext(line, this.#flags))}\n`);
  }

  #writeBlock(): void {
    if (this.#block.length > 0) write(this.#stdout, this.#block.take());
  }
}

/** Any line may have the name of a node, so no hidden character reaches a terminal. */
function write(screen: Screen, text: string | Buffer): void {
  screen.write(screen.isTTY === true ? markHidden(text.toString()) : text);
}
