/**
 * Node paths: their validation (ZooKeeper 3.9 `PathUtils`) and their parts. A valid path is
 * absolute, has no trailing or double slash, no `.` or `..` segment, and none of the characters
 * that ZooKeeper forbids.
 */

function isForbiddenUnit(unit: number): boolean {
  return (
    unit <= 0x1f ||
    (unit >= 0x7f && unit <= 0x9f) ||
    (unit >= 0xd800 && unit <= 0xf8ff) ||
    (unit >= 0xfff0 && unit <= 0xffff)
  );
}

const PERMANENT_PATHS = new Set(["/zookeeper", "/zookeeper/config", "/zookeeper/quota"]);

const SLASH = 0x2f;
const DOT = 0x2e;

/** Whether the segment `[from, to)` of `path` is `.` or `..`. */
function isRelativeSegment(path: string, from: number, to: number): boolean {
  const length = to - from;
  if (length === 1) return path.charCodeAt(from) === DOT;
  return length === 2 && path.charCodeAt(from) === DOT && path.charCodeAt(from + 1) === DOT;
}

/** Returns what is wrong with `path` as a node's path, or undefined if it is valid. */
export function pathProblem(path: string): string | undefined {
  if (path.length === 0) return "it is empty";
  if (path.charCodeAt(0) !== SLASH) return "it does not start with '/'";
  if (path.length === 1) return undefined;
  if (path.charCodeAt(path.length - 1) === SLASH) return "it ends with '/'";
  let segmentStart = 1;
  for (let index = 1; index <= path.length; index++) {
    const unit = index === path.length ? SLASH : path.charCodeAt(index);
    if (unit !== SLASH) {
      if (isForbiddenUnit(unit)) return `it has a forbidden character at index ${index}`;
      continue;
    }
    if (index === segmentStart) return `it has an empty name at index ${index}`;
    if (isRelativeSegment(path, segmentStart, index)) {
      return `it has a relative name at index ${segmentStart}`;
    }
    segmentStart = index + 1;
  }
  return undefined;
}

export function isValidPath(path: string): boolean {
  return pathProblem(path) === undefined;
}

/** Returns the path of the parent: "/" for a top-level node. Undefined behaviour for "/" itself. */
export function parentPath(path: string): string {
  // `lastIndexOf` would cost a call out of JavaScript.
  let at = path.length - 1;
  while (at > 0 && path.charCodeAt(at) !== SLASH) at--;
  return at <= 0 ? "/" : path.slice(0, at);
}

/** Returns the last segment of the path. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Returns the path of child `name` under `parent`. */
export function joinPath(parent: string, name: string): string {
  return parent === "/" ? `/${name}` : `${parent}/${name}`;
}

/** Whether `path` is `top`, or below it. */
export function isInSubtree(path: string, top: string): boolean {
  if (!path.startsWith(top)) return false;
  return path.length === top.length || top === "/" || path.charCodeAt(top.length) === SLASH;
}

/** A getACL of a child with this name fails with `invalidAcl` if the parent is protected. */
export const PROTECTION_PROBE = ".ensemble-protected";

/**
 * A getACL of a path with this ending returns that of the path, with the owner as it is stored.
 * No znode can have such a path, so other servers answer `noNode`.
 */
export const STORED_OWNER_PROBE = "/./owner";

/** Returns the path of the znode that a getACL asks for. */
export function withoutOwnerProbe(path: string): string {
  return path.endsWith(STORED_OWNER_PROBE) ? path.slice(0, -STORED_OWNER_PROBE.length) : path;
}

/** Whether a path is in the reserved `/zookeeper` subtree. */
export function isZooKeeperPath(path: string): boolean {
  return path === "/zookeeper" || path.startsWith("/zookeeper/");
}

/** Whether a node is one of those that nobody can delete. */
export function isPermanent(path: string): boolean {
  return path === "/" || PERMANENT_PATHS.has(path);
}
