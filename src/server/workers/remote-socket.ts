/**
 * The main thread's stand-in for a socket that a worker owns; `socket-relay.ts` is the other end.
 * The window between the two acts like the system's buffers of a socket: output within it counts as
 * taken, and input stops when it is full.
 */
import { EventEmitter } from "node:events";
import { JuteWriter } from "../../wire/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import { CREDIT_BYTES, Signal, WINDOW_BYTES } from "./batch.ts";
import type { BatchReceiver, BatchWriter } from "./batch.ts";

type Addresses = Pick<ClientSocket, "remoteAddress" | "remotePort" | "localPort">;

export class RemoteSocket extends EventEmitter implements ClientSocket, BatchReceiver {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localPort: number | undefined;
  allowHalfOpen = false;
  destroyed = false;
  readonly #id: number;
  readonly #batch: BatchWriter;
  /** Output for which the worker has given no credit yet. */
  #sentBytes = 0;
  /** Delivered input for which the worker has got no credit yet. */
  #owedBytes = 0;
  /** Input that came during a pause. */
  #kept: JuteWriter | null = null;
  #progress = 0;
  #isPaused = false;
  #isInputEnded = false;
  #isOutputEnded = false;

  constructor(id: number, batch: BatchWriter, addresses: Addresses) {
    super();
    this.#id = id;
    this.#batch = batch;
    this.remoteAddress = addresses.remoteAddress;
    this.remotePort = addresses.remotePort;
    this.localPort = addresses.localPort;
  }

  get writableLength(): number {
    return Math.max(0, this.#sentBytes - WINDOW_BYTES);
  }

  /** The output within the window, and the kept input, of which the worker may have as much. */
  get relayedBytes(): number {
    const outputBytes = Math.max(0, Math.min(this.#sentBytes, WINDOW_BYTES) - CREDIT_BYTES);
    return outputBytes + 2 * (this.#kept?.length ?? 0);
  }

  /** Lags by one call, because the worker must be asked. */
  outputProgress(): number {
    this.#batch.signal(this.#id, Signal.progress);
    return this.#progress;
  }

  write(output: Buffer | string, done?: () => void): boolean {
    if (this.#isOutputEnded || this.destroyed) return false;
    const bytes = typeof output === "string" ? Buffer.from(output) : output;
    this.#batch.data(this.#id, bytes);
    this.#sentBytes += bytes.length;
    done?.();
    return this.writableLength === 0;
  }

  end(text = ""): void {
    if (this.#isOutputEnded || this.destroyed) return;
    this.write(text);
    this.#isOutputEnded = true;
    this.#batch.signal(this.#id, Signal.end);
  }

  /** "close" follows when the worker has closed the socket, so that limits count it until then. */
  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#batch.signal(this.#id, Signal.close);
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#kept !== null) process.nextTick(() => this.#deliverKept());
  }

  setTimeout(timeoutMs: number, expired: () => void): void {
    if (timeoutMs === 0) this.off("timeout", expired);
    else this.once("timeout", expired);
    this.#batch.signal(this.#id, Signal.timeout, timeoutMs);
  }

  // BatchReceiver

  receiveData(bytes: Buffer): void {
    if (this.#isPaused || this.#kept !== null) (this.#kept ??= new JuteWriter()).writeRaw(bytes);
    else this.#deliver(bytes);
  }

  receiveSignal(signal: Signal, value: number): void {
    if (signal === Signal.close) {
      this.destroyed = true;
      this.emit("close");
    } else if (signal === Signal.credit) {
      const wasFull = this.writableLength > 0;
      this.#sentBytes -= value;
      if (wasFull && this.writableLength === 0) this.emit("drain");
    } else if (signal === Signal.progress) {
      this.#progress += 1;
    } else if (signal === Signal.end) {
      this.#isInputEnded = true;
      if (this.#kept === null) this.#deliverEnd();
    } else if (!this.destroyed) {
      this.emit("timeout");
    }
  }

  #deliver(bytes: Buffer): void {
    if (this.destroyed) return;
    this.emit("data", bytes);
    this.#owedBytes += bytes.length;
    if (this.#owedBytes < CREDIT_BYTES) return;
    this.#batch.signal(this.#id, Signal.credit, this.#owedBytes);
    this.#owedBytes = 0;
  }

  #deliverKept(): void {
    const kept = this.#kept;
    if (this.#isPaused || kept === null) return;
    this.#kept = null;
    this.#deliver(kept.take());
    if (this.#isInputEnded) this.#deliverEnd();
  }

  /** The last requests may have come in the same batch. Their turn goes first. */
  #deliverEnd(): void {
    setImmediate(() => {
      this.emit("end");
      if (!this.allowHalfOpen) this.end();
    });
  }
}
