/**
 * A thread that writes to one descriptor, and waits for the reader as long as it takes. Unlike a
 * write in libuv's pool, it holds up no fsync, and a process that is crashing can wait for it
 * without running its event loop.
 */
import type { Worker } from "node:worker_threads";

/** The state of a write in progress. Afterwards it is 0, or libuv's negative error number. */
const BUSY = 1;

/** Runs in the thread as source text, so it must use nothing of this module. */
function serveWrites(): void {
  const threads = process.getBuiltinModule("node:worker_threads");
  const { writeSync } = process.getBuiltinModule("node:fs");
  const { descriptor, state } = threads.workerData as { descriptor: number; state: Int32Array };
  const pauseMsMax = 50;
  threads.parentPort?.on("message", (bytes: Uint8Array) => {
    let result = 0;
    let pauseMs = 1;
    for (let offset = 0; offset < bytes.length && result === 0;) {
      try {
        offset += writeSync(descriptor, bytes, offset);
        pauseMs = 1;
      } catch (error) {
        const { code, errno } = error as { code: string; errno: number };
        if (code === "EAGAIN") {
          // Another program has made the descriptor non-blocking. Nothing ends this wait early.
          Atomics.wait(state, 1, 0, pauseMs);
          pauseMs = Math.min(2 * pauseMs, pauseMsMax);
        } else result = errno;
      }
    }
    Atomics.store(state, 0, result);
    Atomics.notify(state, 0);
    threads.parentPort?.postMessage(null);
  });
}

export class WriterThread {
  readonly #state = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  readonly #worker: Worker;
  #done: ((error?: Error) => void) | undefined;
  #hasFailed = false;

  constructor(descriptor: number) {
    // Most commands need no thread, so they do not load this module.
    const threads = process.getBuiltinModule("node:worker_threads");
    this.#worker = new threads.Worker(`(${serveWrites.toString()})()`, {
      name: "writer",
      eval: true,
      workerData: { descriptor, state: this.#state },
      env: {},
      execArgv: [],
      // By default it reserves so much address space that a process under `ulimit -v` aborts.
      resourceLimits: { codeRangeSizeMb: 8 },
      // Otherwise Node.js connects the thread to the streams that it serves.
      stdout: true,
      stderr: true,
    });
    this.#worker.on("message", () => this.wait(0));
    this.#worker.on("error", (error: Error) => {
      this.#hasFailed = true;
      this.#finish(error);
    });
  }

  /** Whether the thread has died, or could not start. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get isBusy(): boolean {
    return this.#done !== undefined;
  }

  /** Starts a write. The previous one must be done. */
  write(bytes: Uint8Array, done: (error?: Error) => void): void {
    this.#done = done;
    Atomics.store(this.#state, 0, BUSY);
    // A view would be sent with all the memory behind it.
    const copy = new Uint8Array(bytes);
    this.#worker.postMessage(copy, [copy.buffer]);
    this.#worker.ref();
  }

  /** Blocks until the write is done, and then calls its `done`, or until the time is up. */
  wait(timeoutMs: number): void {
    const endMs = performance.now() + timeoutMs;
    // The notification of the previous write may arrive only now.
    while (Atomics.wait(this.#state, 0, BUSY, endMs - performance.now()) === "ok");
    const errno = Atomics.load(this.#state, 0);
    if (errno !== BUSY) this.#finish(errno === 0 ? undefined : writeError(errno));
  }

  #finish(error: Error | undefined): void {
    const done = this.#done;
    this.#done = undefined;
    this.#worker.unref();
    done?.(error);
  }
}

function writeError(errno: number): Error {
  // An import would open standard error before `sharePipes` has replaced it.
  const code = process.getBuiltinModule("node:util").getSystemErrorName(errno);
  return Object.assign(new Error(`write ${code}`), { code, errno, syscall: "write" });
}
