/**
 * A history of writes: the requests of each writer and their outcomes, and the check of a tree
 * against it. An acknowledged write must be in the tree, with the result in its reply. A write
 * without an answer was applied once or not at all. Nothing else may be in the tree. Each write has
 * its own token, so that a tree shows which writes made it.
 */
import type { TreeDump } from "../../support/checks/tree-dump.ts";

/** One write, as its writer knows it. */
export interface WriteRecord {
  /** Unique among all writes, and the data that the write stores. */
  readonly token: string;
  /** Orders the writes of one writer. */
  readonly index: number;
  readonly writer: string;
  readonly kind: "unique" | "sequential" | "blindSet" | "versionedSet" | "multi";
  /** The requested path; for a sequential node, its parent. */
  readonly path: string;
  /** Unknown when the connection was lost before the reply. */
  outcome: "acknowledged" | "refused" | "unknown";
  /** The node as the reply describes it. */
  acknowledged?: { readonly path: string; readonly zxid: bigint; readonly version: number };
}

/** Returns all that is wrong with `tree` after `history`, as sentences; empty if nothing is. */
export function findViolations(history: readonly WriteRecord[], tree: TreeDump): string[] {
  return [
    ...checkCreates(history, tree),
    ...checkNothingElse(history, tree),
    ...checkCounters(history, tree),
    ...checkMultis(history, tree),
    ...checkOrder(history),
  ];
}

/** Returns the path of the second node that a multi makes beside its first. */
export function multiPartner(path: string): string {
  return `${path}-partner`;
}

function ofKind(history: readonly WriteRecord[], ...kinds: WriteRecord["kind"][]): WriteRecord[] {
  return history.filter((record) => kinds.includes(record.kind));
}

function* checkCreates(history: readonly WriteRecord[], tree: TreeDump): Iterable<string> {
  for (const record of ofKind(history, "unique", "sequential", "multi")) {
    const { acknowledged, token } = record;
    if (acknowledged === undefined) continue;
    const node = tree.get(acknowledged.path);
    if (node === undefined) yield `Lost: ${acknowledged.path} of ${token}`;
    else if (node.data !== token) yield `Changed: ${acknowledged.path} is ${node.data}`;
    else if (node.stat.czxid !== acknowledged.zxid) yield `Other zxid: ${acknowledged.path}`;
  }
}

/** Checks that each node that a writer made comes from exactly one write that was not refused. */
function* checkNothingElse(history: readonly WriteRecord[], tree: TreeDump): Iterable<string> {
  const creates = ofKind(history, "unique", "sequential", "multi");
  const byToken = new Map(creates.map((record) => [record.token, record]));
  const seen = new Set<string>();
  const parents = new Set(creates.map((record) => parentOf(record)));
  for (const [path, { data }] of tree) {
    const parent = path.slice(0, path.lastIndexOf("/"));
    if (!parents.has(parent) || path.endsWith(multiPartner(""))) continue;
    const record = byToken.get(data);
    if (record === undefined) yield `From nowhere: ${path} with ${data}`;
    else if (record.outcome === "refused") yield `Refused, but there: ${path} with ${data}`;
    else if (seen.has(data)) yield `Applied twice: ${path} with ${data}`;
    seen.add(data);
  }
}

function parentOf({ kind, path }: WriteRecord): string {
  return kind === "sequential" ? path : path.slice(0, path.lastIndexOf("/"));
}

/** Checks that a node's version counts the writes to it, and that no two writes got the same. */
function* checkCounters(history: readonly WriteRecord[], tree: TreeDump): Iterable<string> {
  const sets = Map.groupBy(ofKind(history, "blindSet", "versionedSet"), ({ path }) => path);
  for (const [path, records] of sets) {
    const version = tree.get(path)?.stat.version ?? -1;
    const told = records.flatMap(({ acknowledged }) => acknowledged?.version ?? []);
    const unknownCount = records.filter(({ outcome }) => outcome === "unknown").length;
    if (version < told.length) yield `Lost: ${path} has version ${version} of ${told.length}`;
    if (version > told.length + unknownCount) {
      yield (
        `Applied twice: ${path} has version ${version}, ${told.length} sets and ` +
        `${unknownCount} without an answer`
      );
    }
    if (new Set(told).size !== told.length) yield `A version of ${path} was told twice`;
    if (told.some((one) => one > version)) yield `${path} went back to version ${version}`;
  }
}

/** Checks that a multi made two nodes and set a third, all at one zxid, or did nothing. */
function* checkMultis(history: readonly WriteRecord[], tree: TreeDump): Iterable<string> {
  const multis = Map.groupBy(ofKind(history, "multi"), ({ writer }) => writer);
  for (const [writer, records] of multis) {
    let count = 0;
    for (const { path } of records) {
      const [first, second] = [tree.get(path), tree.get(multiPartner(path))];
      if (first?.stat.czxid !== second?.stat.czxid) yield `Half done: multi of ${path}`;
      if (first !== undefined) count += 1;
    }
    const version = tree.get(multiCounter(writer))?.stat.version;
    if (version !== count) yield `${count} multis of ${writer} set its counter ${version} times`;
  }
}

/** Returns the path of the node that a writer's multis set. */
export function multiCounter(writer: string): string {
  return `${writer}/multi-count`;
}

/** Checks that the writes of each session were applied in the order in which it sent them. */
function* checkOrder(history: readonly WriteRecord[]): Iterable<string> {
  for (const [writer, records] of Map.groupBy(history, (record) => record.writer)) {
    let last = 0n;
    for (const { acknowledged, token } of records.toSorted((a, b) => a.index - b.index)) {
      if (acknowledged === undefined) continue;
      if (acknowledged.zxid <= last) yield `Out of order: ${token} of ${writer}`;
      last = acknowledged.zxid;
    }
  }
}
