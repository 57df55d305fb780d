/** Serializes an ensemble's heavy jobs, because each may load the whole data set. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Progress, Step } from "../api/backups.ts";
import { ConsoleError } from "../console-error.ts";
import { explainBackupError } from "./explain-backup-error.ts";

const JOBS_MAX = 8;
const REPORT_EVERY_MS = 250;

/** Names a job's next step. The returned callback throws once the request is aborted. */
export type Report = (doing: string) => (done: number, total: number) => void;

export class JobQueue {
  #last: Promise<unknown> = Promise.resolve();
  #count = 0;

  /** Yields the progress of `work`, and then its result. */
  async *run<Done>(
    signal: AbortSignal,
    work: (report: Report) => Promise<Done>,
  ): AsyncGenerator<Step<Done>> {
    if (this.#count === JOBS_MAX) {
      throw new ConsoleError("failed", `Too many queued jobs (${JOBS_MAX}). Try again later`);
    }
    let progress: Progress = { doing: "Waiting for another job", count: null };
    const report: Report = (doing) => {
      progress = { doing, count: null };
      return (done, total) => {
        signal.throwIfAborted();
        progress = { doing, count: { done, total } };
      };
    };
    this.#count += 1;
    const job = this.#last.then(async () => {
      signal.throwIfAborted();
      return { done: await work(report) };
    });
    const end = (): false => {
      this.#count -= 1;
      return false;
    };
    const ended = (this.#last = job.then(end, end));
    while (await Promise.race([ended, sleep(REPORT_EVERY_MS, true)])) yield { progress };
    yield await job.catch((error: unknown) => {
      throw explainBackupError(error);
    });
  }
}
