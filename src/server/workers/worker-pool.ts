/** Keeps the configured number of workers running, and chooses one for each new client. */
import { ClientWorker, type ClientWorkerOptions } from "./client-worker.ts";

/** The pause before a worker is replaced, so that a permanent fault does not use up a core. */
const REPLACE_MS = 1000;
/** Each waiting client holds a file descriptor that no limit counts. */
const WAITING_MAX = 16;

export class WorkerPool {
  readonly #count: number;
  readonly #options: ClientWorkerOptions;
  readonly #workers = new Set<ClientWorker>();
  /** The last replacement; it never rejects. */
  #replacing = Promise.resolve();
  #waitingCount = 0;
  #isStopped = false;

  constructor(count: number, options: ClientWorkerOptions) {
    this.#count = count;
    this.#options = options;
  }

  /** Starts the missing workers in turn: V8 can crash when threads load TypeScript at once. */
  async start(): Promise<void> {
    while (!this.#isStopped && this.#workers.size < this.#count) {
      const worker = await ClientWorker.start(this.#options);
      this.#workers.add(worker);
      void worker.ended.then((error) => {
        this.#workers.delete(worker);
        this.#replace(error);
      });
    }
  }

  /** Returns the worker with the fewest connections; undefined while none runs. */
  choose(): ClientWorker | undefined {
    let chosen: ClientWorker | undefined;
    for (const worker of this.#workers) {
      if (worker.connectionCount < (chosen?.connectionCount ?? Infinity)) chosen = worker;
    }
    return chosen;
  }

  /**
   * Calls `decide` when the clients that have left by now are known on this thread. Calls it at
   * once if many wait already.
   */
  afterDisconnects(decide: () => void): void {
    if (this.#workers.size === 0 || this.#waitingCount >= WAITING_MAX) {
      decide();
      return;
    }
    this.#waitingCount += 1;
    void Promise.all([...this.#workers].map((worker) => worker.catchUp())).then(() => {
      this.#waitingCount -= 1;
      // A stand-in reports the end of its input at the end of the turn.
      setImmediate(decide);
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#replacing;
    await Promise.all([...this.#workers].map((worker) => worker.stop()));
  }

  #replace(error: unknown): void {
    if (this.#isStopped) return;
    this.#options.limitedLog.warn("Client worker thread failed: restarting it", { error });
    setTimeout(() => {
      this.#replacing = this.#replacing
        .then(() => this.start())
        .catch((cause: unknown) => this.#replace(cause));
    }, REPLACE_MS).unref();
  }
}
