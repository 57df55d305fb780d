/** An ensemble's backups, in any store. An unavailable operation holds the reason instead. */
import type { RecentSearch } from "../../backup/index.ts";
import type { Subtree } from "../../subtree/index.ts";
import type { DeletionList, ArchiveSummary, RecoveryTargetInput } from "../api/backups.ts";
import type { Unavailable } from "../api/call.ts";

/** A subtree, and what the user should know before importing it. */
export interface SourceSubtree extends Subtree {
  readonly warnings?: readonly string[];
}

export interface Backups {
  /** Polled every few seconds while the page is open. */
  readonly describe: () => Promise<ArchiveSummary>;
  /** Resolves when the backup is complete. */
  readonly backUp: ((user: string) => Promise<void>) | Unavailable;
  /** Returns a subtree at a point in time. `path` is relative to the console's chroot. */
  readonly read:
    | ((path: string, when: RecoveryTargetInput, signal: AbortSignal) => Promise<SourceSubtree>)
    | Unavailable;
  /** Returns the largest recent deletions that can be undone. The path is relative, as above. */
  readonly findDeletions:
    | ((search: RecentSearch, signal: AbortSignal) => Promise<DeletionList>)
    | Unavailable;
  /** A command or a manifest that replaces all data of the ensemble, for the page to show. */
  readonly fullRestore: string;
}
