/**
 * Reads a subtree from a running ensemble, as any client can, while others may write. First it
 * reads the data of all nodes, and then their ACLs. Each response has the node's stat. If no stat
 * has changed from the first to the second response, the nodes are those of one point in time: the
 * one between the two passes. Otherwise it reads again what has changed, and checks again.
 *
 * A client cannot see whether a node is a container or has a time to live.
 */
import { ZkError, hasCode, type EnsembleClient } from "../client/index.ts";
import { walkSubtree } from "../client/walk-subtree.ts";
import { counterOf } from "../tree/index.ts";
import { joinPath, isZooKeeperPath, type Acl, type Stat } from "../wire/index.ts";
import { SubtreeError } from "./subtree-error.ts";
import { bySubpath, pathAt, type SubtreeNode } from "./subtree-format.ts";

/** Nodes whose requests are sent together. */
export const NODES_IN_FLIGHT = 250;
/** How often a read is tried whose connection is lost. */
const TRIES_MAX = 10;

/** A node, and the versions by which a later change of it is noticed. */
export interface LiveNode extends SubtreeNode {
  readonly version: number;
  readonly aversion: number;
  readonly isEphemeral: boolean;
}

export interface LiveSubtree {
  /** In order of path, ephemeral nodes included; empty when the root does not exist. */
  readonly nodes: readonly LiveNode[];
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

/** The answers about a node. */
interface Found {
  readonly data: Buffer | null;
  readonly stat: Stat;
  readonly children: readonly string[];
  readonly acl: readonly Acl[];
  readonly aversion: number;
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
  await retry(() => client.sync(root));
  const reader = new SubtreeReader(client, root, onProgress);
  await reader.read([""]);
  for (let pass = 1; ; pass++) {
    const zxid = client.lastZxidSeen;
    const changed = await reader.check();
    const isConsistent = changed.length === 0;
    if (isConsistent || pass >= passes) return { nodes: reader.nodes(), zxid, isConsistent };
    await reader.read(changed);
  }
}

class SubtreeReader {
  readonly #client: EnsembleClient;
  readonly #root: string;
  readonly #onProgress: OnProgress;
  readonly #found = new Map<string, Found>();

  constructor(client: EnsembleClient, root: string, onProgress: OnProgress) {
    this.#client = client;
    this.#root = root;
    this.#onProgress = onProgress;
  }

  /** Reads the data of these nodes, and of everything below them that is not known yet. */
  async read(subpaths: readonly string[]): Promise<void> {
    const visit = async (subpath: string): Promise<string[]> => {
      const found = await this.#readData(subpath);
      if (found === null) this.#found.delete(subpath);
      else this.#found.set(subpath, found);
      const children = found?.children.map((name) => `${subpath}/${name}`) ?? [];
      return children.filter((child) => !this.#isOwn(child) && !this.#found.has(child));
    };
    for await (const { done, known } of walkSubtree(subpaths, visit)) this.#onProgress(done, known);
  }

  /** Reads the ACLs. Returns the nodes that are no longer as they were read. */
  async check(): Promise<string[]> {
    const all = [...this.#found];
    const changed: string[] = [];
    for (let at = 0; at < all.length; at += NODES_IN_FLIGHT) {
      const batch = all.slice(at, at + NODES_IN_FLIGHT);
      const answers = await Promise.all(batch.map(([subpath]) => this.#readAcl(subpath)));
      for (const [index, answer] of answers.entries()) {
        const [subpath, found] = batch[index]!;
        if (answer === null || !isSame(answer.stat, found.stat)) changed.push(subpath);
        if (answer === null) this.#found.delete(subpath);
        else {
          const { acl, stat } = answer;
          this.#found.set(subpath, { ...found, acl, aversion: stat.aversion });
        }
      }
      this.#onProgress(at + batch.length, all.length);
    }
    return changed;
  }

  /** Returns the nodes whose parents are there, too. */
  nodes(): LiveNode[] {
    const nodes: LiveNode[] = [];
    const subpaths = [""];
    for (let subpath = subpaths.pop(); subpath !== undefined; subpath = subpaths.pop()) {
      const found = this.#found.get(subpath);
      if (found === undefined) continue;
      nodes.push(toNode(subpath, found));
      for (const name of found.children)
        subpaths.push(joinPath(subpath === "" ? "/" : subpath, name));
    }
    return nodes.sort(bySubpath);
  }

  #readData(subpath: string): Promise<Found | null> {
    return this.#ask(subpath, async (path) => {
      const { data, stat } = await this.#client.getData(path);
      const old = { acl: [], aversion: stat.aversion };
      if (stat.numChildren === 0) return { ...old, data, stat, children: [] };
      const { children, stat: listed } = await this.#client.getChildren(path);
      // The counter belongs to the list of children.
      const { cversion, numChildren, pzxid } = listed;
      return { ...old, data, stat: { ...stat, cversion, numChildren, pzxid }, children };
    });
  }

  #readAcl(subpath: string): Promise<{ acl: Acl[]; stat: Stat } | null> {
    return this.#ask(subpath, async (path) => {
      const answer = await this.#client.getAcl(path);
      if (answer.acl.some(isHidden)) throw ZkError.withCode("noAuth", "get the ACL of", { path });
      return answer;
    });
  }

  /** Returns null for a node that does not exist. */
  async #ask<T>(subpath: string, read: (path: string) => Promise<T>): Promise<T | null> {
    const path = pathAt(this.#root, subpath);
    try {
      return await retry(() => read(path));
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

function toNode(subpath: string, { data, stat, acl, aversion }: Found): LiveNode {
  return {
    subpath,
    data,
    acl,
    kind: "persistent",
    ttlMs: null,
    counter: counterOf(stat),
    version: stat.version,
    aversion,
    isEphemeral: stat.ephemeralOwner !== 0n,
  };
}

/** Whether a node exists, even if this client may not read it. */
export async function hasNode(client: EnsembleClient, path: string): Promise<boolean> {
  try {
    return (await retry(() => client.exists(path))) !== null;
  } catch (error) {
    if (hasCode(error, "noAuth")) return true;
    throw error;
  }
}

/** Repeats a read whose connection was lost. The client finds the next server itself. */
export async function retry<T>(read: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await read();
    } catch (error) {
      if (!hasCode(error, "connectionLoss") || tries === TRIES_MAX) throw error;
    }
  }
}

function isSame(left: Stat, right: Stat): boolean {
  return (
    left.czxid === right.czxid &&
    left.mzxid === right.mzxid &&
    left.pzxid === right.pzxid &&
    left.cversion === right.cversion &&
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
