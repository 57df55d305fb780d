/** Finds the path under which a request is counted. */
import { CHANGES_OP, readChangesRequest, withoutOwnerProbe } from "../../wire/index.ts";
import { OpCode, WireError, opCodesWhere, type JuteReader } from "../../wire/index.ts";

const DEPTH_MAX = 3;
const LENGTH_MAX = 200;

const withoutPath = opCodesWhere((op) => op.noPath);

/**
 * Returns the path in a request's body; null if it has none, or cannot be read. A multi has the
 * path of its first operation that is not a check.
 */
export function pathOfRequest(type: number, body: JuteReader): string | null {
  if (withoutPath.has(type)) return null;
  try {
    if (type === CHANGES_OP) return readChangesRequest(body).path;
    if (type === OpCode.getACL) return withoutOwnerProbe(body.readString() ?? "") || null;
    if (type !== OpCode.multi && type !== OpCode.multiRead) return body.readString();
    for (let path: string | null = null; ; body.readInt()) {
      const part = body.readInt();
      if (body.readBool()) return path;
      body.readInt();
      path = body.readString();
      if (part !== OpCode.check) return path;
    }
  } catch (error) {
    if (error instanceof WireError) return null;
    throw error;
  }
}

/** Returns the first three names of a path. */
export function cutPath(whole: string): string {
  // A slice would keep the whole string in memory.
  const isLong = whole.length > LENGTH_MAX;
  const path = isLong ? Buffer.from(whole.slice(0, LENGTH_MAX)).toString() : whole;
  let end = 0;
  for (let depth = 0; depth < DEPTH_MAX && end >= 0; depth++) end = path.indexOf("/", end + 1);
  return end < 0 ? path : path.slice(0, end);
}

/** Returns the key for a path and its siblings: `/a/*` for `/a/b`, and `/*` for `/a/*`. */
export function coarserPath(path: string): string | null {
  if (path === "/*") return null;
  const own = path.endsWith("/*") ? path.slice(0, -"/*".length) : path;
  return `${own.slice(0, Math.max(0, own.lastIndexOf("/")))}/*`;
}
