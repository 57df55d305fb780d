/**
 * The target would remove the copy of a spent container or TTL znode as soon as it finds it empty.
 * So such a copy is left out, and created only together with a child.
 */
import { parentSubpath } from "../subtree-table.ts";
import { isSpent } from "./kinds.ts";
import type { PairReader, SeenPair } from "./pair-reader.ts";

export function isLeftOut({ original, copy }: SeenPair, nowMs: number): boolean {
  return copy === null && original !== null && isSpent(original, nowMs);
}

/** Reads the parents that are left out, up to the first that is not. Returns them from the top. */
export async function readSpentParents(
  reader: PairReader,
  subpath: string,
  nowMs: number,
): Promise<Map<string, SeenPair>> {
  const parents: [string, SeenPair][] = [];
  for (let at = parentSubpath(subpath); at !== ""; at = parentSubpath(at)) {
    const pair = await reader.read(at, null);
    if (typeof pair === "string" || !isLeftOut(pair, nowMs)) break;
    parents.unshift([at, pair]);
  }
  return new Map(parents);
}
