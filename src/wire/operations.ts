/**
 * What `RequestView` and `TxnView` share: the operations of one message, as numbers and offsets
 * into its bytes. The same objects serve message after message, so reading one allocates nothing.
 */
import type { EncodedData } from "./encoded-data.ts";
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter, viewOf } from "./jute-writer.ts";
import { openAcl, readAcl, writeAcl, type Acl, type Stat } from "./records.ts";

/** Up to this length, copying a buffer is faster than creating a DataView of it. */
const COPIED_BYTES_MAX = 2048;
/** A range that leaves more of its buffer unused is likely to be one of many in it. */
const FRAMING_BYTES_MAX = 64;
/** More operations than these are not kept for later messages. */
const KEPT_OPERATIONS_MAX = 1024;
const REMEMBERED_ACL_BYTES_MAX = 512;

const noBytes = Buffer.alloc(0);
const noView = viewOf(noBytes);

/** One operation. Only the fields that its type has on the wire mean anything. */
export class Operation implements EncodedData {
  type = 0;
  view = noView;
  /** Offset of the string field with the path. */
  pathAt = 0;
  dataAt = 0;
  acl: readonly Acl[] | null = null;
  version = 0;
  /** -1 in a creation without a time to live. */
  ttlMs = -1;
  /** Of requests only. */
  flags = 0;
  stat: Stat | null = null;
  /** Of transactions only; see `SingleTxn`. */
  ephemeral = false;
  parentCVersion = 0;
  timeoutMs = 0;
  err = 0;
  paths: readonly string[] | null = null;
}

/** An ACL with its bytes. */
class KnownAcl {
  readonly acl: readonly Acl[] | null;
  readonly length: number;
  readonly view: DataView;

  /** @param bytes at least four, which must not change. */
  constructor(acl: readonly Acl[] | null, bytes: Buffer) {
    this.acl = acl;
    this.length = bytes.length;
    this.view = viewOf(bytes);
  }

  /** Moves the reader past the ACL, if it comes next. */
  isSkipped(reader: JuteReader, view: DataView): boolean {
    if (reader.remaining < this.length) return false;
    const { offset } = reader;
    const last = this.length - 4;
    for (let at = 0; at < last; at += 4) {
      if (view.getInt32(offset + at, true) !== this.view.getInt32(at, true)) return false;
    }
    if (view.getInt32(offset + last, true) !== this.view.getInt32(last, true)) return false;
    reader.skip(this.length);
    return true;
  }
}

const openBytes = new JuteWriter();
writeAcl(openBytes, openAcl);
const open = new KnownAcl(openAcl, openBytes.takeCopy());

/** The open ACL as a vector, ready to be copied. */
export const OPEN_ACL_VIEW = open.view;

export class Operations {
  /** The operations of the message; 1 unless it is a multi. */
  count = 0;
  /** All offsets count in these bytes, which may be a copy of those that were given. */
  bytes: Buffer = noBytes;
  view = noView;
  readonly #reader = new JuteReader();
  readonly #copy = Buffer.alloc(COPIED_BYTES_MAX);
  readonly #copyView = viewOf(this.#copy);
  readonly #all: Operation[] = [];
  #recentAcl = open;

  /** Returns the operation with an index below `count`. */
  at(index: number): Operation {
    return this.#all[index]!;
  }

  /** Begins a message, and returns a reader of it. Only the last buffer is kept in memory. */
  protected begin(bytes: Buffer, start: number, end: number): JuteReader {
    // An unused operation must not keep an earlier buffer in memory.
    for (let index = 1; index < this.count; index++) this.#all[index]!.view = noView;
    if (this.count > KEPT_OPERATIONS_MAX) this.#all.length = KEPT_OPERATIONS_MAX;
    if (bytes !== this.bytes) this.#use(bytes, end - start);
    this.count = 0;
    return this.#reader.reset(this.bytes, start, end);
  }

  protected add(type: number): Operation {
    if (this.count === this.#all.length) this.#all.push(new Operation());
    const operation = this.#all[this.count++]!;
    operation.type = type;
    if (operation.view !== this.view) operation.view = this.view;
    return operation;
  }

  /** Like `readAcl`, but decodes neither the open ACL nor the one that came last. */
  protected takeAcl(reader: JuteReader): readonly Acl[] | null {
    if (open.isSkipped(reader, this.view)) return openAcl;
    if (this.#recentAcl.isSkipped(reader, this.view)) return this.#recentAcl.acl;
    const { offset } = reader;
    const acl = readAcl(reader);
    if (reader.offset - offset <= REMEMBERED_ACL_BYTES_MAX) {
      this.#recentAcl = new KnownAcl(acl, Buffer.from(this.bytes.subarray(offset, reader.offset)));
    }
    return acl;
  }

  #use(bytes: Buffer, usedBytes: number): void {
    const isCopied = bytes.length <= Math.min(COPIED_BYTES_MAX, usedBytes + FRAMING_BYTES_MAX);
    const view = isCopied ? this.#copyView : viewOf(bytes);
    if (isCopied) this.#copy.set(bytes);
    if (view === this.view) return;
    this.bytes = isCopied ? this.#copy : bytes;
    this.view = view;
  }
}
