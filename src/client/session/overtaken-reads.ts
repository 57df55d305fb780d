/** Finds the reads that could show a later write if they were repeated on another connection. */
import { OpCode, isReadOp, isWriteOp, parentPath } from "../../wire/index.ts";
import { CONFIG_PATH } from "../reconfiguration.ts";
import type { SessionRequest } from "./session-request.ts";

const SEQUENCE_DIGITS = /\d{10}$/u;
/** Any write may change the usage that these znodes report. */
const QUOTA_PREFIX = "/zookeeper/quota/";

/** A read depends on paths and on prefixes of paths. No path contains this mark of a prefix. */
const PREFIX_MARK = "\0";

/** Unanswered reads by what they depend on. No method's cost grows with their number. */
export class ReadIndex {
  readonly #lastPositions = new Map<string, number>();
  readonly #prefixLengths = new Set<number>();

  /** Positions must ascend. Requests other than reads are ignored. */
  add(request: SessionRequest, position: number): void {
    for (const key of keysOfRead(request, this.#prefixLengths))
      this.#lastPositions.set(key, position);
  }

  /** Removes the oldest request. */
  delete(request: SessionRequest, position: number): void {
    for (const key of keysOfRead(request, this.#prefixLengths))
      if (this.#lastPositions.get(key) === position) this.#lastPositions.delete(key);
    if (this.#lastPositions.size === 0 && this.#prefixLengths.size > 0) this.#prefixLengths.clear();
  }

  /** Returns the position of the last read that a write could change; -1 without one. */
  lastChangedBy(write: SessionRequest): number {
    const keys = keysOfWrite(write, this.#prefixLengths);
    return keys.reduce((last, key) => Math.max(last, this.#lastPositions.get(key) ?? -1), -1);
  }
}

export function findOvertakenReads(sent: readonly SessionRequest[]): Set<SessionRequest> {
  const found = new Set<SessionRequest>();
  const changed = new Set<string>();
  const prefixLengths = new Set<number>();
  const all = sent.map((request) => ({ request, keys: keysOfRead(request, prefixLengths) }));
  for (const { request, keys } of all.toReversed()) {
    if (keys.some((key) => changed.has(key))) found.add(request);
    if (isWriteOp(request.op))
      for (const key of keysOfWrite(request, prefixLengths)) changed.add(key);
  }
  return found;
}

/** Returns what a write could change: paths, and their prefixes of the given lengths. */
function keysOfWrite(
  { op, path = CONFIG_PATH, ops }: SessionRequest,
  prefixLengths: Iterable<number>,
): string[] {
  const keys: string[] = [];
  const type = op === OpCode.setData || op === OpCode.setACL ? "setData" : "other";
  for (const one of ops ?? [{ type, path }]) {
    if (one.type === "check") continue;
    keys.push(one.path);
    if (one.type !== "setData") keys.push(parentPath(one.path));
    for (const length of prefixLengths) keys.push(PREFIX_MARK + one.path.slice(0, length));
  }
  return keys;
}

/** Returns what a read depends on, and adds the length of its prefix, if it has one. */
function keysOfRead(read: SessionRequest, prefixLengths: Set<number>): string[] {
  if (!isReadOp(read.op)) return [];
  const { path = CONFIG_PATH } = read;
  const keys = SEQUENCE_DIGITS.test(path) ? [path, path.replace(SEQUENCE_DIGITS, "")] : [path];
  const prefix = prefixOf(read, path);
  if (prefix === undefined) return keys;
  prefixLengths.add(prefix.length);
  return [...keys, PREFIX_MARK + prefix];
}

function prefixOf({ op, watch }: SessionRequest, path: string): string | undefined {
  if (path.startsWith(QUOTA_PREFIX)) return "";
  if (op === OpCode.getEphemerals) {
    // The prefix may end within the number of a sequential znode.
    return /\d$/u.test(path) ? parentPath(path) : path;
  }
  const isRecursive =
    watch !== undefined && "kind" in watch && watch.kind === "persistentRecursive";
  if (op !== OpCode.getAllChildrenNumber && !isRecursive) return undefined;
  return path === "/" ? path : `${path}/`;
}
