/**
 * Reads an inherited pipe or socket without changing its flags, and only on demand. A read that
 * waits takes a thread of libuv's pool.
 */
import { read } from "node:fs";
import { Readable } from "node:stream";

const BLOCK_BYTES = 64 * 1024;
/** The pause between the reads of an empty pipe that another program has made non-blocking. */
const RETRY_MS = 20;

export class PipeInput extends Readable {
  /** Whether a thread may be waiting for the writer. */
  isReading = false;
  readonly #descriptor: number;
  readonly #block = Buffer.allocUnsafe(BLOCK_BYTES);

  constructor(descriptor: number) {
    super();
    this.#descriptor = descriptor;
  }

  override _read(): void {
    this.isReading = true;
    read(this.#descriptor, this.#block, 0, BLOCK_BYTES, null, (error, length) => {
      this.isReading = false;
      if (this.destroyed) return;
      if (error?.code === "EAGAIN") setTimeout(() => this._read(), RETRY_MS);
      else if (error !== null) this.destroy(error);
      else this.push(length === 0 ? null : Buffer.from(this.#block.subarray(0, length)));
    });
  }
}
