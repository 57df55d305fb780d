/**
 * Reads a subtree at one point in time, as any client can, while others may write. First it reads
 * the data of all nodes, and then their ACLs. Each response has the node's stat. If no stat has
 * changed from the first to the second response, the nodes are as they were between the two passes.
 * Otherwise it replays the change feed of that time over them. Without a feed, as on ZooKeeper, it
 * reads again what has changed, and checks again.
 */
import { ZkError, hasCode, retry, withStoredOwner } from "../client/index.ts";
import type { AclAndStat, DataAndStat, EnsembleClient } from "../client/index.ts";
import { walkSubtree } from "../client/walk-subtree.ts";
import { NodeKind } from "../tree/index.ts";
import {
  counterOf,
  isZooKeeperPath,
  type Acl,
  type Stat,
  type StatPersisted,
} from "../wire/index.ts";
import { ANY_SESSION, SubtreeDraft } from "./subtree-draft.ts";
import { SubtreeError } from "./subtree-error.ts";
import { pathAt } from "./subtree-format.ts";
import { Column, inBatches, type NodeList, type SubtreeTable } from "./subtree-table.ts";

/** How often a subtree that keeps changing is checked, without a change feed. */
const PASSES_MAX = 5;
/** How often a read is tried whose connection is lost. */
const TRIES_MAX = 10;

/** What to tell the user unless a subtree `hasKinds`. */
export const KINDS_UNKNOWN =
  "container and TTL znodes become persistent, because this server hides those types from clients";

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
  /** False if containers and TTL nodes may look persistent, as on ZooKeeper. */
  readonly hasKinds: boolean;
}

/** Called with the number of nodes that were read, and of those that are known. */
export type OnProgress = (done: number, known: number) => void;

export interface ReadSubtreeOptions {
  /** Whether the nodes may be from different times if the servers cannot give one. */
  readonly allowsInconsistent?: boolean | undefined;
  /** Whether to leave out the children. The root's counter is then 0. */
  readonly isRootOnly?: boolean;
  readonly onProgress: OnProgress;
}

/**
 * @param root its path; the servers' own nodes below it are left out.
 * @throws SubtreeError `access` for a node that this client may not read, and `conflict` if it gets
 *     no consistent state; ZkError.
 */
export async function readSubtree(
  client: EnsembleClient,
  root: string,
  options: ReadSubtreeOptions,
): Promise<LiveSubtree> {
  const draft = new SubtreeDraft(root);
  const passes = new Passes(new LiveReader(client, root, draft.table), draft, options);
  await retryRead(() => client.sync(root));
  const from = client.lastZxidSeen;
  let zxid = from;
  let feedProblem: string | null = null;
  for (let pass = 0; pass < PASSES_MAX && draft.stale.size > 0; pass++) {
    await passes.readStale();
    zxid = client.lastZxidSeen;
    await passes.checkAll();
    if (pass > 0 || draft.stale.size === 0 || options.isRootOnly === true) continue;
    zxid = client.lastZxidSeen;
    feedProblem = await draft.replay(client, from, zxid);
  }
  const isConsistent = draft.stale.size === 0;
  if (!isConsistent && options.allowsInconsistent !== true) throw keepsChanging(root, feedProblem);
  return { ...(await listNodes(draft, root)), zxid, isConsistent, hasKinds: draft.hasKinds };
}

/** Whether the client's server tells containers and TTL nodes, or refuses to show `path` at all. */
export async function tellsKinds(client: EnsembleClient, path: string): Promise<boolean> {
  try {
    await retryRead(() => client.getAcl(path, withStoredOwner));
  } catch (error) {
    if (!hasCode(error, "noAuth", "noNode")) throw error;
    return hasCode(error, "noAuth");
  }
  return true;
}

/** The two passes over a draft. */
class Passes {
  readonly #reader: LiveReader;
  readonly #draft: SubtreeDraft;
  readonly #options: ReadSubtreeOptions;
  /** As clients see them: they change also when a counter is exhausted. */
  readonly #cversions = new Column();

  constructor(reader: LiveReader, draft: SubtreeDraft, options: ReadSubtreeOptions) {
    this.#reader = reader;
    this.#draft = draft;
    this.#options = options;
  }

