/**
 * The protocol by which an archiver follows an ensemble: that of an observer without a disk and a
 * tree (ZooKeeper 3.9 `Learner`). It counts for no quorum. The caller moves the packets.
 *
 * A new leader sends its history before a quorum has it. So nothing is reported until the leader is
 * known to be established: by UPTODATE, or because it has committed a transaction in its own epoch.
 */
import { Fifo } from "../../base/index.ts";
import {
  JuteWriter,
  PacketType,
  WireError,
  ZAB_PROTOCOL_VERSION,
  decodeLeaderInfo,
  formatHex,
  makeZxid,
  payloadZxid,
  writeLearnerInfo,
  zxidCounter,
  zxidEpoch,
  type QuorumPacket,
} from "../../wire/index.ts";

/** How the leader brings the archive up to date. */
export type TailStart =
  /** It sends what follows the archive's last transaction. */
  | "continues"
  /** It sends a snapshot, because its log does not reach back that far. */
  | "snapshot"
  /** Its history ends before the archive's does. */
  | "behind";

/** Receives what the leader sends. */
export interface TailHandlers {
  send(packet: Pick<QuorumPacket, "type" | "zxid" | "data">): void;
  /** The leader was found; `follow` must be called next. */
  found(leader: { ensembleId: string | null; historyId: string | null; epoch: number }): void;
  started(start: TailStart, zxid: bigint): void;
  /** The first transaction that the leader sends, at once. It may never be committed. */
  offered(payload: Buffer): void;
  /** A committed transaction, in the order of history. */
  committed(zxid: bigint, payload: Buffer): void;
  /** A PING: everything up to here was reported. */
  reached(zxid: bigint): void;
}

/** Keeps leaders from counting the archiver towards a quorum. */
const NO_EPOCH = -1;
/** Limit of an unconfirmed catch-up. The rest is dropped, and the next connection fetches it. */
const EARLY_BYTES_MAX = 48 * 1024 * 1024;

export class Tail {
  readonly #handlers: TailHandlers;
  #epoch = 0;
  #newestZxid = 0n;
  #isUpToDate = false;
  #isEstablished = false;
  #hasOffered = false;
  /** Proposals that are not committed yet. */
  readonly #proposals = new Fifo<Buffer>();
  /** Transactions from before UPTODATE. */
  #early: Buffer[] = [];
  /** Room left in `#early`. A snapshot is useless without all transactions that follow it. */
  #roomBytes = Infinity;

  constructor(handlers: TailHandlers) {
    this.#handlers = handlers;
  }

  /**
   * Introduces the archiver under the id `sid`, which no member has.
   *
   * @param frameBytesMax longest request that it accepts; a leader accepts none that a learner
   *     cannot read.
   */
  introduce(sid: bigint, frameBytesMax: number): void {
    const writer = new JuteWriter(64);
    const versions = { protocolVersion: ZAB_PROTOCOL_VERSION, configVersion: 0n };
    writeLearnerInfo(writer, { sid, ...versions, frameBytesMax, wantsLog: true });
    this.#handlers.send({ type: PacketType.observerInfo, zxid: 0n, data: writer.takeCopy() });
  }

  /** Asks for the transactions after `lastZxid`, or for a snapshot if it is null. */
  follow(lastZxid: bigint | null): void {
    this.#newestZxid = lastZxid ?? 0n;
    const data = Buffer.alloc(4);
    data.writeInt32BE(NO_EPOCH);
    // Leaders answer the start of an epoch that they do not know with a snapshot.
    const zxid = lastZxid ?? makeZxid(this.#epoch + 1, 0);
    this.#handlers.send({ type: PacketType.ackEpoch, zxid, data });
  }

  /** @throws WireError for a refusal, and when no leader would send the packet. */
  receive({ type, zxid, data }: QuorumPacket): void {
    switch (type) {
      case PacketType.leaderInfo:
        this.#receiveLeaderInfo(zxid, data);
        break;
      case PacketType.diff:
        this.#isEstablished = zxidEpoch(zxid) === this.#epoch && zxidCounter(zxid) > 0;
        this.#roomBytes = EARLY_BYTES_MAX;
        this.#handlers.started("continues", zxid);
        break;
      case PacketType.snap:
        this.#newestZxid = zxid;
        this.#handlers.started("snapshot", zxid);
        break;
      case PacketType.trunc:
        this.#handlers.started("behind", zxid);
        break;
      case PacketType.proposal:
        this.#proposals.push(copyOf(data, type));
        break;
      case PacketType.commit:
      case PacketType.commitAndActivate:
        this.#commit(zxid);
        break;
      case PacketType.inform:
        this.#take(copyOf(data, type));
        break;
      case PacketType.informAndActivate:
        // The id of the next leader comes first.
        this.#take(copyOf(data, type).subarray(8));
        break;
      case PacketType.newLeader:
        this.#handlers.send({ type: PacketType.ack, zxid, data: null });
        break;
      case PacketType.upToDate:
        this.#receiveUpToDate();
        break;
      case PacketType.ping:
        // ZooKeeper's leaders expect a body, and it may be empty.
        this.#handlers.send({ type, zxid: this.#newestZxid, data: Buffer.alloc(0) });
        if (this.#isUpToDate) this.#handlers.reached(this.#newestZxid);
        break;
      case PacketType.refusal:
        throw new WireError("bad-value", data?.toString("utf8") ?? "no reason given");
      default:
        throw new WireError("bad-value", `Cannot follow the ensemble: packet of type ${type}`);
    }
  }

  #receiveLeaderInfo(zxid: bigint, data: Buffer | null): void {
    const { ensembleId = null, historyId = null } = decodeLeaderInfo(data);
    this.#epoch = zxidEpoch(zxid);
    this.#handlers.found({ ensembleId, historyId, epoch: this.#epoch });
  }

  #commit(zxid: bigint): void {
    const payload = this.#proposals.shift();
    if (payload !== undefined && payloadZxid(payload) === zxid) this.#take(payload);
    else throw new WireError("bad-value", `Cannot follow the ensemble: commit ${formatHex(zxid)}`);
  }

  #take(payload: Buffer): void {
    const zxid = payloadZxid(payload);
    // ZooKeeper sends some of the transactions in a snapshot a second time.
    if (zxid <= this.#newestZxid) return;
    this.#newestZxid = zxid;
    if (!this.#hasOffered) this.#handlers.offered(payload);
    this.#hasOffered = true;
    this.#isEstablished ||= zxidEpoch(zxid) === this.#epoch && this.#early.length === 0;
    if (this.#isUpToDate || this.#isEstablished) this.#handlers.committed(zxid, payload);
    else if (this.#roomBytes > 0) {
      this.#early.push(payload);
      this.#roomBytes -= payload.length;
    }
  }

  #receiveUpToDate(): void {
    this.#isUpToDate = true;
    this.#handlers.send({ type: PacketType.ack, zxid: makeZxid(this.#epoch, 0), data: null });
    const early = this.#early;
    this.#early = [];
    for (const payload of early) this.#handlers.committed(payloadZxid(payload), payload);
    if (this.#roomBytes <= 0) throw new WireError("bad-value", "The catch-up continues in batches");
  }
}

/** Copies a transaction, because packets are views of what the socket received. */
function copyOf(data: Buffer | null, type: number): Buffer {
  if (data !== null) return Buffer.from(data);
  throw new WireError("bad-value", `Cannot follow the ensemble: packet of type ${type} is empty`);
}
