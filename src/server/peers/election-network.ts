/**
 * The connections of the election port (ZooKeeper 3.9 `QuorumCnxManager`). Each pair of servers has
 * one connection, dialled by the server with the higher id. The other server asks to be dialled: it
 * connects, sends its id, and hangs up. Only the newest vote matters, so one message is kept for
 * each peer, and it is sent again on every new connection. Names are resolved at each dial.
 *
 * These connections are silent between elections, and a firewall may drop them meanwhile. So a peer
 * that does not answer is dialled again, and the new connection replaces the old one.
 *
 * Votes count only on a connection that is dialled at the member's address, authenticated, or
 * confirmed by the member. Other senders may be anybody, and can only ask for this server's vote.
 */
import type { LookupFunction, Socket } from "node:net";
import { formatAddress, type Logger } from "../../base/index.ts";
import {
  FrameDecoder,
  DISPLACED_VOTE,
  PeerState,
  WireError,
  decodeElectionGreeting,
  decodeIdQuestion,
  decodeNotification,
  encodeElectionGreeting,
  encodeNotification,
  isIdQuestion,
  NOTIFICATION_BYTES_MAX,
} from "../../wire/index.ts";
import type { ElectionGreeting, Notification } from "../../wire/index.ts";
import { isSameEndpoint, type Endpoint } from "../net/endpoint.ts";
import { HeldPort } from "../net/held-port.ts";
import type { ListenError } from "../net/listen-error.ts";
import { peerAddress } from "../net/socket-address.ts";
import { holdVotes } from "./held-votes.ts";
import type { MemberProof } from "./member-proof.ts";
import type { PeerAnomalies } from "./peer-anomalies.ts";
import { plainTransport, type PeerTransport } from "./peer-transport.ts";

export interface ElectionNetworkOptions {
  readonly sid: bigint;
  /** The endpoint where this server listens. */
  readonly bind: Endpoint;
  /** The address of the election port that this server announces to others. */
  readonly address: string;
  readonly peers: ReadonlyMap<bigint, Endpoint>;
  /** Whether servers that are not among `peers` may connect. */
  readonly takesJoiners: boolean;
  /** Whether this server has a file with session keys. @default false */
  readonly hasKeyFile?: boolean;
  /** Returns the epoch whose history this server holds. */
  readonly currentEpoch: () => number;
  readonly connectTimeoutMs: number;
  readonly tcpKeepAlive: boolean;
  /** Resolves the host names of peers. @default the system's resolver */
  readonly lookup?: LookupFunction | undefined;
  /** @default plain TCP */
  readonly transport?: PeerTransport;
  /** Checks the ids of members. @default every id is believed */
  readonly proof?: MemberProof | undefined;
  readonly logger: Logger;
  readonly anomalies: PeerAnomalies;
  readonly received: (from: bigint, notification: Notification) => void;
  /** Like `received`, if nothing shows that the sender is the server with this id. */
  readonly receivedUnproven: (from: bigint, notification: Notification) => void;
  /** Asks for a vote to `send`, because a new connection must begin with one. */
  readonly needsVote?: (to: bigint) => void;
  /** Attempts to listen when the server starts, a second apart; may be Infinity. */
  readonly listenTriesMax: number;
  /** Called when all attempts to listen have failed. */
  readonly failed: (problem: ListenError) => void;
}

const GREETING_BYTES_MAX = 4096;

/** A peer that is silent for so many ms after a vote, while the round lasts, is dialled again. */
const RESPONSE_TIMEOUT_MS = 500;

/** After any other failure to listen, the member's address may be that of another machine. */
const PORT_ERROR_CODES = ["EADDRINUSE", "EACCES"];

/** The first vote that a peer has not answered. */
interface Unanswered {
  readonly round: bigint;
  readonly sinceMs: number;
}

/** The newest vote for a peer, and this server's epoch when it was sent. */
interface SentVote {
  readonly vote: Notification;
  readonly epoch: number;
}

interface Connection {
  readonly socket: Socket;
  /** Whether the other end is known to be the server with its id. */
  readonly isProven: boolean;
  /** The address that its id had, if that is the proof. */
  readonly provenAt?: Endpoint | undefined;
  /** What this server presents, if it has dialled. */
  readonly token?: string | undefined;
}

/** A server with an unknown id: the endpoint that it has announced, and whether it is known. */
type Joiner = Endpoint & Pick<Connection, "isProven">;

/** Longest life of a connection that only gets an answer, in ms. */
const ANSWER_MS_MAX = 1000;

/** Most joiners that are remembered at a time. */
const JOINERS_MAX = 16;

