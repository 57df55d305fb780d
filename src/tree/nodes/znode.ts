/**
 * A view of one node, whose bytes are in `node-memory.ts`. A view
 * shows later changes too. Only the tree that a node belongs to may change it. Do not keep a view
 * after its node has left the tree: it would show another node.
 */
import type { JuteWriter, Stat } from "../../wire/index.ts";
import type { Listings } from "../reads/listings.ts";
import { NodeKind, nodeKind, ttlOf, ttlOwner, visibleOwner } from "./node-kind.ts";
import { Family, Field, type NodeMemory } from "./node-memory.ts";
import { NO_ROW } from "./stat-pages.ts";
import { StatRow } from "./stat-row.ts";

/** The parts of a `NodeTable` that its nodes use. */
interface Table {
  readonly memory: NodeMemory;
  readonly listings: Listings;
}

/** A node, which inherits the fields of its persisted stat. */
export class ZNode extends StatRow {
  declare readonly table: Table;
  declare readonly row: number;

  constructor(table: Table, row: number) {
    const { rows } = table.memory;
    super(rows.pageOf(row), rows.offsetOf(row));
    this.table = table;
    this.row = row;
  }

  /** The root's path is "". */
  get path(): string {
    return this.table.memory.pathOf(this.row);
  }

  /** A copy of the node's data. */
  get data(): Buffer | null {
    return this.table.memory.dataOf(this.row);
  }

  get dataLength(): number {
    return this.table.memory.dataLengthOf(this.row);
  }

  /** Index into the tree's ACL table. */
  get aclIndex(): number {
    return this.view.getInt32(this.at + Field.aclIndex, true);
  }

  set aclIndex(index: number) {
    this.view.setInt32(this.at + Field.aclIndex, index, true);
  }

  get pathHash(): number {
    return this.view.getInt32(this.at + Field.pathHash, true);
  }

  get pathCrc(): number {
    return this.view.getInt32(this.at + Field.pathCrc, true);
  }

  get childCount(): number {
    return this.table.memory.getFamily(this.row, Family.childCount);
  }

  /** The children, in order of creation. */
  get children(): ZNode[] {
    return [...this.eachChild()];
  }

  /** Like `children`, one at a time. No child may be removed meanwhile. */
  *eachChild(): Generator<ZNode> {
    const { memory } = this.table;
    let row = memory.getFamily(this.row, Family.firstChild);
    for (; row !== NO_ROW; row = memory.get(row, Field.nextSibling)) {
      yield new ZNode(this.table, row);
    }
  }

  /** Persistent, ephemeral, container or TTL. */
  get kind(): NodeKind {
    return nodeKind(this.ephemeralOwner, this.table.memory.reads353);
  }

  /** The owner as clients see it. */
  get visibleOwner(): bigint {
    return this.hasOwner ? visibleOwner(this.ephemeralOwner, this.table.memory.reads353) : 0n;
  }

  /** The owner with the mark of a container or a TTL, never in the format of ZooKeeper 3.5.3. */
  get storedOwner(): bigint {
    return this.kind === NodeKind.ttl ? ttlOwner(ttlOf(this.ephemeralOwner)) : this.ephemeralOwner;
  }

  /** Appends the data as a buffer field, and returns the data's length. */
  writeData(writer: JuteWriter): number {
    return this.table.memory.writeData(this.row, writer);
  }

  /** Appends the node as a snapshot stores it. */
  writeTo(writer: JuteWriter): void {
    this.table.memory.writeRecord(this.row, writer);
    writer.writeLongNumber(this.aclIndex);
    this.writePersisted(writer);
  }
}

/** Appends a node's stat as clients see it (68 bytes). */
export function writeNodeStat(writer: JuteWriter, node: ZNode, dataLength = node.dataLength): void {
  node.writeStat(writer, node.visibleOwner, dataLength, node.childCount);
}

/** Returns a node's current stat as clients see it. */
export function statOf(
  node: StatRow & Pick<ZNode, "childCount" | "dataLength" | "visibleOwner">,
): Stat {
  const childCount = node.childCount;
  return {
    czxid: node.czxid,
    mzxid: node.mzxid,
    ctimeMs: node.ctimeMs,
    mtimeMs: node.mtimeMs,
    version: node.version,
    cversion: (node.cversion * 2 - childCount) | 0,
    aversion: node.aversion,
    ephemeralOwner: node.visibleOwner,
    dataLength: node.dataLength,
    numChildren: childCount,
    pzxid: node.pzxid,
  };
}
