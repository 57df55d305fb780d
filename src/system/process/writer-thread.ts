/**
 * A thread that writes to one descriptor, and waits for the reader as long as it takes. Unlike a
 * write in libuv's pool, it holds up no fsync, and a process that is crashing can wait for it
 * without running its event loop.
 *
 * The two threads meet in shared memory, because a message costs more than the write itself.
 */
import type { Worker } from "node:worker_threads";

/** The state of a write in progress. Afterwards it is 0, or libuv's negative error number. */
const BUSY = 1;

/** A longer write is handed over in pieces. */
const PIECE_BYTES_MAX = 128 * 1024;

/** A thread starts in milliseconds, unless the process gets almost no CPU time. */
const START_MS_MAX = 30_000;

interface Shared {
  /** 1 once the thread runs. */
  readonly started: Int32Array;
  readonly state: Int32Array;
  /** The bytes to write, and their number. The thread owns both while it is busy. */
  readonly piece: Uint8Array;
  readonly length: Int32Array;
}

/** Runs in the thread as source text, so it must use nothing of this module. */
function serveWrites(): void {
  const threads = process.getBuiltinModule("node:worker_threads");
  const { writeSync } = process.getBuiltinModule("node:fs");
  const given = threads.workerData as Shared & { descriptor: number; busy: number };
  const { descriptor, busy, started, state, piece, length } = given;
  const pauseMsMax = 50;
  const writePiece = (end: number): number => {
    for (let offset = 0, pauseMs = 1; offset < end;) {
      try {
        offset += writeSync(descriptor, piece, offset, end - offset);
        pauseMs = 1;
      } catch (error) {
        const { code, errno } = error as { code: string; errno: number };
        if (code !== "EAGAIN") return errno;
        // Another program has made the descriptor non-blocking. Nothing ends this wait early.
        Atomics.wait(length, 0, end, pauseMs);
        pauseMs = Math.min(2 * pauseMs, pauseMsMax);
      }
    }
    return 0;
  };
  Atomics.store(started, 0, 1);
  Atomics.notify(started, 0);
  for (let result = 0; ;) {
    while (Atomics.load(state, 0) !== busy) Atomics.wait(state, 0, result);
    result = writePiece(Atomics.load(length, 0));
    Atomics.store(state, 0, result);
    // Only a process that has stopped waiting needs to hear it in its event loop.
    if (Atomics.notify(state, 0) === 0) threads.parentPort?.postMessage(null);
  }
}

export class WriterThread {
  readonly #shared: Shared = {
    started: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
    state: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
    piece: new Uint8Array(new SharedArrayBuffer(PIECE_BYTES_MAX)),
    length: new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)),
  };
  readonly #worker: Worker;
  /** The part of the write in progress that the thread has not got yet. */
  #rest: Uint8Array | undefined;
  #done: ((error?: Error) => void) | undefined;
  #hasFailed = false;

  constructor(descriptor: number) {
    // Most commands need no thread, so they do not load this module.
    const threads = process.getBuiltinModule("node:worker_threads");
    this.#worker = new threads.Worker(`(${serveWrites.toString()})()`, {
      name: "writer",
      eval: true,
      workerData: { descriptor, busy: BUSY, ...this.#shared },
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
    this.#handOver(bytes);
    this.#worker.ref();
  }

  /** Blocks until the thread runs, if a write waits for it. */
  waitForStart(): void {
    if (this.isBusy) Atomics.wait(this.#shared.started, 0, 0, START_MS_MAX);
  }

  /** Blocks until the write is done, and then calls its `done`, or until the time is up. */
  wait(timeoutMs: number): void {
    const endMs = performance.now() + timeoutMs;
    const { state } = this.#shared;
    for (;;) {
      // The notification of the previous piece may arrive only now.
      while (Atomics.wait(state, 0, BUSY, endMs - performance.now()) === "ok");
      const errno = Atomics.load(state, 0);
      if (errno === BUSY) return;
      if (errno !== 0 || this.#rest === undefined) {
        this.#finish(errno === 0 ? undefined : writeError(errno));
        return;
      }
      this.#handOver(this.#rest);
    }
  }

  #handOver(bytes: Uint8Array): void {
    const { state, piece, length } = this.#shared;
    const count = Math.min(bytes.length, piece.length);
    piece.set(bytes.subarray(0, count));
    this.#rest = count < bytes.length ? bytes.subarray(count) : undefined;
    Atomics.store(length, 0, count);
    Atomics.store(state, 0, BUSY);
    Atomics.notify(state, 0);
  }

  #finish(error: Error | undefined): void {
    const done = this.#done;
    this.#done = undefined;
    this.#rest = undefined;
    this.#worker.unref();
    done?.(error);
  }
}

function writeError(errno: number): Error {
  // An import would open standard error before `sharePipes` has replaced it.
  const code = process.getBuiltinModule("node:util").getSystemErrorName(errno);
  return Object.assign(new Error(`write ${code}`), { code, errno, syscall: "write" });
}
