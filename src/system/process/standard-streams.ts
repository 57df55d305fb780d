/**
 * Looks after standard output and standard error for all commands. A reader such as `head` may
 * close its pipe, which is no failure. A slow reader gets everything before the process exits.
 */
import type { Writable } from "node:stream";
import { errnoOf } from "../../base/index.ts";

export class StandardStreams {
  readonly #streams: readonly Writable[];
  readonly #handlers: (() => void)[] = [];
  #error: Error | undefined;

  constructor(stdout: Writable, stderr: Writable) {
    this.#streams = [stdout, stderr];
    stderr.on("error", () => undefined);
    stdout.on("error", (error) => {
      this.#error ??= error;
      for (const handler of this.#handlers.splice(0)) handler();
    });
  }

  /** The error that truncated the output, such as a full disk. */
  get failure(): Error | undefined {
    return errnoOf(this.#error) === "EPIPE" ? undefined : this.#error;
  }

  /** Calls the handler once, when standard output is no longer writable. */
  onClosed(handler: () => void): void {
    this.#handlers.push(handler);
  }

  /** Whether a command failed only because standard output is no longer writable. */
  explains(error: unknown): boolean {
    if (this.#error === undefined || !(error instanceof Error)) return false;
    return [error, error.cause].some((each) => errnoOf(each) === errnoOf(this.#error));
  }

  /** Resolves when the system has taken or refused all output, also what is written meanwhile. */
  async flush(): Promise<void> {
    do {
      const waiting = this.#streams.filter(hasBacklog);
      await Promise.all(waiting.map((stream) => new Promise((done) => stream.write("", done))));
      // A stream reports its error a moment after the write.
      await new Promise(setImmediate);
    } while (this.#streams.some(hasBacklog));
  }
}

function hasBacklog({ writable, writableLength }: Writable): boolean {
  return writable && writableLength > 0;
}
