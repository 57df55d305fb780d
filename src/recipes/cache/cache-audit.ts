/**
 * Finds what a cache has missed. The change of an ACL has no event, and servers drop the events of
 * a node that the client may not read. Only a request for each node shows that.
 */
import { hasCode, type EnsembleClient } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { inAnySession, isRefusal, orNull } from "../retry.ts";
import { POLL_INTERVAL_MS } from "../wake-up.ts";
import { isSameVersion, type CachedTree } from "./cached-tree.ts";

/** How many nodes one step covers, if the cache has as many. */
const STEP_MIN = 100;
const STEP_MAX = 1000;
/** How many requests may be under way. */
const REQUESTS_MAX = 250;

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
  #roundSize = 0;
  #lastPass = Promise.resolve();
  /** A pass that has not begun, and so can serve all callers until then. */
  #nextPass: Promise<void> | null = null;

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  /** Covers all nodes, with requests that are sent after the call. */
  pass(): Promise<void> {
    this.#nextPass ??= this.#lastPass = this.#lastPass.then(() => {
      this.#nextPass = null;
      return this.#compareAll(this.#paths());
    });
    return this.#nextPass;
  }

  /** Covers the next nodes. Called every `everyMs`, a round takes about the polling interval. */
  step(everyMs: number): Promise<void> {
    if (this.#due.length === 0) {
      this.#due = this.#paths();
      this.#roundSize = this.#due.length;
    }
    const share = Math.ceil((this.#roundSize * everyMs) / POLL_INTERVAL_MS);
    return this.#compareAll(this.#due.splice(0, Math.min(Math.max(share, STEP_MIN), STEP_MAX)));
  }

  /** Leaves out nodes that are too large: they are reported already, and costly to ask for. */
  #paths(): string[] {
    const { root, tree, problems } = this.#subject;
    const paths = new Set([root, ...tree.paths(), ...problems.keys()]);
    return [...paths].filter(
      (path) => path === root || !problems.has(path) || this.#isForbidden(path),
    );
  }

  async #compareAll(paths: readonly string[]): Promise<void> {
    for (let from = 0; from < paths.length; from += REQUESTS_MAX) {
      await Promise.all(paths.slice(from, from + REQUESTS_MAX).map((path) => this.#compare(path)));
    }
  }

  /** Lists the node: unlike `exists`, that needs read permission on every version of ZooKeeper. */
  async #compare(path: string): Promise<void> {
    const { client, root, tree, problems, signal, readAgain } = this.#subject;
    const list = () => orNull(client.getChildren(path), "noNode");
    const listed = await inAnySession(client, signal, list).catch((error: unknown) => {
      if (!isRefusal(client, error)) throw error;
      return "refused" as const;
    });
    if (listed === "refused") {
      if (path === root || !this.#isForbidden(path)) readAgain(path, true);
      return;
    }
    if (this.#isForbidden(path) || !isSameVersion(listed?.stat, tree.get(path)?.stat)) {
      readAgain(path, false);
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
