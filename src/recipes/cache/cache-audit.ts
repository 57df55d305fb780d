/**
 * Finds what a cache has missed. Servers drop the events of a node that the client may not read,
 * and in ZooKeeper's protocol the change of an ACL has none. Only a request per node shows that.
 */
import { hasCode, mapInBatches, type EnsembleClient } from "../../client/index.ts";
import { mergeRuns } from "../../system/index.ts";
import { joinPath } from "../../wire/index.ts";
import { inAnySession, isRefusal, orNull } from "../retry.ts";
import { isSameVersion, type CachedTree } from "./cached-tree.ts";

/** These two limit what an idle cache costs, whatever its size and its `checkMs`. */
const STEP_NODES = 20;
const STEP_INTERVAL_MS = 5000;

/** The cache, as its audit sees it. */
interface Subject {
  readonly client: EnsembleClient;
  readonly root: string;
  readonly tree: CachedTree;
  readonly problems: ReadonlyMap<string, unknown>;
  /** Aborts when the cache ends. */
  readonly signal: AbortSignal;
  readonly readAgain: (path: string, isDeep: boolean) => void;
}

/** Compares a cache with the server. Its methods reject only when the cache or its client ends. */
export class CacheAudit {
  readonly #subject: Subject;
  /** The paths that the steps of the present round have yet to cover. */
  #due: string[] = [];
  #sinceStepMs = 0;

  /** Covers all nodes, with requests that are sent after the call. */
  readonly pass = mergeRuns(() => this.#compareAll(this.#paths()));

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  /** Covers the next nodes, if a step is due. `waitedMs` have passed since the last call. */
  async step(waitedMs: number): Promise<void> {
    // No timer takes less than 1 ms.
    this.#sinceStepMs += Math.max(waitedMs, 1);
    if (this.#sinceStepMs < STEP_INTERVAL_MS) return;
    this.#sinceStepMs = 0;
    if (this.#due.length === 0) this.#due = this.#paths();
    await this.#compareAll(this.#due.splice(0, STEP_NODES));
  }

  /** Leaves out nodes whose data is too large: they are reported already, and costly to ask for. */
  #paths(): string[] {
    const { root, tree, problems } = this.#subject;
    const forbidden = [...problems.keys()].filter((path) => this.#isForbidden(path));
    return [...new Set([root, ...tree.paths(), ...forbidden])];
  }

  async #compareAll(paths: readonly string[]): Promise<void> {
    await mapInBatches(this.#subject.client, paths, (path) => this.#compare(path));
  }

  /**
   * Lists the node: unlike `exists`, that needs read permission on every version of ZooKeeper. If
   * its list is known to be too large, reads its data instead.
   */
  async #compare(path: string): Promise<void> {
    const { client, root, tree, problems, signal, readAgain } = this.#subject;
    const isUnlisted = problems.has(path) && tree.get(path) !== undefined;
    const list = async () =>
      isUnlisted ? { ...(await client.getData(path)), children: [] } : client.getChildren(path);
    let listed;
    try {
      listed = await inAnySession(client, signal, () => orNull(list(), "noNode"));
    } catch (error) {
      if (!isRefusal(client, error)) throw error;
      const isKnown = this.#isForbidden(path) && hasCode(error, "noAuth");
      if (path === root || !isKnown) readAgain(path, true);
      return;
    }
    if (this.#isForbidden(path) || !isSameVersion(listed?.stat, tree.get(path)?.stat)) {
      // Without its list, the node would count as free of problems.
      readAgain(path, isUnlisted);
    }
    // A child that was unreadable at its creation had no event.
    for (const name of listed?.children ?? []) {
      const child = joinPath(path, name);
      if (tree.get(child) === undefined && !problems.has(child)) readAgain(child, true);
    }
  }

  #isForbidden(path: string): boolean {
    return hasCode(this.#subject.problems.get(path), "noAuth");
  }
}
