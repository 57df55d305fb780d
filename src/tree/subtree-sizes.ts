/**
 * The sizes of tenants' subtrees: their nodes, and the bytes of their paths and data. A subtree is
 * counted once, and then follows each change.
 *
 * While a server runs, a large subtree is counted in steps, by a scan of all rows. A change counts
 * only if the scan has passed its row, because the scan sees the others. So the size is too low
 * until the scan ends, and exact from then on.
 */
import type { Steps } from "../base/index.ts";
import { ownedFootprint } from "./nodes/footprint.ts";
import type { NodeTable } from "./nodes/node-table.ts";
import { ZNode } from "./nodes/znode.ts";
import { SubtreeIndex } from "./subtree-index.ts";

export interface SubtreeSize {
  count: number;
  bytes: number;
  /** The further footprint of its ephemeral, container and TTL nodes. */
  ownedBytes: number;
}

/** One pass over the rows, for all subtrees that were asked for before it began. */
interface Scan {
  nextRow: number;
}

/** The largest subtree that is counted at once while a server runs. */
const WALKED_NODES_MAX = 1000;
const ROWS_PER_STEP = 32;
const ENDED: Readonly<Scan> = { nextRow: Infinity };

export class SubtreeSizes {
  /** Takes the steps of a scan. Without it, as while a tree is loaded, a count is done at once. */
  runSteps: ((steps: Steps) => void) | undefined;
  readonly #nodes: NodeTable;
  readonly #sizes = new SubtreeIndex<{ readonly size: SubtreeSize; readonly scan: Scan }>();
  #nextScan: Scan | undefined;
  #isScanning = false;

  constructor(nodes: NodeTable) {
    this.#nodes = nodes;
  }

  get isEmpty(): boolean {
    return this.#sizes.isEmpty;
  }

  of(top: string): Readonly<SubtreeSize> {
    const known = this.#sizes.get(top);
    if (known !== undefined) return known.size;
    const { runSteps } = this;
    const size = { count: 0, bytes: 0, ownedBytes: 0 };
    for (const { path, dataLength, hasOwner } of this.#nodes.walk(top)) {
      add(size, path, 1, dataLength);
      if (hasOwner) size.ownedBytes += ownedFootprint(path.length);
      if (size.count > WALKED_NODES_MAX && runSteps) return this.#countLater(top, runSteps);
    }
    this.#sizes.set(top, { size, scan: ENDED });
    return size;
  }

  /** Counts a change of the node in `row`: `count` is 1 if it is new, and -1 if it is gone. */
  changed(path: string, row: number, count: number, dataBytes: number): void {
    for (const { size, scan } of this.#sizes.above(path)) {
      if (row < scan.nextRow) add(size, path, count, dataBytes);
    }
  }

  /** Call besides `changed` when a node with an owner is new, or gone. */
  ownedChanged(path: string, row: number, count: 1 | -1): void {
    for (const { size, scan } of this.#sizes.above(path)) {
      if (row < scan.nextRow) size.ownedBytes += count * ownedFootprint(path.length);
    }
  }

  #countLater(top: string, runSteps: (steps: Steps) => void): SubtreeSize {
    const size = { count: 0, bytes: 0, ownedBytes: 0 };
    this.#nextScan ??= { nextRow: 0 };
    this.#sizes.set(top, { size, scan: this.#nextScan });
    if (!this.#isScanning) {
      this.#isScanning = true;
      runSteps(this.#scanAll());
    }
    return size;
  }

  *#scanAll(): Steps {
    const { memory } = this.#nodes;
    while (this.#nextScan !== undefined) {
      const scan = this.#nextScan;
      this.#nextScan = undefined;
      while (scan.nextRow < memory.rows.endRow) {
        const row = scan.nextRow++;
        if (memory.serialOf(row) !== 0) this.#countRow(row, scan);
        if (scan.nextRow % ROWS_PER_STEP === 0) yield;
      }
      scan.nextRow = Infinity;
    }
    this.#isScanning = false;
  }

  #countRow(row: number, scan: Scan): void {
    const { memory } = this.#nodes;
    const path = memory.pathOf(row);
    for (const entry of this.#sizes.above(path)) {
      if (entry.scan !== scan) continue;
      add(entry.size, path, 1, memory.dataLengthOf(row));
      if (new ZNode(this.#nodes, row).hasOwner)
        entry.size.ownedBytes += ownedFootprint(path.length);
    }
  }
}

function add(size: SubtreeSize, path: string, count: number, dataBytes: number): void {
  size.count += count;
  size.bytes += count * Buffer.byteLength(path) + dataBytes;
}
