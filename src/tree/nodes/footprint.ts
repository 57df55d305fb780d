/**
 * Memory estimates for the parts of a tree, in bytes. They are computed, not measured, so a
 * deletion lowers the total at once.
 */
import type { Acl } from "../../wire/index.ts";

/** A node besides its path and data: its row, the head of its record, and its part of the index. */
export const NODE_BYTES = 152;

/** The part of that which stays after a deletion. Only another node can use it. */
export const SPARE_ROW_BYTES = 128;
/** The index keeps its part of that, also when a whole block of rows is freed. */
export const SPARE_INDEX_BYTES = 16;

export function nodeFootprint(pathUnits: number, dataLength: number, hasOwner: boolean): number {
  return NODE_BYTES + pathUnits + dataLength + (hasOwner ? ownedFootprint(pathUnits) : 0);
}

/** Ephemeral nodes are also in a set on the heap; so are the paths of containers and TTL nodes. */
export function ownedFootprint(pathUnits: number): number {
  return 128 + pathUnits;
}

/** Each distinct ACL is on the heap once as objects, and once as a key. */
export function aclFootprint(acl: readonly Acl[]): number {
  let bytes = 384;
  for (const { id } of acl) bytes += 192 + 2 * (id.scheme.length + id.id.length);
  return bytes;
}
