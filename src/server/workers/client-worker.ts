/** One worker, as the main thread sees it: the thread, and the stand-ins for its sockets. */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import path from "node:path";
import { Worker } from "node:worker_threads";
import { assert, messageOf } from "../../base/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import type { PortKind } from "../net/route-client.ts";
import { peerAddress } from "../net/socket-address.ts";
import type { AcceptPlan } from "../tls/handshakes.ts";
import { reportFailedHandshake, type Credentials, type TlsHandlers } from "../tls/index.ts";
import { BatchWriter, Signal, readBatch } from "./batch.ts";
import { asTransferList, type FromWorker, type ToWorker, type WorkerSettings } from "./messages.ts";
import { RemoteSocket } from "./remote-socket.ts";

export interface ClientWorkerOptions extends TlsHandlers<ClientSocket> {
  readonly silenceTimeoutMs: number;
  /** Null without TLS. */
  readonly credentials: Credentials | null;
  readonly limitedLog: RateLimitedLog;
  /** Takes a client without TLS. */
  plain(socket: ClientSocket): void;
}

/** This file runs as TypeScript and as JavaScript, and so does the thread. */
const PROGRAM = new URL(`worker-thread${path.extname(import.meta.url)}`, import.meta.url);

/** Time for a worker to send its last output. */
const STOP_MS_MAX = 2000;
/** Ids begin again here, so that they stay small integers for V8. */
const ID_COUNT = 2 ** 30;

export class ClientWorker {
  readonly #options: ClientWorkerOptions;
  readonly #thread: Worker;
  readonly #ready = Promise.withResolvers<undefined>();
  readonly #ended = Promise.withResolvers<Error>();
  readonly #sockets = new Map<number, RemoteSocket>();
  readonly #batch = new BatchWriter(
    (batch) => this.#post(batch),
    (flush) => process.nextTick(flush),
  );
  /** The callers of `catchUp`, oldest first. */
  readonly #waiters: (() => void)[] = [];
  #lastId = 0;
  #failure: Error | null = null;
  /** The key and certificates that the thread has. */
  #plan: AcceptPlan | undefined;

  private constructor(options: ClientWorkerOptions) {
    this.#options = options;
    const { silenceTimeoutMs, credentials } = options;
    const workerData: WorkerSettings = { silenceTimeoutMs, tls: credentials?.settings ?? null };
    this.#thread = new Worker(PROGRAM, { name: "client-worker", workerData })
      .on("message", (message: FromWorker) => this.#receive(message))
      .on("messageerror", (error) => this.#fail(error))
      .on("error", (error: Error) => this.#fail(error))
      .on("exit", (code) => {
        const error = this.#failure ?? new Error(`The thread exited with code ${code}`);
        // Node has closed the thread's sockets.
        for (const socket of this.#sockets.values()) socket.receiveSignal(Signal.close, 0);
        for (const resolve of this.#waiters.splice(0)) resolve();
        this.#ready.reject(error);
        this.#ended.resolve(error);
      });
  }

  /** Rejects when the thread cannot start. */
  static async start(options: ClientWorkerOptions): Promise<ClientWorker> {
    const worker = new ClientWorker(options);
    await worker.#ready.promise;
    return worker;
  }

  /** Resolves with the cause when the thread has ended, and its connections are closed. */
  get ended(): Promise<Error> {
    return this.#ended.promise;
  }

  get connectionCount(): number {
    return this.#sockets.size;
  }

  /** Gives the thread a socket that was never read, or closes it if its stand-in is refused. */
  adopt(socket: Socket, kind: PortKind, admit: (socket: ClientSocket) => boolean): void {
    const id = this.#nextId();
    const remote = new RemoteSocket(id, this.#batch, socket);
    if (!admit(remote)) {
      socket.destroy();
      // One limit may have counted it before another refused it.
      remote.receiveSignal(Signal.close, 0);
      return;
    }
    this.#sockets.set(id, remote);
    remote.once("close", () => this.#sockets.delete(id));
    if (kind !== "plain") this.#renewCredentials();
    try {
      const message: ToWorker = { type: "adopt", id, socket, kind };
      this.#thread.postMessage(message, asTransferList(socket));
    } catch (error) {
      this.#options.limitedLog.warn("Failed to pass a client connection to a worker", { error });
      socket.destroy();
      remote.receiveSignal(Signal.close, 0);
    }
  }

  /** Resolves when the thread has passed on all that has happened so far, or has ended. */
  catchUp(): Promise<void> {
    this.#batch.flush();
    this.#post({ type: "catch-up" });
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Sends the output that waits, and ends the thread with its connections. */
  async stop(): Promise<void> {
    const timer = setTimeout(() => void this.#thread.terminate(), STOP_MS_MAX);
    await this.catchUp();
    clearTimeout(timer);
    await this.#thread.terminate();
  }

  #nextId(): number {
    do this.#lastId = (this.#lastId + 1) % ID_COUNT;
    while (this.#sockets.has(this.#lastId));
    return this.#lastId;
  }

  /** Only the main thread checks the files, so all workers show and trust the same. */
  #renewCredentials(): void {
    const plan = this.#options.credentials?.refresh().accepting.plan;
    if (plan === undefined || plan === this.#plan) return;
    this.#plan = plan;
    this.#post({ type: "credentials", plan });
  }

  #post(message: ToWorker): void {
    this.#thread.postMessage(message);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    void this.#thread.terminate();
  }

  #receive(message: FromWorker): void {
    // A message may be missing, so later bytes would not fit.
    if (this.#failure !== null) return;
    if (message instanceof ArrayBuffer) readBatch(message, this.#sockets);
    else if (message.type === "plain") this.#options.plain(this.#socketOf(message.id));
    else if (message.type === "secured") this.#secured(message.id, message.certificate);
    else if (message.type === "refused") this.#options.refused(...message.failure);
    else if (message.type === "warning") this.#options.limitedLog.warn(...message.line);
    else if (message.type === "ready") this.#ready.resolve(undefined);
    else this.#waiters.shift()?.();
  }

  #socketOf(id: number): RemoteSocket {
    const socket = this.#sockets.get(id);
    assert(socket !== undefined, "A worker reports a connection before its close");
    return socket;
  }

  #secured(id: number, certificate: X509Certificate | null): void {
    const socket = this.#socketOf(id);
    try {
      this.#options.secured(socket, certificate);
    } catch (error) {
      // The certificate's subject cannot be read.
      const reason = messageOf(error);
      const failure = { use: "client", remote: peerAddress(socket), reason } as const;
      reportFailedHandshake(failure, this.#options, this.#options.limitedLog);
      socket.destroy();
    }
  }
}
