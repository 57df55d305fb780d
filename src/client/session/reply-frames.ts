/**
 * Cuts a server's bytes into frames. Of a frame above the limit only the header is read, and the
 * rest is skipped, so that one long reply costs neither memory nor the connection.
 */
import { FrameDecoder } from "../../wire/index.ts";

const HEADER_BYTES = 16;

/** Receives the frames of one connection. */
export interface FrameReceiver {
  frame(buffer: Buffer, offset: number, end: number): void;
  /** Whether a frame above the limit can be a reply. If not, it is a WireError. */
  maySkip(): boolean;
  /** Gets the header of a frame of `length` bytes that is skipped. */
  skipped(header: Buffer, length: number): void;
}

export class ReplyFrames {
  readonly #receiver: FrameReceiver;
  readonly #decoder: FrameDecoder;
  /** The length of the next frame, if only its header is kept; otherwise 0. */
  #skippedLength = 0;

  constructor(bytesMax: number, receiver: FrameReceiver) {
    this.#receiver = receiver;
    this.#decoder = new FrameDecoder(bytesMax, undefined, (length) => {
      if (length < HEADER_BYTES || !receiver.maySkip()) return undefined;
      this.#skippedLength = length;
      return HEADER_BYTES;
    });
  }

  get isInFrame(): boolean {
    return this.#decoder.pendingBytes > 0;
  }

  /** @throws WireError, also that of the receiver. */
  push(chunk: Buffer): void {
    this.#decoder.push(chunk, this.#onFrame);
  }

  readonly #onFrame = (buffer: Buffer, offset: number, end: number): void => {
    const length = this.#skippedLength;
    this.#skippedLength = 0;
    if (length === 0) this.#receiver.frame(buffer, offset, end);
    else this.#receiver.skipped(buffer.subarray(offset, end), length);
  };
}