export class ElectionNetwork {
  readonly #options: ElectionNetworkOptions;
  readonly #connections = new Map<bigint, Connection>();
  /** Connections with a refused id, which wait for one vote. */
  readonly #askers = new Map<Socket, bigint>();
  readonly #dialing = new Set<bigint>();
  readonly #newest = new Map<bigint, SentVote>();
  /** The newest last. */
  readonly #joiners = new Map<bigint, Joiner>();
  readonly #sockets = new Set<Socket>();
  /** The endpoints at which peers were dialled. */
  readonly #dialled = new Map<bigint, Endpoint>();
  readonly #unanswered = new Map<bigint, Unanswered>();
  readonly #port: HeldPort;
  readonly #transport: PeerTransport;
  /** The address of the election port that this server announces to others. */
  #address: string;
  /** Failed attempts to listen since the start; undefined after the first success. */
  #failures: number | undefined = 0;
  #isClosed = false;
  #isDisplaced = false;

  constructor(options: ElectionNetworkOptions) {
    this.#options = options;
    this.#address = options.address;
    this.#transport = options.transport ?? plainTransport;
    this.#port = new HeldPort({
      what: "election",
      sockets: { noDelay: true, keepAlive: options.tcpKeepAlive },
      accept: this.#transport.guard("election", (socket) => {
        if (this.#isClosed) socket.destroy();
        else this.#accept(socket);
      }),
      attempted: (problem) => {
        this.#noteAttempt(problem);
      },
      logger: options.logger,
    });
  }

  /** The reason why peers cannot connect at present. */
  get problem(): ListenError | undefined {
    return this.#port.problem;
  }

  /**
   * Whether this server's id may belong to another machine now, because it cannot listen at the
   * member's address. It must neither vote nor join a leader, or the id would count twice.
   */
  get isDisplaced(): boolean {
    return this.#isDisplaced;
  }

  /** Starts to listen for peers; resolves after the first attempt. */
  async listen(): Promise<void> {
    await this.#port.hold(this.#options.bind);
  }

  /**
   * Applies changed addresses, of this server or of `peers`. Connections to a peer's old address
   * are closed, and the next vote dials the new one.
   */
  async move(own: Endpoint, address: string, isHearsay = false): Promise<void> {
    for (const [sid, endpoint] of this.#dialled) {
      if (isSameEndpoint(this.#options.peers.get(sid) ?? endpoint, endpoint)) continue;
      this.#dialled.delete(sid);
      this.#connections.get(sid)?.socket.destroy();
    }
    for (const [sid, { isProven, provenAt }] of this.#connections) {
      const hasMoved = provenAt && this.#options.proof?.isAddressOf(sid, provenAt) === false;
      if (!isProven || hasMoved === true) this.#redialIfMember(sid);
    }
    if (address !== this.#address) this.#isDisplaced = isHearsay;
    this.#address = address;
    await this.#port.hold(own);
    if (this.problem === undefined) this.#isDisplaced = false;
  }

  send(to: bigint, notification: Notification): void {
    if (this.#isDisplaced && notification.state !== PeerState.looking) return;
    // This counts neither as a vote nor as a pre-vote, but its answer brings the membership.
    const question = { leader: DISPLACED_VOTE, zxid: -1n };
    // 0.6.0 then passes on a client whose password it cannot verify, and does not expire it.
    const keys = { hasSessionKeys: true, lacksKeyFile: this.#options.hasKeyFile !== true };
    const vote = { ...notification, ...keys, ...(this.#isDisplaced && question) };
    this.#newest.set(to, { vote, epoch: this.#options.currentEpoch() });
    for (const [asker, sid] of this.#askers)
      if (sid === to && this.#askers.delete(asker)) asker.end(frameOf(vote));
    const { socket, token } = this.#connections.get(to) ?? {};
    if (socket === undefined || this.#isSilent(to, notification)) this.#dial(to);
    // A vote that cannot leave at once is not queued, because the next one would outdate it.
    if (socket !== undefined && socket.writableLength < NOTIFICATION_BYTES_MAX)
      socket.write(frameOf(vote, token));
  }

  close(): void {
    this.#isClosed = true;
    this.#port.release();
    for (const socket of this.#sockets) socket.destroy();
  }

  #noteAttempt(problem: ListenError | undefined): void {
    if (problem === undefined) [this.#failures, this.#isDisplaced] = [undefined, false];
    if (problem === undefined || this.#failures === undefined) return;
    if (!PORT_ERROR_CODES.includes(problem.code)) this.#isDisplaced = true;
    this.#failures += 1;
    if (this.#failures < this.#options.listenTriesMax) return;
    this.#port.release();
    this.#options.failed(problem);
  }

  /** Whether a connected peer has left a vote of this round unanswered for too long. */
  #isSilent(peer: bigint, { electionEpoch: round }: Notification): boolean {
    const nowMs = performance.now();
    const before = this.#unanswered.get(peer);
    if (before?.round === round) return nowMs - before.sinceMs >= RESPONSE_TIMEOUT_MS;
    this.#unanswered.set(peer, { round, sinceMs: nowMs });
    return false;
  }

  #dial(to: bigint): void {
    const { peers, sid, connectTimeoutMs, tcpKeepAlive, lookup, proof } = this.#options;
    const member = peers.get(to);
    const endpoint = member ? { ...member, isProven: true } : this.#joiners.get(to);
    if (endpoint === undefined || this.#dialing.has(to) || this.#isClosed) return;
    this.#dialing.add(to);
    this.#dialled.set(to, endpoint);
    const { host, port } = endpoint;
    const isProven = endpoint.isProven || proof?.isAddressOf(to, endpoint) === true;
    const token = proof?.tokenFor(to, formatAddress(endpoint));
    const options = { host, port, keepAlive: tcpKeepAlive, lookup };
    const socket = this.#transport.dial("election", options, () => {
      socket.setTimeout(0);
      const greeting = encodeElectionGreeting({ sid, address: this.#address });
      const logins = this.#transport.afterGreeting;
      socket.write(greeting);
      if (logins === undefined) use();
      else logins.logIn(socket, host, use);
    });
    const use = (): void => {
      if (to > sid) {
        // The greeting has asked the peer to dial back. A peer that hangs never closes its side.
        socket.end().setTimeout(connectTimeoutMs);
        return;
      }
      this.#dialing.delete(to);
      this.#connect(to, { socket, isProven, token }, Buffer.alloc(0));
    };
    this.#track(socket);
    socket.setTimeout(connectTimeoutMs, () => socket.destroy());
    socket.once("close", () => this.#dialing.delete(to));
  }

  #accept(socket: Socket): void {
    this.#track(socket);
    socket.setTimeout(this.#options.connectTimeoutMs, () => socket.destroy());
    let head: Buffer = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
      try {
        const decoded = isIdQuestion(head) ? decodeIdQuestion(head) : decodeElectionGreeting(head);
        if (decoded === null) {
          if (head.length > GREETING_BYTES_MAX) socket.destroy();
          return;
        }
        socket.off("data", onData);
        socket.setTimeout(0);
        if ("digest" in decoded) {
          closeSoon(socket).end(this.#options.proof?.answer(socket, decoded) ?? Buffer.of());
          return;
        }
        const rest = head.subarray(decoded.bytes);
        const logins = this.#transport.afterGreeting;
        if (logins === undefined) this.#welcome(decoded.greeting, socket, rest);
        else logins.check(socket, rest, () => this.#welcome(decoded.greeting, socket, Buffer.of()));
      } catch (error) {
        this.#refuse(socket, error);
      }
    };
    socket.on("data", onData);
    socket.resume();
  }

  #welcome(greeting: ElectionGreeting, socket: Socket, rest: Buffer): void {
    const { sid, proof } = this.#options;
    const { sid: from } = greeting;
    if (!this.#transport.confirm(socket, from)) return;
    const isProven =
      proof === undefined || proof.isOpen || this.#transport.isAuthenticated?.(socket) === true;
    const anomaly = this.#anomalyOf(from);
    if (anomaly !== undefined) {
      const member = { ip: peerAddress(socket), server: from, port: "election" };
      this.#options.anomalies.note(anomaly, { sid: from, remote: member.ip }, member);
    }
    if (anomaly !== undefined && !(anomaly === "joiner" && this.#noteJoiner(greeting, isProven))) {
      socket.destroy();
      return;
    }
    const admit = (connection: Connection, bytes: Buffer): void => {
      this.#transport.admitted?.(socket, from);
      this.#connect(from, connection, bytes);
    };
    if (from < sid) {
      // The peer has no connection (any more), and the server with the higher id dials. That needs
      // no proof, because a member is dialled at its configured address.
      if (isProven) this.#transport.admitted?.(socket, from);
      socket.destroy();
      this.#redial(from);
    } else if (isProven || !proof.appliesTo(from)) {
      admit({ socket, isProven }, rest);
    } else {
      holdVotes(socket, rest, {
        sid: from,
        proof,
        confirmed: (bytes) =>
          admit({ socket, isProven: true, provenAt: proof.addressOf(from) }, bytes),
        refused: (vote) => this.#answerOnce(socket, from, vote),
        invalid: (error) => this.#refuse(socket, error),
      });
    }
  }

  /** A member whose address has moved learns of it from the answer, which any joiner would get. */
  #answerOnce(socket: Socket, from: bigint, vote: Notification): void {
    if (!this.#options.takesJoiners) {
      socket.destroy();
      return;
    }
    this.#askers.set(socket, from);
    closeSoon(socket).once("close", () => this.#askers.delete(socket));
    this.#options.receivedUnproven(from, vote);
  }

  #redial(peer: bigint): void {
    this.#connections.get(peer)?.socket.destroy();
    this.#connections.delete(peer);
    this.#dial(peer);
  }

  /** A joiner's connection does not become that of the member which gets its id. */
  #redialIfMember(peer: bigint): void {
    if (this.#options.peers.has(peer)) this.#redial(peer);
  }

  #anomalyOf(from: bigint): "duplicate" | "stranger" | "joiner" | undefined {
    const { sid, peers, takesJoiners } = this.#options;
    if (from === sid) return "duplicate";
    if (peers.has(from)) return undefined;
    return takesJoiners && from >= 0n ? "joiner" : "stranger";
  }

  /**
   * Remembers the endpoint that a joiner announces, and drops the oldest joiner if there are too
   * many. Returns false if the greeting has no valid endpoint.
   */
  #noteJoiner({ sid, address }: ElectionGreeting, isProven: boolean): boolean {
    const endpoint = parseEndpoint(address);
    if (endpoint === undefined) return false;
    this.#joiners.delete(sid);
    this.#joiners.set(sid, { ...endpoint, isProven });
    for (const oldest of this.#joiners.keys()) {
      if (this.#joiners.size <= JOINERS_MAX) break;
      this.#joiners.delete(oldest);
      this.#newest.delete(oldest);
      this.#connections.get(oldest)?.socket.destroy();
    }
    return true;
  }

  #connect(peer: bigint, connection: Connection, rest: Buffer): void {
    const { logger, received, receivedUnproven, needsVote } = this.#options;
    const { socket, isProven, token } = connection;
    this.#connections.get(peer)?.socket.destroy();
    this.#connections.set(peer, connection);
    this.#unanswered.delete(peer);
    logger.debug("Election connection is up", { peer });
    const decoder = new FrameDecoder(NOTIFICATION_BYTES_MAX);
    const handle = (buffer: Buffer, offset: number, end: number): void => {
      const notification = decodeNotification(buffer.subarray(offset, end));
      // A displaced machine has taken the connection of the member, which has not answered.
      if (notification.leader !== DISPLACED_VOTE) this.#unanswered.delete(peer);
      (isProven ? received : receivedUnproven)(peer, notification);
      if (!isProven && !socket.destroyed) this.#redialIfMember(peer);
    };
    const push = (chunk: Buffer): void => {
      try {
        decoder.push(chunk, handle);
      } catch (error) {
        this.#refuse(socket, error);
      }
    };
    socket.on("data", push);
    socket.on("close", () => {
      if (this.#connections.get(peer) !== connection) return;
      this.#connections.delete(peer);
      this.#unanswered.delete(peer);
    });
    if (rest.length > 0) push(rest);
    const newest = this.#newest.get(peer);
    // A vote from an earlier epoch denies the data since, and could make an empty disk a voter.
    if (newest?.epoch === this.#options.currentEpoch()) socket.write(frameOf(newest.vote, token));
    else if (token !== undefined) needsVote?.(peer);
  }

  #refuse(socket: Socket, error: unknown): void {
    if (!(error instanceof WireError)) throw error;
    this.#options.logger.warn("Closing election connection: invalid data", {
      remote: peerAddress(socket),
      reason: error.message,
    });
    socket.destroy();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", (error) => {
      this.#options.logger.debug("Election connection failed", { reason: error.message });
    });
    socket.on("close", () => this.#sockets.delete(socket));
  }
}

function frameOf(vote: Notification, token?: string): Buffer {
  const message = encodeNotification({ ...vote, token });
  const frame = Buffer.allocUnsafe(4 + message.length);
  frame.writeInt32BE(message.length, 0);
  message.copy(frame, 4);
  return frame;
}

function closeSoon(socket: Socket): Socket {
  const timer = setTimeout(() => socket.destroy(), ANSWER_MS_MAX);
  return socket.once("close", () => clearTimeout(timer));
}

/**
 * Returns the first of the addresses in a greeting, which are `host:port` with `|` between them.
 */
function parseEndpoint(address: string): Endpoint | undefined {
  const [, ipv6, name, port] = /^(?:\[([^\]]+)\]|([^:|]+)):(\d{1,5})(?:\||$)/u.exec(address) ?? [];
  const host = ipv6 ?? name;
  if (host === undefined || Number(port) > 65535) return undefined;
  return { host, port: Number(port) };
}
