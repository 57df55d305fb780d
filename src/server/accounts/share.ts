/**
 * One account as the scheduler sees it: its waiting flows, and its requests in flight. Those are
 * writes and whatever waits for them. They are still to be logged and applied, ahead of all later
 * writes, so their cost is estimated from that of the account's earlier ones.
 */
import { Contender, FairQueue, VirtualClock } from "./fair-queue.ts";

/** What a request costs besides its bytes, in bytes. */
export const REQUEST_EXTRA_BYTES = 256;
/** The cost of disk and network, which no clock of this thread shows: 200 MB per second. */
const TRANSFER_MS_PER_BYTE = 5e-6;
/** Preparing and replicating a write takes about as long as applying it. */
const COST_PER_APPLY = 2;
/** The samples with which an account begins. They keep one slow write from closing its window. */
const FIRST_SAMPLES = { ms: 1, bytes: 64 * 1024 };
/** The weight that earlier samples keep at each new one. */
const SAMPLE_DECAY = 15 / 16;

/** A sequence of requests that must keep its order, such as those of a connection. */
export class Flow extends Contender {
  #share: Share;
  /** The time of its last step: one request, or a few small ones. */
  stepMs = 0;
  /** The expected cost of the request that waits. */
  expectedMs = 0;
  /** Offers the waiting request again, and then the later ones. */
  readonly resume: () => void;
  /** Whether other accounts wait behind it. It then gets every other place in its account. */
  readonly isShared: boolean;

  constructor(share: Share, resume: () => void, isShared = false) {
    super();
    this.isShared = isShared;
    this.#share = share;
    this.resume = resume;
  }

  get share(): Share {
    return this.#share;
  }

  /** Charges further work to another account. A wait ends without `resume`. */
  moveTo(share: Share): void {
    if (share === this.#share) return;
    this.cancel();
    this.#share = share;
    this.usedMs = this.stepMs = 0;
  }

  /** Ends a wait without `resume`. */
  cancel(): void {
    this.#share.forTime.remove(this);
    this.#share.forRoom.remove(this);
  }
}

export class Share extends Contender {
  readonly clock = new VirtualClock();
  /** The flows whose next request is answered at once. */
  readonly forTime = new FairQueue<Flow>(this.clock);
  /** The flows whose next request will be in flight, and so needs room in the window too. */
  readonly forRoom = new FairQueue<Flow>(this.clock);
  /** All time that was charged to it. */
  busyMs = 0;
  /** The longest step since the start of its last turn in the queue. */
  longestMs = 0;
  bytesInFlight = 0;
  /** The part of `bytesInFlight` that is stalled, and no longer counts for the window. */
  #stalledBytes = 0;
  #hasAdvanced = true;
  #sampledMs = FIRST_SAMPLES.ms;
  #sampledBytes = FIRST_SAMPLES.bytes;
  #wasLastForRoom = false;

  /** Whether its requests in flight are expected to cost less than this. True without any. */
  hasRoom(windowMs: number): boolean {
    return this.bytesInFlight < this.bytesMaxIn(windowMs);
  }

  /** Returns the bytes in flight that fill a window. */
  bytesMaxIn(windowMs: number): number {
    const msPerByte = (COST_PER_APPLY * this.#sampledMs) / this.#sampledBytes;
    return this.#stalledBytes + windowMs / (msPerByte + TRANSFER_MS_PER_BYTE);
  }

  land(bytes: number): void {
    this.bytesInFlight -= bytes;
    if (this.#stalledBytes > 0) this.#stalledBytes = Math.max(0, this.#stalledBytes - bytes);
    this.#hasAdvanced = true;
  }

  /** Notes how long it took to apply or answer requests of so many bytes. */
  sample(ms: number, bytes: number): void {
    this.#sampledMs = this.#sampledMs * SAMPLE_DECAY + ms;
    this.#sampledBytes = this.#sampledBytes * SAMPLE_DECAY + Math.max(bytes, REQUEST_EXTRA_BYTES);
  }

  /** Opens the window if no request has landed since the last call. */
  checkStall(): void {
    if (!this.#hasAdvanced) this.#stalledBytes = this.bytesInFlight;
    this.#hasAdvanced = false;
  }

  /** Returns the queue from which a flow can be served. If both can, they alternate. */
  nextQueue(windowMs: number): FairQueue<Flow> | undefined {
    const { forTime, forRoom } = this;
    const isRoomReady = forRoom.size > 0 && this.hasRoom(windowMs);
    if (forTime.size === 0) return isRoomReady ? forRoom : undefined;
    return isRoomReady && !this.#wasLastForRoom ? forRoom : forTime;
  }

  /** Removes and returns the flow whose turn it is. */
  takeFlow(windowMs: number, nowMs: number): Flow | undefined {
    const queue = this.nextQueue(windowMs);
    const first = queue?.peek(nowMs);
    // A shared flow is always first, so all that wait behind it count as overdue.
    const flow = first?.isShared === true ? queue?.peek(Infinity) : first;
    if (flow !== undefined) queue?.take(flow);
    this.#wasLastForRoom = queue === this.forRoom;
    return flow;
  }
}
