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
  readonly #keep: ((length: number) => number | undefined) | undefined;
  readonly #eagerBytesMax: number;
  /** The bytes of an incomplete frame that have arrived, with its prefix. */
  #seen = 0;
  #length = 0;
  #isAccepted = false;
  /** The payload of that frame; null while its prefix arrives, or its rest is skipped. */
  #payload: Buffer | null = null;
  /** The length of the payload while `#payload` has room only for its beginning; otherwise 0. */
  #wantedBytes = 0;

  /**
   * @param frameBytesMax largest payload accepted, in bytes.
   * @param admit called with a payload's length before memory is allocated for it, perhaps more
   *   than once; throws a WireError if there is no room for it at present.
   * @param keep called once instead, for a longer payload. Returns how many of its bytes make up
   *   the frame; the others are skipped. Undefined rejects it.
   * @param eagerBytesMax a longer frame gets its memory only with its second chunk, so that the
   *   reader can wait for room first.
   */
  constructor(
    frameBytesMax: number,
    admit?: (length: number) => void,
    keep?: (length: number) => number | undefined,
    eagerBytesMax = Infinity,
  ) {
    this.#eagerBytesMax = eagerBytesMax;
    this.#frameBytesMax = frameBytesMax;
    this.#admit = admit;
    this.#keep = keep;
  }

  /** Bytes received of an incomplete frame. */
  get pendingBytes(): number {
    return this.#seen;
  }

  /** The memory that an incomplete frame has. */
  get heldBytes(): number {
    return this.#payload?.length ?? 0;
  }

  /** The memory that the next chunk would take for a long frame, unless `allocate` does. */
  get wantedBytes(): number {
    return this.#wantedBytes;
  }

  allocate(): void {
    if (this.#wantedBytes === 0) return;
    const payload = Buffer.allocUnsafe(this.#wantedBytes);
    this.#payload?.copy(payload);
    this.#payload = payload;
    this.#wantedBytes = 0;
  }

  /**
   * Takes the next chunk of the stream and calls `handle` for each frame that is complete. To stop
   * decoding, `handle` must throw.
   *
   * @throws WireError `bad-length` if a length is negative or above the limit.
   */
  push(chunk: Buffer, handle: FrameHandler): void {
    let offset = this.#seen === 0 ? 0 : this.#collect(chunk, 0, handle);
    while (offset < chunk.length) {
      const length = chunk.length - offset >= 4 ? intAt(chunk, offset) : -1;
      const end = offset + 4 + length;
      if (length < 0 || length > this.#frameBytesMax || end > chunk.length) {
        offset = this.#collect(chunk, offset, handle);
      } else {
        this.#admit?.(length);
        offset = end;
        handle(chunk, end - length, end);
      }
    }
  }

  /** Takes bytes of one frame, and passes it on when it is complete. Returns where they end. */
  #collect(chunk: Buffer, from: number, handle: FrameHandler): number {
    let offset = from;
    for (; this.#seen < 4; this.#seen++) {
      if (offset === chunk.length) return offset;
      this.#length = (this.#length << 8) | chunk.readUInt8(offset++);
    }
    const length = this.#length;
    if (length >= 0 && length <= this.#frameBytesMax) this.#admit?.(length);
    if (this.#isAccepted) this.allocate();
    else this.#begin(this.#bytesToKeep(length), chunk.length - offset);
    const payload = this.#payload;
    const at = this.#seen - 4;
    const taken = Math.min(length - at, chunk.length - offset);
    if (payload !== null) chunk.copy(payload, at, offset, offset + taken);
    this.#isAccepted = at + taken < length;
    this.#seen = this.#isAccepted ? this.#seen + taken : 0;
    if (payload !== null && at + taken >= payload.length && this.#wantedBytes === 0) {
      this.#payload = null;
      handle(payload, 0, payload.length);
    }
    return offset + taken;
  }

  #begin(keptBytes: number, arrivedBytes: number): void {
    const isDeferred = keptBytes > Math.max(this.#eagerBytesMax, arrivedBytes);
    this.#wantedBytes = isDeferred ? keptBytes : 0;
    this.#payload = Buffer.allocUnsafe(isDeferred ? arrivedBytes : keptBytes);
  }

  #bytesToKeep(length: number): number {
    const kept = length > this.#frameBytesMax ? this.#keep?.(length) : length;
    if (kept !== undefined && kept >= 0) return Math.min(kept, length);
    throw new WireError(
      "bad-length",
      `Cannot accept frame: length ${length}, at most ${this.#frameBytesMax} bytes are allowed`,
    );
  }
}
