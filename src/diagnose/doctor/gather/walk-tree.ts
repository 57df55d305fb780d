/**
 * Looks for the largest nodes, high counters and known systems. It reads stats and listings, but no
 * data, and sets no watches. Few requests are under way at a time, and the numbers of nodes and
 * seconds are limited. The parents take turns, so that one huge directory does not hide all others.
 */
import { formatCount } from "../../../base/index.ts";
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { walkSubtree } from "../../../client/walk-subtree.ts";
import { isBusyCounter, rankParents, type BusyParent } from "../../../tree/index.ts";
import { counterOf, joinPath } from "../../../wire/index.ts";
import { UnavailableFact, type LargeNode, type TreeFacts } from "../facts.ts";
import { FoundSystems } from "./found-systems.ts";
import type { GatherOptions } from "./gather-options.ts";

const REQUESTS_MAX = 16;
/** The time that the walk may take, for each node that it may visit; at least ten seconds. */
const MS_PER_NODE = 0.5;
const WALK_MS_MIN = 10_000;
/** A longer listing would burden the server, and is too long for the default limit anyway. */
const CHILDREN_MAX = 200_000;
/** The length field of a name, and the three letters that so many names need. */
const NAME_BYTES_MIN = 7;
const LARGEST_COUNT = 10;

/** @throws ZkError if the session is lost. */
export async function walkTree(
  client: EnsembleClient,
  { nodesMax, clock, progress }: GatherOptions,
): Promise<Omit<TreeFacts, "isRootOpen">> {
  const endMs = clock.monotonicMs() + Math.max(WALK_MS_MIN, nodesMax * MS_PER_NODE);
  const show = progress.of("Reading the tree");
  const walk = new Walk(client);
  const options = { order: "roundRobin", batchMax: REQUESTS_MAX, nodesMax: nodesMax || 1 } as const;
  let done = 0;
  let known = 1;
  for await ({ done, known } of walkSubtree(["/"], (path) => walk.visit(path), options)) {
    show(done);
    if (clock.monotonicMs() >= endMs) break;
  }
  const gaps: UnavailableFact[] = [];
  if (done < known || walk.hasSkippedList) {
    const reason = `the tree scan stopped after ${formatCount(done)} znodes`;
    gaps.push(
      new UnavailableFact(reason, "raise --max-nodes, or run 'ensemble inspect' on the files"),
    );
  }
  const [closed] = walk.closed;
  if (closed !== undefined) {
    const count = formatCount(walk.closed.length);
    const reason = `ACLs hide parts of the tree (${count}), such as ${closed}`;
    gaps.push(
      new UnavailableFact(reason, "authenticate with read access, such as with --auth-file"),
    );
  }
  const { largest, busyParents, systems } = walk;
  return { largest, busyParents: rankParents(busyParents), systems: systems.all, gaps };
}

class Walk {
  readonly closed: string[] = [];
  readonly busyParents: BusyParent[] = [];
  readonly systems = new FoundSystems();
  largest: LargeNode[] = [];
  hasSkippedList = false;
  readonly #client: EnsembleClient;

  constructor(client: EnsembleClient) {
    this.#client = client;
  }

  async visit(path: string): Promise<string[]> {
    try {
      const stat = await this.#client.exists(path);
      if (stat === null) return [];
      const children = stat.numChildren;
      const counter = counterOf(stat);
      if (isBusyCounter(counter)) this.busyParents.push({ path, counter });
      if (stat.ephemeralOwner !== 0n) this.systems.noteEphemeral(path, stat.ephemeralOwner);
      this.#note({ path, kind: "data", bytes: stat.dataLength, children });
      if (children > CHILDREN_MAX) {
        this.hasSkippedList = true;
        this.#note({ path, kind: "children", bytes: children * NAME_BYTES_MIN, children });
      } else if (children > 0) return await this.#list(path);
    } catch (error) {
      const code = error instanceof ZkError ? error.code : undefined;
      if (code === "noAuth") this.closed.push(path);
      else if (code !== "noNode") throw error;
    }
    return [];
  }

  async #list(path: string): Promise<string[]> {
    const { children: names } = await this.#client.getChildren(path);
    const bytes = names.reduce((sum, name) => sum + 4 + Buffer.byteLength(name), 0);
    this.#note({ path, kind: "children", bytes, children: names.length });
    this.systems.noteListing(path, names);
    return names.map((name) => joinPath(path, name)).reverse();
  }

  #note(node: LargeNode): void {
    if (node.bytes <= (this.largest[LARGEST_COUNT - 1]?.bytes ?? 0)) return;
    const all = [...this.largest, node].sort((left, right) => right.bytes - left.bytes);
    this.largest = all.slice(0, LARGEST_COUNT);
  }
}
