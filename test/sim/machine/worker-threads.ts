/**
 * Runs the shipped program of a client worker in turns of its simulated server. Each message takes
 * a turn, and is passed without a copy.
 */
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import threads from "node:worker_threads";
import type { Socket } from "./net.ts";
import { currentProcess } from "./process.ts";
import type { Edit } from "./substitution.ts";

const ROOT = new URL("../../../", import.meta.url);
const file = "src/server/workers/worker-thread.ts";

/** They make the program a function, so that each worker has its own state. */
export const WORKER_EDITS: readonly Edit[] = [
  {
    file,
    find: "const settings =",
    replace: "export function run(parentPort, workerData) { const settings =",
  },
  { file, find: 'post({ type: "ready" });', replace: 'post({ type: "ready" }); }' },
  {
    file: "src/server/workers/check-workers.ts",
    find: "|| canTransferSockets()",
    replace: "|| true",
  },
];

let program: { run(parentPort: EventEmitter, workerData: unknown): void };

/** To be called once, in a process with the `WORKER_EDITS`. */
export async function installWorkers(): Promise<void> {
  program = (await import(new URL(file, ROOT).href)) as typeof program;
  Object.assign(threads, { Worker });
  syncBuiltinESMExports();
}

class Worker extends EventEmitter {
  readonly #process = currentProcess();
  readonly #sockets: Socket[] = [];
  readonly #parentPort = Object.assign(new EventEmitter(), {
    postMessage: (message: unknown) => this.#later(() => this.emit("message", message)),
  });
  #isRunning = true;

  constructor(_program: URL, { workerData }: { readonly workerData: unknown }) {
    super();
    this.#later(() => program.run(this.#parentPort, workerData));
  }

  postMessage(message: unknown, transferred: readonly Socket[] = []): void {
    this.#sockets.push(...transferred);
    this.#later(() => this.#parentPort.emit("message", message));
  }

  terminate(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    if (this.#isRunning) this.emit("exit", 1);
    this.#isRunning = false;
    return Promise.resolve();
  }

  #later(turn: () => void): void {
    this.#process.later(0, () => {
      if (this.#isRunning) turn();
    });
  }
}
