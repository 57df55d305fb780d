/**
 * Writes jute, ZooKeeper's record encoding, into one growing buffer; the counterpart of
 * `JuteReader`. Null strings and buffers have length -1. A writer is also an output queue: a
 * connection appends replies to it during a turn, and then calls `sendTo`.
 */
import { Block } from "./block-pool.ts";
import { copyWords } from "./copy-words.ts";

const INITIAL_BYTES = 512;
/** Size of the blocks that `take` cuts its results from. */
const TAKEN_BLOCK_BYTES = 16 * 1024;
/** After a long message, the next one begins in a block of at most this size. */
const EXPECTED_BYTES_MAX = 256 * 1024;

const noBytes = Buffer.alloc(0);
const noView = viewOf(noBytes);

/** A socket, as far as a writer needs it. */
export interface ByteSink {
  /** Calls `done` at most once, and only when it no longer needs the bytes. */
  write(bytes: Buffer, done: (error?: Error | null) => void): boolean;
}

/** An append-only byte buffer with jute's field encodings. */
export class JuteWriter {
  #buffer: Buffer = noBytes;
  /** A view of the same bytes, which writes 64-bit integers many times faster than a Buffer. */
  #view = noView;
  #capacity = 0;
  #length = 0;
  /** The block behind the buffer, unless a part of it was taken. */
  #block: Block | undefined;
  /** Least size of the next block. */
  #expectedBytes: number;

  /** The writer has no memory until something is written. */
  constructor(expectedBytes: number = INITIAL_BYTES) {
    this.#expectedBytes = expectedBytes;
  }

  /** Bytes written and not yet taken. */
  get length(): number {
    return this.#length;
  }

  /** The memory whose first `length` bytes are written; valid until the next write. */
  get bytes(): Buffer {
    return this.#buffer;
  }

  writeBool(value: boolean): void {
    const at = this.#grow(1);
    this.#buffer[at] = value ? 1 : 0;
  }

  writeByte(value: number): void {
    const at = this.#grow(1);
    this.#buffer[at] = value & 0xff;
  }

  writeInt(value: number): void {
    const at = this.#grow(4);
    this.#view.setInt32(at, value);
  }

  writeLong(value: bigint): void {
    const at = this.#grow(8);
    this.#view.setBigInt64(at, value);
  }

  /** Writes a time or count as a 64-bit integer; `value` is an integer within ±2^53. */
  writeLongNumber(value: number): void {
    const at = this.#grow(8);
    const high = Math.floor(value / 4294967296);
    this.#view.setInt32(at, high);
    this.#view.setUint32(at + 4, value - high * 4294967296);
  }

  /** Copies the 64-bit integer at `offset` of `source` without creating a bigint. */
  writeLongOf(source: DataView, offset: number): void {
    const at = this.#grow(8);
    this.#view.setInt32(at, source.getInt32(offset));
    this.#view.setInt32(at + 4, source.getInt32(offset + 4));
  }

  /** Appends `bytes` bytes, which the caller must fill: they end at `length` in the view. */
  reserve(bytes: number): DataView {
    this.#grow(bytes);
    return this.#view;
  }

  /** Copies `[from, to)` of `source`, without a length. */
  writeBytesOf(source: DataView, from: number, to: number): void {
    const count = to - from;
    const at = this.#grow(count);
    if (count > 256) {
      this.#buffer.set(new Uint8Array(source.buffer, source.byteOffset + from, count), at);
    } else if (count >= 4) {
      copyWords(source, from, this.#view, at, count);
    } else {
      for (let done = 0; done < count; done++)
        this.#view.setUint8(at + done, source.getUint8(from + done));
    }
  }

  writeBuffer(value: Buffer | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(value.length);
    this.writeRaw(value);
  }

  writeString(value: string | null): void {
    if (value === null) {
      this.writeInt(-1);
      return;
    }
    // UTF-8 needs at most three bytes for each UTF-16 unit.
    const at = this.#grow(4 + value.length * 3);
    const written = this.#buffer.utf8Write(value, at + 4);
    this.#view.setInt32(at, written);
    this.#length = at + 4 + written;
  }

  writeVector<T>(values: readonly T[] | null, writeElement: (value: T) => void): void {
    if (values === null) {
      this.writeInt(-1);
      return;
    }
    this.writeInt(values.length);
    for (const value of values) writeElement(value);
  }

  /** Writes bytes as they are, without a length. */
  writeRaw(bytes: Buffer): void {
    const at = this.#grow(bytes.length);
    this.#buffer.set(bytes, at);
  }

  /** Reserves room for an int and returns its position, for `patchInt`. */
  reserveInt(): number {
    return this.#grow(4);
  }

  patchInt(position: number, value: number): void {
    this.#view.setInt32(position, value);
  }

  /** Fills a reserved int with the number of bytes written after it, which completes a frame. */
  patchLength(position: number): void {
    this.#view.setInt32(position, this.#length - position - 4);
  }

  /** Drops everything written at or after `position`. */
  rewind(position: number): void {
    this.#length = position;
  }

  /** Gives up the memory that a long message has left behind after a `rewind`. */
  shrink(): void {
    if (this.#capacity <= Math.max(2 * this.#length, EXPECTED_BYTES_MAX)) return;
    this.#capacity = 0;
    this.#enlarge(this.#length);
  }

  /** Returns a view of the bytes written since the last `take`; valid until the next write. */
  peek(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /**
   * Returns the bytes written, and empties the writer. The returned buffer belongs to the caller;
   * the writer continues in the rest of its block, or in a new one.
   */
  take(): Buffer {
    const taken = this.#buffer.subarray(0, this.#length);
    if (this.#capacity - this.#length < INITIAL_BYTES) this.#use(noBytes, noView, undefined);
    else {
      const rest = this.#buffer.subarray(this.#length);
      this.#use(rest, new DataView(rest.buffer, rest.byteOffset), undefined);
    }
    this.#length = 0;
    this.#expectedBytes = TAKEN_BLOCK_BYTES;
    return taken;
  }

  /**
   * Gives the bytes written to a socket, and returns its result. The writer is then empty and holds
   * no memory, so that an idle connection costs none.
   */
  sendTo(sink: ByteSink): boolean {
    const bytes = this.peek();
    const done = this.#block?.release ?? ignore;
    this.#expectedBytes = Math.min(this.#length, EXPECTED_BYTES_MAX);
    this.#length = 0;
    this.#use(noBytes, noView, undefined);
    return sink.write(bytes, done);
  }

  /** Returns a copy of the bytes written, and empties the writer, which reuses the same block. */
  takeCopy(): Buffer {
    const copy = Buffer.allocUnsafe(this.#length);
    this.#buffer.copy(copy, 0, 0, this.#length);
    this.#length = 0;
    return copy;
  }

  #grow(bytes: number): number {
    const at = this.#length;
    const needed = at + bytes;
    if (needed > this.#capacity) this.#enlarge(needed);
    this.#length = needed;
    return at;
  }

  #enlarge(needed: number): void {
    const block = Block.acquire(Math.max(needed, this.#capacity * 2, this.#expectedBytes));
    if (this.#length > 0) block.bytes.set(this.peek());
    this.#block?.release();
    this.#use(block.bytes, block.view, block);
  }

  #use(buffer: Buffer, view: DataView, block: Block | undefined): void {
    this.#buffer = buffer;
    this.#view = view;
    this.#capacity = buffer.length;
    this.#block = block;
  }
}

const ignore = (): void => undefined;

export function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
}
