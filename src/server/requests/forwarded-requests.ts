/**
 * On a leader: makes the requests that learners forward wait for their accounts' shares, like those
 * of its own clients (decision 0042).
 *
 * Each link is one flow, and keeps its order. Learners match syncs to answers by position, and
 * ZooKeeper does the same with writes. So to a learner, the wait is a delay in the network, and
 * requests that are dropped with their link were lost in it.
 */
import { Fifo } from "../../base/index.ts";
import { OpCode, PacketType, WireError, forwardedRequests } from "../../wire/index.ts";
import type { ForwardedRequest, Id, QuorumPacket, TxnHeader } from "../../wire/index.ts";
import type { LinkId } from "../../zab/index.ts";
import { Flow, REQUEST_EXTRA_BYTES } from "../accounts/index.ts";
import type { Accounts, Scheduler, Share } from "../accounts/index.ts";

/** Above this, a link's oldest requests wait no longer. It cannot pause: ACKs arrive on it too. */
const WAITING_BYTES_MAX = 32 * 1024 * 1024;

const noIds: readonly Id[] = [];

export interface ForwardedRequestsOptions {
  readonly scheduler: Scheduler;
  readonly accounts: Pick<Accounts, "shareOf">;
  /** Whether a link's requests are still taken. Once false, it stays so. */
  isOpen(link: LinkId): boolean;
  /** Whether nothing may wait, because a leadership transfer needs all requests answered. */
  isUrgent(): boolean;
  /** Returns the zxid of the request's transaction, if one is proposed. @throws WireError */
  take(link: LinkId, request: ForwardedRequest, authInfo: readonly Id[]): bigint | undefined;
  /** @throws WireError */
  revalidate(link: LinkId, data: Buffer): void;
  refused(link: LinkId, error: WireError): void;
}

interface LinkQueue {
  readonly link: LinkId;
  readonly flow: Flow;
  readonly packets: Fifo<QuorumPacket>;
  bytes: number;
  /** The requests of the oldest packet, once it is decoded, and how many of them are taken. */
  requests: readonly ForwardedRequest[] | undefined;
  takenCount: number;
}

export class ForwardedRequests {
  readonly #options: ForwardedRequestsOptions;
  readonly #queues = new Map<LinkId, LinkQueue>();
  /** The transactions in flight, oldest first, in three columns. */
  readonly #zxids = new Fifo<bigint>();
  readonly #shares = new Fifo<Share>();
  readonly #sizes = new Fifo<number>();

  constructor(options: ForwardedRequestsOptions) {
    this.#options = options;
  }

  /** Takes a learner's requests or revalidation. `Scheduler.stop` must follow the last packet. */
  receive(link: LinkId, packet: QuorumPacket): void {
    const queue = this.#queues.get(link) ?? this.#open(link);
    queue.packets.push(packet);
    queue.bytes += sizeOf(packet);
    this.#advance(queue);
  }

  /** Call at each turn. */
  tick(): void {
    if (this.#queues.size === 0 || !this.#options.isUrgent()) return;
    for (const queue of this.#queues.values()) this.#resume(queue);
  }

  /** Charges a transaction that is about to be applied, and that no client here waits for. */
  applying(header: TxnHeader): void {
    const { scheduler } = this.#options;
    // A client here may have taken an earlier one for its own, after its session moved.
    while ((this.#zxids.peek() ?? header.zxid) < header.zxid) this.#landOldest();
    const share = this.#shares.peek();
    if (share === undefined || this.#zxids.peek() !== header.zxid) {
      scheduler.stop();
      return;
    }
    scheduler.beginLanding(share, null);
    this.#landOldest();
  }

  /** Drops what waits on a link. */
  forget(link: LinkId): void {
    const queue = this.#queues.get(link);
    queue?.flow.cancel();
    queue?.packets.clear();
    this.#queues.delete(link);
  }

  /** Drops everything, at the end of the role. */
  reset(): void {
    for (const link of this.#queues.keys()) this.forget(link);
    while (this.#zxids.length > 0) this.#landOldest();
  }

  #landOldest(): void {
    this.#zxids.shift();
    const share = this.#shares.shift();
    const bytes = this.#sizes.shift() ?? 0;
    if (share !== undefined) this.#options.scheduler.land(share, bytes);
  }

  #open(link: LinkId): LinkQueue {
    const flow = new Flow(this.#options.scheduler.common, () => this.#resume(queue), true);
    const packets = new Fifo<QuorumPacket>();
    const queue: LinkQueue = { link, flow, packets, bytes: 0, requests: undefined, takenCount: 0 };
    this.#queues.set(link, queue);
    return queue;
  }

  /** A learner that has rejoined submits its requests again, so those of its old link must go. */
  #resume(queue: LinkQueue): void {
    if (this.#options.isOpen(queue.link)) this.#advance(queue);
    else this.forget(queue.link);
  }

  #advance(queue: LinkQueue): void {
    const { link, packets } = queue;
    try {
      for (let packet = packets.peek(); packet !== undefined; packet = packets.peek()) {
        if (!this.#takePacket(queue, packet)) return;
        packets.shift();
        queue.bytes -= sizeOf(packet);
        queue.requests = undefined;
        queue.takenCount = 0;
      }
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.forget(link);
      this.#options.refused(link, error);
    }
  }

  /** Returns false if some of the packet has to wait. */
  #takePacket(queue: LinkQueue, packet: QuorumPacket): boolean {
    const { scheduler, accounts } = this.#options;
    const { link, flow } = queue;
    if (packet.data === null) return true;
    if (packet.type === PacketType.revalidate) {
      flow.moveTo(scheduler.common);
      if (!this.#admit(queue, OpCode.createSession, packet.data.length)) return false;
      this.#options.revalidate(link, packet.data);
      return true;
    }
    const authInfo = packet.authInfo ?? noIds;
    if (queue.requests === undefined) {
      queue.requests = forwardedRequests(packet);
      const sessionId = queue.requests[0]?.sessionId ?? 0n;
      flow.moveTo(authInfo.length > 0 ? accounts.shareOf(sessionId, authInfo) : scheduler.common);
    }
    for (const { requests } = queue; queue.takenCount < requests.length; queue.takenCount++) {
      const request = requests[queue.takenCount]!;
      if (!this.#admit(queue, request.type, request.body.length)) return false;
      const zxid = this.#options.take(link, request, authInfo);
      if (zxid !== undefined) this.#launch(zxid, flow.share, request.body.length);
    }
    return true;
  }

  #admit({ flow, bytes: waitingBytes }: LinkQueue, type: number, bytes: number): boolean {
    const { scheduler } = this.#options;
    if (waitingBytes > WAITING_BYTES_MAX || this.#options.isUrgent()) {
      flow.cancel();
      return true;
    }
    const needsRoom = type !== OpCode.sync && flow.share !== scheduler.common;
    return scheduler.admit(flow, type, bytes, needsRoom);
  }

  #launch(zxid: bigint, share: Share, bytes: number): void {
    this.#zxids.push(zxid);
    this.#shares.push(share);
    this.#sizes.push(bytes + REQUEST_EXTRA_BYTES);
    this.#options.scheduler.launch(share, bytes + REQUEST_EXTRA_BYTES);
  }
}

function sizeOf({ data, authInfo }: QuorumPacket): number {
  let bytes = REQUEST_EXTRA_BYTES + (data?.length ?? 0);
  for (const { scheme, id } of authInfo ?? noIds) bytes += scheme.length + id.length;
  return bytes;
}
