/**
 * A peer that does nothing by itself. Tests give it packets, votes, time and finished disk work one
 * by one. They read the actions that it requests as short lines ("ACK 0x100000001 on 1"). In
 * particular, nothing is durable before `persist`. Its links spell runs out, as for ZooKeeper.
 */
import { nullLogger } from "../../src/base/index.ts";
import {
  JuteWriter,
  LinkDialect,
  PacketType,
  PeerState,
  RunWriter,
  WireError,
  formatHex,
  plainVolume,
  OpCode,
  formatQuorumConfig,
  makeZxid,
  parseQuorumConfig,
  payloadZxid,
  payloadsOf,
  writeLearnerInfo,
  writeTxn,
} from "../../src/wire/index.ts";
import type {
  LinkPacket,
  Run,
  ServerExtensions,
  Standing,
  VolumeRecord,
} from "../../src/wire/index.ts";
import { DigestRequest, Peer, defaultTiming, membershipOf } from "../../src/zab/index.ts";
import type { DiskOp, LinkId, PeerOptions, Ready, Send } from "../../src/zab/index.ts";

const packetNames = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]),
);
const stateNames = ["LOOKING", "FOLLOWING", "LEADING", "OBSERVING"];

export interface ScriptedOptions {
  readonly sid?: number;
  readonly voters?: number[];
  readonly observers?: number[];
  /** The zxids of the log, oldest first. The peer starts with all of them in memory. */
  readonly log?: readonly bigint[];
  /** The zxid of a snapshot below the log. */
  readonly snapshot?: bigint;
  readonly acceptedEpoch?: number;
  readonly currentEpoch?: number;
  readonly counterMax?: number;
  readonly epochWaitMs?: number;
  readonly timing?: Partial<PeerOptions["timing"]>;
  readonly configVersion?: bigint;
  readonly learnerLimits?: PeerOptions["learnerLimits"];
  readonly takesJoiners?: boolean;
  readonly volume?: Partial<VolumeRecord>;
  readonly incarnation?: string;
  readonly comparesTrees?: boolean;
  readonly beginsByItself?: boolean;
  readonly newEnsembleId?: string;
  readonly epochFloor?: () => number;
  readonly newHistoryId?: string;
  readonly hasSessions?: boolean;
  readonly newSessionSecret?: Buffer;
  readonly sessionKey?: PeerOptions["disk"]["sessionKey"];
  /** Whether learners can connect. @default true */
  readonly isReachable?: boolean;
  /** Whether followers serve observers. */
  readonly hasMasters?: boolean;
  readonly reconnectDelayMs?: number;
  readonly electionDelayMs?: number;
  /** Returns the random numbers that the peer uses. @default 0 */
  readonly chance?: () => number;
  /**
   * The text of the configuration in force. It replaces `voters` and `observers`, and can change.
   */
  readonly config?: string;
  /** The text of a configuration that is in the log, but perhaps not committed. */
  readonly lastSeen?: string;
  readonly unprovenText?: string;
  readonly writeZxid?: bigint;
  readonly logger?: PeerOptions["logger"];
}

export interface ScriptedVote {
  readonly leader: number;
  readonly zxid?: bigint;
  readonly epoch?: number;
  readonly round?: number;
  readonly state?: PeerState;
  readonly config?: string;
  readonly proposedConfig?: string;
  readonly ensembleId?: string;
  readonly standing?: Standing;
  readonly hasSessionKeys?: boolean;
}

/** Returns the zxid of the n-th transaction of an epoch. */
export function z(epoch: number, counter: number): bigint {
  return makeZxid(epoch, counter);
}

/** Returns a transaction with the least payload that the core expects: a header with the zxid. */
export function entryOf(zxid: bigint): { zxid: bigint; payload: Buffer } {
  const payload = Buffer.alloc(32);
  payload.writeBigInt64BE(zxid, 12);
  return { zxid, payload };
}

/** Returns the same transaction as a leader takes it. */
export function txnOf(zxid: bigint): (out: JuteWriter) => void {
  return (out) => out.writeRaw(entryOf(zxid).payload);
}