  /** Reads the data of the stale rows, and of the nodes below them that are new. */
  async readStale(): Promise<void> {
    const rows = [...this.#draft.stale];
    this.#draft.stale.clear();
    await walkRows(rows, (row) => this.#read(row), this.#options.onProgress);
  }

  /** Reads each node's ACL and kind, and notes the rows that have become stale. */
  async checkAll(): Promise<void> {
    const { table, exists } = this.#draft;
    for await (const rows of inBatches(table.listAll().rows)) {
      await Promise.all(rows.filter((row) => exists.get(row) === 1).map((row) => this.#check(row)));
      this.#options.onProgress(rows.at(-1) ?? table.size, table.size);
    }
  }

  async #read(row: number): Promise<number[]> {
    const { table, exists } = this.#draft;
    const { isRootOnly = false } = this.#options;
    const found = await this.#reader.readData(row, { listsChildren: !isRootOnly });
    exists.set(row, Number(found !== null));
    if (found === null) return [];
    const { data, stat, children } = found;
    table.setData(row, data);
    const ephemeralOwner = stat.ephemeralOwner === 0n ? 0n : ANY_SESSION;
    table.at(row).setStat({ ...stat, cversion: isRootOnly ? 0 : counterOf(stat), ephemeralOwner });
    this.#cversions.set(row, stat.cversion);
    return children.filter((child) => exists.get(child) === 0);
  }

  async #check(row: number): Promise<void> {
    const { table, exists, stale } = this.#draft;
    const node = table.at(row);
    const withKind = this.#draft.hasKinds ? await this.#reader.readAcl(row, withStoredOwner) : null;
    const found = withKind ?? (await this.#reader.readAcl(row));
    if (found === null) exists.set(row, 0);
    else node.aclIndex = table.acls.acquire(found.acl);
    if (found?.stat.czxid !== node.czxid) {
      stale.add(row);
      return;
    }
    // The node has existed throughout, so the server did not know the first request.
    if (withKind === null) this.#draft.hasKinds = false;
    else if (node.kind !== NodeKind.ephemeral) node.ephemeralOwner = withKind.stat.ephemeralOwner;
    if (this.#hasChanged(row, found.stat)) stale.add(row);
  }

  /** Only what the result has counts. */
  #hasChanged(row: number, stat: Stat): boolean {
    const { table } = this.#draft;
    const read: StatPersisted = table.at(row);
    if (read.ephemeralOwner === ANY_SESSION && table.subpathAt(row) !== "") return false;
    if (stat.aversion !== read.aversion) return true;
    // A single node is as it was when its data was read.
    if (this.#options.isRootOnly === true) return false;
    const { mzxid, pzxid, cversion } = stat;
    return mzxid !== read.mzxid || pzxid !== read.pzxid || cversion !== this.#cversions.get(row);
  }
}

async function listNodes(
  { table, exists }: SubtreeDraft,
  root: string,
): Promise<Pick<LiveSubtree, "nodes" | "ephemeral" | "ephemeralCount">> {
  let ephemeral: string | undefined;
  let ephemeralCount = 0;
  const nodes = await table.listSorted(({ row, kind, aclIndex }) => {
    if (exists.get(row) === 0) return false;
    if (kind === NodeKind.ephemeral) ephemeral ??= table.subpathAt(row);
    if (kind === NodeKind.ephemeral && ephemeral !== "") {
      ephemeralCount += 1;
      return false;
    }
    // The feed hides password hashes as `getAcl` does.
    if (!table.acls.get(aclIndex).some(isHidden)) return true;
    const path = pathAt(root, table.subpathAt(row));
    throw refusedRead(path, ZkError.withCode("noAuth", "get the ACL of", { path }));
  });
  return { nodes, ephemeralCount, ephemeral };
}

function keepsChanging(root: string, feedProblem: string | null): SubtreeError {
  const problem = `Cannot read a consistent snapshot of '${root}': it keeps changing`;
  const advice = ". Pause its writers, or accept znodes from different times: --allow-inconsistent";
  const why = feedProblem === null ? "" : `. ${feedProblem}`;
  return new SubtreeError("conflict", problem + why, { advice });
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
  readData(
    row: number,
    { listsChildren = true } = {},
  ): Promise<(DataAndStat & { children: number[] }) | null> {
    return this.#ask(row, async (path) => {
      const { data, stat } = await this.#client.getData(path);
      if (stat.numChildren === 0 || !listsChildren) return { data, stat, children: [] };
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

  readAcl(row: number, options: object = {}): Promise<AclAndStat | null> {
    return this.#ask(row, async (path) => {
      const answer = await this.#client.getAcl(path, options);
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
