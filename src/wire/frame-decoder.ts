/**
 * Splits a byte stream into length-prefixed frames (client port: int32 length + payload). It keeps
 * an incomplete frame until the next chunk, and checks a frame's length before it allocates memory
 * for the frame. Frames that lie completely inside one chunk are passed on as ranges of that chunk,
 * without a copy.
 */
import { intAt } from "./big-endian.ts";
import { WireError } from "./wire-error.ts";

/** Receives one frame: the payload is `[offset, end)` of `buffer`, which is never reused. */
export type FrameHandler = (buffer: Buffer, offset: number, end: number) => void;

/** An incremental decoder of int32-length-prefixed frames. */
export class FrameDecoder {
  readonly #frameBytesMax: number;
  readonly #admit: ((length: number) => void) | undefined;
  /** The bytes of an incomplete frame, with its prefix; `#partialLength` of them have arrived. */
  #partial: Buffer | null = null;
  #partialLength = 0;

  /**
   * @param frameBytesMax largest payload accepted, in bytes.
   * @param admit called with a payload's length before memory is allocated for it, perhaps more
   *   than once; throws a WireError if there is no room for it at present.
   */
  constructor(frameBytesMax: number, admit?: (length: number) => void) {
    this.#frameBytesMax = frameBytesMax;
    this.#admit = admit;
  }

  /** Bytes kept for an incomplete frame. */
  get pendingBytes(): number {
    return this.#partialLength;
  }

  /**
   * Takes the next chunk of the stream and calls `handle` for each frame that is complete. To stop
   * decoding, `handle` must throw.
   *
   * @throws WireError `bad-length` if a length is negative or above the limit.
   */
  push(chunk: Buffer, handle: FrameHandler): void {
    let offset = this.#partial === null ? 0 : this.#complete(this.#partial, chunk, handle);
    while (chunk.length - offset >= 4) {
      const length = this.#checkLength(intAt(chunk, offset));
      const end = offset + 4 + length;
      if (end > chunk.length) break;
      offset = end;
      handle(chunk, end - length, end);
    }
    if (offset < chunk.length) this.#keep(chunk, offset);
  }

  /**
   * Adds bytes to the incomplete frame, and passes the frame on if it is complete. Returns the
   * number of bytes taken from `chunk`.
   */
  #complete(partial: Buffer, chunk: Buffer, handle: FrameHandler): number {
    let used = 0;
    if (this.#partialLength < 4) {
      used = this.#append(partial, chunk, 0, 4 - this.#partialLength);
      if (this.#partialLength < 4) return used;
    }
    const whole = 4 + this.#checkLength(partial.readInt32BE(0));
    let frame = partial;
    if (frame.length < whole) {
      frame = Buffer.allocUnsafe(whole);
      partial.copy(frame, 0, 0, this.#partialLength);
      this.#partial = frame;
    }
    used += this.#append(frame, chunk, used, whole - this.#partialLength);
    if (this.#partialLength === whole) {
      this.#partial = null;
      this.#partialLength = 0;
      handle(frame, 4, whole);
    }
    return used;
  }

  #append(partial: Buffer, chunk: Buffer, from: number, bytesMax: number): number {
    const bytes = Math.min(bytesMax, chunk.length - from);
    chunk.copy(partial, this.#partialLength, from, from + bytes);
    this.#partialLength += bytes;
    return bytes;
  }

  #keep(chunk: Buffer, offset: number): void {
    const left = chunk.length - offset;
    const whole = left >= 4 ? 4 + chunk.readInt32BE(offset) : 4;
    this.#partial = Buffer.allocUnsafe(whole);
    chunk.copy(this.#partial, 0, offset, chunk.length);
    this.#partialLength = left;
  }

  #checkLength(length: number): number {
    if (length < 0 || length > this.#frameBytesMax) {
      throw new WireError(
        "bad-length",
        `Cannot accept frame: length ${length}, at most ${this.#frameBytesMax} bytes are allowed`,
      );
    }
    this.#admit?.(length);
    return length;
  }
}