/** Returns a run of such transactions. */
export function runAt(first: bigint, last = first): Run {
  const writer = new RunWriter();
  for (let zxid = first; zxid <= last; zxid++) writer.add(txnOf(zxid));
  return writer.take(last);
}

/** Returns the zxids that the bytes of a run have. */
export function zxidsOf(run: Run): bigint[] {
  return payloadsOf(run).map(payloadZxid);
}

const dialect = new LinkDialect(false);

export class ScriptedPeer {
  readonly peer: Peer;
  nowMs = 1000;
  #disk: DiskOp[] = [];
  #ready: Ready;

  constructor(options: ScriptedOptions = {}) {
    this.peer = new Peer(peerOptions(options));
    if (options.takesJoiners ?? options.config !== undefined) this.peer.mayLearn = () => true;
    this.peer.isReachable = options.isReachable ?? true;
    this.peer.tick(this.nowMs);
    this.#ready = this.#take();
  }

  /** Lets time pass in steps of 10 ms. */
  wait(ms: number): this {
    const ready = this.#collect(() => {
      for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
        this.nowMs = Math.min(endMs, this.nowMs + 10);
        this.peer.tick(this.nowMs);
      }
    });
    this.#ready = ready;
    return this;
  }

  vote(from: number, vote: ScriptedVote): this {
    const { leader, zxid = 0n, epoch = 0, round = 1, state = PeerState.looking } = vote;
    const { config = null, proposedConfig, ensembleId, standing } = vote;
    return this.#step(() =>
      this.peer.receiveNotification(BigInt(from), {
        state,
        leader: BigInt(leader),
        zxid,
        electionEpoch: BigInt(round),
        peerEpoch: BigInt(epoch),
        config,
        proposedConfig,
        ensembleId,
        standing,
        hasSessionKeys: vote.hasSessionKeys,
      }),
    );
  }

  receive(
    link: LinkId,
    type: keyof typeof PacketType,
    zxid: bigint,
    data: Buffer | null = null,
  ): this {
    const packet = { type: PacketType[type], zxid, data, authInfo: null };
    let read: LinkPacket;
    try {
      read = dialect.read(packet);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      // A driver closes a link whose packet cannot be read.
      this.closed(link).closes.push(link);
      return this;
    }
    return this.#step(() => this.peer.receivePacket(link, read));
  }

  /** Receives a PROPOSAL or INFORM with a matching payload. */
  propose(link: LinkId, zxid: bigint, type: "proposal" | "inform" = "proposal"): this {
    return this.receive(link, type, zxid, entryOf(zxid).payload);
  }

  opened(link: LinkId): this {
    return this.#step(() => this.peer.linkOpened(link));
  }

  accepted(link: LinkId): this {
    return this.#step(() => this.peer.linkAccepted(link));
  }

  closed(link: LinkId): this {
    return this.#step(() => this.peer.linkClosed(link));
  }

  caughtUp(link: LinkId): this {
    return this.#step(() => this.peer.learnerCaughtUp(link));
  }

  /** Reports the first `count` disk operations as durable, or all of them. */
  persist(count = this.#disk.length): this {
    const seq = this.#disk.splice(0, count).pop()?.seq;
    return this.#step(() => {
      if (seq !== undefined) this.peer.persisted(seq);
    });
  }

  /**
   * Reports the first operation, a truncation or snapshot, as done. The disk ends at `lastZxid`.
   */
  replaced(lastZxid: bigint, configText?: string): this {
    const seq = this.#disk.shift()?.seq ?? -1;
    return this.#step(() => this.peer.replaced(seq, lastZxid, configText));
  }

  /** Answers the requests for the tree's digest that the last input has made. */
  tellDigest(digest: bigint): this {
    const { syncs } = this.#ready;
    return this.#step(() => {
      for (const { token } of syncs) if (token instanceof DigestRequest) token.answer(digest);
    });
  }

  step(input: (peer: Peer) => void): this {
    return this.#step(() => input(this.peer));
  }

  /** The packets to send because of the last input. */
  get sent(): string[] {
    return this.#spelled().map(({ links, packet, streamAfter }) => {
      const name = packetNames.get(packet.type) ?? String(packet.type);
      const log =
        streamAfter !== undefined && packet.type !== PacketType.snap ? ", then the log" : "";
      return `${name} ${formatHex(packet.zxid)} on ${links.join(" ")}${log}`;
    });
  }

  /** The data of the packets to send because of the last input. */
  get sentData(): (string | undefined)[] {
    return this.#spelled().map(({ packet }) => packet.data?.toString("hex"));
  }

  get votes(): string[] {
    return this.#ready.notifications.map(({ to, notification }) => {
      const { leader, zxid, electionEpoch, peerEpoch, state } = notification;
      const candidate = `${leader} (${peerEpoch}, ${formatHex(zxid)})`;
      return `to ${to}: ${candidate} in round ${electionEpoch}, ${stateNames[state]}`;
    });
  }

  get closes(): LinkId[] {
    return this.#ready.closes;
  }

  get dials(): string[] {
    return this.#ready.dials.map(({ link, sid, to }) => {
      return `${sid}${to === "leader" ? "" : " for observers"} as ${link}`;
    });
  }

  /** The requested lookups in the log. */
  get lookups(): string[] {
    return this.#ready.lookups.map(({ link, zxid }) => `${formatHex(zxid)} for ${link}`);
  }

  get delivered(): string[] {
    return this.#ready.deliver.flatMap(zxidsOf).map(formatHex);
  }

  /** The answered syncs, each with the number of deliveries before it. */
  get syncs(): string[] {
    return this.#ready.syncs.map(({ after, token }) => `${String(token)} after ${after}`);
  }

  get events(): string[] {
    return this.#ready.events.map((event) => {
      if (event.kind === "role") {
        const service = event.serving ? `serving in ${event.epoch}` : "not serving";
        const after = event.isHandOver ? " after a hand-over" : "";
        return `${event.role} ${service}${after}`;
      }
      if (event.kind === "learner-lost" && event.cause !== undefined) {
        return `${event.kind}: ${event.cause}`;
      }
      if (event.kind === "hold" && event.answer !== null) return "hold, out of reach";
      if (event.kind === "odd-learner") return `odd-learner: ${event.oddity} ${event.sid}`;
      if (event.kind === "config") {
        const { active, lastSeen, heard } = event;
        if (heard !== undefined) return `config ${formatHex(heard.version)} heard of`;
        const proposed = lastSeen === undefined ? "" : `, ${formatHex(lastSeen.version)} proposed`;
        return `config ${formatHex(active.version)}${proposed}`;
      }
      return event.kind;
    });
  }

  get diskOps(): readonly DiskOp[] {
    return this.#disk;
  }

  /** The disk operations that are not durable yet. */
  get disk(): string[] {
    return this.#disk.flatMap((op) => {
      if (op.kind === "append") return zxidsOf(op.run).map((zxid) => `append ${formatHex(zxid)}`);
      if (op.kind === "volume") return describeVolume(op.record);
      if (op.kind === "session-key") return `session-key ${op.state.epoch}`;
      if (op.kind === "active-config") return `active-config ${formatHex(op.config.version)}`;
      return `${op.kind} ${"zxid" in op ? formatHex(op.zxid) : op.epoch}`;
    });
  }

  /** The sends of the last input, as the core has made them. */
  get sends(): Send[] {
    return this.#ready.sends;
  }

  #spelled(): Send[] {
    return this.sends.flatMap((send) =>
      dialect.spell(send.packet).map((packet) => ({ ...send, packet })),
    );
  }

  #step(input: () => void): this {
    this.#ready = this.#collect(input);
    return this;
  }

  #collect(input: () => void): Ready {
    input();
    return this.#take();
  }

  #take(): Ready {
    const ready = this.peer.ready();
    this.#disk.push(...ready.disk);
    return ready;
  }
}

