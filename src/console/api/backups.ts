/** The calls of the Backups page. */
import * as v from "valibot";
import { nodePath, returns, type Calls, type Unavailable } from "./call.ts";

const zxid = v.pipe(
  v.string(),
  v.regex(/^0x[0-9a-f]{1,16}$/u, "Expected a zxid such as 0x1000002"),
);

/**
 * A recovery target: the latest point, a time, or right after or before a transaction. Or the
 * znodes of a deletion from `zxid` to `lastZxid`, each as it was when it was deleted.
 */
export const when = v.variant("kind", [
  v.object({ kind: v.literal("latest") }),
  v.object({
    kind: v.literal("time"),
    timeMs: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(8.64e15)),
  }),
  v.object({ kind: v.literal("zxid"), zxid }),
  v.object({ kind: v.literal("before"), zxid }),
  v.object({ kind: v.literal("deletion"), zxid, lastZxid: zxid }),
]);
export type RecoveryTargetInput = v.InferInput<typeof when>;

/** A base backup. */
export interface BaseView {
  readonly zxid: string;
  readonly timeMs: number;
  readonly nodeCount: number | null;
  /** Compressed. */
  readonly bytes: number | null;
}

export interface ArchiveSummary {
  /** For display: a directory, a bucket or a store name. */
  readonly place: string;
  /** The name of the ensemble's archive there; null if it has none yet. */
  readonly archive: string | null;
  /** The recovery windows, oldest first. There is a gap between two ranges. */
  readonly ranges: readonly { readonly fromMs: number; readonly toMs: number }[];
  /** Newest first. */
  readonly bases: readonly BaseView[];
  /** The archive lag; 0 if the archive is up to date. */
  readonly behindMs: number | Unavailable;
  /** The time of the last restore test; null if there was none. */
  readonly verifiedMs: number | null | Unavailable;
  /** Shown before a restore, such as that the archive may belong to another ensemble. */
  readonly warnings: readonly string[];
}

/** Related znodes that one session has deleted in one go. */
export interface DeletionView {
  /** The lowest common ancestor of the deleted nodes. */
  readonly path: string;
  /** The path to restore: `path`, or an ancestor that is gone too. */
  readonly undoPath: string;
  readonly nodeCount: number;
  readonly session: string;
  /** The first transaction, and its time. */
  readonly zxid: string;
  readonly timeMs: number;
  readonly lastZxid: string;
}

export interface DeletionList {
  /** The largest ones, newest first. */
  readonly deletions: readonly DeletionView[];
  /** The number of smaller ones that are not listed. */
  readonly unlisted: number;
  /** A message for each part of the period that could not be searched. */
  readonly gaps: readonly string[];
}

export interface BackupsView extends ArchiveSummary {
  /** Why each operation is unavailable; null if it is available. */
  readonly cannot: Readonly<Record<"backUp" | "read" | "findDeletions", string | null>>;
  readonly fullRestore: string;
}

export interface Progress {
  readonly doing: string;
  /** Null while there is nothing to count. */
  readonly count: { readonly done: number; readonly total: number } | null;
}

/** A long job reports its progress until it is done. */
export type Step<Done> = { readonly progress: Progress } | { readonly done: Done };

export const backupCalls = {
  /** Null if the console was started without an archive. */
  backups: {
    needs: "look",
    input: v.object({}),
    result: returns<BackupsView | Unavailable | null>(),
  },
  backUp: { needs: "edit", input: v.object({}), result: returns<Step<null>>() },
  findDeletions: {
    needs: "look",
    input: v.object({
      hours: v.pipe(v.number(), v.minValue(0), v.maxValue(24 * 7)),
      path: v.optional(nodePath),
    }),
    result: returns<Step<DeletionList>>(),
  },
} satisfies Calls;
