/**
 * Limits the output that waits for the clients of one server. A short request can have a long
 * reply, and a client need not read it. Each connection has a limit, and all share a larger one.
 * Above them, requests wait. A read fails only if its reply can neither wait nor fit.
 */

const MIB = 1024 * 1024;

/** Output of a connection above which its requests wait. */
export const BACKLOG_BYTES_MAX = 16 * MIB;
/** The same while the server is full. Connections below it are not counted. */
export const BACKLOG_BYTES_MIN = MIB / 4;
/** What a connection may hold besides its longest reply. */
const SPARE_BYTES = 64 * MIB;
/** The server-wide limit, as a number of maximum-size responses. */
const SHARED_REPLIES = 4;

export class OutputLimits {
  readonly replyBytesMax: number;
  /** Output of a connection above which no read or event adds to it. */
  readonly connectionBytesMax: number;
  readonly #sharedBytesMax: number;
  /** Output in memory, of all connections. */
  heldBytes = 0;
  /** The same, with what waiting requests will add to it. */
  owedBytes = 0;

  constructor(replyBytesMax: number) {
    this.replyBytesMax = replyBytesMax;
    this.connectionBytesMax = replyBytesMax + SPARE_BYTES;
    this.#sharedBytesMax = SHARED_REPLIES * Math.max(replyBytesMax, SPARE_BYTES);
  }

  /** Output of a connection above which its requests wait at present. */
  get backlogBytesMax(): number {
    return this.owedBytes > this.#sharedBytesMax ? BACKLOG_BYTES_MIN : BACKLOG_BYTES_MAX;
  }

  /** Whether the server has no room for further long replies. */
  get isFull(): boolean {
    return this.heldBytes > this.#sharedBytesMax;
  }
}
