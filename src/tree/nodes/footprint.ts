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

/**
 * The most entries of a `Map` or `Set` that clients can fill. V8's tables end at 2^24 slots, and
 * reuse those of deleted entries only while at most half are live.
 */
export const ENTRIES_MAX = 8_000_000;

/** An ephemeral node on the heap: its row in the set of its session. */
export const EPHEMERAL_HEAP_BYTES = 96;

/** V8 may store all characters of a string in two bytes if one of them is not ASCII. */
export function textHeapBytes(text: string): number {
  return Buffer.byteLength(text) > text.length ? 2 * text.length : text.length;
}

/** A path in a set on the heap, as that of a container, a TTL node or a quota. */
export function pathHeapBytes(path: string): number {
  return 128 + textHeapBytes(path);
}

export function nodeFootprint(pathUnits: number, dataLength: number, hasOwner: boolean): number {
  return NODE_BYTES + pathUnits + dataLength + (hasOwner ? ownedFootprint(pathUnits) : 0);
}

/** Ephemeral nodes are also in a set on the heap; so are the paths of containers and TTL nodes. */
export function ownedFootprint(pathUnits: number): number {
  return 128 + pathUnits;
}

/** Each distinct ACL is on the heap once as objects, and once as a key. */
export function aclFootprint(acl: readonly Acl[]): number {
  let units = 0;
  let width = 1;
  for (const { id } of acl) {
    units += id.scheme.length + id.id.length;
    if (textHeapBytes(id.id) > id.id.length) width = 2;
  }
  return 384 + 192 * acl.length + 2 * width * units;
}
