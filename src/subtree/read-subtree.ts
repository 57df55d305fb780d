/**
 * Reads a subtree from a running ensemble, as any client can, while others may write. First it
 * reads the data of all nodes, and then their ACLs. Each response has the node's stat. If no stat
 * has changed from the first to the second response, the nodes are those of one point in time: the
 * one between the two passes. Otherwise it reads again what has changed, and checks again.
 *
 * A client cannot see whether a node is a container or has a time to live.
 */
import { ZkError, hasCode, retry, type DataAndStat, type EnsembleClient } from "../client/index.ts";
import { walkSubtree } from "../client/walk-subtree.ts";
import { counterOf } from "../tree/index.ts";
import { isZooKeeperPath, type Acl, type Stat, type StatPersisted } from "../wire/index.ts";
import { SubtreeError } from "./subtree-error.ts";
import { pathAt } from "./subtree-format.ts";
import { Column, SubtreeTable, inBatches, type NodeList } from "./subtree-table.ts";

/** How often a read is tried whose connection is lost. */
const TRIES_MAX = 10;

export interface LiveSubtree {
  /** In order of path; empty when the root does not exist. Their rows have the versions. */
  readonly nodes: NodeList;
  /** Number of ephemeral znodes below the root, which `nodes` leaves out. */
  readonly ephemeralCount: number;
  /** The relative path of an ephemeral znode, if there is one. It may be the root. */
  readonly ephemeral: string | undefined;
  readonly zxid: bigint;
  /** Whether all nodes are as they were at `zxid`. */
  readonly isConsistent: boolean;
}

/** Called with the number of nodes that were read, and of those that are known. */
export type OnProgress = (done: number, known: number) => void;

export interface ReadSubtreeOptions {
  /** How often to look for changes, at least once. */
  readonly passes: number;
  readonly onProgress: OnProgress;
}

/**
 * @param root its path; the servers' own nodes below it are left out.
 * @throws SubtreeError `access` for a node that this client may not read; ZkError.
 */
export async function readSubtree(
  client: EnsembleClient,
  root: string,
  { passes, onProgress }: ReadSubtreeOptions,
): Promise<LiveSubtree> {
  const table = new SubtreeTable();
  const reader = new LiveReader(client, root, table);
  const exists = new Column();
  const cversions = new Column();
  const read = async (row: number): Promise<number[]> => {
    const found = await reader.readData(row);
    exists.set(row, Number(found !== null));
    if (found === null) return [];
    const { data, stat, children } = found;
    table.setData(row, data);
    // A negative session id could be mistaken for a TTL.
    const ephemeralOwner = BigInt(stat.ephemeralOwner !== 0n);
    table.at(row).setStat({ ...stat, cversion: counterOf(stat), ephemeralOwner });
    cversions.set(row, stat.cversion);
    return children.filter((child) => exists.get(child) === 0);
  };
  const changed = [table.intern("")];
  const check = async (row: number): Promise<void> => {
    const node = table.at(row);
    const found = await reader.readAcl(row);
    if (found?.stat.cversion !== cversions.get(row) || !isSame(found.stat, node)) changed.push(row);
    if (found === null) exists.set(row, 0);
    else node.aclIndex = table.acls.acquire(found.acl);
  };
  await retryRead(() => client.sync(root));
  let zxid = 0n;
  for (let pass = 0; pass < passes && changed.length > 0; pass++) {
    await walkRows(changed.splice(0), read, onProgress);
    zxid = client.lastZxidSeen;
    for await (const rows of inBatches(table.listAll().rows)) {
      await Promise.all(rows.filter((row) => exists.get(row) === 1).map(check));
      onProgress(rows.at(-1) ?? table.size, table.size);
    }
  }
  let ephemeral: string | undefined;
  let ephemeralCount = 0;
  const nodes = await table.listSorted(({ row, hasOwner }) => {
    if (exists.get(row) === 0) return false;
    if (hasOwner) ephemeral ??= table.subpathAt(row);
    if (!hasOwner || ephemeral === "") return true;
    ephemeralCount += 1;
    return false;
  });
  return { nodes, ephemeralCount, ephemeral, zxid, isConsistent: changed.length === 0 };
}

