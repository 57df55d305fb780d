/** One connection's part of the sums in `BufferLimits`, and its wait for room. */
import { Fifo } from "../../base/index.ts";
import { BACKLOG_BYTES_MIN, BufferBytes, FRAME_COPIES } from "../limits/index.ts";
import type { BufferLimits, RoomWaiter } from "../limits/index.ts";
import { hiddenBytesOf, outputProgressOf, type ClientSocket } from "../net/client-socket.ts";

/** Frames and backlogs up to this length claim no room. A paused socket would hold as much. */
export const SHORT_BYTES_MAX = 64 * 1024;
/** What Node reads from a socket after it is paused. */
const PAUSED_INPUT_BYTES = 128 * 1024;
/** The memory of a queued write besides its bytes: the least block, and its objects. */
const WRITE_EXTRA_BYTES = 1024;
/** A request that advances less between two checks has stalled. */
const ARRIVING_BYTES_MIN = 16 * 1024;

export class BufferUse implements RoomWaiter {
  readonly address: string;
  wantedBytes = 0;
  isWaiting = false;
  /** Output in memory, and the same with what waiting requests will add to it. */
  heldBytes = 0;
  owedBytes = 0;
  /** The memory of frames that are incomplete or held back. */
  inputBytes = 0;
  /** For how long its client has neither read its backlog nor sent the rest of its frame. */
  stalledMs = 0;
  readonly #limits: BufferLimits;
  readonly #socket: ClientSocket;
  readonly #retry: () => void;
  readonly #counted = new BufferBytes();
  /** Where the unread writes end, in `#writtenBytes`; undefined while the client keeps up. */
  #writeEnds: Fifo<number> | undefined;
  #writtenBytes = 0;
  #outputBytes = 0;
  #outputClaim = 0;
  /** The socket's own memory: as last seen, and what it will still read of a frame that waits. */
  #hiddenBytes = 0;
  #comingBytes = 0;
  /** The length of the long frame that it has got room for. */
  #reservedBytes = 0;
  /** Whether that frame has not begun yet. */
  #isGranted = false;
  #isClosed = false;
  /** The first check since it last moved; Infinity while it holds nothing. */
  #movedAtMs = Infinity;
  /** As of the last check. */
  #progress = 0;
  #receivedBytes = 0;

  /** @param retry called when the room that `mayTake` has refused is there. */
  constructor(limits: BufferLimits, socket: ClientSocket, retry: () => void) {
    this.#limits = limits;
    this.#socket = socket;
    this.address = socket.remoteAddress ?? "";
    this.#retry = retry;
  }

  get memoryBytes(): number {
    return this.#counted.memory;
  }

  get claimedBytes(): number {
    return this.#counted.claimed;
  }

  /** Whether `check` has nothing to do. */
  get isIdle(): boolean {
    const socket = this.#socket;
    return this.memoryBytes + this.stalledMs + socket.writableLength + hiddenBytesOf(socket) === 0;
  }

