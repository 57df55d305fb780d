/** Decides which of the znodes that a transaction removes count as deleted. */
import { isReserved, isTemporaryPath } from "../../subtree/index.ts";
import { effectiveParts, type DecodedTxn, type SingleTxn } from "../../wire/index.ts";
import type { DeletedNode } from "./deletion.ts";
import { changeTypeOf } from "./filter-txn.ts";

/**
 * Leaves out what the servers and the tools write for their own purposes. A search for such a path
 * still finds it.
 *
 * @param root the path in question.
 */
export function deletedNodes(
  decoded: DecodedTxn,
  root: string,
  isEphemeral: (path: string) => boolean,
): DeletedNode[] {
  const created = new Set<string>();
  const nodes: DeletedNode[] = [];
  for (const part of effectiveParts(decoded.txn)) {
    const createdPath = createdBy(part);
    if (createdPath !== undefined) created.add(createdPath);
    for (const path of removedBy(part)) {
      const isOwned = "paths" in part || isEphemeral(path);
      const kind = created.has(path) ? "transient" : isOwned ? "ephemeral" : "persistent";
      if (kind !== "persistent" && isTemporaryPath(path) && path !== root) continue;
      if (!isReserved(path) || isReserved(root)) nodes.push({ path, decoded, kind });
    }
  }
  return nodes;
}

export function createdBy(part: SingleTxn): string | undefined {
  return changeTypeOf(part) === "create" && "path" in part ? part.path : undefined;
}

export function removedBy(part: SingleTxn): readonly string[] {
  if ("paths" in part) return part.paths ?? [];
  return changeTypeOf(part) === "delete" && "path" in part ? [part.path] : [];
}
