/**
 * The network between simulated machines: reliable streams that keep the order in each direction
 * and end for both sides sooner or later. A partition holds back data that is under way, as TCP
 * does until one side gives up. A reset connection loses a part of its data. A machine that lost
 * its power sends nothing; its peers notice only when they send to it after its restart.
 */
import { randomInt, type Random } from "../../../src/base/index.ts";
import type { Scheduler } from "../scheduler.ts";
import type { Process } from "./process.ts";

/** Callbacks of a stream to its program. Each runs in a turn of the program. */
export interface StreamEnd {
  readonly process: Process;
  connected(): void;
  received(bytes: Buffer): void;
  /** Called when the other side has sent everything. */
  ended(): void;
  /** Called when the stream is closed; `code` is the reason unless it ended in order. */
  closed(code: string | undefined): void;
  /** Called when everything that was written has left the program. */
  drained(): void;
}

/** A program that accepts connections. */
export interface Acceptor {
  readonly process: Process;
  accept(port: Port): StreamEnd;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** How a firewall or a resolver makes a dial fail. */
export type DialFailure = "refused" | "dropped" | "unresolvable";

/** Delays of messages, in ms. */
export interface NetworkTimes {
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
  /** Chance that a message takes `spikeMs` longer. Later ones of its stream wait behind it. */
  readonly spikeChance: number;
  readonly spikeMs: number;
  /** Chance that a write travels in two segments, each with its own delay. @default 0 */
  readonly splitChance?: number;
}

interface Segment {
  /** Undefined for the end of the direction. */
  readonly bytes: Buffer | undefined;
  atMs: number;
}

/** Bytes under way above which a writer has to buffer what it writes. */
const windowBytes = 64 * 1024;

/** Longest time that a program waits for an answer to a dial, unless it has its own limit. */
const dialTimeoutMs = 20_000;
/** Pause between two attempts of an unanswered dial. */
const dialAgainMs = 300;

/** Each machine `10.0.0.N` also has the address `10.9.0.N`. */
export function machineAt(host: string): string {
  return host.replace(/^10\.9\./u, "10.0.");
}

/** One direction of a stream. */
class Direction {
  queue: Segment[] = [];
  bytesUnderWay = 0;
  arrivesAtMs = 0;
  isEnded = false;
  needsDrain = false;
  bytesTaken = 0;
  /** Callbacks of writes, each with the `bytesTaken` at which its bytes have left the program. */
  readonly waiting: { readonly atBytes: number; readonly done: () => void }[] = [];
}

/** One side of a stream, as its program uses it. */
export class Port {
  readonly local: Address;
  readonly remote: Address;
  readonly #network: Tcp;
  readonly #out = new Direction();
  #end: StreamEnd | undefined;
  #peer: Port | undefined;
  #isOpen = true;
  #isPaused = false;
  /** Whether the machine has lost its power, so that nobody closed this side. */
  #isForgotten = false;

  constructor(network: Tcp, local: Address, remote: Address) {
    this.#network = network;
    this.local = local;
    this.remote = remote;
  }

