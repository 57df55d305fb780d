/**
 * Limits the socket buffers of one server's clients. A short request can have a long reply, a
 * client need not read it, and it need not finish a long request.
 *
 * Each connection has a limit on its output, and all share a larger one. Above them, its requests
 * wait. Input and output together must also fit the room that the server's memory leaves. Long
 * frames claim their part before they are read or answered, and wait while half of it is claimed.
 * The other half is for what cannot wait. `ClientRoom` sets the size and closes connections.
 */
import { RoomQueue, type RoomWaiter } from "./room-queue.ts";

const MIB = 1024 * 1024;

/** Output of a connection above which its requests wait, if the room is ample. */
export const BACKLOG_BYTES_MAX = 16 * MIB;
/** The same while room is short. Below it, output is counted only once it is left unread. */
export const BACKLOG_BYTES_MIN = MIB / 4;
/** A request passes through so many buffers until it is applied. */
export const FRAME_COPIES = 3;
/** What a connection may hold besides its longest reply. */
const SPARE_BYTES = 64 * MIB;
/** The server-wide limit on output, as a number of maximum-size responses. */
const SHARED_REPLIES = 4;

/** Parts of the room. */
const Share = {
  /** Claims that hold up nobody. */
  harmless: 1 / 16,
  /** One connection's backlog, and that of all. A backlog can take twice its size. */
  backlog: 1 / 8,
  allBacklogs: 1 / 4,
  /** Claims above which long frames wait. */
  claims: 1 / 2,
  /** One reply, which leaves as much garbage while it grows. */
  reply: 0.6,
} as const;

/** The buffers of one connection, or of all. */
export class BufferBytes {
  /** Output in memory. */
  held = 0;
  /** The same, with what waiting requests will add to it. */
  owed = 0;
  /** What input and output occupy. */
  memory = 0;
  /** The memory of long frames, present or promised. It is freed without any further room. */
  claimed = 0;

  add({ held, owed, memory, claimed }: BufferBytes, sign: 1 | -1): void {
    this.held += sign * held;
    this.owed += sign * owed;
    this.memory += sign * memory;
    this.claimed += sign * claimed;
  }
}

export class BufferLimits {
  readonly replyBytesMax: number;
  /** Output of a connection above which its requests wait at present. */
  backlogBytesMax = BACKLOG_BYTES_MAX;
  /** Whether a read must ask for room. */
  isTight = false;
  /** Call `changed` after a change. */
  readonly total = new BufferBytes();
  readonly #sharedBytesMax: number;
  readonly #outstandingBytes: () => number;
  readonly #queue = new RoomQueue();
  #roomBytes = Infinity;
  #isWakeDue = false;

  /** @param outstandingBytes returns the length of the requests that have no answer yet. */
  constructor(replyBytesMax: number, outstandingBytes: () => number) {
    this.replyBytesMax = replyBytesMax;
    this.#sharedBytesMax = SHARED_REPLIES * Math.max(replyBytesMax, SPARE_BYTES);
    this.#outstandingBytes = outstandingBytes;
  }

  /** The most memory that all buffers may take. */
  get roomBytes(): number {
    return this.#roomBytes;
  }

  get harmlessBytes(): number {
    return this.#roomBytes * Share.harmless;
  }

  /** Output above which the room has no place for the copy that TLS or a worker would make. */
  get writeBytesMax(): number {
    return this.#roomBytes * Share.allBacklogs;
  }

  /** The longest reply that fits at present. */
  get replyRoomBytes(): number {
    if (this.total.held > this.#sharedBytesMax) return 0;
    return Math.floor(this.#roomBytes * Share.reply) - this.#excessBytes();
  }

  get isExceeded(): boolean {
    return this.total.memory > this.#roomBytes;
  }

  get hasWaiters(): boolean {
    return !this.#queue.isEmpty;
  }

  resize(roomBytes: number): void {
    this.#roomBytes = roomBytes;
    this.changed();
  }

  /** Whether no read or event may add to so much output of one connection. */
  isOverfull(heldBytes: number): boolean {
    if (heldBytes <= BACKLOG_BYTES_MIN) return false;
    if (heldBytes > this.replyBytesMax + SPARE_BYTES) return true;
    if (heldBytes <= 2 * this.#usualBacklogBytes()) return false;
    return this.total.held > this.#sharedBytesMax || this.isExceeded;
  }

  /** A frame that would not fit the empty room either has nothing to wait for. */
  hasRoomFor(frameBytes: number): boolean {
    const bytesMax = this.#roomBytes * Share.reply;
    return frameBytes > bytesMax || frameBytes <= bytesMax - this.#excessBytes();
  }

  /** Whether a long frame may begin now. If not, the waiter gets a `grant` when it is its turn. */
  admits(waiter: RoomWaiter): boolean {
    if (this.#queue.isEmpty && this.#fits(waiter)) return true;
    this.#queue.add(waiter);
    this.changed();
    return false;
  }

  forget(waiter: RoomWaiter): void {
    this.#queue.delete(waiter);
    this.changed();
  }

  changed(): void {
    const { owed, claimed } = this.total;
    const isFull = owed > Math.min(this.#sharedBytesMax, this.#roomBytes * Share.allBacklogs);
    // Backlogs of short replies could otherwise keep the room from the waiters for ever.
    const mustShrink = isFull || this.hasWaiters;
    this.backlogBytesMax = mustShrink ? BACKLOG_BYTES_MIN : this.#usualBacklogBytes();
    this.isTight = this.hasWaiters || claimed > this.harmlessBytes;
    // The caller may be in the middle of a request.
    if (this.#isWakeDue || this.#nextToWake() === undefined) return;
    this.#isWakeDue = true;
    setImmediate(() => {
      this.#isWakeDue = false;
      this.wake();
    });
  }

  /** Grants the room that is free. Call at the end of each turn, because requests have finished. */
  wake(): void {
    for (let left = this.#queue.size; left > 0; left--) {
      const waiter = this.#nextToWake();
      if (waiter === undefined) return;
      this.#queue.shift();
      waiter.grant();
    }
  }

  #nextToWake(): RoomWaiter | undefined {
    const waiter = this.#queue.peek();
    return waiter !== undefined && this.#fits(waiter) ? waiter : undefined;
  }

  #fits({ wantedBytes }: RoomWaiter): boolean {
    const claimed = this.total.claimed + FRAME_COPIES * this.#outstandingBytes();
    return claimed <= this.#roomBytes * Share.claims && this.hasRoomFor(wantedBytes);
  }

  #excessBytes(): number {
    return Math.max(0, this.total.claimed - this.harmlessBytes);
  }

  #usualBacklogBytes(): number {
    return Math.min(BACKLOG_BYTES_MAX, Math.floor(this.#roomBytes * Share.backlog));
  }
}
