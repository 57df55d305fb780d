/**
 * The feeds of a server (decision 0025), the limits that they share, and its readers of changes.
 * Every server that serves clients can feed, because all that it applies is committed. Feeds end
 * with the connections of clients when the server leaves its role.
 */
import { createHash } from "node:crypto";
import { resolve } from "node:path";
import type { Logger } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { CONFIG_PATH, isAllowed } from "../../tree/index.ts";
import { Perms, writeFeedOffer, type TxnView, type JuteWriter } from "../../wire/index.ts";
import type { AccessAudit } from "../audit/index.ts";
import type { RateLimitedLog } from "../limits/index.ts";
import type { Replica } from "../replica/replica.ts";
import { ChangeReaders } from "./changes/change-readers.ts";
import { Feed, type FeedClient, type FeedHost, type FeedMethod } from "./feed.ts";
import { quorumPortTerms } from "./quorum-port-terms.ts";

export interface FeedsOptions extends Pick<FeedHost, "config" | "replica" | "logger" | "catchUp"> {
  readonly limitedLog: RateLimitedLog;
  readonly audit: AccessAudit | undefined;
}

const OFF = "archiver feeds are disabled because ensemble.maxFeeds is 0";

export class Feeds implements FeedHost {
  readonly config: ServerConfig;
  readonly replica: Replica;
  readonly logger: Logger;
  readonly changes: ChangeReaders;
  readonly #options: FeedsOptions;
  readonly #all = new Set<Feed>();
  readonly #wanted = new WeakSet<FeedClient>();
  /** Quorum links have positive ids. */
  #nextLink = -1;

  constructor(options: FeedsOptions) {
    this.config = options.config;
    this.replica = options.replica;
    this.logger = options.logger;
    this.changes = new ChangeReaders(options.replica, options.config);
    this.#options = options;
  }

  /** The number of archivers that are fed. */
  get count(): number {
    return [...this.#all].filter(({ isAdmitted }) => isAdmitted).length;
  }

  /** Takes the request for a feed, and writes the body of its reply. */
  offer(client: FeedClient, writer: JuteWriter): void {
    this.#wanted.add(client);
    const { authInfo } = client;
    const { skipAcl, replicated } = this.config;
    const { tree, peer } = this.replica;
    const node = tree.getNode(CONFIG_PATH);
    const mayRead = node && (skipAcl || isAllowed(tree.aclOf(node), Perms.read, authInfo));
    writeFeedOffer(writer, {
      configText: replicated && mayRead === true ? peer.membership.text : "",
      leader: peer.leaderSid ?? -1n,
      isLedByZooKeeper: peer.followsZooKeeper,
      ...quorumPortTerms(this.config, peer.followsZooKeeper),
      place: replicated ? [] : placeOf(this.config),
      encryptsAtRest: this.config.diskEncryption?.isDecryptOnly === false,
    });
  }

  /** Takes over a connection whose session has ended. Returns false if it wants no feed. */
  adopt(client: FeedClient): boolean {
    if (!this.#wanted.delete(client)) return false;
    this.#all.add(new Feed(client, this.#nextLink, this));
    this.#nextLink -= 1;
    return true;
  }

  /** Call for each transaction that is applied in service. */
  applied(applied: TxnView): void {
    this.replica.tree.pastAcls.stamp(applied.zxid);
    this.changes.applied(applied);
    if (this.#all.size === 0) return;
    const { header, txn } = applied.decode();
    const payload = applied.payload();
    for (const feed of this.#all) feed.applied(header.zxid, txn, payload);
  }

  /** Call at the end of each turn. */
  flush(nowMs: number): void {
    this.changes.flush(nowMs);
    if (this.#all.size === 0) return;
    for (const feed of this.#all) {
      if (feed.isAdmitted && this.config.live.feedsMax === 0) feed.end(OFF);
      if (feed.isEnded) this.#all.delete(feed);
      else feed.flush(nowMs);
    }
  }

  // FeedHost

  capacityProblem(): string | undefined {
    const { feedsMax } = this.config.live;
    if (feedsMax === 0) return OFF;
    if (!this.replica.isServing) return "it has no quorum";
    if (this.count < feedsMax) return undefined;
    return `it already has as many archivers as ensemble.maxFeeds allows (${feedsMax})`;
  }

  mustWait(method: FeedMethod): boolean {
    const { maxConcurrentSnapSyncs, maxConcurrentDiffSyncs } = this.config;
    const learners = [...this.replica.peer.learners()].filter(
      (learner) => learner.stage === "syncing" && learner.method === method,
    );
    const feeds = [...this.#all].filter((feed) => feed.isSending(method));
    const max = method === "snap" ? maxConcurrentSnapSyncs : maxConcurrentDiffSyncs;
    return learners.length + feeds.length >= max;
  }

  catchUp(done: () => void): void {
    this.#options.catchUp(done);
  }

  record(client: FeedClient, reason?: string): void {
    const { audit, limitedLog } = this.#options;
    audit?.feed(client, reason);
    if (reason === undefined) return;
    limitedLog.warn("Archiver feed refused or closed", { remote: client.remoteAddress, reason });
  }
}

/** The host's name is left out: a container has another one at each start. */
function placeOf({ clientPort, secureClientPort, dataDir }: ServerConfig): string[] {
  const folder = createHash("sha256").update(resolve(dataDir)).digest("hex").slice(0, 8);
  return [`port ${clientPort ?? secureClientPort ?? 0}`, `folder ${folder}`];
}
