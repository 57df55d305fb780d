/** The jobs that `runInWorker()` runs in a worker thread. Inputs and results are plain data. */
import { deflateSync } from "node:zlib";
import { blocksOf, formatSubtree } from "../../subtree/index.ts";
import { ArchiveReader } from "../archive/archive-reader.ts";
import { isUnavailable } from "../archive/store-failures.ts";
import { BackupError, type BackupErrorCode } from "../backup-error.ts";
import { exportFromArchive } from "../point-in-time/export-tree.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import { ArchiveHistory } from "../search/archive-history.ts";
import type { DeletionSpan } from "../search/deletion-span.ts";
import { exportDeletion } from "../search/export-deletion.ts";
import { findRecentDeletions } from "../search/recent-deletions.ts";
import type { RecentDeletions, RecentSearch } from "../search/recent-deletions.ts";
import { ObservedStore } from "../stores/observed-store.ts";
import { openStore, type StoreKeys } from "../stores/open-store.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { drill, type DrillOptions, type Drilled } from "../maintenance/drill.ts";

interface Jobs {
  drill: { order: DrillOptions; result: Drilled };
  /** Returns deflated blocks of whole lines, because they are held beside the tree. */
  export: {
    order: { readonly path: string; readonly target: RecoveryTarget | DeletionSpan };
    result: { readonly blocks: Uint8Array[]; readonly warnings: readonly string[] };
  };
  deletions: { order: RecentSearch; result: RecentDeletions };
}

export type JobName = keyof Jobs;
export type JobResult<Name extends JobName> = Jobs[Name]["result"];
export type JobInput<Name extends JobName> = Jobs[Name]["order"] & {
  /** Where the archive is, as the user states it. */
  readonly archive: string;
  readonly keys: StoreKeys;
  readonly ensemble: string;
};

export interface Job<Name extends JobName> {
  readonly name: Name;
  readonly order: JobInput<Name>;
}

export type JobOutcome<Name extends JobName> =
  | { readonly result: JobResult<Name> }
  | { readonly code: BackupErrorCode; readonly message: string };

const jobs: {
  [Name in JobName]: (store: ArchiveStore, order: JobInput<Name>) => Promise<JobResult<Name>>;
} = {
  drill: (store, order) => drill(store, order.ensemble, order),
  export: async (store, { ensemble, path, target }) => {
    const subtree =
      "kind" in target
        ? await exportFromArchive(store, ensemble, path, target)
        : await exportDeletion(await openHistory(store, ensemble), path, target);
    const lines = formatSubtree(subtree);
    const blocks = Array.from(blocksOf(lines), (block) => deflateSync(block, { level: 1 }));
    return { blocks, warnings: subtree.warnings };
  },
  deletions: async (store, order) => {
    return findRecentDeletions(await openHistory(store, order.ensemble), order);
  },
};

async function openHistory(store: ArchiveStore, ensemble: string): Promise<ArchiveHistory> {
  return new ArchiveHistory(await ArchiveReader.open(store, ensemble));
}

export async function runJob<Name extends JobName>(
  { name, order }: Job<Name>,
  onProgress: () => void,
): Promise<JobOutcome<Name>> {
  try {
    const store = new ObservedStore(await openStore(order.archive, order.keys), onProgress);
    return { result: await jobs[name](store, order) };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const code = error instanceof BackupError ? error.code : "refused";
    return { code: isUnavailable(error) ? "unavailable" : code, message: error.message };
  }
}