function describeVolume({ ensembleId, isIdSettled, isIncomplete }: VolumeRecord): string {
  const identity = `${isIdSettled ? "settled" : "unsettled"} id ${ensembleId ?? "none"}`;
  return `volume ${isIncomplete ? "incomplete" : "whole"}, ${identity}`;
}

function peerOptions(options: ScriptedOptions): PeerOptions {
  const { sid = 1, voters = [1, 2, 3], observers = [], log = [], snapshot = 0n } = options;
  const { currentEpoch = 0, acceptedEpoch = currentEpoch, counterMax } = options;
  return {
    sid: BigInt(sid),
    incarnation: options.incarnation,
    comparesTrees: options.comparesTrees,
    membership: {
      voters: voters.map(BigInt),
      observers: observers.map(BigInt),
      version: options.configVersion ?? 0n,
      text: "version=0",
    },
    ...changeable(options),
    timing: { ...defaultTiming, tickMs: 200, epochWaitMs: options.epochWaitMs, ...options.timing },
    historyLimits: { entriesMax: 100, bytesMax: 1 << 20 },
    disk: {
      lastZxid: log[log.length - 1] ?? snapshot,
      recent: log.map(entryOf),
      acceptedEpoch,
      currentEpoch,
      writeZxid: options.writeZxid,
      sessionKey: options.sessionKey,
      hasSessions: options.hasSessions,
      volume: { ...plainVolume, ...options.volume },
    },
    beginsByItself: options.beginsByItself,
    newEnsembleId: options.newEnsembleId,
    epochFloor: options.epochFloor,
    newHistoryId: options.newHistoryId,
    newSessionSecret: options.newSessionSecret,
    observers: {
      hasMasters: options.hasMasters ?? false,
      reconnectDelayMs: options.reconnectDelayMs ?? 0,
      electionDelayMs: options.electionDelayMs ?? 0,
      random: { next: options.chance ?? ((): number => 0) },
    },
    logger: options.logger ?? nullLogger,
    ...(counterMax === undefined ? {} : { counterMax }),
    ...(options.learnerLimits === undefined ? {} : { learnerLimits: options.learnerLimits }),
  };
}

