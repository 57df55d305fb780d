/** A node's child counter, which numbers sequential nodes, as clients see it. */
import type { Stat } from "./records.ts";

/** The counter stays at this value, whatever is created afterwards. */
export const CHILD_COUNTER_MAX = 2 ** 31 - 1;

/**
 * Returns the number that the next sequential child gets. Servers count the children that were ever
 * created. Clients see twice that number, minus the children that are there now.
 */
export function counterOf({ cversion, numChildren }: Stat): number {
  return (cversion + numChildren) >>> 1;
}
