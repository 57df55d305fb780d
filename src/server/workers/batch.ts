/**
 * The events of all connections of a worker in one turn, as one message. A message costs about as
 * much as a write to a socket, so workers pay only because many connections share it.
 *
 * A record is a signal (1 byte), the connection's id and a value (4 bytes each). Bytes follow for
 * `data` only.
 */

export const Signal = {
  /** The value is the number of bytes that follow. */
  data: 0,
  /** The value is a number of bytes that the receiver of `data` has passed on. */
  credit: 1,
  /** No more data follows. */
  end: 2,
  /** To a worker: close the socket. From a worker: it is closed. */
  close: 3,
  /** To a worker: set an idle timeout, in ms. From a worker: it has expired. */
  timeout: 4,
  /** To a worker: a question. From a worker: the system has taken output since the last one. */
  progress: 5,
} as const;

export type Signal = (typeof Signal)[keyof typeof Signal];

/** The flow control window, per connection and direction. Above it, the sender waits. */
export const WINDOW_BYTES = 128 * 1024;
/** The smallest credit. It is below the window, so a source that waits is always owed one. */
export const CREDIT_BYTES = WINDOW_BYTES / 4;

const HEAD_BYTES = 9;
/** A full batch leaves before the turn ends. A slow client can keep one batch in memory. */
const BATCH_BYTES = 128 * 1024;

/** One thread's end of a connection. */
export interface BatchReceiver {
  /** `bytes` is a part of the batch, and keeps all of it in memory. */
  receiveData(bytes: Buffer): void;
  receiveSignal(signal: Exclude<Signal, typeof Signal.data>, value: number): void;
}

export class BatchWriter {
  readonly #bytes = new Uint8Array(BATCH_BYTES);
  readonly #view = new DataView(this.#bytes.buffer);
  readonly #send: (batch: ArrayBuffer) => void;
  readonly #defer: (flush: () => void) => void;
  #length = 0;

  /** @param defer calls its argument at the end of the turn. */
  constructor(send: (batch: ArrayBuffer) => void, defer: (flush: () => void) => void) {
    this.#send = send;
    this.#defer = defer;
  }

  signal(id: number, signal: Signal, value = 0): void {
    if (this.#length + HEAD_BYTES > BATCH_BYTES) this.flush();
    const at = this.#length;
    if (at === 0) this.#defer(this.flush);
    this.#view.setUint8(at, signal);
    this.#view.setInt32(at + 1, id);
    this.#view.setInt32(at + 5, value);
    this.#length = at + HEAD_BYTES;
  }

  /** Copies the bytes. */
  data(id: number, bytes: Buffer): void {
    const most = BATCH_BYTES - HEAD_BYTES;
    for (let from = 0; from < bytes.length; from += most) {
      const piece = bytes.length <= most ? bytes : bytes.subarray(from, from + most);
      if (this.#length + piece.length > most) this.flush();
      this.signal(id, Signal.data, piece.length);
      this.#bytes.set(piece, this.#length);
      this.#length += piece.length;
    }
  }

  readonly flush = (): void => {
    if (this.#length === 0) return;
    const batch = this.#bytes.buffer.slice(0, this.#length);
    this.#length = 0;
    this.#send(batch);
  };
}

/** Passes each record to its connection. Records for connections that are gone are dropped. */
export function readBatch(batch: ArrayBuffer, receivers: ReadonlyMap<number, BatchReceiver>): void {
  const view = new DataView(batch);
  for (let at = 0; at < batch.byteLength;) {
    const signal = view.getUint8(at) as Signal;
    const receiver = receivers.get(view.getInt32(at + 1));
    const value = view.getInt32(at + 5);
    at += HEAD_BYTES;
    if (signal === Signal.data) {
      receiver?.receiveData(Buffer.from(batch, at, value));
      at += value;
    } else {
      receiver?.receiveSignal(signal, value);
    }
  }
}
