/**
 * Makes the answers of one port in steps, and sends them at their readers' pace. A short answer
 * never waits for another. A long one holds what it has gathered until it is read, so only a few go
 * on at a time, and a slow reader is cut off.
 */
import type { Clock, Stepped, Steps } from "../../base/index.ts";
import type { StepRunner } from "./step-runner.ts";

/** A socket or an HTTP response. */
export interface Reader {
  readonly destroyed: boolean;
  /** After false, "drain" follows. */
  write(text: string): boolean;
  end(text: string): void;
  destroy(): void;
  once(event: "drain" | "close", listener: () => void): unknown;
  off(event: "drain" | "close", listener: () => void): unknown;
}

/** An answer is made in pieces of so many characters or steps. It is long if it has several. */
const PIECE_LENGTH = 64 * 1024;
const STEPS_PER_PIECE = 5000;
/**
 * The long answers in progress. The others wait after their first piece, unless none of their kind
 * is in progress: stalled readers of `dump` must not keep the operator from its report.
 */
export const LONG_ANSWERS_MAX = 4;

type Parts = Iterator<string | undefined, unknown, undefined>;

export class AnswerSender {
  readonly #steps: StepRunner;
  readonly #clock: Clock;
  readonly #readerMsMax: number;
  readonly #sending = new Map<Reader, string>();
  readonly #waiting = new Map<Reader, { readonly kind: string; resume(): void }>();

  /** @param readerMsMax how long an answer waits for its reader, in all. */
  constructor(steps: StepRunner, clock: Clock, readerMsMax: number) {
    this.#steps = steps;
    this.#clock = clock;
    this.#readerMsMax = readerMsMax;
  }

  /** Sends `text` and ends the output. Stops making the text if the reader is gone. */
  async send(text: Stepped<string>, reader: Reader, kind = ""): Promise<void> {
    const parts = text[Symbol.iterator]();
    let unsent = "";
    let leftMs = this.#readerMsMax;
    try {
      while (!reader.destroyed) {
        const { piece, isLast } = await this.#steps.run(takePiece(parts));
        unsent += piece;
        if (!isLast) await this.#admit(reader, kind);
        if (reader.destroyed) return;
        if (isLast) {
          reader.end(unsent);
          return;
        }
        if (unsent.length < PIECE_LENGTH) continue;
        if (!reader.write(unsent)) leftMs -= await this.#awaitDrain(reader, leftMs);
        unsent = "";
      }
    } finally {
      this.#release(reader);
      parts.return?.();
    }
  }

  async #admit(reader: Reader, kind: string): Promise<void> {
    if (this.#hasRoom(kind)) this.#sending.set(reader, kind);
    if (this.#sending.has(reader)) return;
    await untilResumed(reader, (resume) => this.#waiting.set(reader, { kind, resume }));
  }

  #hasRoom(kind: string): boolean {
    return this.#sending.size < LONG_ANSWERS_MAX || ![...this.#sending.values()].includes(kind);
  }

  #release(reader: Reader): void {
    this.#waiting.delete(reader);
    if (!this.#sending.delete(reader)) return;
    for (const [next, waiter] of this.#waiting) {
      if (!this.#hasRoom(waiter.kind)) continue;
      this.#waiting.delete(next);
      this.#sending.set(next, waiter.kind);
      waiter.resume();
    }
  }

  /** Returns how long it has waited. */
  async #awaitDrain(reader: Reader, leftMs: number): Promise<number> {
    const startMs = this.#clock.monotonicMs();
    const timer = setTimeout(() => reader.destroy(), Math.max(0, leftMs));
    await untilResumed(reader, (resume) => reader.once("drain", resume));
    clearTimeout(timer);
    return this.#clock.monotonicMs() - startMs;
  }
}

function* takePiece(parts: Parts): Steps<{ readonly piece: string; readonly isLast: boolean }> {
  let piece = "";
  for (let taken = 0; taken < STEPS_PER_PIECE && piece.length < PIECE_LENGTH; taken++) {
    const part = parts.next();
    if (part.done === true) return { piece, isLast: true };
    piece += part.value ?? "";
    yield;
  }
  return { piece, isLast: false };
}

/** Resolves when the function that `register` gets is called, or when the reader is gone. */
function untilResumed(reader: Reader, register: (resume: () => void) => void): Promise<void> {
  if (reader.destroyed) return Promise.resolve();
  return new Promise((resolve) => {
    const resume = (): void => {
      reader.off("close", resume);
      resolve();
    };
    reader.once("close", resume);
    register(resume);
  });
}
