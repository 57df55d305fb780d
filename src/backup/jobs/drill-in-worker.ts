/** Runs a restore test in a worker thread, because rebuilding the tree would block archiving. */
import { BackupError } from "../backup-error.ts";
import type { Drilled } from "../maintenance/drill.ts";
import type { JobInput } from "./archive-jobs.ts";
import { runInWorker } from "./run-in-worker.ts";

/** @throws BackupError, also when the restore test stalls for `msMax` or `signal` aborts. */
export async function drillInWorker(
  order: JobInput<"drill">,
  msMax: number,
  signal: AbortSignal,
): Promise<Drilled> {
  const end = new AbortController();
  const stop = (): void => end.abort(new BackupError("refused", "The restore test was cancelled"));
  const timer = setTimeout(() => {
    const reason = `timed out after ${Math.round(msMax / 1000)} s without progress`;
    end.abort(new BackupError("refused", `The restore test ${reason}`));
  }, msMax);
  if (signal.aborted) stop();
  signal.addEventListener("abort", stop);
  try {
    return await runInWorker("drill", order, end.signal, () => timer.refresh());
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", stop);
  }
}
