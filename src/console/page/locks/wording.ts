/** The words for each kind of recipe. */
import type { RecipeEntry, RecipeView } from "../../api/recipes.ts";
import { nameOf } from "../tree/node-path.ts";

interface Wording {
  readonly title: string;
  /** The heading of the active entries. */
  readonly active: string;
  /** Comes before the name of the only active entry; null where entries are only counted. */
  readonly one: string | null;
  readonly counted: string;
  /** The state without active entries. */
  readonly idle: string;
  /** Comes before the age of an active entry. */
  readonly since: string;
  readonly hasWaiting: boolean;
}

/** A node's ctime is when the lock was requested. The acquisition time is not recorded. */
const lock: Wording = {
  title: "Lock",
  active: "Holder",
  one: "Held by",
  counted: "holder",
  idle: "Free",
  since: "requested",
  hasWaiting: true,
};

const group: Wording = {
  title: "Group",
  active: "Members",
  one: null,
  counted: "member",
  idle: "No members",
  since: "joined",
  hasWaiting: false,
};

export const wordings: Readonly<Record<RecipeView["kind"], Wording>> = {
  lock,
  readWriteLock: { ...lock, title: "Read-write lock", active: "Holders" },
  election: { ...lock, title: "Election", active: "Leader", one: "Led by", idle: "No leader" },
  semaphore: { ...lock, title: "Semaphore", active: "Holders" },
  runOnce: { ...lock, title: "Run once", active: "Runner", one: "Run by", idle: "Not running" },
  queue: {
    title: "Queue",
    active: "In progress",
    one: null,
    counted: "item",
    idle: "No items in progress",
    since: "claimed",
    hasWaiting: true,
  },
  group,
  doubleBarrier: { ...group, title: "Double barrier" },
};

/** Returns the name for an entry. The names of contenders' nodes are random, and so say nothing. */
export function titleOf({ label, session, path }: RecipeEntry, kind: RecipeView["kind"]): string {
  if (kind === "group") return nameOf(path);
  return label ?? (kind === "queue" ? null : session) ?? nameOf(path);
}
