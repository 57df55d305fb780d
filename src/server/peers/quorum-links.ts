/**
 * The links between learners and the servers that they learn from: from learners to this server,
 * and from this server to its leader or a follower. This class moves packets and snapshot bodies;
 * the core interprets them. Packets that are queued during a turn leave in one write at its end.
 */
import type { LookupFunction, Socket } from "node:net";
import type { Logger } from "../../base/index.ts";
import {
  JuteReader,
  JuteWriter,
  LinkDialect,
  PacketStream,
  PacketType,
  RequestBatch,
  WireError,
  isIntroduction,
  readLearnerInfo,
  requestCountOf,
  writeQuorumPacket,
  writeRequestPacket,
  type ForwardedRequest,
  type Id,
  type LinkPacket,
  type QuorumPacket,
  type SnapshotTaker,
} from "../../wire/index.ts";
import { ownSid, type LinkId } from "../../zab/index.ts";
import { Chunks, LONG_READ_BYTES, makeDirect } from "../net/direct-socket.ts";
import type { Endpoint } from "../net/endpoint.ts";
import { formatSocketAddress, peerAddress } from "../net/socket-address.ts";
import { LinkOutput, type BodyPieces } from "./link-output.ts";
import type { MemberProof } from "./member-proof.ts";
import { plainTransport, type PeerTransport } from "./peer-transport.ts";

export interface QuorumLinkHandlers {
  accepted(link: LinkId): void;
  opened(link: LinkId): void;
  closed(link: LinkId): void;
  /** Buffers in `packet` are views of a chunk that does not change later. */
  packet(link: LinkId, packet: LinkPacket): void;
  /** Returns the receiver of the snapshot that follows `packet`, which was reported before. */
  snapshot(link: LinkId, packet: QuorumPacket): SnapshotTaker;
  /** Called from time to time while the other end takes waiting output, or sends a long packet. */
  progress(link: LinkId): void;
}

/**
 * Reasons not to read a link: its snapshot waits for the disk, its transactions wait for the disk,
 * its requests wait for the end of a hand-over, or it has brought enough for one turn.
 */
export type LinkPause = "snapshot" | "disk" | "hand-over" | "turn";

export interface QuorumLinkOptions {
  readonly dataBytesMax: number;
  /** Resolves the host names of leaders. @default the system's resolver */
  readonly lookup?: LookupFunction | undefined;
  /** @default plain TCP */
  readonly transport?: PeerTransport;
  /** Checks the ids of members. @default every id is believed */
  readonly proof?: MemberProof | undefined;
  readonly logger: Logger;
}

/** The status of a link, for people. */
export interface LinkReport {
  readonly remoteAddress: string;
  /** The same without the port. */
  readonly ip: string;
  /** Monotonic ms of this process. */
  readonly openedAtMs: number;
  readonly queuedBytes: number;
  readonly receivedCount: number;
  /** Client requests among the received packets. */
  readonly requestCount: number;
  readonly sentCount: number;
}

interface Link {
  readonly id: LinkId;
  readonly socket: Socket;
  readonly output: LinkOutput;
  readonly dialect: LinkDialect;
  /** Requests that come after all of `output`. */
  readonly requests: RequestBatch;
  readonly holds: Set<LinkPause>;
  readonly openedAtMs: number;
  /** Whether the transport has handed the socket over. Earlier bytes belong to a login. */
  isOpen: boolean;
  /** Whether its introduction waits for the member to confirm the id. */
  isUnproven: boolean;
  /** Bytes received since the last flush or rest. */
  turnBytes: number;
  progressAtMs: number;
  receivedCount: number;
  requestCount: number;
  sentCount: number;
}

/** Memory limits are checked between turns, so a link pauses after this much input. */
const TURN_BYTES_MAX = 2 * 1024 * 1024;
const CONNECT_TIMEOUT_MS = 5000;
/** Longest silence of a link that is being closed, in ms. */
const CLOSE_TIMEOUT_MS = 1000;
/** Least time between two reports of progress, in ms. */
const PROGRESS_EVERY_MS = 50;

function nextPacket(link: Link): JuteWriter {
  endRequests(link);
  link.sentCount += 1;
  return link.output.nextPacket();
}

function endRequests(link: Link): void {
  const packet = link.requests.take();
  if (packet !== undefined) writeQuorumPacket(nextPacket(link), packet);
}

/**
 * PINGs overtake a backlog, so that load does not look like silence. They keep their own order, and
 * stay behind UPTODATE. An archiver relies on their position.
 */
function queue(link: Link, packet: LinkPacket): void {
  const { output, dialect } = link;
  const isPing = packet.type === PacketType.ping && !dialect.isArchiver;
  if (isPing && output.hasBacklog) {
    const writer = new JuteWriter(64);
    // With its zxid, an observer would confirm transactions that it has not received.
    writeQuorumPacket(writer, { ...packet, zxid: 0n });
    link.sentCount += 1;
    output.overtake(writer.takeCopy());
    return;
  }
  for (const one of dialect.spell(packet)) writeQuorumPacket(nextPacket(link), one);
  if (isPing || packet.type === PacketType.upToDate) output.keepOrder();
}

