/**
 * The progress of long work. A terminal gets a self-updating line after one second. A pipe, such as
 * a pod's log, gets a plain line every five seconds. Also available as JSON lines.
 */
import { formatCount, formatDuration, markHidden } from "../../../base/index.ts";
import type { Screen } from "./command-deps.ts";
import { formatJsonLine } from "./json-line.ts";

const QUIET_MS = 1000;
const PAUSE_MS = 100;
const LOG_PAUSE_MS = 5000;
const JSON_PAUSE_MS = 1000;
const BAR_WIDTH = 10;
/** Returns to the start of the line, and deletes the line. */
const CLEAR = "\r\x1b[K";

export class Progress {
  readonly #stream: Screen;
  readonly #nowMs: () => number;
  readonly #isJson: boolean;
  #nextMs: number;
  #loggedMs: number;
  /** Until then, `during` leaves the line to more specific progress, or to a prompt. */
  #takenUntilMs = 0;
  #isShown = false;

  constructor(stream: Screen, nowMs: () => number, isJson = false) {
    this.#isJson = isJson;
    this.#stream = stream;
    this.#nowMs = nowMs;
    this.#nextMs = nowMs() + QUIET_MS;
    this.#loggedMs = nowMs();
  }

  /** Returns a listener for work that begins now. Without a total, it shows only the count. */
  of(what: string): (done: number, total?: number) => void {
    const startMs = this.#nowMs();
    // The time that a shell has waited for input does not count.
    if (startMs > this.#loggedMs + LOG_PAUSE_MS) this.#loggedMs = startMs;
    return (done, total) => {
      this.show(() => `${what}  ${describe(done, total, this.#nowMs() - startMs)}`);
    };
  }

  /** Shows the elapsed time until `work` settles, unless the output is JSON. */
  async during<Result>(what: string, work: Promise<Result>): Promise<Result> {
    const startMs = this.#nowMs();
    const lineOf = (): string => `${what}  ${formatDuration(this.#nowMs() - startMs)}`;
    const timer = setInterval(() => {
      if (!this.#isJson && this.#nowMs() >= this.#takenUntilMs) this.show(lineOf);
    }, PAUSE_MS).unref();
    try {
      return await work;
    } finally {
      clearInterval(timer);
      this.end();
    }
  }

  /** Keeps `during` from overwriting a prompt. */
  async suspend(prompt: () => Promise<void>): Promise<void> {
    this.end();
    this.#takenUntilMs = Infinity;
    await prompt().finally(() => (this.#takenUntilMs = 0));
  }

  /** Shows the line, if it is time for one. */
  show(lineOf: () => string): void {
    const nowMs = this.#nowMs();
    this.#takenUntilMs = nowMs + QUIET_MS;
    if (nowMs < this.#nextMs) return;
    if (this.#stream.isTTY !== true) {
      if (nowMs < this.#loggedMs + LOG_PAUSE_MS) return;
      this.#loggedMs = nowMs;
      this.#stream.write(`${markHidden(lineOf())}\n`);
      return;
    }
    this.#nextMs = nowMs + PAUSE_MS;
    this.#isShown = true;
    // A line that wraps could not be removed.
    const { columns = 0 } = this.#stream;
    this.#stream.write(
      CLEAR + markHidden(lineOf()).slice(0, columns > 0 ? columns - 1 : undefined),
    );
  }

  /** Writes a line of JSON, if it is time for one; also into a pipe. */
  report(values: object): void {
    if (this.#nowMs() < this.#nextMs) return;
    this.#nextMs = this.#nowMs() + JSON_PAUSE_MS;
    this.#stream.write(`${formatJsonLine(values)}\n`);
  }

  /** Removes the line. */
  end(): void {
    if (this.#isShown) this.#stream.write(CLEAR);
    this.#isShown = false;
  }
}

function describe(done: number, total: number | undefined, spentMs: number): string {
  if (total === undefined || done === 0 || done > total) return formatCount(done);
  const share = done / total;
  const bar = "█".repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, "░");
  const leftMs = Math.max(1, Math.ceil((spentMs / share - spentMs) / 1000)) * 1000;
  const counts = `${formatCount(done)} of ${formatCount(total)}`;
  return `▕${bar}▏ ${Math.floor(share * 100)} %  ${counts}  ${formatDuration(leftMs)} left`;
}