/** Walks depth first, which keeps few rows waiting. `visit` returns the rows to go on with. */
export async function walkRows(
  roots: readonly number[],
  visit: (row: number) => Promise<number[]>,
  onProgress: OnProgress,
): Promise<void> {
  const walk = walkSubtree(roots, visit, { order: "depthFirst" });
  for await (const { done, known } of walk) onProgress(done, known);
}

/** Reads the znodes at the paths of a table's rows. */
export class LiveReader {
  readonly #client: EnsembleClient;
  readonly #root: string;
  readonly #table: SubtreeTable;

  constructor(client: EnsembleClient, root: string, table: SubtreeTable) {
    this.#client = client;
    this.#root = root;
    this.#table = table;
  }

  /** Also gives each child a row. */
  readData(row: number): Promise<(DataAndStat & { children: number[] }) | null> {
    return this.#ask(row, async (path) => {
      const { data, stat } = await this.#client.getData(path);
      if (stat.numChildren === 0) return { data, stat, children: [] };
      const { children: names, stat: listed } = await this.#client.getChildren(path);
      const parent = this.#table.subpathAt(row);
      const children = names
        .filter((name) => !this.#isOwn(`${parent}/${name}`))
        .sort()
        .map((name) => this.#table.intern(`${parent}/${name}`));
      // The counter belongs to the list of children.
      const { cversion, numChildren, pzxid } = listed;
      return { data, stat: { ...stat, cversion, numChildren, pzxid }, children };
    });
  }

  readAcl(row: number): Promise<{ acl: Acl[]; stat: Stat } | null> {
    return this.#ask(row, async (path) => {
      const answer = await this.#client.getAcl(path);
      if (answer.acl.some(isHidden)) throw ZkError.withCode("noAuth", "get the ACL of", { path });
      return answer;
    });
  }

  /** Returns null for a node that does not exist. */
  async #ask<T>(row: number, read: (path: string) => Promise<T>): Promise<T | null> {
    const path = pathAt(this.#root, this.#table.subpathAt(row));
    try {
      return await retryRead(() => read(path));
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      if (error.code === "noNode") return null;
      throw error.code === "noAuth" ? refusedRead(path, error) : error;
    }
  }

  #isOwn(subpath: string): boolean {
    const root = this.#client.chroot + (this.#root === "/" ? "" : this.#root);
    return isZooKeeperPath(root + subpath);
  }
}

/** Whether a node exists, even if this client may not read it. */
export async function hasNode(client: EnsembleClient, path: string): Promise<boolean> {
  try {
    return (await retryRead(() => client.exists(path))) !== null;
  } catch (error) {
    if (hasCode(error, "noAuth")) return true;
    throw error;
  }
}

/** Repeats a read whose connection was lost. The client finds the next server itself. */
export function retryRead<T>(read: () => Promise<T>): Promise<T> {
  const isTransient = (error: unknown): boolean => hasCode(error, "connectionLoss");
  return retry({ isTransient, triesMax: TRIES_MAX, delayMs: 0 }, read);
}

function isSame(left: Stat, right: StatPersisted): boolean {
  return (
    left.czxid === right.czxid &&
    left.mzxid === right.mzxid &&
    left.pzxid === right.pzxid &&
    left.aversion === right.aversion
  );
}

/** Whether the server has hidden the password's hash, as it does from all but administrators. */
export function isHidden({ id }: Acl): boolean {
  return id.scheme === "digest" && id.id.endsWith(":x");
}

function refusedRead(path: string, cause: ZkError): SubtreeError {
  const needed = "the READ and ADMIN permissions are required on every znode";
  const advice = "Authenticate with --auth-file";
  const message = `Cannot read '${path}' and its ACL: ${needed}. ${advice}`;
  return new SubtreeError("access", message, { cause });
}
