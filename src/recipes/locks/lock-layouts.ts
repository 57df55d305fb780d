/**
 * The nodes of contenders as Curator and kazoo write them: their names, their order, and who has to
 * wait for whom. Both sort by the number that the server appended, as text.
 */
import type { CreateOptions } from "../../client/index.ts";

/** How the contenders of one kind take part. */
export interface Layout {
  readonly library: "Curator" | "kazoo";
  /** The create mode of parent nodes. Kazoo creates them only once, so they must persist. */
  readonly parents: NonNullable<CreateOptions["parents"]>;
  /** Returns the name of a new contender: its mark, which no other name has, and the rest. */
  readonly newName: () => { readonly mark: string; readonly name: string };
  /** Matches the names of all contenders that keep the rules of this layout. */
  readonly names: RegExp;
  /** Whether contenders of this kind wait for `child` if it is before them. */
  readonly yieldsTo: (child: string) => boolean;
}

/** The library whose znode layout a recipe uses. */
export type LockLayoutName = "curator" | "kazoo";

const READ_OR_WRITE = "__(?:READ|WRIT)__";
/** Matches the name of a sequential node. */
export const SEQUENCE = /\d{10}$/u;
/** The highest sequence number, and the negative ones that follow it. */
const EXHAUSTED = /(?:2147483647|[-_]-\d{9,10})$/u;

/** One holder at a time. */
export const lockLayouts: Readonly<Record<LockLayoutName, Layout>> = {
  curator: curatorLayout("lock-"),
  kazoo: kazooLayout("__lock__", /__r?lock__-?\d{10}$/u),
};

/** Readers wait for writers alone. */
export const readLayouts: Readonly<Record<LockLayoutName, Layout>> = {
  curator: {
    ...curatorLayout("__READ__", READ_OR_WRITE),
    yieldsTo: (child) => child.includes("__WRIT__"),
  },
  kazoo: kazooLayout("__rlock__", /__lock__-?\d{10}$/u),
};

/** Writers wait for everybody. */
export const writeLayouts: Readonly<Record<LockLayoutName, Layout>> = {
  curator: curatorLayout("__WRIT__", READ_OR_WRITE),
  kazoo: lockLayouts.kazoo,
};

/** True if a contender of a read-write lock, in any layout, is a writer. */
export function isWriter(child: string): boolean {
  return Object.values(readLayouts).some(({ yieldsTo }) => yieldsTo(child));
}

/** True if a contender of any recipe is a reader of a read-write lock. */
export function isReader(child: string): boolean {
  return Object.values(readLayouts).some(({ names }) => names.test(child)) && !isWriter(child);
}

/** The nodes of Curator's `LeaderLatch`. */
export const latchLayout: Layout = curatorLayout("latch-");

/** True if a child is named like a contender of any lock or election. */
export function isContender(child: string): boolean {
  const layouts = [lockLayouts.curator, lockLayouts.kazoo, writeLayouts.curator, latchLayout];
  return layouts.some(({ names }) => names.test(child));
}

/** Returns why these contenders would not agree on whose turn it is; null if they do. */
export function layoutProblem(layout: Layout, children: readonly string[]): string | null {
  if (children.some((child) => EXHAUSTED.test(child))) {
    return "its sequence numbers are exhausted; delete the node while it is not in use";
  }
  const foreign = children.find((child) => SEQUENCE.test(child) && !layout.names.test(child));
  return foreign === undefined ? null : foreignProblem(foreign);
}

/** Returns what is wrong when `child` does not belong below a recipe's path. */
export function foreignProblem(child: string): string {
  return `'${child}' belongs to another recipe or layout; use only one per path`;
}

/** Returns the last contender before `own` that it has to wait for; null if it has its turn. */
export function predecessor(
  layout: Layout,
  own: string,
  children: readonly string[],
): string | null {
  const place = orderOf(own);
  const before = children.filter((child) => orderOf(child) < place);
  return inOrder(layout, before).at(-1) ?? null;
}

/** Returns those whom contenders of this kind wait for, in their order. */
export function inOrder({ yieldsTo }: Layout, children: readonly string[]): string[] {
  return children
    .filter((child) => yieldsTo(child))
    .toSorted((one, other) => (orderOf(one) < orderOf(other) ? -1 : 1));
}

/** `words` is a pattern for what precedes the number in names. */
function curatorLayout(name: string, words = name): Layout {
  return {
    library: "Curator",
    parents: "container",
    newName: () => ({ mark: `_c_${crypto.randomUUID()}-`, name }),
    names: new RegExp(words + SEQUENCE.source, "u"),
    yieldsTo: (child) => SEQUENCE.test(child),
  };
}

/** Kazoo looks only at names that match. */
function kazooLayout(name: string, others: RegExp): Layout {
  return {
    library: "kazoo",
    parents: "persistent",
    newName: () => ({ mark: crypto.randomUUID().replaceAll("-", ""), name }),
    names: /__r?lock__\d{10}$/u,
    yieldsTo: (child) => others.test(child),
  };
}

/** Returns the place of a contender in the queue, as text that can be compared. */
export function orderOf(child: string): string {
  return child.slice(-10);
}
