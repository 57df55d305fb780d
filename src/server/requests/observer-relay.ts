/**
 * Serves the clients of observers that learn from this follower (ZooKeeper 3.9 `ObserverMaster`).
 * It forwards their requests and revalidations to the leader, and the answers back. To the leader,
 * all their sessions are sessions of this server. So only this server knows which observer serves
 * which session.
 */
import { Fifo } from "../../base/index.ts";
import {
  JuteReader,
  JuteWriter,
  OpCode,
  PacketType,
  forwardedRequests,
  type ForwardedRequest,
  type Id,
  type QuorumPacket,
} from "../../wire/index.ts";
import type { Learner, LinkId } from "../../zab/index.ts";
import type { Replica } from "../replica/replica.ts";
import { HERE, type SessionService } from "../sessions/session-service.ts";

export interface ObserverRelayOptions {
  readonly replica: Replica;
  readonly sessions: SessionService;
  /** Sends an observer's packet to the leader unchanged. */
  readonly toLeader: (packet: QuorumPacket) => void;
  /** Passes a parked packet to `receive`, and closes its link if it is malformed. */
  readonly replay: (link: LinkId, packet: QuorumPacket) => void;
  readonly forward: (request: ForwardedRequest, authInfo: readonly Id[]) => void;
}

/** A session that waits for the leader's consent, and the server that wants to resume it. */
interface Revalidation {
  readonly sessionId: bigint;
  /** An observer's link, or `here`. */
  readonly owner: LinkId;
}

export class ObserverRelay {
  readonly #options: ObserverRelayOptions;
  /** The observers' links, by the sessions that they serve. */
  readonly #owners = new Map<bigint, LinkId>();
  /** The newest revalidation of each session through this server. Only its owner may write. */
  readonly #fenced = new Map<bigint, Revalidation>();
  /** Revalidations that the leader has not answered yet; it answers them in this order. */
  readonly #revalidations = new Fifo<Revalidation>();
  /** Packets that arrived while nothing may go to the leader; undefined when packets may. */
  #parked: { readonly link: LinkId; readonly packet: QuorumPacket }[] | undefined;

  constructor(options: ObserverRelayOptions) {
    this.#options = options;
  }

  /** Clears everything, because this server no longer follows, or follows another leader. */
  reset(): void {
    this.#owners.clear();
    this.#fenced.clear();
    this.#revalidations.clear();
    this.#parked = undefined;
  }

