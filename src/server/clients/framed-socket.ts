/**
 * A client's socket as a stream of frames in both directions, with limits on buffered data. Frames
 * are delivered one by one. While the owner holds them back, or the client does not read its
 * answers, or the server has no room for a long frame, frames are kept and the socket is soon
 * paused. This class does not interpret frames. It shows only the first four bytes to the owner,
 * because they may be a four-letter word instead of a frame's length.
 */
import type { ReplyRest } from "../../tree/index.ts";
import { FrameDecoder, JuteWriter, WireError } from "../../wire/index.ts";
import { BACKLOG_BYTES_MIN, type BufferLimits } from "../limits/index.ts";
import { BufferUse, SHORT_BYTES_MAX } from "./buffer-use.ts";
import { HeldFrames } from "./held-frames.ts";
import { LongReplies } from "./long-replies.ts";
import { collectIfWorth } from "../memory/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";

/** Output of this size is flushed mid-turn, so that the next client can reuse the buffer. */
const EARLY_FLUSH_BYTES = 32 * 1024;

/**
 * Behind a backlog or a deferred frame, input is read ahead, to notice pings and closeSession:
 * this much, and this fraction of the backlog.
 */
const READ_AHEAD = { bytes: 32 * 1024, fraction: 1 / 8 };

const noBytes = Buffer.alloc(0);

/** Reasons to hold frames back; they flow when no reason is left. */
export const PauseReason = {
  /** The session is not open yet. */
  connecting: 1,
  /** Too many requests of this connection wait for an answer. */
  pending: 2,
  /** The server as a whole is overloaded. */
  throttled: 4,
  /** A leadership transfer is in progress. */
  handOver: 8,
  /** The receiver has deferred a frame: it waits for its account's rate or share. */
  delayed: 16,
  /** Later requests depend on a result that is not there yet, such as the verdict on a token. */
  result: 32,
  /** The server closes the connection when its requests are answered. */
  closing: 64,
  /** The server is between two leaders, and withholds output too. See `cork`. */
  corked: 128,
  /** The server has no contact with a quorum, and a reply would prolong the client's trust. */
  lease: 256,
  /** The client's login is about to be granted or revoked by this server's file of tenants. */
  tenants: 512,
} as const;

export type PauseReason = (typeof PauseReason)[keyof typeof PauseReason];

/**
 * Meaning of the first four bytes: the beginning of a frame, a word that is being answered (later
 * bytes are ignored), or a word that needs to be passed again with more bytes behind it.
 */
export type WordOutcome = "frame" | "word" | "more";

/** Callbacks of the socket's owner. */
export interface FrameReceiver {
  /** Handles the first four bytes of the stream; `rest` has the bytes received after them. */
  receiveWord(word: string, rest: Buffer): WordOutcome;
  /** Asked before each frame. After false, the frame is held until `delayed` is released. */
  admitFrame(buffer: Buffer, offset: number, end: number): boolean;
  /** Estimates the length of the reply to a frame. Asked only while room is short. */
  replyBytesOf(buffer: Buffer, offset: number, end: number): number;
  /** Called after the last of the frames that were offered together. */
  endBatch(): void;
  /** Calls `send`, now or later, when it is the turn of one more piece of a long reply. */
  schedulePiece(send: () => void): void;
  /**
   * Handles a frame: `[offset, end)` of `buffer`. The bytes do not change later.
   *
   * @throws WireError when the frame cannot be read; the socket is then closed.
   */
  receiveFrame(buffer: Buffer, offset: number, end: number): void;
  /**
   * Checks the length of a frame that has begun; may be called more than once for one frame.
   *
   * @throws WireError when the frame cannot be accepted; the socket is then closed.
   */
  checkLength(length: number): void;
  /** Returns how many bytes to deliver of a frame above the limit; undefined closes the socket. */
  keepOfLongFrame(length: number): number | undefined;
  /** Called when the received bytes are not valid frames; the socket is being closed. */
  refused(error: WireError): void;
  /** Asks for a flush at the end of the turn. */
  markDirty(): void;
  /** Called when the socket is closed. */
  socketClosed(): void;
}

