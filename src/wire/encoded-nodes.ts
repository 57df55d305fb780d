/** Steps through the nodes in a chunk of a snapshot, without an object or a view for each. */
import type { EncodedData } from "./encoded-data.ts";

/** Bytes of a node after its data: the ACL's index and the stat. */
const NODE_END_BYTES = 68;

/** Offsets in a persisted stat. */
export const StatAt = {
  czxid: 0,
  mzxid: 8,
  ctime: 16,
  mtime: 24,
  cversion: 36,
  ephemeralOwner: 44,
  pzxid: 52,
} as const;

/** The fields describe the node at `at`, after `read` has returned true. */
export class EncodedNodes implements EncodedData {
  readonly view: DataView;
  /** Offset of the next item. A node begins with its path as a string field. */
  at = 0;
  dataAt = 0;
  aclIndex = 0;
  /** Offset of the persisted stat. */
  statAt = 0;
  /** Whether `read` has failed only because the chunk ends inside the node. */
  isCutOff = false;
  readonly #length: number;

  constructor(bytes: Uint8Array) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#length = bytes.length;
  }

  /** Returns false for anything but a whole node with possible lengths, and for the root. */
  read(): boolean {
    const { view, at } = this;
    if (!this.#has(at + 4)) return false;
    const dataAt = at + 4 + view.getInt32(at);
    // The root and the end mark have shorter paths.
    if (dataAt < at + 6 || !this.#has(dataAt + 4)) return false;
    const dataBytes = view.getInt32(dataAt);
    const aclAt = dataAt + 4 + Math.max(0, dataBytes);
    if (dataBytes < -1 || !this.#has(aclAt + NODE_END_BYTES)) return false;
    this.dataAt = dataAt;
    this.aclIndex = view.getInt32(aclAt + 4);
    this.statAt = aclAt + 8;
    return view.getInt32(aclAt) === this.aclIndex >> 31;
  }

  /** Moves past the node that was read. */
  skip(): void {
    this.at = this.statAt - 8 + NODE_END_BYTES;
  }

  #has(end: number): boolean {
    this.isCutOff = end > this.#length;
    return !this.isCutOff;
  }
}
