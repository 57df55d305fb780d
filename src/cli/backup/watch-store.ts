/** Reports the progress of archive reads and writes. */
import {
  BackupError,
  ObservedStore,
  type ArchiveStore,
  type StoreTraffic,
} from "../../backup/index.ts";
import { formatBytes, formatCount, formatDuration } from "../../base/index.ts";
import { readDuration } from "../shared/option-values.ts";
import type { Output } from "../shared/output/output.ts";

/** The longest delay of a timer. */
const DELAY_MS_MAX = 2 ** 31 - 1;

/**
 * Runs `work` with a store that reports its traffic as progress.
 *
 * @throws BackupError after `stallTimeout` without traffic. The process must then exit.
 */
export async function watchStore<Result>(
  store: ArchiveStore,
  output: Output,
  work: (store: ArchiveStore) => Promise<Result>,
  stallTimeout?: string,
): Promise<Result> {
  const { progress, isJson } = output;
  const ms = stallTimeout === undefined ? Infinity : readDuration("--stall-timeout", stallTimeout);
  const { promise: stalled, reject } = Promise.withResolvers<never>();
  const fail = () =>
    reject(new BackupError("unavailable", `No progress for ${formatDuration(ms)}`));
  const timer = setTimeout(fail, Math.min(ms, DELAY_MS_MAX)).unref();
  const observed = new ObservedStore(store, (traffic) => {
    timer.refresh();
    if (isJson) progress.report(traffic);
    else progress.show(() => describe(traffic));
  });
  try {
    return await Promise.race([work(observed), stalled]);
  } finally {
    clearTimeout(timer);
    progress.end();
  }
}

function describe({ objectsRead, bytesRead, bytesWritten }: StoreTraffic): string {
  const read = `${formatCount(objectsRead)} objects read, ${formatBytes(bytesRead)}`;
  return bytesWritten === 0 ? read : `${read}; ${formatBytes(bytesWritten)} written`;
}