export class FramedSocket {
  readonly socket: ClientSocket;
  /** Output for the next flush; at the end of the turn it holds whole frames only. */
  readonly out = new JuteWriter(256);
  readonly #receiver: FrameReceiver;
  readonly #decoder: FrameDecoder;
  /** Bytes received before the first four are complete; null afterwards. */
  #head: Buffer | null = noBytes;
  #holds = 0;
  /** Frames received while frames are held back. */
  readonly #held = new HeldFrames();
  /** Counts all input, also that of frames that are incomplete or held back. */
  receivedBytes = 0;
  /** What waits for `uncork`; undefined unless the socket is corked. */
  #deferred: (() => void)[] | undefined;
  #isDelivering = false;
  #isPaused = false;
  #isEnded = false;
  #long: LongReplies | undefined;
  /** The estimated size of the responses to pending requests. */
  expectedBytes = 0;
  /** At most once per turn, so that a pipelining client's replies share system calls. */
  #hasFlushedEarly = false;
  #idleTimeout: { readonly timeoutMs: number; readonly expired: () => void } | undefined;
  #idleTimer: "planned" | "running" | "suspended" = "planned";
  readonly #limits: BufferLimits;
  readonly buffers: BufferUse;
  /** Output that was too long for one write, and is garbage once it is sent. */
  #hugeBytes = 0;