  /** Notes a write that the socket may have queued. `setOutput` must follow. */
  wrote(bytes: number): void {
    this.#writtenBytes += bytes;
    (this.#writeEnds ??= new Fifo()).push(this.#writtenBytes);
  }

  /**
   * @param unwrittenBytes output in memory that the socket has not got yet.
   * @param expectedBytes what pending requests will add to that.
   */
  setOutput(owedBytes: number, unwrittenBytes: number, expectedBytes: number): void {
    const queuedBytes = this.#socket.writableLength;
    const queuedWrites = this.#countWrites(queuedBytes);
    const isCounted = owedBytes > BACKLOG_BYTES_MIN || queuedWrites > 0;
    // A block can be twice as long as its content, and TLS and workers keep a copy.
    const extraBytes = queuedBytes + queuedWrites * WRITE_EXTRA_BYTES;
    this.owedBytes = isCounted ? owedBytes : 0;
    this.heldBytes = isCounted ? unwrittenBytes + queuedBytes : 0;
    this.#outputBytes = isCounted ? this.heldBytes + extraBytes : 0;
    this.#outputClaim = this.owedBytes > SHORT_BYTES_MAX ? this.#outputBytes + expectedBytes : 0;
    this.#publish();
  }

  /** @param missingBytes the rest of a long frame that has no memory yet. */
  setInput(bytes: number, missingBytes: number): void {
    this.inputBytes = bytes;
    this.#comingBytes = Math.min(missingBytes, PAUSED_INPUT_BYTES);
    if (bytes + missingBytes === 0) this.#isGranted = false;
    if (bytes <= SHORT_BYTES_MAX && !this.#isGranted) this.#reservedBytes = 0;
    this.#publish();
  }

  /** Asks for room for a long request or reply. After true, it is reserved for that frame. */
  mayTake(bytes: number): boolean {
    const hadTurn = this.#isGranted;
    this.#isGranted = false;
    // Waiters that kept their claims could wait for each other.
    this.#reservedBytes = 0;
    this.wantedBytes = bytes;
    this.#publish();
    // Output may have grown since the grant.
    const keepsTurn = hadTurn && this.#limits.hasRoomFor(bytes);
    this.isWaiting = !keepsTurn && !this.#limits.admits(this);
    if (!this.isWaiting) this.#reserve();
    return !this.isWaiting;
  }

  /** The room stays reserved while the request is among the input. */
  beginRequest(): void {
    this.#isGranted = false;
  }

  /** The reply counts as output from now on. */
  beginReply(): void {
    if (!this.#isGranted) return;
    this.#isGranted = false;
    this.#reservedBytes = 0;
    this.#publish();
  }

  grant(): void {
    this.isWaiting = false;
    if (this.inputBytes + this.#comingBytes > 0) this.#reserve();
    this.#retry();
  }

  /**
   * Looks at what changes in the socket without notice. `setOutput` must follow.
   *
   * @param isExcused whether it is up to the server that nothing moves, unless output is queued.
   */
  check(nowMs: number, receivedBytes: number, isExcused: boolean): void {
    const socket = this.#socket;
    const hasQueue = socket.writableLength > 0;
    const progress = hasQueue ? outputProgressOf(socket) : this.#progress;
    const isArriving = receivedBytes - this.#receivedBytes >= ARRIVING_BYTES_MIN;
    const awaitsInput = !isExcused && !this.isWaiting && !isArriving;
    const isStalled = hasQueue ? progress === this.#progress : awaitsInput;
    this.#progress = progress;
    this.#receivedBytes = receivedBytes;
    this.#hiddenBytes = hiddenBytesOf(socket);
    if (hasQueue && this.#writeEnds === undefined) this.wrote(socket.writableLength);
    if (this.memoryBytes === 0) this.#movedAtMs = Infinity;
    else if (!isStalled || this.#movedAtMs === Infinity) this.#movedAtMs = nowMs;
    this.stalledMs = Math.max(0, nowMs - this.#movedAtMs);
  }

  close(): void {
    this.#isClosed = true;
    this.isWaiting = false;
    this.#publish();
    this.#limits.forget(this);
  }

  /** Forgets the writes that the socket has finished, and returns the number of the others. */
  #countWrites(queuedBytes: number): number {
    const ends = this.#writeEnds;
    if (ends === undefined) return 0;
    while ((ends.peek() ?? Infinity) <= this.#writtenBytes - queuedBytes) ends.shift();
    if (ends.length === 0) this.#writeEnds = undefined;
    return ends.length;
  }

  #reserve(): void {
    this.#isGranted = true;
    this.#reservedBytes = Math.min(this.wantedBytes, this.#limits.replyBytesMax);
    this.#publish();
  }

  #publish(): void {
    const { total } = this.#limits;
    const counted = this.#counted;
    total.add(counted, -1);
    counted.held = this.heldBytes;
    counted.owed = this.owedBytes;
    const socketBytes = Math.max(this.#hiddenBytes, this.#comingBytes);
    counted.memory = this.#outputBytes + this.inputBytes + socketBytes;
    counted.claimed = this.#outputClaim + FRAME_COPIES * this.#reservedBytes;
    if (this.#isClosed) counted.add(counted, -1);
    total.add(counted, 1);
    this.#limits.changed();
  }
}
