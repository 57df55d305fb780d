/** Switches a terminal to the alternate screen in raw mode. `close` restores it. */
import { ReadStream } from "node:tty";
import { stripVTControlCharacters } from "node:util";
import type { CommandDeps } from "../shared/output/command-deps.ts";

/** Alternate screen, hidden cursor, no line wrapping; `LEAVE` reverts them. */
const ENTER = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b[?25h\x1b[?1049l";
const HOME = "\x1b[H";
const CLEAR_LINE = "\x1b[2K";
const CLEAR_BELOW = "\x1b[J";

export interface ScreenListener {
  key(key: string): void;
  resized(): void;
}

export class FullScreen {
  readonly #stdout: CommandDeps["stdout"];
  readonly #keyboard: ReadStream | undefined;
  readonly #onKeys: (keys: Buffer) => void;
  readonly #onResize: () => void;

  constructor({ stdin, stdout }: Pick<CommandDeps, "stdin" | "stdout">, listener: ScreenListener) {
    this.#stdout = stdout;
    this.#keyboard = stdin instanceof ReadStream ? stdin : undefined;
    this.#onKeys = (keys) => {
      for (const key of keys.toString()) listener.key(key);
    };
    this.#onResize = () => listener.resized();
    this.#keyboard?.setRawMode(true).on("data", this.#onKeys);
    stdout.on("resize", this.#onResize).write(ENTER);
  }

  get rows(): number {
    const { rows = 0 } = this.#stdout;
    return rows > 0 ? rows : 24;
  }

  /** Replaces the screen's content in one write, so that it does not flicker. */
  draw(lines: readonly string[]): void {
    const shown = lines.slice(0, this.rows).map((line) => CLEAR_LINE + this.#fit(line));
    this.#stdout.write(HOME + shown.join("\r\n") + CLEAR_BELOW);
  }

  close(): void {
    this.#keyboard?.off("data", this.#onKeys).setRawMode(false).pause();
    this.#stdout.off("resize", this.#onResize).write(LEAVE);
  }

  /** Cuts a line that is too long; it loses its colours. */
  #fit(line: string): string {
    const { columns = 0 } = this.#stdout;
    const text = stripVTControlCharacters(line);
    return columns > 0 && text.length > columns ? `${text.slice(0, columns - 1)}…` : line;
  }
}
