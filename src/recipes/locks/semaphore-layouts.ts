/** The nodes of semaphores as Curator and kazoo write them. */
import { joinPath } from "../../wire/index.ts";
import type { LockLayoutName } from "./lock-layouts.ts";

/** The nodes of a semaphore. */
interface Layout {
  /** Returns the path of the lock. */
  readonly turns: (path: string) => string;
  /** Returns the node whose children are the permits in use. */
  readonly permits: (path: string) => string;
  /** Returns the name of a permit that is taken with the lock's node `turn`. */
  readonly nameOf: (turn: string, limit: number) => string;
  /** Whether a child of the semaphore's path shows that clients of another layout use it. */
  readonly isForeign: (child: string) => boolean;
}

/** Matches the permits of Curator's layout. */
export const PERMIT_NAME = /lease-\d{10}$/u;
export const KAZOO_PERMIT = /^[\da-f]{32}$/u;

/** Returns the limit that a permit's holder relies on. Only this library's names have one. */
export function limitOf(permit: string): number {
  return Number(/-limit(\d+)-lease-/u.exec(permit)?.[1] ?? Infinity);
}

export const semaphoreLayouts: Readonly<Record<LockLayoutName, Layout>> = {
  curator: {
    turns: (path) => joinPath(path, "locks"),
    permits: (path) => joinPath(path, "leases"),
    nameOf: (turn, limit) => `_c_${crypto.randomUUID()}-limit${limit}-lease-${turn.slice(-10)}`,
    isForeign: (child) => KAZOO_PERMIT.test(child),
  },
  kazoo: {
    turns: (path) => `${path}-__lock__`,
    permits: (path) => path,
    nameOf: () => crypto.randomUUID().replaceAll("-", ""),
    isForeign: (child) => !KAZOO_PERMIT.test(child),
  },
};
