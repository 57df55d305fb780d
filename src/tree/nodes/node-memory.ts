/**
 * The bytes of a tree's nodes. Each node has a row of fixed size (`stat-pages.ts`), and a record
 * (`slabs.ts`). The row holds the stat (`stat-row.ts`) and the fields below. The record holds path
 * and data as two jute fields, ready for replies and snapshots. The root's path is "".
 *
 * Any change of one record may move another, so no view of a record may be kept.
 */
import { copyData, copyWords, dataLengthOf } from "../../wire/index.ts";
import type { EncodedData, JuteWriter } from "../../wire/index.ts";
import { crc32UpdateView } from "../crc32.ts";
import type { KeyedRows } from "./hash-index.ts";
import { PageAllocator, type Page } from "./page-allocator.ts";
import type { PathKey } from "./path-key.ts";
import { Slab, sizeClassOf } from "./slabs.ts";
import { NO_ROW, StatPages } from "./stat-pages.ts";
import { STAT_ROW_BYTES } from "./stat-row.ts";

/** Offsets of a row's 32-bit fields. */
export const Field = {
  aclIndex: STAT_ROW_BYTES,
  sizeClass: STAT_ROW_BYTES + 4,
  slot: STAT_ROW_BYTES + 8,
  /** The row of the `Family` fields. Until the node gets a child, minus that of its parent's. */
  family: STAT_ROW_BYTES + 12,
  nextSibling: STAT_ROW_BYTES + 16,
  /** The first child has the last one here. */
  previousSibling: STAT_ROW_BYTES + 20,
  pathHash: STAT_ROW_BYTES + 24,
  /** The checksum state after the path. */
  pathCrc: STAT_ROW_BYTES + 28,
} as const;
export type Field = (typeof Field)[keyof typeof Field];

/** Offsets of the fields that only parents need. Most nodes are leaves. */
export const Family = {
  childCount: 0,
  /** Bytes that the children's names take as string fields. */
  nameBytes: 4,
  firstChild: 8,
  /** The family of the node's own parent; `NO_ROW` for the root. */
  above: 12,
} as const;
export type Family = (typeof Family)[keyof typeof Family];

/** A sum over nodes; see `SubtreeSizes`. */
export interface SubtreeSize {
  count: number;
  pathBytes: number;
  dataBytes: number;
  /** The further footprint of ephemeral, container and TTL nodes. */
  ownedBytes: number;
}

/** Offsets of the size below a parent, after its `Family` fields. Bytes can exceed 32 bits. */
const Below = { count: 16, pathBytes: 20, dataBytes: 28, ownedBytes: 36 } as const;

const FAMILY_BYTES = 44;
const SERIAL_AT = STAT_ROW_BYTES + 32;
const ROW_BYTES = SERIAL_AT + 8;

export class NodeMemory implements KeyedRows<PathKey> {
  readonly rows = new StatPages(ROW_BYTES);
  /** See `nodeKind`. */
  readonly reads353: boolean;
  readonly #families = new StatPages(FAMILY_BYTES);
  readonly #source = new PageAllocator();
  readonly #slabs: Slab[] = [];
  #lastSerial = 0;
  /** Offset of the record in the page that `#locate` returned last. */
  #at = 0;

  constructor(reads353: boolean) {
    this.reads353 = reads353;
  }

  /** The serial of the newest node. */
  get lastSerial(): number {
    return this.#lastSerial;
  }

  /** The sum of all memory that was left to the garbage collector. */
  get droppedBytes(): number {
    return this.#source.droppedBytes + this.rows.droppedBytes;
  }