function changeable({ config, lastSeen, unprovenText }: ScriptedOptions): Partial<PeerOptions> {
  if (config === undefined) return {};
  const membership = { ...membershipOf(parseQuorumConfig(config)), unprovenText };
  const seen =
    lastSeen === undefined ? {} : { lastSeen: membershipOf(parseQuorumConfig(lastSeen)) };
  return { membership, reconfigEnabled: true, ...seen };
}

/** Returns the text of a configuration. `lines` adds lines for servers, groups and weights. */
export function configText(
  version: bigint,
  voters: readonly number[],
  more: { observers?: readonly number[]; lines?: readonly string[] } = {},
): string {
  const server = (sid: number, role: string): string => `server.${sid}=zk${sid}:2888:3888:${role}`;
  const lines = [
    ...voters.map((sid) => server(sid, "participant")),
    ...(more.observers ?? []).map((sid) => server(sid, "observer")),
    ...(more.lines ?? []),
    `version=${version.toString(16)}`,
  ];
  return formatQuorumConfig(parseQuorumConfig(lines.join("\n")));
}

/** Returns a transaction that changes the configuration to `text`. */
export function reconfigEntry(zxid: bigint, text: string): { zxid: bigint; payload: Buffer } {
  const writer = new JuteWriter(256);
  const header = { clientId: 0n, cxid: 0, zxid, timeMs: 0, type: OpCode.reconfig };
  const path = "/zookeeper/config";
  const txn = { type: OpCode.reconfig, path, data: Buffer.from(text), version: -1 };
  writeTxn(writer, header, txn, null);
  return { zxid, payload: writer.takeCopy() };
}

/**
 * Returns the body of COMMITANDACTIVATE or, with the payload of a transaction, of
 * INFORMANDACTIVATE.
 */
export function designating(leader: number, payload?: Buffer): Buffer {
  const body = Buffer.alloc(8);
  body.writeBigInt64BE(BigInt(leader), 0);
  return payload === undefined ? body : Buffer.concat([body, payload]);
}

/** Returns the body of FOLLOWERINFO or OBSERVERINFO. */
export function learnerInfo(
  sid: number,
  configVersion = 0n,
  extensions: ServerExtensions = {},
): Buffer {
  const writer = new JuteWriter(32);
  const info = { sid: BigInt(sid), protocolVersion: 0x10000, configVersion, ...extensions };
  writeLearnerInfo(writer, info);
  return writer.takeCopy();
}

