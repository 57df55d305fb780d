/** Path and version checks that need no tree. Most paths are validated without decoding them. */
import { isPermanent, isValidPath } from "../../wire/index.ts";
import type { PathKey } from "../nodes/path-key.ts";

const zooKeeperFolder = Buffer.from("/zookeeper");
/** ClickHouse Keeper's system subtree, which clients cannot change. */
const keeperFolder = Buffer.from("/keeper");

/** Whether a path passes a first, coarse check; it may still be invalid. */
export function hasParentPath(path: PathKey): boolean {
  return path.isPlain || (path.text.includes("/") && !path.text.includes("\0"));
}

export function isValidKey(path: PathKey): boolean {
  return path.isPlain || isValidPath(path.text);
}

export function isPermanentKey(path: PathKey): boolean {
  return (path.isRoot || path.isWithin(zooKeeperFolder)) && isPermanent(path.text);
}

/** Whether `path` is at or below `/keeper`. */
export function isKeeperKey(path: PathKey): boolean {
  return path.isAbsolute && path.isWithin(keeperFolder);
}

export function isVersion(expected: number, current: number): boolean {
  return expected === -1 || expected === current;
}

/** Skips -1: a client that sent this version back would match any version (ZOOKEEPER-4743). */
export function nextVersion(version: number): number {
  return version === -2 ? 0 : (version + 1) | 0;
}
