/**
 * Sends replies that are too long for one turn: a piece in each turn, as fast as the client reads.
 * While it has bytes left, nothing else may be written to the socket. Later replies and watch
 * events therefore keep their order.
 */
import { Fifo } from "../../base/index.ts";
import type { ReplyRest } from "../../tree/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";

type Output = Pick<ClientSocket, "write" | "destroyed"> & {
  once(event: "drain" | "close", listener: () => void): unknown;
};

export class LongReplies {
  readonly #socket: Output;
  readonly #done: () => void;
  readonly #parts = new Fifo<Buffer | ReplyRest>();
  readonly #whenWritable: (write: () => void) => void;
  #bytesLeft = 0;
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
    if (!this.isSending) this.#schedule();
    this.#parts.push(before);
    this.#parts.push(rest);
    this.#bytesLeft += before.length + rest.bytes;
    this.heldBytes += before.length;
  }

  #schedule(): void {
    setImmediate(() => {
      if (this.#socket.destroyed) this.#cancel();
      else this.#whenWritable(() => this.#sendPiece());
    });
  }

  #sendPiece(): void {
    for (let part = this.#parts.peek(); part !== undefined; part = this.#parts.peek()) {
      const piece = Buffer.isBuffer(part) ? part : part.next();
      if (piece === null || piece === part) this.#parts.shift();
      if (piece === null) continue;
      this.#bytesLeft -= piece.length;
      if (piece === part) this.heldBytes -= piece.length;
      if (this.#socket.write(piece)) this.#schedule();
      else this.#socket.once("drain", () => this.#schedule());
      return;
    }
    this.#done();
  }

  #cancel(): void {
    for (let part = this.#parts.shift(); part !== undefined; part = this.#parts.shift()) {
      if (!Buffer.isBuffer(part)) part.cancel();
    }
  }
}
