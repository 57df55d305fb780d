/** Finds the reads that could show a later write if they were repeated on another connection. */
import { OpCode, isReadOp, isWriteOp, parentPath } from "../../wire/index.ts";
import { CONFIG_PATH } from "../reconfiguration.ts";
import type { SessionRequest } from "./session-request.ts";

const SEQUENCE_DIGITS = /\d{10}$/u;
/** Any write may change the usage that these znodes report. */
const QUOTA_PREFIX = "/zookeeper/quota/";

type Reads = Set<SessionRequest>;

/** Unanswered reads by what they depend on. No method's cost grows with their number. */
export class ReadIndex {
  readonly #byPath = new Map<string, Reads>();
  /** The reads that depend on all paths with a prefix, by its length and then by the prefix. */
  readonly #byPrefix = new Map<number, Map<string, Reads>>();

  /** Adds or removes a request, if it is a read. */
  update(read: SessionRequest, change: "add" | "delete"): void {
    if (!isReadOp(read.op)) return;
    const { path = CONFIG_PATH } = read;
    const update = (table: Map<string, Reads>, key: string): void => {
      const reads = table.get(key) ?? new Set();
      reads[change](read);
      if (reads.size > 0) table.set(key, reads);
      else table.delete(key);
    };
    update(this.#byPath, path);
    if (SEQUENCE_DIGITS.test(path)) update(this.#byPath, path.replace(SEQUENCE_DIGITS, ""));
    const prefix = prefixOf(read, path);
    if (prefix === undefined) return;
    const table = this.#byPrefix.get(prefix.length) ?? new Map<string, Reads>();
    update(table, prefix);
    if (table.size > 0) this.#byPrefix.set(prefix.length, table);
    else this.#byPrefix.delete(prefix.length);
  }

  /** Returns some of the reads that a write could change; undefined if there are none. */
  changedBy({ op, path: own, ops }: SessionRequest): ReadonlySet<SessionRequest> | undefined {
    const isUpdate = op === OpCode.setData || op === OpCode.setACL;
    for (const { type, path } of ops ?? [{ type: isUpdate ? "setData" : "other", path: own }]) {
      // A reconfiguration changes a znode whose path depends on the chroot.
      if (path === undefined) return this.#byPath.values().next().value;
      if (type === "check") continue;
      let reads = this.#byPath.get(path);
      if (type !== "setData") reads ??= this.#byPath.get(parentPath(path));
      for (const [length, table] of this.#byPrefix) reads ??= table.get(path.slice(0, length));
      if (reads !== undefined) return reads;
    }
    return undefined;
  }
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

export function findOvertakenReads(sent: readonly SessionRequest[]): Reads {
  const [found, index] = [new Set<SessionRequest>(), new ReadIndex()];
  for (const request of sent) {
    index.update(request, "add");
    if (!isWriteOp(request.op)) continue;
    for (let reads = index.changedBy(request); reads; reads = index.changedBy(request)) {
      for (const read of reads) {
        found.add(read);
        index.update(read, "delete");
      }
    }
  }
  return found;
}
