/**
 * The connection of an archiver to a leader. Everything is read as it comes, so that the leader
 * need not keep it; only a snapshot is read as fast as the archive takes it.
 */
import { createConnection } from "node:net";
import type { Socket } from "node:net";
import { JuteWriter, PacketStream, WireError, writeQuorumPacket } from "../wire/index.ts";
import type { PeerAddress, QuorumPacket, SnapshotTaker } from "../wire/index.ts";
import { Tail } from "./tail.ts";
import type { TailHandlers } from "./tail.ts";

/** Receives the body of a snapshot. */
export interface SnapshotReceiver {
  /** Takes a piece; returns false if no more should be read until `onDrain` calls back. */
  write(chunk: Buffer): boolean;
  onDrain(resume: () => void): void;
  end(nodeCount: number): void;
}

export interface TailLinkHandlers extends Omit<TailHandlers, "send"> {
  snapshot(): SnapshotReceiver;
  /** Called once when the connection has ended, with the reason. */
  closed(reason: Error): void;
}

/** Connects to a quorum port; calls `connected` when the socket may be used. */
export type QuorumDialler = (host: string, port: number, connected: () => void) => Socket;

const dialPlain: QuorumDialler = (host, port, connected) =>
  createConnection({ host, port, noDelay: true }, connected);

/** Time without a byte after which the leader counts as gone. Leaders send a PING every tick. */
const SILENCE_MS_MAX = 60_000;

/** Largest field of a packet, in bytes. Members check their own, lower limits. */
const DATA_BYTES_MAX = 128 * 1024 * 1024;

export class TailLink {
  readonly tail: Tail;
  readonly #socket: Socket;
  readonly #handlers: TailLinkHandlers;
  #reason: Error | undefined;

  /** @param sid the archiver's id, which no member has. */
  constructor(
    { host, quorumPort }: PeerAddress,
    sid: bigint,
    handlers: TailLinkHandlers,
    dial = dialPlain,
  ) {
    this.#handlers = handlers;
    this.tail = new Tail({
      send: (packet) => {
        this.#send(packet);
      },
      found: handlers.found.bind(handlers),
      started: handlers.started.bind(handlers),
      committed: handlers.committed.bind(handlers),
      reached: handlers.reached.bind(handlers),
    });
    const stream = new PacketStream(DATA_BYTES_MAX, {
      packet: (packet) => {
        this.tail.receive(packet);
      },
      snapshot: () => this.#takeSnapshot(),
    });
    this.#socket = dial(host, quorumPort, () => {
      this.tail.introduce(sid, DATA_BYTES_MAX);
    });
    this.#socket.setTimeout(SILENCE_MS_MAX, () => {
      this.close(new Error(`it sent nothing for ${SILENCE_MS_MAX / 1000} s`));
    });
    this.#socket.on("data", (chunk) => {
      this.#receive(stream, chunk);
    });
    this.#socket.on("error", (error) => {
      this.#reason ??= error;
    });
    this.#socket.on("close", () => {
      handlers.closed(this.#reason ?? new Error("it closed the connection"));
    });
  }

  close(reason: Error): void {
    this.#reason ??= reason;
    this.#socket.destroy();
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
    const receiver = this.#handlers.snapshot();
    let nodeCount = 0;
    const ignore = (): void => undefined;
    return {
      sink: { session: ignore, acl: ignore, node: () => void (nodeCount += 1) },
      bytes: (chunk) => {
        if (receiver.write(Buffer.from(chunk))) return;
        this.#socket.pause();
        receiver.onDrain(() => this.#socket.resume());
      },
      end: () => {
        receiver.end(nodeCount);
      },
    };
  }
}
