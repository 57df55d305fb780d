/**
 * A breadth-first search for recipes below a path. It does not descend into recipes. After each
 * batch of requests it sleeps for as long as the batch took.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Clock } from "../../base/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import { isPartOf, recognize, scanSubtree } from "../../recipes/index.ts";
import type { NodeReader, Shape, SubtreeScan } from "../../recipes/index.ts";
import { joinPath } from "../../wire/index.ts";
import type { ScanProgress } from "../api/recipes.ts";
import { readOnce } from "./readers.ts";

/** The most nodes that a scan visits: in all, and among the children of one node. */
const LIMITS = { nodesMax: 50_000, childrenMax: 10_000 };

export class Scan {
  /** Sorted by path. */
  readonly shapes: Shape[] = [];
  readonly #root: string;
  readonly #limits: typeof LIMITS;
  /** The paths that are visited, or will be. */
  readonly #chosen = new Set<string>();
  readonly #progress = { visited: 0, skipped: 0, denied: 0, isDone: false };

  constructor(root: string, limits = LIMITS) {
    this.#root = root;
    this.#limits = limits;
  }

  get progress(): ScanProgress {
    return { ...this.#progress };
  }

  /**
   * Runs to the end, or until `isWanted` returns false.
   *
   * @throws ZkError `noNode` or `noAuth` for the root.
   */
  async run(client: EnsembleClient, clock: Clock, isWanted: () => boolean): Promise<void> {
    this.#chosen.add(this.#root);
    const direct = readOnce(client);
    const below = { ...direct, has: async (path: string) => this.#chosen.has(path) };
    const scan: SubtreeScan = {
      root: this.#root,
      action: "search",
      choose: (path, names) => this.#choose(path === this.#root ? direct : below, path, names),
      onDenied: () => void (this.#progress.denied += 1),
    };
    try {
      let startMs = clock.monotonicMs();
      for await (const visited of scanSubtree(client, scan)) {
        this.#progress.visited = visited;
        this.shapes.sort((one, other) => (one.path < other.path ? -1 : 1));
        await delay(clock.monotonicMs() - startMs);
        if (!isWanted()) return;
        startMs = clock.monotonicMs();
      }
      this.#progress.isDone = true;
    } finally {
      this.#chosen.clear();
    }
  }

  async #choose(reader: NodeReader, path: string, children: readonly string[]): Promise<string[]> {
    const names = children.toSorted();
    const shape = path === "/" ? null : await recognize(reader, path, names);
    if (shape !== null) this.shapes.push(shape);
    const others = shape === null ? names : names.filter((name) => !isPartOf(shape, name));
    const { nodesMax, childrenMax } = this.#limits;
    const chosen = others.slice(0, Math.min(childrenMax, nodesMax - this.#chosen.size));
    for (const name of chosen) this.#chosen.add(joinPath(path, name));
    this.#progress.skipped += others.length - chosen.length;
    return chosen;
  }
}
