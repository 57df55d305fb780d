/**
 * The frames of a connection that have arrived but must wait, oldest first. Those from one chunk
 * share one copy, because the chunk itself may share its memory with other connections' input.
 */
import { Fifo } from "../../base/index.ts";

const LENGTH_BYTES = 4;
/** The memory of a held frame besides its bytes, at most. */
const FRAME_EXTRA_BYTES = 100;

/** Consecutive frames, with the lengths between them. */
export interface FrameBlock {
  readonly buffer: Buffer;
  /** The oldest frame. */
  offset: number;
  end: number;
  /** The newest frame. */
  lastOffset: number;
  lastEnd: number;
}

export class HeldFrames {
  /** The memory that the frames take. */
  bytes = 0;
  readonly #blocks = new Fifo<FrameBlock>();
  /** The chunk that the newest block was copied from, and the start of the copy in it. */
  #chunk: Buffer | null = null;
  #copiedFrom = 0;

  get isEmpty(): boolean {
    return this.#blocks.length === 0;
  }

  get newest(): Buffer | undefined {
    const block = this.#blocks.at(this.#blocks.length - 1);
    return block?.buffer.subarray(block.lastOffset, block.lastEnd);
  }

  /** Adds a frame. All later ones of its chunk must follow, and then `endChunk`. */
  push(buffer: Buffer, offset: number, end: number): void {
    const length = end - offset;
    this.bytes += FRAME_EXTRA_BYTES + length;
    const block = this.#blocks.at(this.#blocks.length - 1);
    if (block !== undefined && buffer === this.#chunk) {
      block.lastOffset = offset - this.#copiedFrom;
      block.lastEnd = end - this.#copiedFrom;
      return;
    }
    // A frame from several chunks has a buffer of its own.
    const own = length === buffer.length ? buffer : Buffer.from(buffer.subarray(offset));
    this.#blocks.push({ buffer: own, offset: 0, end: length, lastOffset: 0, lastEnd: length });
    this.#chunk = buffer;
    this.#copiedFrom = offset;
  }

  endChunk(): void {
    this.#chunk = null;
  }

  /** Returns the block of the oldest frame. `shift` changes it. */
  peek(): Readonly<FrameBlock> | undefined {
    return this.#blocks.peek();
  }

  shift(): void {
    const block = this.#blocks.peek();
    if (block === undefined) return;
    this.bytes -= FRAME_EXTRA_BYTES + block.end - block.offset;
    if (block.end === block.lastEnd) {
      this.#blocks.shift();
      return;
    }
    block.offset = block.end + LENGTH_BYTES;
    block.end = block.offset + block.buffer.readInt32BE(block.end);
  }

  clear(): void {
    this.#blocks.clear();
    this.bytes = 0;
  }
}
