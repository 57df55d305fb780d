/**
 * The size of transactions before they are encoded. One can be far longer than its request, because
 * `auth` in an ACL stands for all identities of the client.
 */
import { openAcl, type Acl, type Id } from "../../wire/index.ts";
import type { PathKey } from "../nodes/path-key.ts";

/** The most that the fixed fields of an operation take, with its frame in a multi. */
export const OPERATION_BYTES = 28;
const PERMS_BYTES = 4;
const OPEN_ACL_BYTES = PERMS_BYTES + idBytes(openAcl[0]!.id);

/** Returns the bytes that a string field takes: its length and its UTF-8 text. */
function stringBytes(text: string): number {
  return 4 + Buffer.byteLength(text);
}

export function idBytes({ scheme, id }: Id): number {
  return stringBytes(scheme) + stringBytes(id);
}

/** Returns what an operation without its data leaves of `room` bytes; negative if too little. */
export function bytesLeftAfter(room: number, path: PathKey, acl: readonly Acl[] | null): number {
  let left = room - OPERATION_BYTES - (4 + path.length);
  if (acl === null) return left;
  if (acl === openAcl) return left - OPEN_ACL_BYTES;
  for (const { id } of acl) {
    if (left < 0) break;
    left -= PERMS_BYTES + idBytes(id);
  }
  return left;
}