export class QuorumLinks {
  /** Whether new links may negotiate run packets. Otherwise they use ZooKeeper's protocol. */
  offersRuns = true;
  readonly transport: PeerTransport;
  readonly #handlers: QuorumLinkHandlers;
  readonly #proof: MemberProof | undefined;
  readonly #dataBytesMax: number;
  readonly #lookup: LookupFunction | undefined;
  readonly #logger: Logger;
  readonly #links = new Map<LinkId, Link>();
  /** Inbound links have even ids, dialled ones odd. */
  #nextInbound: LinkId = 2;

  constructor(handlers: QuorumLinkHandlers, options: QuorumLinkOptions) {
    this.transport = options.transport ?? plainTransport;
    this.#handlers = handlers;
    this.#proof = options.proof;
    this.#dataBytesMax = options.dataBytesMax;
    this.#lookup = options.lookup;
    this.#logger = options.logger;
  }

  /** Adds the link of a learner that has connected. */
  accept(socket: Socket): void {
    const id = this.#nextInbound;
    this.#nextInbound += 2;
    makeDirect(socket, new Chunks(LONG_READ_BYTES));
    this.#attach(id, socket).isOpen = true;
    this.#handlers.accepted(id);
    socket.resume();
  }

  /**
   * Connects to a server. The name is resolved each time, because addresses may change at any
   * moment.
   */
  dial(id: LinkId, { host, port }: Endpoint, sid: bigint): void {
    const socket = this.transport.dial("quorum", { host, port, lookup: this.#lookup }, () => {
      socket.setTimeout(0);
      makeDirect(socket, new Chunks(LONG_READ_BYTES));
      link.isOpen = true;
      this.#handlers.opened(id);
    });
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
    const link = this.#attach(id, socket, this.#proof?.tokenFor(sid));
  }

  /** Queues `packet` for each of `links`; it leaves with the next `flush`. */
  send(links: readonly LinkId[], packet: LinkPacket): void {
    for (const id of links) {
      const link = this.#links.get(id);
      if (link !== undefined) queue(link, packet);
    }
  }