  /** Bytes that have not left the program. */
  get writableLength(): number {
    return Math.max(0, this.#out.bytesUnderWay - windowBytes);
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether everything that was written, including the end, has arrived at the other side. */
  get isDelivered(): boolean {
    return this.#out.queue.length === 0;
  }

  /** Sets the process that owns this side. To be called once. */
  ownedBy(process: Process): void {
    process.whenOver(() => this.#processOver());
  }

  /** Connects this side to its program, which can then receive what has arrived. */
  attach(end: StreamEnd): void {
    this.#end = end;
    this.#peer?.deliver();
  }

  join(peer: Port): void {
    this.#peer = peer;
    peer.#peer = this;
  }

  write(bytes: Buffer): void {
    const direction = this.#out;
    if (!this.#isOpen || direction.isEnded || bytes.length === 0) return;
    direction.bytesUnderWay += bytes.length;
    if (this.writableLength > 0) direction.needsDrain = true;
    const rate = this.#network.bytesPerMs(this.local, this.remote);
    if (rate === Infinity) for (const segment of this.#network.segments(bytes)) this.#push(segment);
    else {
      for (let at = 0; at < bytes.length; at += windowBytes / 2) {
        const segment = bytes.subarray(at, at + windowBytes / 2);
        this.#push(segment, Math.round(segment.length / rate));
      }
    }
  }

  /** Calls `done` when all that was written so far has left the program. */
  whenWritten(done: () => void): void {
    const { waiting, bytesTaken } = this.#out;
    if (this.writableLength === 0) done();
    else waiting.push({ atBytes: bytesTaken + this.writableLength, done });
  }

  /** Ends this direction after everything that was written. */
  finish(): void {
    if (!this.#isOpen || this.#out.isEnded) return;
    this.#out.isEnded = true;
    this.#push(undefined);
  }

  /** Closes this side. The other side learns of it after all or a part of what was sent. */
  destroy(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#network.forget(this);
    if (!this.#out.isEnded) {
      this.#out.isEnded = true;
      this.#loseSome();
      this.#push(undefined);
      this.#network.linger(this);
    }
    this.#peer?.deliver();
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (!isPaused) this.#peer?.deliver();
  }

  /** Breaks the connection for both sides. */
  reset(): void {
    const peer = this.#peer;
    for (const side of [this, peer]) {
      if (side === undefined || !side.#isOpen) continue;
      side.#loseSome();
      // Later writes are lost as well, because a stream has no holes.
      side.#out.isEnded = true;
      side.#fail("ECONNRESET", this.#network.delayMs());
    }
  }

  /** Closes this side after a timeout. The other side does not notice. */
  giveUp(): void {
    this.#fail("ETIMEDOUT", this.#network.delayMs());
  }

  /** Delivers what has arrived to the other side. */
  deliver(): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    const { queue } = this.#out;
    while (queue[0] !== undefined && queue[0].atMs <= this.#network.nowMs) {
      if (this.#network.isBlocked(this.local.host, this.remote.host)) return;
      if (peer.#isForgotten && !this.#network.isUp(peer.local.host)) return;
      if (!peer.#isOpen) {
        this.#answerOfNobody(peer);
        return;
      }
      if (peer.#isPaused || peer.#end === undefined) return;
      this.#handOver(peer, peer.#end, queue.shift()!);
    }
  }

  #handOver(peer: Port, end: StreamEnd, { bytes }: Segment): void {
    this.#network.whenDelivered?.(this.local, this.remote);
    if (bytes === undefined) {
      end.process.enter(() => {
        end.ended();
        peer.finish();
        if (this.#out.isEnded && peer.#out.isEnded) peer.#fail(undefined, 0);
      });
      return;
    }
    for (const piece of this.#network.pieces(bytes)) {
      end.process.enter(() => {
        if (peer.#isOpen) end.received(piece);
      });
    }
    this.#taken(bytes.length);
  }

  #taken(count: number): void {
    const direction = this.#out;
    direction.bytesUnderWay -= count;
    direction.bytesTaken += count;
    while ((direction.waiting[0]?.atBytes ?? Infinity) <= direction.bytesTaken) {
      const { done } = direction.waiting.shift()!;
      this.#end?.process.later(0, done);
    }
    if (!direction.needsDrain || this.writableLength > 0) return;
    direction.needsDrain = false;
    const end = this.#end;
    this.#network.after(0, () => {
      end?.process.enter(() => {
        if (this.#isOpen) end.drained();
      });
    });
  }

  /** Handles bytes that reach a machine which does not know the stream. */
  #answerOfNobody(peer: Port): void {
    const isEnd = this.#out.queue.every(({ bytes }) => bytes === undefined);
    this.#out.queue = [];
    if (!this.#isOpen) return;
    this.#fail(isEnd && !peer.#isForgotten ? undefined : "ECONNRESET", this.#network.delayMs());
  }

  #fail(code: string | undefined, delayMs: number): void {
    this.#network.after(delayMs, () => {
      if (!this.#isOpen) return;
      this.#isOpen = false;
      this.#network.forget(this);
      this.#out.isEnded = true;
      this.#end?.process.enter(() => this.#end?.closed(code));
    });
  }

  #processOver(): void {
    if (!this.#isOpen) return;
    if (this.#network.isUp(this.local.host)) {
      this.destroy();
      return;
    }
    this.#isOpen = false;
    this.#isForgotten = true;
    this.#network.forget(this);
    this.#loseSome();
  }

  #loseSome(): void {
    const { queue } = this.#out;
    if (queue.length === 0 || this.#network.random.next() < 0.5) return;
    this.#out.queue = queue.slice(0, randomInt(this.#network.random, 0, queue.length));
  }

  #push(bytes: Buffer | undefined, sendingMs = 0): void {
    const direction = this.#out;
    const delayMs = this.#network.delayMs() + this.#network.latencyMs(this.local, this.remote);
    const atMs = sendingMs + Math.max(direction.arrivesAtMs, this.#network.nowMs + delayMs);
    direction.arrivesAtMs = atMs;
    direction.queue.push({ bytes, atMs });
    this.#network.after(atMs - this.#network.nowMs, () => this.deliver());
  }
}

export class Tcp {
  /** Called for each segment that arrives. */
  whenDelivered: ((from: Address, to: Address) => void) | undefined;
  /** Returns the bandwidth of a stream. */
  bytesPerMs: (from: Address, to: Address) => number = () => Infinity;
  /** Returns what a stream adds to the delay of each segment. */
  latencyMs: (from: Address, to: Address) => number = () => 0;
  /** Returns how a dial fails, if it does. Open streams are not affected. */
  failureOf: (from: string, to: Address) => DialFailure | undefined = () => undefined;
  readonly random: Random;
  readonly #scheduler: Scheduler;
  readonly #times: NetworkTimes;
  readonly #acceptors = new Map<string, Acceptor>();
  readonly #ports = new Set<Port>();
  /** Sides that were closed while data from them was under way. */
  readonly #lingering = new Set<Port>();
  /** Blocked directions, as `from>to`, with the number of partitions that block each. */
  readonly #blocks = new Map<string, number>();
  readonly #down = new Set<string>();
  #nextPort = 40_000;
  /** Whether delays have no more spikes, so that the network is as good as it gets. */
  isCalm = false;
  /** Whether a process that thaws reads its open streams before new ones, as Node does. */
  acceptsLast = false;

  constructor(scheduler: Scheduler, random: Random, times: NetworkTimes) {
    this.#scheduler = scheduler;
    this.random = random;
    this.#times = times;
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  after(delayMs: number, action: () => void): void {
    this.#scheduler.after(delayMs, action);
  }

  delayMs(): number {
    const { delayMinMs, delayMaxMs, spikeChance, spikeMs } = this.#times;
    const delayMs = randomInt(this.random, delayMinMs, delayMaxMs + 1);
    return !this.isCalm && this.random.next() < spikeChance ? delayMs + spikeMs : delayMs;
  }

  /** Listens at an address. Returns false if the address is in use. */
  listen({ host, port }: Address, acceptor: Acceptor): boolean {
    const key = `${host}:${port}`;
    if (this.#acceptors.has(key)) return false;
    this.#acceptors.set(key, acceptor);
    acceptor.process.whenOver(() => this.stopListening({ host, port }, acceptor));
    return true;
  }

  isListening({ host, port }: Address): boolean {
    return this.#acceptors.has(`${host}:${port}`);
  }

  stopListening({ host, port }: Address, acceptor: Acceptor): void {
    const key = `${host}:${port}`;
    if (this.#acceptors.get(key) === acceptor) this.#acceptors.delete(key);
  }

  /** Connects the program's `end`, which gets the outcome later. */
  dial(to: Address, end: StreamEnd): Port {
    const local = { host: end.process.machine, port: this.#nextPort++ };
    const port = new Port(this, local, { ...to, host: machineAt(to.host) });
    port.ownedBy(end.process);
    port.attach(end);
    this.after(this.delayMs(), () => this.#knock(port, end, this.nowMs + dialTimeoutMs));
    return port;
  }

  /** Returns the machines that have an open stream and for which `isMeant` is true. */
  hosts(isMeant: (host: string) => boolean): Set<string> {
    return new Set([...this.#ports].map(({ local }) => local.host).filter(isMeant));
  }

  isUp(host: string): boolean {
    return !this.#down.has(host);
  }

  setUp(host: string, isUp: boolean): void {
    if (isUp) this.#down.delete(host);
    else this.#down.add(host);
    this.#deliverAll();
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocks.has(`${from}>${to}`);
  }

  /** Blocks one direction until the returned function is called. */
  block(from: string, to: string): () => void {
    const key = `${from}>${to}`;
    this.#blocks.set(key, (this.#blocks.get(key) ?? 0) + 1);
    return () => {
      const count = this.#blocks.get(key) ?? 0;
      if (count > 1) this.#blocks.set(key, count - 1);
      else if (this.#blocks.delete(key)) this.#deliverAll();
    };
  }

  unblockAll(): void {
    this.#blocks.clear();
    this.#deliverAll();
  }

  /** Breaks a random open stream for which `isMeant` is true. */
  resetOne(isMeant: (from: Address, to: Address) => boolean): void {
    const open = [...this.#ports].filter(({ local, remote }) => isMeant(local, remote));
    open[randomInt(this.random, 0, open.length)]?.reset();
  }

  /** Breaks the open streams whose dials would fail now. */
  resetFailing(): void {
    for (const port of this.#ports) if (this.failureOf(port.local.host, port.remote)) port.reset();
  }

  /** Lets a machine give up all its streams to another machine, which it cannot reach. */
  giveUp(from: string, to: string): void {
    for (const port of this.#ports) {
      if (port.local.host === from && port.remote.host === to) port.giveUp();
    }
  }

  /** Returns the segments in which a write travels. */
  segments(bytes: Buffer): Buffer[] {
    const { splitChance = 0 } = this.#times;
    if (splitChance === 0 || bytes.length < 2 || this.random.next() >= splitChance) return [bytes];
    const at = randomInt(this.random, 1, bytes.length);
    return [bytes.subarray(0, at), bytes.subarray(at)];
  }

  /** Sometimes splits bytes in two, because a stream does not keep the boundaries of writes. */
  pieces(bytes: Buffer): readonly Buffer[] {
    if (bytes.length < 2 || this.random.next() >= 0.02) return [bytes];
    const at = randomInt(this.random, 1, bytes.length);
    return [bytes.subarray(0, at), bytes.subarray(at)];
  }

  forget(port: Port): void {
    this.#ports.delete(port);
  }

  /** Keeps delivering what was under way when its side was closed, also after a partition. */
  linger(port: Port): void {
    this.#lingering.add(port);
  }

  #knock(port: Port, end: StreamEnd, untilMs: number): void {
    if (!port.isOpen) return;
    const { local, remote } = port;
    const failure = this.failureOf(local.host, remote);
    const isCut =
      this.isBlocked(local.host, remote.host) ||
      this.isBlocked(remote.host, local.host) ||
      !this.isUp(remote.host);
    const isSilent = failure === undefined ? isCut : failure === "dropped";
    if (isSilent && this.nowMs < untilMs) {
      this.after(dialAgainMs, () => this.#knock(port, end, untilMs));
      return;
    }
    const acceptor = this.#acceptors.get(`${remote.host}:${remote.port}`);
    if (acceptor === undefined || isSilent || failure !== undefined) {
      const refusal = failure === "unresolvable" ? "ENOTFOUND" : "ECONNREFUSED";
      const code = isSilent ? "ETIMEDOUT" : refusal;
      this.after(this.delayMs(), () => {
        if (!port.isOpen) return;
        port.destroy();
        end.process.enter(() => end.closed(code));
      });
      return;
    }
    this.#connect(port, end, acceptor);
  }

  #connect(port: Port, end: StreamEnd, acceptor: Acceptor): void {
    const other = new Port(this, port.remote, port.local);
    this.#ports.add(port).add(other);
    port.join(other);
    other.ownedBy(acceptor.process);
    const { process } = acceptor;
    const accept = (): void => other.attach(acceptor.accept(other));
    process.enter(this.acceptsLast && process.isFrozen ? () => process.later(1, accept) : accept);
    this.after(this.delayMs(), () => {
      end.process.enter(() => {
        if (port.isOpen) end.connected();
      });
    });
  }

  #deliverAll(): void {
    for (const port of [...this.#ports, ...this.#lingering]) port.deliver();
    for (const port of this.#lingering) if (port.isDelivered) this.#lingering.delete(port);
  }
}
