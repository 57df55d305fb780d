/**
 * Finds the tree that a quorum has (decision 0028). Twice a tick, and whenever a learner goes
 * into service, the leader sends COMPARE between its commits. Each follower answers with the digest
 * of its tree at that transaction. When a quorum has one digest, the leader sends it to all as
 * AGREED. The core has no tree: its driver tells the digests, and acts on the result.
 *
 * Invariants:
 * 1. Only voters that are in service count, so a quorum is left without those that differ.
 * 2. Nothing is compared while a member that cannot take part may be in the ensemble.
 */
import { JuteReader, JuteWriter, PacketType, type QuorumPacket } from "../wire/index.ts";
import type { Learner, LearnerTable } from "./leading/learner-table.ts";
import type { PeerContext } from "./peer-context.ts";
import type { LinkId } from "./ready.ts";

/** How many comparisons may wait for their answers. A slower follower misses its turn. */
export const COMPARISONS_MAX = 64;

/** A token in `Ready.syncs` that asks for the digest of the tree at that place. */
export class DigestRequest {
  readonly zxid: bigint;
  /** To be called only if the peer still serves. */
  readonly answer: (digest: bigint) => void;

  constructor(zxid: bigint, answer: (digest: bigint) => void) {
    this.zxid = zxid;
    this.answer = answer;
  }
}

/** The leader's side. */
export class TreeComparison {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** The digests at each zxid that is not decided, by learner; null stands for the leader. */
  readonly #open = new Map<bigint, Map<Learner | null, bigint>>();
  /** Servers that last joined without support for comparisons. */
  readonly #unable = new Set<bigint>();
  #dueAtMs = 0;

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
  }

  /** Makes a comparison due at once, because a learner goes into service. */
  joined({ sid, supports }: Learner): void {
    if (supports.comparesTrees) this.#unable.delete(sid);
    else if (this.#context.configs.isMember(sid)) this.#unable.add(sid);
    this.#dueAtMs = 0;
  }

  tick(): void {
    const { nowMs, timing, history, outbox, configs, comparesTrees } = this.#context;
    if (!comparesTrees || nowMs < this.#dueAtMs) return;
    this.#dueAtMs = nowMs + timing.tickMs / 2;
    const links = comparingLinks(this.#learners.all());
    if (links.length === 0 || [...this.#unable].some((sid) => configs.isMember(sid))) return;
    const zxid = history.last;
    this.#open.set(zxid, new Map());
    const [oldest = zxid] = this.#open.keys();
    if (this.#open.size > COMPARISONS_MAX) this.#open.delete(oldest);
    outbox.broadcast(links, PacketType.compare, zxid);
    askDriver(this.#context, (digest) => this.#count(null, zxid, digest));
  }

  /** Handles DIGEST. @throws WireError */
  receive(learner: Learner, packet: QuorumPacket): void {
    this.#count(learner, packet.zxid, readDigest(packet));
  }

  #count(sender: Learner | null, zxid: bigint, digest: bigint): void {
    const { voters, outbox } = this.#context;
    const digests = this.#open.get(zxid)?.set(sender, digest);
    if (digests === undefined) return;
    let mask = 0;
    for (const [server, its] of digests) if (its === digest) mask |= this.#bitOf(server);
    if (!voters.isQuorum(mask, "liveness")) return;
    this.#open.delete(zxid);
    const links = comparingLinks(this.#learners.all());
    outbox.broadcast(links, PacketType.agreed, zxid, encodeDigest(digest));
    outbox.pending.events.push({ kind: "tree-agreed", zxid, digest });
  }

  #bitOf(learner: Learner | null): number {
    const { voters, sid } = this.#context;
    if (learner === null) return voters.bit(sid);
    const isHere = this.#learners.get(learner.link) === learner && learner.stage === "synced";
    return isHere && learner.isFollower ? voters.bit(learner.sid) : 0;
  }
}

export function isComparisonPacket({ type }: QuorumPacket): boolean {
  return type === PacketType.compare || type === PacketType.agreed;
}

/**
 * Handles COMPARE or AGREED on a learner in service, and passes it on to its own observers.
 * @throws WireError
 */
export function receiveComparison(
  context: PeerContext,
  link: LinkId,
  packet: QuorumPacket,
  observers: Iterable<Learner> = [],
): void {
  const { outbox, history } = context;
  const { type, zxid, data } = packet;
  if (type === PacketType.agreed) {
    outbox.pending.events.push({ kind: "tree-agreed", zxid, digest: readDigest(packet) });
  } else if (zxid === history.last) {
    askDriver(context, (digest) =>
      outbox.send(link, PacketType.digest, zxid, encodeDigest(digest)),
    );
  }
  outbox.broadcast(comparingLinks(observers), type, zxid, data && Buffer.from(data));
}

function askDriver({ outbox, history }: PeerContext, answer: (digest: bigint) => void): void {
  const { syncs, deliver } = outbox.pending;
  syncs.push({ after: deliver.length, token: new DigestRequest(history.last, answer) });
}

function comparingLinks(learners: Iterable<Learner>): LinkId[] {
  const able = [...learners].filter((one) => one.stage === "synced" && one.supports.comparesTrees);
  return able.map(({ link }) => link);
}

function encodeDigest(digest: bigint): Buffer {
  const writer = new JuteWriter(8);
  writer.writeLong(BigInt.asIntN(64, digest));
  return writer.takeCopy();
}

function readDigest({ data }: QuorumPacket): bigint {
  return BigInt.asUintN(64, new JuteReader(data ?? Buffer.alloc(0)).readLong());
}