  constructor(
    socket: ClientSocket,
    receiver: FrameReceiver,
    frameBytesMax: number,
    limits: BufferLimits,
  ) {
    this.#limits = limits;
    this.buffers = new BufferUse(limits, socket, () => this.#deliverHeld());
    this.socket = socket;
    this.#receiver = receiver;
    this.#decoder = new FrameDecoder(
      frameBytesMax,
      (length) => receiver.checkLength(length),
      (length) => receiver.keepOfLongFrame(length),
      SHORT_BYTES_MAX,
    );
    socket.on("data", (chunk: Buffer) => {
      this.#receive(chunk);
    });
    socket.on("drain", () => {
      this.#deliverHeld();
    });
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.#isEnded = true;
      this.buffers.close();
      receiver.socketClosed();
    });
  }

  /** Sets an idle timeout, which calls `expired`. */
  setIdleTimeout(timeoutMs: number, expired: () => void): void {
    this.#idleTimeout = { timeoutMs, expired };
    this.#startIdleTimer();
  }

  /** Sets the first idle timeout, which begins at `beginIdleTimeout` or `end`. */
  planIdleTimeout(timeoutMs: number, expired: () => void): void {
    this.#idleTimeout = { timeoutMs, expired };
  }

  /** Begins the planned timeout, unless it was suspended or replaced meanwhile. */
  beginIdleTimeout(): void {
    if (this.#idleTimer === "planned") this.#startIdleTimer();
  }

  /** Suspends the idle timeout until `end`, to avoid resetting its timer on all I/O. */
  suspendIdleTimeout(): void {
    if (this.#idleTimer === "running" && this.#idleTimeout !== undefined) {
      this.socket.setTimeout(0, this.#idleTimeout.expired);
    }
    this.#idleTimer = "suspended";
  }

  #startIdleTimer(): void {
    if (this.#idleTimeout === undefined || this.socket.destroyed) return;
    this.#idleTimer = "running";
    this.socket.setTimeout(this.#idleTimeout.timeoutMs, this.#idleTimeout.expired);
  }

  /** Delivers no more frames until `release`; the rest of the current chunk is kept. */
  hold(reason: PauseReason): void {
    this.#holds |= reason;
  }

  /** Stops input and output until `uncork`. Only `destroy` takes effect meanwhile. */
  cork(): void {
    this.#deferred ??= [];
    this.hold(PauseReason.corked);
  }

  uncork(): void {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    if (this.socket.destroyed) return;
    for (const action of deferred) action();
    if (this.out.length > 0) this.#receiver.markDirty();
    this.release(PauseReason.corked);
  }

  /** Passes a result to `use`. Frames wait for a promised one; it is dropped if the socket ends. */
  after<T>(result: T | Promise<T>, use: (result: T) => void): void {
    if (!(result instanceof Promise)) {
      use(result);
      return;
    }
    this.hold(PauseReason.result);
    void result.then((value) => {
      if (!this.#isEnded) use(value);
      this.release(PauseReason.result);
    });
  }

  release(reason: PauseReason): void {
    if ((this.#holds & reason) === 0) return;
    this.#holds &= ~reason;
    this.#deliverHeld();
  }

  /**
   * Whether no more frames are accepted: the socket is closing, or a four-letter word was received.
   */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Whether any of these `PauseReason` bits is set. */
  isHeld(reasons: number): boolean {
    return (this.#holds & reasons) !== 0;
  }

  /** Whether a frame is incomplete or held back, or may wait in the paused socket. */
  get hasInput(): boolean {
    return this.#isPaused || !this.#held.isEmpty || this.#decoder.pendingBytes > 0;
  }

  /** The newest frame that is held back. */
  get lastHeld(): Buffer | undefined {
    return this.#held.newest;
  }

  /** Whether output waits for the client to read. */
  get hasBacklog(): boolean {
    return this.socket.writableLength > 0 || this.#long?.isSending === true;
  }

  /** Whether the client has left so much unread that no read or event may add to it. */
  get isOverfull(): boolean {
    return this.#count() > BACKLOG_BYTES_MIN && this.#limits.isOverfull(this.buffers.heldBytes);
  }

  /**
   * Counts what the paths of short frames leave out, and finds out whether the client has stalled.
   *
   * @param isServerBusy whether its requests wait for other work of the server.
   */
  check(nowMs: number, isServerBusy: boolean): void {
    if (this.buffers.isIdle) return;
    // A client that reads each piece of a long reply at once has no queue to show its progress.
    const isSending = this.#long?.isSending === true;
    const isExcused = isServerBusy || isSending || this.isHeld(~PauseReason.delayed);
    this.buffers.check(nowMs, this.receivedBytes, isExcused);
    this.#countOutput();
  }

  /** Completes the last frame in `out` over several turns. Later output waits behind it. */
  sendRest(rest: ReplyRest): void {
    this.#longReplies().add(this.out.takeCopy(), rest);
  }

  #longReplies(): LongReplies {
    const done = (): void => {
      // The next reply may need the same memory at once.
      if (this.#hugeBytes > 0) collectIfWorth(this.#hugeBytes);
      this.#hugeBytes = 0;
      if (this.#isEnded) this.end();
      else this.#receiver.markDirty();
      this.#deliverHeld();
    };
    const whenWritable = (write: () => void): void =>
      this.#receiver.schedulePiece(() => this.#whenUncorked(write));
    return (this.#long ??= new LongReplies(this.socket, done, whenWritable));
  }

  /** Sends what is in `out`. */
  flush(): void {
    this.#hasFlushedEarly = false;
    if (this.#deferred !== undefined || this.#long?.isSending === true) return;
    const bytes = this.out.length;
    if (bytes === 0 || this.socket.destroyed) return;
    const sink = bytes > BACKLOG_BYTES_MIN ? this.#sinkOfLongOutput() : this.socket;
    const isTaken = this.out.sendTo(sink);
    // No "drain" follows when the system takes the bytes at once.
    if (isTaken && (!this.#held.isEmpty || this.#isPaused)) {
      setImmediate(() => this.#deliverHeld());
    }
    if (isTaken && this.buffers.owedBytes === 0) return;
    if (sink === this.socket) this.buffers.wrote(bytes);
    this.#countOutput();
  }

  #sinkOfLongOutput(): ClientSocket | LongReplies {
    if (this.out.length <= this.#limits.writeBytesMax) return this.socket;
    this.#hugeBytes = this.out.length;
    return this.#longReplies();
  }

  /** Sends pending output, then closes. */
  end(): void {
    this.#isEnded = true;
    this.#whenUncorked(() => {
      this.flush();
      if (this.#long?.isSending !== true) this.socket.end();
    });
    // The client may never close its side. A timer before the flush would rule out a direct write.
    if (this.#idleTimer !== "running") this.#startIdleTimer();
  }

  /** Leaves the socket and the limits on it to another owner. Pending output is still flushed. */
  detach(): void {
    this.#isEnded = true;
    this.buffers.close();
    this.#holds = 0;
    this.#held.clear();
    this.#pauseOrResume();
  }

  destroy(): void {
    this.#isEnded = true;
    this.buffers.close();
    this.socket.destroy();
  }

  #whenUncorked(action: () => void): void {
    if (this.#deferred === undefined) action();
    else this.#deferred.push(action);
  }

  #receive(chunk: Buffer): void {
    if (this.#isEnded) return;
    this.receivedBytes += chunk.length;
    try {
      if (this.#head !== null) this.#receiveHead(chunk, this.#head);
      else this.#decoder.push(chunk, this.#onFrame);
    } catch (error) {
      this.#refuse(error);
    }
    this.#held.endChunk();
    this.#pauseOrResume();
    this.#flushEarly();
    this.#receiver.endBatch();
  }

  #flushEarly(): void {
    if (this.out.length < EARLY_FLUSH_BYTES || this.#hasFlushedEarly) return;
    if (this.#isWaiting()) return;
    this.flush();
    this.#hasFlushedEarly = true;
  }

  #receiveHead(chunk: Buffer, head: Buffer): void {
    const bytes = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    if (bytes.length < 4) {
      this.#head = bytes;
      return;
    }
    const outcome = this.#receiver.receiveWord(bytes.toString("latin1", 0, 4), bytes.subarray(4));
    this.#head = outcome === "more" ? bytes : null;
    if (outcome === "frame") this.#decoder.push(bytes, this.#onFrame);
    else if (outcome === "word") this.#isEnded = true;
  }

  readonly #onFrame = (buffer: Buffer, offset: number, end: number): void => {
    if (this.#isEnded) return;
    if (!this.#held.isEmpty || this.#isBlocked() || !this.#admit(buffer, offset, end)) {
      this.#held.push(buffer, offset, end);
    } else {
      this.#receiver.receiveFrame(buffer, offset, end);
    }
  };

  #deliverHeld(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    const held = this.#held;
    try {
      for (let next = held.peek(); next !== undefined; next = held.peek()) {
        const { buffer, offset, end } = next;
        if (this.#isEnded || this.#isBlocked() || !this.#admit(buffer, offset, end)) break;
        held.shift();
        this.#receiver.receiveFrame(buffer, offset, end);
      }
    } catch (error) {
      this.#refuse(error);
    }
    this.#isDelivering = false;
    this.#pauseOrResume();
    this.#receiver.endBatch();
  }

  #admit(buffer: Buffer, offset: number, end: number): boolean {
    const { isTight } = this.#limits;
    if (isTight && !this.#hasRoomForReply(buffer, offset, end)) return false;
    if (!this.#receiver.admitFrame(buffer, offset, end)) {
      this.hold(PauseReason.delayed);
      return false;
    }
    if (isTight) this.buffers.beginReply();
    return true;
  }

  #hasRoomForReply(buffer: Buffer, offset: number, end: number): boolean {
    if (this.buffers.isWaiting) return false;
    const replyBytes = this.#receiver.replyBytesOf(buffer, offset, end);
    return replyBytes <= SHORT_BYTES_MAX || this.buffers.mayTake(replyBytes);
  }

  #isBlocked(): boolean {
    const isBehind = this.#count() > this.#limits.backlogBytesMax;
    return this.#holds !== 0 || isBehind;
  }

  #isWaiting(): boolean {
    return this.#isBlocked() || !this.#held.isEmpty;
  }

  /** Returns the output that is owed, or 0 if it is too little to count. */
  #count(): number {
    if (this.#owedBytes() <= BACKLOG_BYTES_MIN && this.buffers.owedBytes === 0) return 0;
    this.#countOutput();
    return this.buffers.owedBytes;
  }

  #owedBytes(): number {
    const unsent = this.out.length + this.socket.writableLength;
    return unsent + (this.#long?.bytesLeft ?? 0) + this.expectedBytes;
  }

  #countOutput(): void {
    const unwrittenBytes = this.out.length + (this.#long?.heldBytes ?? 0);
    this.buffers.setOutput(this.#owedBytes(), unwrittenBytes, this.expectedBytes);
  }

  /** Counts the input that waits. Returns whether the socket must be paused. */
  #countInput(isPaused: boolean): boolean {
    const decoder = this.#decoder;
    const mustWait = isPaused || (decoder.wantedBytes > 0 && !this.#beginLongFrame());
    const missingBytes = Math.max(0, decoder.wantedBytes - decoder.heldBytes);
    this.buffers.setInput(this.#held.bytes + decoder.heldBytes, missingBytes);
    return mustWait;
  }

  #beginLongFrame(): boolean {
    if (this.#isEnded) return true;
    // A connection waits for one thing at a time, and the frames that are held come first.
    if (this.#limits.isTight && !this.#held.isEmpty) return false;
    if (!this.buffers.mayTake(this.#decoder.wantedBytes)) return false;
    this.buffers.beginRequest();
    this.#decoder.allocate();
    return true;
  }

  #pauseOrResume(): void {
    let isPaused = this.#isWaiting() && !this.#readsAhead();
    const inputBytes = this.#held.bytes + this.#decoder.pendingBytes + this.buffers.inputBytes;
    if (inputBytes > 0) isPaused = this.#countInput(isPaused);
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.socket.pause();
    else this.socket.resume();
  }

  #readsAhead(): boolean {
    const bytesMax = READ_AHEAD.bytes + this.buffers.owedBytes * READ_AHEAD.fraction;
    const hasRoom = this.#held.bytes + this.#decoder.pendingBytes < bytesMax;
    return (this.#holds & ~PauseReason.delayed) === 0 && hasRoom;
  }

  #refuse(error: unknown): void {
    if (!(error instanceof WireError)) throw error;
    this.#receiver.refused(error);
    this.destroy();
  }
}
