/**
 * Sends replies that are too long for one turn: a piece in each turn, as fast as the client reads.
 * While it has bytes left, nothing else may be written to the socket. Later replies and watch
 * events therefore keep their order.
 */
import { Fifo } from "../../base/index.ts";
import type { ReplyRest } from "../../tree/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";

const PIECE_BYTES = 256 * 1024;

type Output = Pick<ClientSocket, "write" | "destroyed"> & {
  once(event: "drain" | "close", listener: () => void): unknown;
};

export class LongReplies {
  readonly #socket: Output;
  readonly #done: () => void;
  readonly #parts = new Fifo<Buffer | ReplyRest>();
  readonly #whenWritable: (write: () => void) => void;
  #bytesLeft = 0;
  /** Of the first part, if it is a buffer. They count until its end, which frees them. */
  #sentBytes = 0;
  /** The part of `bytesLeft` that is in memory. */
  heldBytes = 0;

  /** @param done called whenever the socket has got the last byte. */
  constructor(socket: Output, done: () => void, whenWritable = (write: () => void) => write()) {
    this.#whenWritable = whenWritable;
    this.#socket = socket;
    this.#done = done;
    socket.once("close", () => this.#cancel());
  }

  get isSending(): boolean {
    return this.#parts.length > 0;
  }

  get bytesLeft(): number {
    return this.#bytesLeft;
  }

  /** Queues the output so far, which ends with the beginning of a reply, and the reply's rest. */
  add(before: Buffer, rest: ReplyRest): void {
    this.write(before);
    this.#parts.push(rest);
    this.#bytesLeft += rest.bytes;
  }

  /** Queues output that is in memory. Returns false, as a socket does that has not taken it. */
  write(bytes: Buffer): false {
    if (!this.isSending) this.#schedule();
    this.#parts.push(bytes);
    this.#bytesLeft += bytes.length;
    this.heldBytes += bytes.length;
    return false;
  }

  #schedule(): void {
    setImmediate(() => {
      if (this.#socket.destroyed) this.#cancel();
      else this.#whenWritable(() => this.#sendPiece());
    });
  }

  #sendPiece(): void {
    for (let part = this.#parts.peek(); part !== undefined; part = this.#parts.peek()) {
      const piece = Buffer.isBuffer(part) ? this.#cut(part) : this.#takeFrom(part);
      if (piece === null) continue;
      if (this.#socket.write(piece)) this.#schedule();
      else this.#socket.once("drain", () => this.#schedule());
      return;
    }
    this.#done();
  }

  #cut(part: Buffer): Buffer {
    const piece = part.subarray(this.#sentBytes, this.#sentBytes + PIECE_BYTES);
    this.#sentBytes += piece.length;
    if (this.#sentBytes < part.length) return piece;
    this.#parts.shift();
    this.#sentBytes = 0;
    this.#bytesLeft -= part.length;
    this.heldBytes -= part.length;
    // The last piece may wait for the client, and must not keep all others in memory.
    return piece.length < part.length ? Buffer.from(piece) : piece;
  }

  #takeFrom(rest: ReplyRest): Buffer | null {
    const piece = rest.next();
    if (piece === null) this.#parts.shift();
    else this.#bytesLeft -= piece.length;
    return piece;
  }

  #cancel(): void {
    for (let part = this.#parts.shift(); part !== undefined; part = this.#parts.shift()) {
      if (!Buffer.isBuffer(part)) part.cancel();
    }
  }
}
