/**
 * One feed: a client connection whose session has closed, and which receives this server's
 * committed history as quorum protocol packets. The replication core does not know of it, and its
 * input has no effect beyond this class.
 *
 * Invariant: a PING follows a snapshot only after all transactions that were applied while the
 * snapshot was sent. The archiver treats it as the base backup's consistency point.
 */
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import {
  PacketStream,
  PacketType,
  WireError,
  encodeLeaderInfo,
  formatHex,
  makeZxid,
  payloadZxid,
  payloadsOf,
  writeQuorumPacket,
  zxidCounter,
} from "../../wire/index.ts";
import type { Id, QuorumPacket, Txn } from "../../wire/index.ts";
import { isWorthLookup, planLogSync, planSync } from "../../zab/index.ts";
import type { LinkId, LogPlace, SyncPlan } from "../../zab/index.ts";
import type { ClientSocket } from "../net/client-socket.ts";
import { LinkOutput } from "../peers/link-output.ts";
import type { Replica } from "../replica/replica.ts";
import { FeedAccess } from "./feed-access.ts";

/** The connection that becomes a feed. */
export interface FeedClient {
  readonly socket: ClientSocket;
  readonly frames: { detach(): void };
  readonly remoteAddress: string;
  readonly sessionId: bigint;
  readonly authInfo: readonly Id[];
  /** A feed outlives its connection, so it does not get the rights of a tenant, which can end. */
  readonly identity: { readonly ownIds: readonly Id[] };
}

/** How an archiver is brought up to date. */
export type FeedMethod = "snap" | "diff";

/** The server, as its feeds see it. */
export interface FeedHost {
  readonly config: ServerConfig;
  readonly replica: Replica;
  readonly logger: Logger;
  /** Returns why there may be no more feeds now; undefined if there may. */
  capacityProblem(): string | undefined;
  mustWait(method: FeedMethod): boolean;
  /** Calls `done` when this server has all that was committed before. */
  catchUp(done: () => void): void;
  /** Records that a feed has begun, or why it was refused or ended. */
  record(client: FeedClient, problem?: string): void;
}

type Stage =
  | "connected"
  /** It was sent LEADERINFO. */
  | "admitted"
  /** It waits for the leader or the log. */
  | "preparing"
  /** It gets its plan as soon as there is room. */
  | "due"
  /** It gets a snapshot or the log, and then the backlog. */
  | "sending"
  | "live"
  | "ended";

const packetKind = { diff: PacketType.diff, trunc: PacketType.trunc, snap: PacketType.snap };
/** An archiver's longest packet is its introduction. */
const INPUT_BYTES_MAX = 1024;
/** Longest silence of a feed that is being closed, in ms. */
const CLOSE_TIMEOUT_MS = 1000;

export class Feed {
  readonly #client: FeedClient;
  readonly #link: LinkId;
  readonly #host: FeedHost;
  readonly #access: FeedAccess;
  readonly #output: LinkOutput;
  #stage: Stage = "connected";
  #method: FeedMethod = "diff";
  /** The archiver's last transaction. */
  #lastZxid = 0n;
  /** Its place in the log; null if the log has nothing, undefined before the lookup. */
  #logPlace: LogPlace | null | undefined;
  #heardAtMs: number;
  #pingAtMs = 0;

