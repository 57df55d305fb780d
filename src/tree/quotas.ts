/**
 * Quotas on subtrees (ZooKeeper 3.9 `DataTree`, `Quotas`): which paths have one, and how much of it
 * is used. A quota on `/a` is the node `/zookeeper/quota/a/zookeeper_limits`. Next to it,
 * `zookeeper_stats` holds the number of nodes and bytes at and below `/a`. Each server updates
 * these values by itself as it applies transactions. The updates change no stat, fire no watch and
 * are not part of the digest. After loading a snapshot, the server counts again.
 *
 * A change counts only for the innermost quota above it. The root cannot have a quota. The preparer
 * checks whether a change is within the limits.
 */
import { baseName, parentPath } from "../wire/index.ts";
import { pathHeapBytes } from "./nodes/footprint.ts";
import type { NodeTable } from "./nodes/node-table.ts";
import type { PathKey } from "./nodes/path-key.ts";
import type { ZNode } from "./nodes/znode.ts";
import { quotaValue, formatQuotaValues, parseQuotaValues } from "./quota-values.ts";
import type { QuotaValues } from "./quota-values.ts";

const QUOTA_FOLDER = "/zookeeper/quota/";
const LIMITS_NAME = "zookeeper_limits";
const STATS_NAME = "zookeeper_stats";

/** Access to the nodes of the tree that the quotas belong to. */
export interface QuotaNodes {
  readonly nodes: NodeTable;
  /** Replaces a node's data and nothing else. */
  rewrite(node: ZNode, data: Buffer): void;
}

export class Quotas {
  readonly #tree: QuotaNodes;
  readonly #paths = new Set<string>();
  /** The lengths that these paths have or had, so that a deep path is not hashed at each level. */
  readonly #lengths = new Set<number>();
  #heapBytes = 0;

  constructor(tree: QuotaNodes) {
    this.#tree = tree;
  }

  /** Paths that have a quota. */
  get paths(): ReadonlySet<string> {
    return this.#paths;
  }

  get heapBytes(): number {
    return this.#heapBytes;
  }

  /** False if a change at `path` neither counts for a quota nor changes one. */
  mayConcern(path: PathKey): boolean {
    return this.#paths.size > 0 || path.isSystem;
  }

  /** Returns the path of the innermost quota that a node at `path` counts for. */
  innermost(path: string): string | undefined {
    if (this.#paths.size === 0) return undefined;
    for (let at = path; at.length > 1; at = parentPath(at)) {
      if (this.#lengths.has(at.length) && this.#paths.has(at)) return at;
    }
    return undefined;
  }

  /** Returns the limits of a quota; empty if the limits node is gone. */
  limitsOf(path: string): QuotaValues {
    return parseQuotaValues(this.#tree.nodes.get(quotaNode(path, LIMITS_NAME))?.data ?? null);
  }

  /** Returns the usage of a quota; empty if nobody created the stats node. */
  usageOf(path: string): QuotaValues {
    return parseQuotaValues(this.#tree.nodes.get(quotaNode(path, STATS_NAME))?.data ?? null);
  }

  /** Counts a node that was added to the tree. */
  created(path: string, dataLength: number): void {
    if (isQuotaPath(path)) this.#createdQuotaNode(path);
    this.#count(path, 1, dataLength);
  }

  /** Counts a node that was removed from the tree. */
  deleted(path: string, dataLength: number): void {
    const limited = limitedPath(path);
    if (limited !== null && this.#paths.delete(limited)) this.#heapBytes -= quotaHeapBytes(limited);
    this.#count(path, -1, -dataLength);
  }

  /** Counts the `bytes` by which a node's data has grown. */
  grew(path: string, bytes: number): void {
    this.#count(path, 0, bytes);
  }

  /** Finds the quotas of a tree that was loaded, and counts their usage. */
  restore(): void {
    for (const { path } of this.#tree.nodes.walk("/zookeeper/quota")) {
      const limited = limitedPath(path);
      if (limited === null) continue;
      this.#add(limited);
      this.#recount(limited);
    }
  }

  #add(path: string): void {
    if (!this.#paths.has(path)) this.#heapBytes += quotaHeapBytes(path);
    this.#paths.add(path);
    this.#lengths.add(path.length);
  }

  #createdQuotaNode(path: string): void {
    const limited = limitedPath(path);
    if (limited !== null) this.#add(limited);
    else if (baseName(path) === STATS_NAME) this.#recount(subjectOf(path));
  }

  #count(path: string, count: number, bytes: number): void {
    const limited = this.innermost(path);
    if (limited === undefined) return;
    const stats = this.#tree.nodes.get(quotaNode(limited, STATS_NAME));
    if (stats === undefined) return;
    const values = parseQuotaValues(stats.data);
    values.set("count", quotaValue(values, "count") + BigInt(count));
    values.set("bytes", quotaValue(values, "bytes") + BigInt(bytes));
    this.#write(stats, values);
  }

  #recount(path: string): void {
    const stats = this.#tree.nodes.get(quotaNode(path, STATS_NAME));
    if (stats === undefined) return;
    const { count, dataBytes } = this.#tree.nodes.sizeOf(path);
    const values: QuotaValues = new Map();
    values.set("count", BigInt(count)).set("bytes", BigInt(dataBytes));
    this.#write(stats, values);
  }

  #write(stats: ZNode, values: QuotaValues): void {
    this.#tree.rewrite(stats, Buffer.from(formatQuotaValues(values)));
  }
}

/** Whether a node holds the limits or the usage of a quota. */
export function holdsQuotaValues(path: string): boolean {
  return isQuotaPath(path) && [LIMITS_NAME, STATS_NAME].includes(baseName(path));
}

/** The path of a quota is a slice of that of its limits node, and keeps it in memory. */
function quotaHeapBytes(path: string): number {
  return pathHeapBytes(quotaNode(path, LIMITS_NAME));
}

function isQuotaPath(path: string): boolean {
  return path.startsWith(QUOTA_FOLDER);
}

function quotaNode(path: string, name: string): string {
  return `/zookeeper/quota${path}/${name}`;
}

/** Returns the path that a limits node applies to, or null for any other node. */
function limitedPath(path: string): string | null {
  if (!isQuotaPath(path) || !path.endsWith(`/${LIMITS_NAME}`)) return null;
  const subject = subjectOf(path);
  return subject === "" ? null : subject;
}

/** Returns the path that a node under `/zookeeper/quota` applies to; "" for the root. */
function subjectOf(path: string): string {
  return path.slice(QUOTA_FOLDER.length - 1, path.lastIndexOf("/"));
}
