/** The calls of the Locks and queues page. */
import * as v from "valibot";
import { nodePath, returns, type Calls } from "./call.ts";

/** The node of a holder, a contender, a member or an item. */
export interface RecipeEntry {
  readonly path: string;
  /** When the node was created; for an item that is being worked on, when it was claimed. */
  readonly sinceMs: number;
  readonly session: string | null;
  /** A preview of the value; null if it is empty, large, binary or unreadable. */
  readonly label: string | null;
  /** Only in a read-write lock. */
  readonly access: "read" | "write" | null;
  /** Only in a delay queue. */
  readonly dueMs: number | null;
}

/** One page of a list. */
export interface RecipeEntries {
  readonly total: number;
  readonly from: number;
  /** The length of a full page. */
  readonly rows: number;
  readonly entries: readonly RecipeEntry[];
}

export interface RecipeView {
  readonly path: string;
  readonly kind:
    | "lock"
    | "readWriteLock"
    | "election"
    | "semaphore"
    | "queue"
    | "doubleBarrier"
    | "group"
    | "runOnce";
  /** The library whose layout the nodes have. */
  readonly library: string | null;
  /** Names other recipes with the same znode layout. */
  readonly doubt: string | null;
  /** Holders, the leader, members, or items that are being worked on. */
  readonly active: RecipeEntries;
  readonly waiting: RecipeEntries;
  /** When the oldest item of a queue was created. */
  readonly oldestMs: number | null;
  /** The record of `run-once`, for a caller who may read values. */
  readonly run: {
    readonly id: string;
    readonly startedAt: string;
    readonly exitCode: number | null;
  } | null;
}

export interface ScanProgress {
  readonly visited: number;
  /** Nodes beyond the scan's limits. Their subtrees were not visited. */
  readonly skipped: number;
  /** Nodes whose ACL denies listing. */
  readonly denied: number;
  readonly isDone: boolean;
}

export interface RecipeList {
  readonly scan: ScanProgress;
  /** The number of recipes that match the filter. */
  readonly total: number;
  readonly from: number;
  readonly rows: number;
  /** Each has only the first of its active entries, and none of the waiting ones. */
  readonly recipes: readonly RecipeView[];
}

const from = v.pipe(v.number(), v.integer(), v.minValue(0));

export const recipeCalls = {
  /** The result is null while the node does not exist. */
  followRecipes: {
    needs: "look",
    input: v.object({ path: nodePath, filter: v.string(), from }),
    result: returns<RecipeList | null>(),
  },
  /** The result is null while the node is not a recipe. */
  followRecipe: {
    needs: "look",
    input: v.object({ path: nodePath, activeFrom: from, waitingFrom: from }),
    result: returns<RecipeView | null>(),
  },
} satisfies Calls;