/** Returns the body of LEADERINFO (the protocol version) or ACKEPOCH (the current epoch). */
export function int(value: number): Buffer {
  const body = Buffer.alloc(4);
  body.writeInt32BE(value, 0);
  return body;
}

/** Returns a peer that follows server 3 of three and has received LEADERINFO of `epoch`. */
export function followerAt(epoch: number, options: ScriptedOptions = {}): ScriptedPeer {
  const peer = new ScriptedPeer(options);
  const vote = { leader: 3, zxid: z(1000, 1), epoch: 1000 };
  peer.vote(3, vote).vote(2, vote);
  peer.opened(1).receive(1, "leaderInfo", z(epoch, 0), int(0x10000));
  return peer;
}

/**
 * Returns the same peer after DIFF, NEWLEADER and UPTODATE. It serves, and its disk has no pending
 * work.
 */
export function activeFollower(epoch: number, options: ScriptedOptions = {}): ScriptedPeer {
  const peer = followerAt(epoch, options).persist();
  peer.receive(1, "diff", peer.peer.lastZxid).receive(1, "newLeader", z(epoch, 0)).persist();
  return peer.receive(1, "upToDate", -1n);
}

/** Returns server 3 of three after its election. Its epoch is not agreed yet. */
export function electedLeader(options: ScriptedOptions = {}): ScriptedPeer {
  const peer = new ScriptedPeer({ sid: 3, ...options });
  const own = {
    leader: 3,
    zxid: peer.peer.lastZxid,
    epoch: peer.peer.currentEpoch,
  };
  return peer.vote(1, own).vote(2, own);
}

/**
 * Takes learner `sid` on `link` through discovery up to its ACKEPOCH. Persists the requested disk
 * work.
 */
export function join(
  peer: ScriptedPeer,
  link: LinkId,
  sid: number,
  has: {
    zxid?: bigint;
    acceptedEpoch?: number;
    currentEpoch?: number;
    observes?: boolean;
    knowsHandOver?: boolean;
    comparesTrees?: boolean;
    history?: ServerExtensions["history"];
    standing?: Standing;
    configVersion?: bigint;
  } = {},
): ScriptedPeer {
  const { zxid = peer.peer.lastZxid, currentEpoch = 0, acceptedEpoch = currentEpoch } = has;
  const { configVersion = 0n } = has;
  const type = has.observes === true ? "observerInfo" : "followerInfo";
  peer
    .accepted(link)
    .receive(link, type, z(acceptedEpoch, 0), learnerInfo(sid, configVersion, has))
    .persist();
  return peer.receive(link, "ackEpoch", zxid, int(currentEpoch));
}

/**
 * Returns server 3 of five after its election. It has the ACKEPOCHs of servers 1 and 2 on links 2
 * and 4, and waits for acknowledgements of NEWLEADER.
 */
export function leaderOfFive(options: ScriptedOptions = {}): ScriptedPeer {
  const peer = electedLeader({ voters: [1, 2, 3, 4, 5], ...options }).wait(210);
  const { currentEpoch, lastZxid } = peer.peer;
  for (const sid of [1, 2]) {
    const info = learnerInfo(sid);
    peer.accepted(sid * 2).receive(sid * 2, "followerInfo", z(currentEpoch, 0), info);
  }
  peer.persist();
  for (const sid of [1, 2]) peer.receive(sid * 2, "ackEpoch", lastZxid, int(currentEpoch));
  return peer.persist();
}

/**
 * Returns a leader in service with follower 1 on link 2. Its epoch is 1, or one more than was
 * accepted.
 */
export function activeLeader(options: ScriptedOptions = {}): ScriptedPeer {
  const peer = electedLeader(options);
  const { currentEpoch, lastZxid } = peer.peer;
  join(peer, 2, 1, { zxid: lastZxid, currentEpoch }).persist();
  return peer.receive(2, "ack", z(peer.peer.currentEpoch, 0));
}