  /** @param link an id that no quorum link has. */
  constructor(client: FeedClient, link: LinkId, host: FeedHost) {
    const { socket, identity } = client;
    this.#client = client;
    this.#link = link;
    this.#host = host;
    this.#access = new FeedAccess(identity.ownIds, host.config.skipAcl);
    this.#heardAtMs = host.replica.turns.nowMs();
    this.#output = new LinkOutput(socket, {
      progress: () => this.#heard(),
      failed: (error) => this.end(`its log cannot be read: ${String(error)}`),
    });
    const stream = new PacketStream(INPUT_BYTES_MAX, {
      packet: (packet) => this.#receive(packet),
      snapshot: () => {
        throw new WireError("bad-value", "unexpected snapshot on a feed");
      },
    });
    client.frames.detach();
    // `initLimit` replaces the idle timeout of sessionless connections.
    socket.setTimeout(0, () => undefined);
    socket.on("data", (chunk) => {
      try {
        if (!this.isEnded) stream.push(chunk);
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        this.end(error.message);
      }
    });
    socket.on("close", () => this.#release());
  }

  get isEnded(): boolean {
    return this.#stage === "ended" || this.#client.socket.destroyed;
  }

  get isAdmitted(): boolean {
    return this.#stage !== "connected" && !this.isEnded;
  }

  isSending(method: FeedMethod): boolean {
    return this.#stage === "sending" && this.#method === method;
  }

  /** Passes on a transaction. Call it before the tree with this transaction can be read. */
  applied(zxid: bigint, txn: Txn, payload: Buffer): void {
    if (!this.isAdmitted) return;
    const problem = this.#access.txnProblem(txn);
    if (problem !== undefined) this.end(problem);
    else if (this.#stage === "live") this.#send(PacketType.inform, zxid, payload);
  }

  /** Call at the end of each turn, when the tree has the whole history. */
  flush(nowMs: number): void {
    const { config, replica } = this.#host;
    if (this.#stage === "due") this.#start();
    // PINGs also keep a queued archiver from timing out.
    if ((this.#stage === "live" || this.#stage === "due") && nowMs >= this.#pingAtMs) {
      this.#pingAtMs = nowMs + config.tickTimeMs / 2;
      this.#send(PacketType.ping, replica.peer.lastZxid);
    }
    this.#output.flush();
    const { logSync, peer, tree } = replica;
    const queuedBytes = Math.max(this.#output.queuedBytes, logSync.excessBytes(this.#link, tree));
    if (queuedBytes > peer.linkBytesMax) {
      const rates = logSync.catchUps.get(this.#link)?.describeRates();
      this.end(`the archiver is too slow: ${rates ?? `${queuedBytes} bytes are queued`}`);
    } else if (nowMs - this.#heardAtMs > config.initLimitTicks * config.tickTimeMs) {
      this.end("no progress within initLimit");
    }
  }

  /** Closes the connection. The archiver gets the reason, unless other output is in its way. */
  end(reason: string): void {
    if (this.isEnded) return;
    const { socket } = this.#client;
    this.#release();
    this.#host.record(this.#client, reason);
    this.#send(PacketType.refusal, 0n, Buffer.from(reason, "utf8"));
    this.#output.flush();
    if (this.#output.isWaiting) {
      socket.destroy();
      return;
    }
    socket.end();
    socket.setTimeout(CLOSE_TIMEOUT_MS, () => socket.destroy());
  }

  #release(): void {
    this.#stage = "ended";
    this.#host.replica.logSync.release(this.#link);
  }

  #heard(): void {
    this.#host.replica.schedule();
    this.#heardAtMs = this.#host.replica.turns.nowMs();
  }

  #receive({ type, zxid }: QuorumPacket): void {
    if (this.isEnded) return;
    this.#heard();
    if (type === PacketType.observerInfo && this.#stage === "connected") this.#admit();
    else if (type === PacketType.ackEpoch && this.#stage === "admitted") this.#ask(zxid);
    else if (!this.isAdmitted || (type !== PacketType.ping && type !== PacketType.ack)) {
      this.end(`unexpected packet of type ${type} on a feed`);
    }
  }

  #admit(): void {
    const { peer, tree } = this.#host.replica;
    const problem = this.#host.capacityProblem() ?? this.#access.treeProblem(tree);
    if (problem !== undefined) {
      this.end(problem);
      return;
    }
    this.#stage = "admitted";
    this.#host.record(this.#client);
    const ids = {
      ensembleId: peer.ensembleId ?? undefined,
      historyId: peer.historyId ?? undefined,
    };
    this.#send(PacketType.leaderInfo, makeZxid(peer.currentEpoch, 0), encodeLeaderInfo(ids));
  }

  #ask(lastZxid: bigint): void {
    this.#lastZxid = lastZxid;
    this.#stage = "due";
    if (lastZxid <= this.#host.replica.peer.lastZxid || zxidCounter(lastZxid) === 0) return;
    // Only a quorum can tell a server that lags from an ensemble that has lost transactions.
    this.#stage = "preparing";
    this.#host.catchUp(() => this.#prepared());
  }

  #prepared(): void {
    if (this.isEnded) return;
    this.#stage = "due";
    this.#heard();
  }

  /** Returns undefined until the result of the log lookup is known. */
  #plan(): SyncPlan | undefined {
    const { peer, tree, logSync } = this.#host.replica;
    const { history } = peer;
    const zxid = this.#lastZxid;
    if (zxid < history.last && !this.#access.mayHaveAllAfter(zxid, tree)) {
      return { kind: "snap", zxid: history.last, streamAfter: history.last, runs: [] };
    }
    if (!isWorthLookup(history, zxid) || this.#logPlace === null)
      return planSync(history, zxid, peer.linkBytesMax);
    if (this.#logPlace !== undefined) return planLogSync(history, zxid, this.#logPlace);
    this.#stage = "preparing";
    void logSync.lookUp({ link: this.#link, zxid, isAnySize: true }, tree).then((place) => {
      this.#logPlace = place ?? null;
      this.#prepared();
    });
    return undefined;
  }

  #start(): void {
    const plan = this.#plan();
    if (plan === undefined) return;
    const { kind, zxid, streamAfter, runs } = plan;
    this.#method = kind === "snap" ? "snap" : "diff";
    if (this.#host.mustWait(this.#method)) return;
    this.#host.logger.info("Streaming to an archiver", {
      remote: this.#client.remoteAddress,
      method: kind,
      archiverZxid: formatHex(this.#lastZxid),
      zxid: formatHex(zxid),
    });
    this.#stage = "sending";
    this.#send(packetKind[kind], zxid);
    const { logSync, peer, tree } = this.#host.replica;
    if (streamAfter !== undefined) {
      const start = { zxid: streamAfter, tree: kind === "snap" ? tree : undefined };
      const body = logSync.stream(this.#link, peer.history, start, () => this.#goLive());
      this.#output.startBody(body);
      return;
    }
    logSync.release(this.#link);
    for (const payload of runs.flatMap(payloadsOf)) {
      this.#send(PacketType.inform, payloadZxid(payload), payload);
    }
    this.#goLive();
  }

  #goLive(): void {
    if (this.isEnded) return;
    this.#send(PacketType.upToDate, -1n);
    this.#stage = "live";
    this.#pingAtMs = 0;
    this.#heard();
  }

  #send(type: PacketType, zxid: bigint, data: Buffer | null = null): void {
    writeQuorumPacket(this.#output.nextPacket(), { type, zxid, data, authInfo: null });
  }
}