  /** Frees all nodes at once, whoever still refers to them. Any later access throws. */
  release(): void {
    for (const buffer of [...this.rows.buffers, ...this.#source.buffers]) buffer.transfer(0);
  }

  /** Returns the row of a new node, whose stat and other links are 0. Copies path and data. */
  allocate(path: PathKey, data: EncodedData, parent: number): number {
    const row = this.rows.take();
    const view = this.rows.pageOf(row);
    const at = this.rows.offsetOf(row);
    for (let done = 0; done < SERIAL_AT; done += 8) view.setFloat64(at + done, 0, true);
    view.setFloat64(at + SERIAL_AT, ++this.#lastSerial, true);
    if (parent !== NO_ROW) view.setInt32(at + Field.family, -this.#familyOf(parent), true);
    const page = this.#takeSlot(row, classOf(path.length, data));
    path.writeTo(page.view, this.#at);
    const dataAt = this.#at + 4 + path.length;
    this.set(row, Field.pathCrc, path.checksum());
    copyData(data, page.view, dataAt);
    return row;
  }

  free(row: number): void {
    const family = this.get(row, Field.family);
    if (family > NO_ROW) this.#families.free(family);
    this.#freeSlot(this.get(row, Field.sizeClass), this.get(row, Field.slot));
    this.rows.pageOf(row).setFloat64(this.rows.offsetOf(row) + SERIAL_AT, 0, true);
    this.rows.free(row);
  }

  get(row: number, field: Field): number {
    return this.rows.pageOf(row).getInt32(this.rows.offsetOf(row) + field, true);
  }

  set(row: number, field: Field, value: number): void {
    this.rows.pageOf(row).setInt32(this.rows.offsetOf(row) + field, value, true);
  }

  getFamily(row: number, field: Family): number {
    const family = this.get(row, Field.family);
    if (family <= NO_ROW) return 0;
    return this.#families.pageOf(family).getInt32(this.#families.offsetOf(family) + field, true);
  }

  /** Sets a field of a node that has a family. */
  setFamily(row: number, field: Family, value: number): void {
    const family = this.get(row, Field.family);
    this.#families.pageOf(family).setInt32(this.#families.offsetOf(family) + field, value, true);
  }

  /** Adds to a field of a node that has a family. */
  addToFamily(row: number, field: Family, change: number): void {
    const family = this.get(row, Field.family);
    const view = this.#families.pageOf(family);
    const at = this.#families.offsetOf(family) + field;
    view.setInt32(at, view.getInt32(at, true) + change, true);
  }

  /** Returns the family of the node's parent; `NO_ROW` for the root. */
  familyAbove(row: number): number {
    const family = this.get(row, Field.family);
    return family > NO_ROW ? this.getFamily(row, Family.above) : 0 - family;
  }

  sizeBelow(row: number): SubtreeSize {
    const family = this.get(row, Field.family);
    if (family <= NO_ROW) return emptySize();
    const view = this.#families.pageOf(family);
    const at = this.#families.offsetOf(family);
    return {
      count: view.getInt32(at + Below.count, true),
      pathBytes: view.getFloat64(at + Below.pathBytes, true),
      dataBytes: view.getFloat64(at + Below.dataBytes, true),
      ownedBytes: view.getFloat64(at + Below.ownedBytes, true),
    };
  }

  /** Adds to the size of a family, and of all above it. */
  addSize(first: number, { count, pathBytes, dataBytes, ownedBytes }: SubtreeSize): void {
    const families = this.#families;
    for (let family = first; family !== NO_ROW;) {
      const view = families.pageOf(family);
      const at = families.offsetOf(family);
      if (count !== 0)
        view.setInt32(at + Below.count, view.getInt32(at + Below.count, true) + count, true);
      if (pathBytes !== 0) addFloat(view, at + Below.pathBytes, pathBytes);
      if (dataBytes !== 0) addFloat(view, at + Below.dataBytes, dataBytes);
      if (ownedBytes !== 0) addFloat(view, at + Below.ownedBytes, ownedBytes);
      family = view.getInt32(at + Family.above, true);
    }
  }

  /** Returns a number that grows with each new node and is never reused; 0 for a free row. */
  serialOf(row: number): number {
    return this.rows.pageOf(row).getFloat64(this.rows.offsetOf(row) + SERIAL_AT, true);
  }

  hasKey(row: number, path: PathKey): boolean {
    const { view } = this.#locate(row);
    return path.isAt(view, this.#at);
  }

  pathBytesOf(row: number): number {
    const { view } = this.#locate(row);
    return view.getInt32(this.#at);
  }

  pathOf(row: number): string {
    const { bytes, view } = this.#locate(row);
    return bytes.utf8Slice(this.#at + 4, fieldEnd(view, this.#at));
  }

  dataLengthOf(row: number): number {
    const { view } = this.#locate(row);
    return Math.max(0, view.getInt32(fieldEnd(view, this.#at)));
  }

  /** Returns the rows whose path and data have more than `bytes`. It looks at few others. */
  rowsLongerThan(bytes: number): number[] {
    return this.#slabs
      .slice(sizeClassOf(Math.max(0, bytes)))
      .flatMap((slab) => slab.owners())
      .filter((row) => this.pathBytesOf(row) + this.dataLengthOf(row) > bytes);
  }

  /** Returns a copy of the data. */
  dataOf(row: number): Buffer | null {
    const { bytes, view } = this.#locate(row);
    const at = fieldEnd(view, this.#at);
    return view.getInt32(at) < 0 ? null : Buffer.from(bytes.subarray(at + 4, fieldEnd(view, at)));
  }

  /** Copies `data` into the record. Returns by how many bytes the data has grown. */
  setData(row: number, data: EncodedData): number {
    const page = this.#locate(row);
    const at = this.#at;
    const pathBytes = page.view.getInt32(at);
    const dataAt = at + 4 + pathBytes;
    const growth = dataLengthOf(data) - Math.max(0, page.view.getInt32(dataAt));
    const oldClass = this.get(row, Field.sizeClass);
    const newClass = classOf(pathBytes, data);
    if (newClass === oldClass) {
      copyData(data, page.view, dataAt);
      return growth;
    }
    const oldSlot = this.get(row, Field.slot);
    const target = this.#takeSlot(row, newClass);
    page.bytes.copy(target.bytes, this.#at, at, dataAt);
    copyData(data, target.view, this.#at + 4 + pathBytes);
    this.#freeSlot(oldClass, oldSlot);
    return growth;
  }

  /** Appends the data as a buffer field, and returns the data's length. */
  writeData(row: number, writer: JuteWriter): number {
    const { view } = this.#locate(row);
    const from = fieldEnd(view, this.#at);
    const to = fieldEnd(view, from);
    writer.writeBytesOf(view, from, to);
    return to - from - 4;
  }

  /** Appends the path as a string field, without its first `skipBytes`. */
  writeName(row: number, skipBytes: number, writer: JuteWriter): void {
    const { view } = this.#locate(row);
    const from = this.#at + 4 + skipBytes;
    const to = fieldEnd(view, this.#at);
    writer.writeInt(to - from);
    writer.writeBytesOf(view, from, to);
  }

  /** Like `writeName` for all children, in order of creation. */
  writeNames(parent: number, writer: JuteWriter): void {
    const skipBytes = this.pathBytesOf(parent) + 1;
    let at = writer.length;
    const out = writer.reserve(this.getFamily(parent, Family.nameBytes));
    let child = this.getFamily(parent, Family.firstChild);
    while (child !== NO_ROW) {
      const rowView = this.rows.pageOf(child);
      const rowAt = this.rows.offsetOf(child);
      child = rowView.getInt32(rowAt + Field.nextSibling, true);
      const { view } = this.#locateAt(rowView, rowAt);
      const length = view.getInt32(this.#at) - skipBytes;
      // The four bytes before the name are copied too, so that a short name fills a word.
      copyWords(view, this.#at + skipBytes, out, at, 4 + length);
      out.setInt32(at, length);
      at += 4 + length;
    }
  }

  /** Appends path and data. */
  writeRecord(row: number, writer: JuteWriter): void {
    const { view } = this.#locate(row);
    writer.writeBytesOf(view, this.#at, fieldEnd(view, fieldEnd(view, this.#at)));
  }

  /** Returns the same as `contentChecksum` for a node that counts. */
  checksumOf(row: number): number {
    const { view } = this.#locate(row);
    const dataAt = fieldEnd(view, this.#at);
    const ofPath = this.get(row, Field.pathCrc);
    return crc32UpdateView(ofPath, view, dataAt + 4, fieldEnd(view, dataAt));
  }

  /** Gives the node a family if it has none. */
  #familyOf(row: number): number {
    const present = this.get(row, Field.family);
    if (present > NO_ROW) return present;
    const family = this.#families.take();
    const view = this.#families.pageOf(family);
    const at = this.#families.offsetOf(family);
    for (let done = 0; done < FAMILY_BYTES; done += 4) view.setInt32(at + done, 0);
    view.setInt32(at + Family.above, 0 - present, true);
    this.set(row, Field.family, family);
    return family;
  }

  /** Returns the page of a node's record, and sets `#at`. */
  #locate(row: number): Page {
    return this.#locateAt(this.rows.pageOf(row), this.rows.offsetOf(row));
  }

  #locateAt(view: DataView, at: number): Page {
    const slab = this.#slabs[view.getInt32(at + Field.sizeClass, true)]!;
    const slot = view.getInt32(at + Field.slot, true);
    this.#at = slab.offsetOf(slot);
    return slab.pageOf(slot);
  }

  #takeSlot(row: number, sizeClass: number): Page {
    const slabs = this.#slabs;
    while (slabs.length <= sizeClass) slabs.push(new Slab(slabs.length, this.#source));
    this.set(row, Field.slot, slabs[sizeClass]!.take(row));
    this.set(row, Field.sizeClass, sizeClass);
    return this.#locate(row);
  }

  #freeSlot(sizeClass: number, slot: number): void {
    const moved = this.#slabs[sizeClass]!.free(slot);
    if (moved !== NO_ROW) this.set(moved, Field.slot, slot);
  }
}

export function emptySize(): SubtreeSize {
  return { count: 0, pathBytes: 0, dataBytes: 0, ownedBytes: 0 };
}

function addFloat(view: DataView, at: number, change: number): void {
  view.setFloat64(at, view.getFloat64(at, true) + change, true);
}

function classOf(pathBytes: number, data: EncodedData): number {
  return sizeClassOf(8 + pathBytes + dataLengthOf(data));
}

/** Returns the offset after the string or buffer field at `at`. */
function fieldEnd(view: DataView, at: number): number {
  return at + 4 + Math.max(0, view.getInt32(at));
}
