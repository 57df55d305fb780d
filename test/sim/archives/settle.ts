/** Makes the tree that a restored ensemble begins with, as `ensemble restore` does. */
import { beginBranch, type RestoreInput } from "../../../src/backup/index.ts";
import type { DataTree } from "../../../src/tree/index.ts";

export function settle(input: RestoreInput, nowMs: number): DataTree {
  const nothing = { servedEpoch: 0, acceptedEpoch: 0, hasData: false, volume: null };
  beginBranch(input, { role: "unknown", ...nothing }, nowMs);
  return input.tree;
}