  /**
   * Sends no packets of observers to the leader until `release`. Their links are not read
   * meanwhile.
   */
  hold(): void {
    this.#parked ??= [];
    for (const link of this.#links()) this.#options.replica.links.hold(link, "hand-over");
  }

  release(): void {
    const parked = this.#parked ?? [];
    this.#parked = undefined;
    for (const link of this.#links()) this.#options.replica.links.release(link, "hand-over");
    for (const { link, packet } of parked) this.#options.replay(link, packet);
  }

  /**
   * Handles a request or revalidation from an observer.
   * @throws WireError when it cannot be read.
   */
  receive(link: LinkId, packet: QuorumPacket): void {
    const observer = this.#options.replica.peer.observerMaster?.learnerOf(link);
    if (observer === undefined || packet.data === null) return;
    if (this.#parked !== undefined) this.#parked.push({ link, packet });
    else if (packet.type === PacketType.revalidate) this.#receiveRevalidation(link, packet);
    else {
      const authInfo = packet.authInfo ?? [];
      for (const request of forwardedRequests(packet)) {
        this.#receiveRequest(observer, request, authInfo);
      }
    }
  }

  /** Notes that the leader was asked whether `owner`, a link or `here`, may resume a session. */
  asked(sessionId: bigint, owner: LinkId): void {
    const revalidation = { sessionId, owner };
    this.#revalidations.push(revalidation);
    // The leader will accept this server's writes again, also those of an earlier connection, which
    // would come after what the client has written elsewhere since.
    this.#fenced.set(sessionId, revalidation);
    if (this.#owners.get(sessionId) !== owner) this.movedAway(sessionId);
    this.#owners.delete(sessionId);
    this.#options.sessions.movedAway(sessionId);
  }

  /** Passes the leader's answer to a revalidation on to an observer, or to this server. */
  answered(packet: QuorumPacket, data: Buffer): void {
    const { sessions, replica } = this.#options;
    const reader = new JuteReader(data);
    const sessionId = reader.readLong();
    const first = this.#revalidations.shift();
    const asked = first?.sessionId === sessionId ? first : undefined;
    if (asked !== undefined && reader.readBool()) this.#move(sessionId, asked.owner);
    else if (asked !== undefined) this.ended(sessionId);
    // The writes of this connection would reach the leader behind the newer revalidation.
    const isOvertaken = (this.#fenced.get(sessionId) ?? asked) !== asked;
    if (asked === undefined || asked.owner === HERE)
      sessions.revalidated(data, packet.zxid, isOvertaken);
    else replica.links.send([asked.owner], packet);
    if (isOvertaken) this.movedAway(sessionId);
  }

  /**
   * Handles a session that moved to another server; returns false when no observer here served it.
   */
  movedAway(sessionId: bigint): boolean {
    const link = this.#owners.get(sessionId);
    if (link === undefined) return false;
    this.#owners.delete(sessionId);
    this.#notifyMoved(link, sessionId);
    return true;
  }

  /** Forgets a session that has ended. */
  ended(sessionId: bigint): void {
    this.#owners.delete(sessionId);
    this.#fenced.delete(sessionId);
  }

  #receiveRevalidation(link: LinkId, packet: QuorumPacket): void {
    this.asked(new JuteReader(packet.data ?? Buffer.alloc(0)).readLong(), link);
    this.#options.toLeader(packet);
  }

  #receiveRequest(observer: Learner, request: ForwardedRequest, authInfo: readonly Id[]): void {
    const { link, supports } = observer;
    const { replica, forward } = this.#options;
    const { sessionId, cxid, type } = request;
    // A server may end any session, as `end_session` does. Such a request has no number.
    const isServersOwn = type === OpCode.closeSession && cxid === 0;
    if (type === OpCode.sync) replica.peer.syncSent({ link });
    else if (type === OpCode.createSession) this.#owners.set(sessionId, link);
    else if (supports.knowsHandOver && !isServersOwn && !this.#isOwner(link, sessionId)) {
      // The session has moved, but the leader cannot see that and would carry out the request.
      // ZooKeeper's observers are exempt, because they would wait for the answer permanently.
      this.#notifyMoved(link, sessionId);
      return;
    }
    forward(request, authInfo);
  }

  /** Whether no other owner of the session is known here. */
  #isOwner(link: LinkId, sessionId: bigint): boolean {
    const owner = this.#owners.get(sessionId);
    if (owner !== undefined || this.#fenced.has(sessionId)) return owner === link;
    return this.#options.sessions.connectionOf(sessionId) === undefined;
  }

  #move(sessionId: bigint, owner: LinkId): void {
    const before = this.#owners.get(sessionId);
    if (owner === HERE) this.#owners.delete(sessionId);
    else this.#owners.set(sessionId, owner);
    if (before === undefined && owner !== HERE) this.#options.sessions.movedAway(sessionId);
    else if (before !== undefined && before !== owner) this.#notifyMoved(before, sessionId);
  }

  #notifyMoved(link: LinkId, sessionId: bigint): void {
    const { replica } = this.#options;
    if (replica.peer.observerMaster?.learnerOf(link)?.supports.knowsHandOver !== true) return;
    const data = new JuteWriter(8);
    data.writeLong(sessionId);
    const type = PacketType.sessionMoved;
    replica.links.send([link], { type, zxid: -1n, data: data.take(), authInfo: null });
  }

  #links(): Iterable<LinkId> {
    return this.#options.replica.peer.observerMaster?.links() ?? [];
  }
}
