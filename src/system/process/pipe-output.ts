/**
 * Writes to an inherited pipe or socket without changing its flags. Node's own stream sets
 * `O_NONBLOCK`, which makes the writes of all other programs on that pipe fail when it is full.
 *
 * While the reader keeps up, a write is complete when it returns. So it survives a crash, and
 * precedes the output of a child process. What the reader does not take waits in a thread.
 */
import { constants, openSync, writeSync } from "node:fs";
import { Writable } from "node:stream";
import { errnoOf } from "../../base/index.ts";
import { WriterThread } from "./writer-thread.ts";

/** A write that takes longer has met a reader that is behind. The first one starts the thread. */
const WRITE_MS_MAX = 20;
const FIRST_WRITE_MS_MAX = 500;

/** So many writes of such a size fit into any socket's buffer, and are not worth a thread. */
const SHORT_WRITES_MAX = 4;
const SHORT_WRITE_BYTES_MAX = 2048;

type Done = (error?: Error) => void;

interface Piece {
  readonly chunk: Buffer | string;
  readonly encoding: BufferEncoding;
}

export class PipeOutput extends Writable {
  /** Packages ask for it, to find out whether it is a terminal. */
  readonly fd: number;
  readonly #mayBlock: () => boolean;
  /** Undefined before the first write. */
  #nonBlocking: number | null | undefined;
  #thread: WriterThread | undefined;
  #writes = 0;

  /** @param mayBlock - whether the process can afford to wait if others have filled the buffer. */
  constructor(descriptor: number, mayBlock: () => boolean) {
    // A short buffer is part of a pool, and would keep all of it in memory while it waits.
    super({ emitClose: false, decodeStrings: false });
    this.fd = descriptor;
    this.#mayBlock = mayBlock;
  }

  /** Blocks until nothing but the reader can hold up the output. */
  waitForThread(): void {
    this.#thread?.waitForStart();
  }

  /** Blocks until all is written, or until that time of `performance.now()`; returns which. */
  drainUntil(endMs: number): boolean {
    while (this.#thread?.isBusy === true) {
      if (performance.now() >= endMs) return false;
      this.#thread.wait(endMs - performance.now());
    }
    return true;
  }

  override _writev(pieces: Piece[], done: Done): void {
    const bytes = join(pieces.map(bytesOf));
    let failure: Error | undefined;
    try {
      const rest = bytes.subarray(this.#writeDirectly(bytes));
      if (rest.length > 0) {
        this.#writeInThread(rest, done);
        return;
      }
    } catch (error) {
      failure = error as Error;
    }
    done(failure);
  }

  /** Like Node's standard streams, it stays open after an error, so that each write reports it. */
  override _destroy(this: PipeOutput & { _undestroy(): void }, error: Error, done: Done): void {
    done(error);
    this._undestroy();
  }

  /** Returns the number of bytes that the system has taken. */
  #writeDirectly(bytes: Buffer): number {
    if (this.#nonBlocking === undefined) this.#nonBlocking = reopen(this.fd);
    const isShort = ++this.#writes <= SHORT_WRITES_MAX && bytes.length <= SHORT_WRITE_BYTES_MAX;
    const descriptor = this.#nonBlocking ?? (isShort && this.#mayBlock() ? this.fd : null);
    try {
      return descriptor === null ? 0 : writeSync(descriptor, bytes);
    } catch (error) {
      if (errnoOf(error) === "EAGAIN") return 0;
      throw error;
    }
  }

  #writeInThread(bytes: Buffer, done: Done): void {
    const running = this.#thread?.hasFailed === false ? this.#thread : undefined;
    this.#thread = running ?? new WriterThread(this.fd);
    this.#thread.write(bytes, done);
    // Only a non-blocking write has already shown that the reader is behind.
    if (this.#nonBlocking !== null) return;
    this.#thread.wait(running === undefined ? FIRST_WRITE_MS_MAX : WRITE_MS_MAX);
  }
}

function bytesOf({ chunk, encoding }: Piece): Buffer {
  return typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk;
}

/** `Buffer.concat` would copy a single buffer too. */
function join(buffers: readonly Buffer[]): Buffer {
  return (buffers.length === 1 ? buffers[0] : undefined) ?? Buffer.concat(buffers);
}

/** Opens a pipe again, with flags of its own. Null for a socket, another user, or without /proc. */
function reopen(descriptor: number): number | null {
  try {
    return openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return null;
  }
}
