/**
 * The connection of an archiver to a quorum port or a feed. Everything is read as it comes, so that
 * the server need not keep it; only a snapshot and a catch-up are read at the archive's pace.
 */
import type { Socket } from "node:net";
import { formatHost } from "../../base/index.ts";
import { JuteWriter, PacketStream, WireError, writeQuorumPacket } from "../../wire/index.ts";
import type { QuorumPacket, SnapshotTaker } from "../../wire/index.ts";
import type { Leader, OpenTail, TailReceiver } from "./ensemble-source.ts";
import { Tail } from "./tail.ts";

/** Bounds of the idle timeout, after which the leader is considered unreachable. */
const IDLE_MS_MIN = 10_000;
const IDLE_MS_MAX = 60_000;
/** The idle timeout in PING intervals. Leaders send two per tick, so this is 5 ticks. */
const SILENT_PINGS = 10;
/** PINGs needed to estimate the interval. */
const PINGS_MIN = 4;

/** Largest field of a packet, in bytes. Members check their own, lower limits. */
const DATA_BYTES_MAX = 128 * 1024 * 1024;

/** The server or the network has ended the connection. The message follows the name of a server. */
export class LostLinkError extends Error {}

/** The server has closed the connection without a reason. */
export class PeerClosedError extends LostLinkError {
  constructor() {
    super("it closed the connection");
  }
}

/** The server has not answered at all, as behind a firewall. */
export class ResponseTimeoutError extends LostLinkError {
  constructor(timeoutMs: number) {
    super(`it did not respond within ${timeoutMs / 1000} s`);
  }
}

export class TailLink {
  /** Resolves to the reason when the connection has ended. */
  readonly ended: Promise<Error>;
  readonly #found: Promise<Omit<Leader, "members">>;
  readonly #tail: Tail;
  readonly #socket: Socket;
  #receiver: TailReceiver | undefined;
  #reason: Error | undefined;
  #isOpen = false;
  #idleMs = IDLE_MS_MAX;
  /** When the last few PINGs came, in monotonic ms. */
  #pingsMs: readonly number[] = [];

  /**
   * @param sid the archiver's id, which no member has.
   * @param dial returns the socket, and later calls `connected` when it may be used.
   */
  constructor(sid: bigint, dial: (connected: () => void) => Socket) {
    const found = Promise.withResolvers<Omit<Leader, "members">>();
    const ended = Promise.withResolvers<Error>();
    this.#found = found.promise;
    this.ended = ended.promise;
    this.#tail = new Tail({
      send: (packet) => this.#send(packet),
      found: found.resolve,
      started: (start, zxid) => this.#requireReceiver().started(start, zxid),
      offered: (payload) => this.#requireReceiver().offered(payload),
      committed: (zxid, payload) => this.#requireReceiver().committed(zxid, payload),
      reached: (zxid) => {
        this.#notePing();
        this.#requireReceiver().reached(zxid);
      },
    });
    const stream = new PacketStream(DATA_BYTES_MAX, {
      packet: (packet) => {
        this.#tail.receive(packet);
      },
      snapshot: () => this.#takeSnapshot(),
    });
    this.#socket = dial(() => {
      // Earlier bytes belong to a login.
      this.#socket.on("data", (chunk) => this.#receive(stream, chunk)).resume();
      this.#tail.introduce(sid, DATA_BYTES_MAX);
    });
    this.#socket.setTimeout(IDLE_MS_MAX, () => {
      this.close(new LostLinkError(`it sent nothing for ${Math.round(this.#idleMs / 1000)} s`));
    });
    this.#socket.on("error", (error) => {
      // Before the response, the kind of an error tells what the archiver lacks.
      this.#reason ??= this.#isOpen ? new LostLinkError(error.message, { cause: error }) : error;
    });
    const closed = (): void => {
      const reason = this.#reason ?? new PeerClosedError();
      found.reject(reason);
      ended.resolve(reason);
    };
    if (this.#socket.closed) closed();
    else this.#socket.on("close", closed);
  }

  /**
   * Waits for the response of the server.
   *
   * @throws the reason why the connection has ended; ResponseTimeoutError after `timeoutMs`.
   */
  async open(members: readonly string[], timeoutMs: number): Promise<OpenTail> {
    const timer = setTimeout(() => this.close(new ResponseTimeoutError(timeoutMs)), timeoutMs);
    const found = await this.#found.finally(() => clearTimeout(timer));
    this.#isOpen = true;
    return {
      leader: { ...found, members },
      server: `${formatHost(this.#socket.remoteAddress ?? "")}:${this.#socket.remotePort ?? 0}`,
      ended: this.ended,
      follow: this.follow.bind(this),
      setPaused: (isPaused) => void this.#socket[isPaused ? "pause" : "resume"](),
      close: this.close.bind(this),
    };
  }

  follow(lastZxid: bigint | null, receiver: TailReceiver): void {
    this.#receiver = receiver;
    this.#tail.follow(lastZxid);
  }

  close(reason: Error): void {
    this.#reason ??= reason;
    this.#socket.destroy();
  }

  /** Estimates the tick from PINGs, so that the archiver times out when the followers do. */
  #notePing(): void {
    const times = (this.#pingsMs = [...this.#pingsMs, performance.now()].slice(-PINGS_MIN));
    if (times.length < PINGS_MIN) return;
    const pauseMs = Math.max(...times.slice(1).map((timeMs, index) => timeMs - times[index]!));
    const idleMs = Math.max(IDLE_MS_MIN, Math.round(SILENT_PINGS * pauseMs));
    this.#idleMs = Math.min(IDLE_MS_MAX, idleMs);
    this.#socket.setTimeout(this.#idleMs);
  }

  #requireReceiver(): TailReceiver {
    if (this.#receiver !== undefined) return this.#receiver;
    throw new WireError("bad-value", "The leader sent unsolicited data");
  }

  #receive(stream: PacketStream, chunk: Buffer): void {
    if (this.#reason !== undefined) return;
    try {
      stream.push(chunk);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.close(error);
    }
  }

  #send({ type, zxid, data }: Pick<QuorumPacket, "type" | "zxid" | "data">): void {
    const writer = new JuteWriter(64);
    writeQuorumPacket(writer, { type, zxid, data, authInfo: null });
    this.#socket.write(writer.takeCopy());
  }

  #takeSnapshot(): SnapshotTaker {
    const receiver = this.#requireReceiver().snapshot();
    const ignore = (): void => undefined;
    return {
      sink: {
        session: ignore,
        acl: ignore,
        node: (node) => receiver.node(node),
        takeEncoded: (nodes) => receiver.takeEncoded?.(nodes),
      },
      bytes: (chunk) => {
        if (receiver.write(chunk)) return;
        this.#socket.pause();
        receiver.onDrain(() => this.#socket.resume());
      },
      end: () => {
        receiver.end();
        // A stream that has ended emits no "drain".
        this.#socket.resume();
      },
    };
  }
}
