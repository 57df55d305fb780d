/** The jobs that `runInWorker()` runs in a worker thread. Inputs and results are plain data. */
import { deflateSync } from "node:zlib";
import { blocksOf, formatSubtree } from "../../subtree/index.ts";
import { isUnavailable } from "../archive/store-failures.ts";
import { BackupError, type BackupErrorCode } from "../backup-error.ts";
import { exportFromArchive } from "../point-in-time/export-tree.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import { findRecentDeletions, type RecentDeletion } from "../search/recent-deletions.ts";
import { ObservedStore } from "../stores/observed-store.ts";
import { openStore, type StoreKeys } from "../stores/open-store.ts";
import type { ArchiveStore } from "../stores/store.ts";
import { drill, type DrillOptions, type Drilled } from "../maintenance/drill.ts";

interface Jobs {
  drill: { order: DrillOptions; result: Drilled };
  /** Returns deflated blocks of whole lines, because they are held beside the tree. */
  export: {
    order: { readonly path: string; readonly target: RecoveryTarget };
    result: Uint8Array[];
  };
  deletions: {
    order: { readonly path: string; readonly withinMs: number };
    result: RecentDeletion[];
  };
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
    const lines = formatSubtree(await exportFromArchive(store, ensemble, path, target));
    return Array.from(blocksOf(lines), (block) => deflateSync(block, { level: 1 }));
  },
  deletions: (store, { ensemble, path, withinMs }) => {
    return findRecentDeletions(store, ensemble, path, withinMs);
  },
};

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
