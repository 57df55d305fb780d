/**
 * A worker's end of one connection: it moves bytes between the socket and the batches, and does not
 * look at them. `remote-socket.ts` is the other end.
 */
import type { Duplex } from "node:stream";
import { outputProgressOf, type ClientSocket } from "../net/client-socket.ts";
import { CREDIT_BYTES, Signal, WINDOW_BYTES } from "./batch.ts";
import type { BatchReceiver, BatchWriter } from "./batch.ts";

type Socket = Duplex & Pick<ClientSocket, "setTimeout">;

export class SocketRelay implements BatchReceiver {
  readonly #id: number;
  readonly #batch: BatchWriter;
  readonly #socket: Socket;
  /** Input for which the main thread has given no credit yet. */
  #sentBytes = 0;
  /** Output that no credit covers yet. */
  #owedBytes = 0;
  #progress = Infinity;

  constructor(id: number, batch: BatchWriter, socket: Socket) {
    this.#id = id;
    this.#batch = batch;
    this.#socket = socket;
    // The main thread decides when the output ends.
    socket.allowHalfOpen = true;
    socket.on("data", (chunk: Buffer) => {
      batch.data(id, chunk);
      this.#sentBytes += chunk.length;
      if (this.#sentBytes > WINDOW_BYTES) socket.pause();
    });
    socket.on("end", () => batch.signal(id, Signal.end));
  }

  receiveData(bytes: Buffer): void {
    const socket = this.#socket;
    // A queue of small replies must not keep a batch for each.
    const output = socket.writableLength === 0 ? bytes : Buffer.from(bytes);
    this.#owedBytes += bytes.length;
    if (this.#owedBytes < CREDIT_BYTES) {
      socket.write(output);
      return;
    }
    const credit = this.#owedBytes;
    this.#owedBytes = 0;
    socket.write(output, () => this.#batch.signal(this.#id, Signal.credit, credit));
  }

  receiveSignal(signal: Signal, value: number): void {
    const socket = this.#socket;
    if (signal === Signal.credit) {
      this.#sentBytes -= value;
      if (this.#sentBytes <= WINDOW_BYTES) socket.resume();
    } else if (signal === Signal.timeout) {
      socket.setTimeout(value, this.#reportTimeout);
    } else if (signal === Signal.progress) {
      const before = this.#progress;
      this.#progress = outputProgressOf(socket);
      if (this.#progress > before) this.#batch.signal(this.#id, Signal.progress);
    } else if (signal === Signal.end) {
      socket.end();
    } else {
      socket.destroy();
    }
  }

  readonly #reportTimeout = (): void => {
    this.#batch.signal(this.#id, Signal.timeout);
  };
}
