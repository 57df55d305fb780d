/** Reports the progress of archive reads and writes. */
import { ObservedStore, type ArchiveStore, type StoreTraffic } from "../../backup/index.ts";
import { formatBytes, formatCount } from "../../base/index.ts";
import type { Output } from "../shared/output/output.ts";

/** Runs `work` with a store that reports its traffic as progress. */
export async function watchStore<Result>(
  store: ArchiveStore,
  output: Output,
  work: (store: ArchiveStore) => Promise<Result>,
): Promise<Result> {
  const { progress, isJson } = output;
  const observed = new ObservedStore(store, (traffic) => {
    if (isJson) progress.report(traffic);
    else progress.show(() => describe(traffic));
  });
  try {
    return await work(observed);
  } finally {
    progress.end();
  }
}

function describe({ objectsRead, bytesRead, bytesWritten }: StoreTraffic): string {
  const read = `${formatCount(objectsRead)} objects read, ${formatBytes(bytesRead)}`;
  return bytesWritten === 0 ? read : `${read}; ${formatBytes(bytesWritten)} written`;
}
