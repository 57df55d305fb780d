/** A recipe as it is recognised by its nodes, and the reads that this takes. */
import type { Stat } from "../../wire/index.ts";
import type { QueueLayoutName } from "../queues/queue-layouts.ts";

export type RecipeKind =
  | "lock"
  | "readWriteLock"
  | "election"
  | "semaphore"
  | "queue"
  | "doubleBarrier"
  | "group"
  | "runOnce";

export interface Shape {
  readonly kind: RecipeKind;
  readonly path: string;
  /** The library whose layout the nodes have; null if they do not tell. */
  readonly library: "Curator" | "kazoo" | null;
  /** Names the other recipes that have the same nodes; null if there are none. */
  readonly doubt: string | null;
  /** The parent node of the contenders, permits, items or members. */
  readonly folder: string;
  /** The parent node of a semaphore's lock, or of a queue's claims. */
  readonly sideFolder?: string;
  readonly queueLayout?: QueueLayoutName;
}

/** Reads nodes. A node that may not be read counts as missing. */
export interface NodeReader {
  /** Returns the sorted names. */
  children(path: string): Promise<readonly string[]>;
  stat(path: string): Promise<Stat | null>;
  /** Returns null also for a value that is too large to be of interest. */
  data(path: string): Promise<Buffer | null>;
  /** A reader that knows the listing of the parent needs no request for this. */
  has(path: string): Promise<boolean>;
}
