/** Writes a log's lines to a stream, and drops them while its reader is too far behind. */
import type { Writable } from "node:stream";

const BACKLOG_LENGTH_MAX = 20 * 1000 * 1000;

export class StreamLog {
  readonly #stream: Writable;
  #isLosing = false;

  constructor(stream: Writable) {
    this.#stream = stream;
  }

  write(line: string): void {
    const isFull = this.#stream.writableLength >= BACKLOG_LENGTH_MAX;
    if (!isFull) this.#stream.write(line);
    // The reader finds this line where the records are missing.
    else if (!this.#isLosing) this.#stream.write("The log fell behind: records are lost here\n");
    this.#isLosing = isFull;
  }
}