  /** Queues a client's request for the leader, like `send`. */
  sendRequest(id: LinkId, request: ForwardedRequest, authInfo: readonly Id[]): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    if (link.dialect.speaksRuns) {
      if (link.requests.add(request, authInfo)) return;
      endRequests(link);
      if (link.requests.add(request, authInfo)) return;
    }
    writeRequestPacket(nextPacket(link), request, authInfo);
  }

  /**
   * Sends a packet and then a body, at the pace of the link; later packets wait behind the body.
   */
  sendBody(id: LinkId, packet: QuorumPacket, body: BodyPieces): void {
    this.send([id], packet);
    this.#links.get(id)?.output.startBody(body);
  }

  dialectOf(id: LinkId): LinkDialect | undefined {
    return this.#links.get(id)?.dialect;
  }

  has(id: LinkId): boolean {
    return this.#links.has(id);
  }

  /** Stops reading a link until it is released. */
  hold(id: LinkId, reason: LinkPause): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    link.holds.add(reason);
    link.socket.pause();
  }

  release(id: LinkId, reason: LinkPause): void {
    const link = this.#links.get(id);
    if (link?.holds.delete(reason) === true && link.holds.size === 0) link.socket.resume();
  }

  /** Yields the links with more than `bytesMax` waiting bytes, and how many bytes wait. */
  *overfull(bytesMax: number): Generator<[link: LinkId, queuedBytes: number], void, undefined> {
    for (const { id, output } of this.#links.values()) {
      const { queuedBytes } = output;
      if (queuedBytes > bytesMax) yield [id, queuedBytes];
    }
  }

  /** Returns the status of a link; undefined when the link is gone. */
  report(id: LinkId): LinkReport | undefined {
    const link = this.#links.get(id);
    if (link === undefined) return undefined;
    const { socket, output, openedAtMs, receivedCount, requestCount, sentCount } = link;
    return {
      remoteAddress: formatSocketAddress(socket),
      ip: peerAddress(socket),
      openedAtMs,
      queuedBytes: output.queuedBytes,
      receivedCount,
      requestCount,
      sentCount,
    };
  }

  /** Whether the learner of a link has shown a certificate, or has logged in. */
  isAuthenticated(id: LinkId): boolean {
    const link = this.#links.get(id);
    return link !== undefined && this.transport.isAuthenticated?.(link.socket) === true;
  }

  /** Records that the core has admitted the learner of a link. */
  admitted(id: LinkId, sid: bigint): void {
    const link = this.#links.get(id);
    if (link !== undefined) this.transport.admitted?.(link.socket, sid);
  }

  /** Resets the packet counts of all links. */
  resetCounts(): void {
    for (const link of this.#links.values()) {
      link.receivedCount = 0;
      link.requestCount = 0;
      link.sentCount = 0;
    }
  }

  /**
   * Closes a link after its queued output, or at once if the other end does not take the output.
   */
  close(id: LinkId): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    const { socket, output, holds } = link;
    this.release(id, "turn");
    endRequests(link);
    output.flush();
    if (socket.connecting || output.isWaiting || holds.size > 0) {
      socket.destroy();
      return;
    }
    // The other side's remaining bytes are still read. Destroying the socket with unread bytes
    // would lose the queued output.
    socket.end();
    socket.setTimeout(CLOSE_TIMEOUT_MS, () => socket.destroy());
  }

  closeAll(): void {
    for (const link of this.#links.values()) link.socket.destroy();
  }

  flush(): void {
    for (const link of this.#links.values()) {
      endRequests(link);
      link.output.flush();
      link.turnBytes = 0;
    }
  }

  /**
   * Passes on a learner's first packet once it is known that it may have the id in it.
   *
   * @throws WireError when its certificate or its login is that of another server.
   */
  #introduce(link: Link, packet: QuorumPacket): void {
    const { id, socket, dialect } = link;
    const read = dialect.read(packet);
    const pass = (): void => this.#handlers.packet(id, read);
    // The core refuses an introduction without an id.
    if (packet.data === null) {
      pass();
      return;
    }
    const { sid: stated, token } = readLearnerInfo(new JuteReader(packet.data));
    const sid = ownSid(stated);
    if (!this.transport.confirm(socket, sid)) {
      throw new WireError("bad-value", `The learner's credentials are not those of server ${sid}`);
    }
    const proof = this.#proof;
    if (proof?.appliesTo(sid) !== true || this.isAuthenticated(id)) {
      pass();
      return;
    }
    link.isUnproven = true;
    proof.check(socket, sid, token, (refusal) => {
      if (refusal === undefined) {
        link.isUnproven = false;
        if (!socket.destroyed) pass();
        return;
      }
      proof.report(socket, sid, "quorum", refusal);
      // The user of an archiver may not have this server's log.
      const data = Buffer.from(`the id ${sid} is that of a member: omit --id or choose another`);
      if (dialect.isArchiver)
        queue(link, { type: PacketType.refusal, zxid: 0n, data, authInfo: null });
      this.close(id);
    });
  }

  #countInput(link: Link, bytes: number): void {
    link.turnBytes += bytes;
    if (link.turnBytes < TURN_BYTES_MAX) return;
    link.turnBytes = 0;
    this.hold(link.id, "turn");
    setImmediate(() => this.release(link.id, "turn"));
  }

  #noteProgress(link: Link): void {
    const nowMs = performance.now();
    if (nowMs - link.progressAtMs < PROGRESS_EVERY_MS) return;
    link.progressAtMs = nowMs;
    this.#handlers.progress(link.id);
  }

  #attach(id: LinkId, socket: Socket, token?: string): Link {
    const link: Link = {
      id,
      socket,
      output: new LinkOutput(socket, {
        progress: () => {
          this.#noteProgress(link);
        },
        failed: (error) => {
          this.#logger.warn("Closing quorum link: cannot read the data to send", {
            link: id,
            reason: String(error),
          });
          socket.destroy();
        },
      }),
      dialect: new LinkDialect(this.offersRuns, token),
      requests: new RequestBatch(),
      holds: new Set(),
      openedAtMs: performance.now(),
      isOpen: false,
      isUnproven: false,
      turnBytes: 0,
      progressAtMs: 0,
      receivedCount: 0,
      requestCount: 0,
      sentCount: 0,
    };
    this.#links.set(id, link);
    const stream = new PacketStream(this.#dataBytesMax, {
      packet: (packet) => {
        link.receivedCount += 1;
        link.requestCount += requestCountOf(packet);
        if (link.isUnproven)
          throw new WireError("bad-value", "Expected no packet before LEADERINFO");
        if (isIntroduction(packet)) this.#introduce(link, packet);
        else this.#handlers.packet(id, link.dialect.read(packet));
      },
      snapshot: (packet) => this.#handlers.snapshot(id, packet),
    });
    socket.on("data", (chunk: Buffer) => {
      if (!link.isOpen) return;
      this.#countInput(link, chunk.length);
      try {
        const before = link.receivedCount;
        stream.push(chunk);
        if (before > 0 && link.receivedCount === before) this.#noteProgress(link);
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        this.#logger.warn("Closing quorum link: invalid data", {
          link: id,
          remote: peerAddress(socket),
          reason: error.message,
        });
        socket.destroy();
      }
    });
    socket.on("error", (error) => {
      this.#logger.debug("Quorum link failed", { link: id, reason: error.message });
    });
    socket.on("close", () => {
      this.#links.delete(id);
      this.#handlers.closed(id);
    });
    return link;
  }
}
