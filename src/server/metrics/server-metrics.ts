/**
 * The counters of a running server: plain numbers and summaries. The code that does the work
 * updates them, which costs an addition, and `metric-table.ts` reads them on request. Nothing here
 * depends on how they are exported. Sizes are in bytes, durations in milliseconds.
 *
 * Values that can be read from the current state (nodes, connections, learners) are not counted
 * here but are in `ServerGauges`.
 */
import { Summary } from "../../base/index.ts";
import { isServerLimit, type RejectionReason } from "../../health/index.ts";
import { NamespaceLoad } from "../../tree/index.ts";
import { EventType } from "../../wire/index.ts";
import { Flaps } from "./flaps.ts";
import { RequestTimes } from "./request-times.ts";
import { RoleMetrics } from "./role-metrics.ts";
import { SizeSummary } from "./statistics.ts";

export class ServerMetrics {
  /** When the server began to start, on its monotonic clock. */
  readonly startedAtMs: number;
  readonly roles: RoleMetrics;
  readonly flaps = new Flaps();

  // Clients' connections and sessions
  /** Connections without TLS that were accepted from this machine, and from others. */
  plainLocalConnections = 0;
  plainRemoteConnections = 0;
  /** ConnectRequests received. */
  connectionRequests = 0;
  /** ConnectRequests that resume an earlier session. */
  connectionRevalidations = 0;
  /** Connections refused or closed because this server is at one of its limits. */
  connectionsRejected = 0;
  /** TLS handshakes that failed, including those without a valid certificate. */
  failedHandshakes = 0;
  /**
   * Probability that a new session is dropped, 0 to 1, and the tokens missing at each admission.
   */
  connectionDropChance = 0;
  readonly tokenDeficit = new Summary();
  /**
   * Connections refused because this server serves no clients, or the client has seen a later zxid.
   */
  connectionsNotServed = 0;
  /** Connections that ended without closing their session. */
  connectionsDropped = 0;
  /** Connections that did not ask for a session in time. */
  sessionlessExpired = 0;
  sessionsExpired = 0;
  /** Session revalidations that learners requested from this server as their leader. */
  revalidations = 0;
  authFailures = 0;
  readonly rejections = new Map<RejectionReason, { count: number; last: string }>();

  // Requests
  readonly requestTimes = new RequestTimes();
  readonly namespaces = new NamespaceLoad();
  readonly ttlNodes = { created: 0, deleted: 0 };
  /** Container and TTL nodes that the leader has found due, and not removed yet. */
  reaperBacklog = 0;
  bytesReceived = 0;
  /** Bytes of replies to requests, but not to pings and credentials, and not of watch events. */
  responseBytes = 0;
  /** Sizes of all replies and watch events, each without its length field. */
  readonly responseSizes = new SizeSummary();
  /** Replies with an error, by its code. */
  readonly errors = new Map<number, number>();

  // Watches
  watchEvents = 0;
  watchBytes = 0;
  /** Watches fired by one change, by event type. Changes that fired no watch do not count. */
  readonly watchesFired: ReadonlyMap<EventType, Summary> = new Map([
    [EventType.nodeCreated, new Summary()],
    [EventType.nodeDeleted, new Summary()],
    [EventType.nodeDataChanged, new Summary()],
    [EventType.nodeChildrenChanged, new Summary()],
  ]);

  // Replication
  proposals = 0;
  readonly proposalSizes = new SizeSummary();
  commits = 0;
  learnerProposals = 0;
  learnerCommits = 0;
  /** Learners brought up to date with transactions, and with snapshots. */
  diffsSent = 0;
  snapshotsSent = 0;
  /** Learners that got transactions from the log; `diffsSent` includes them. */
  logDiffsSent = 0;
  /** Learners dropped because they read too slowly, and because they were silent. */
  overfullLearners = 0;
  silentLearners = 0;
  digestMismatches = 0;
  /** Time from a proposal to its commit, on the leader. */
  readonly quorumAckMs = new Summary();
  /** Time from the leader's receipt of a request to its application here, by both wall clocks. */
  readonly propagationMs = new Summary();
  /** Time to turn a request into a transaction, on the leader. */
  readonly prepareMs = new Summary();

  /** Unusual servers and votes that reached the ports between servers, by `PeerAnomaly`. */
  readonly peerAnomalies = new Map<string, number>();

  // Disk
  snapshotErrors = 0;
  /** Snapshot requests refused because they came too soon after the last one. */
  snapshotsRateLimited = 0;
  /** Time to load the state when the process starts, and the number of transactions replayed. */
  readonly loadMs = new Summary();
  readonly loadedTxns = new Summary();

  constructor(nowMs: number) {
    this.startedAtMs = nowMs;
    this.roles = new RoleMetrics(nowMs);
  }

  /** Returns all summaries, for the caller that rotates their windows. */
  *summaries(): IterableIterator<Summary> {
    yield* this.roles.summaries();
    yield* this.requestTimes.byName.values();
    yield* this.watchesFired.values();
    yield* [this.quorumAckMs, this.propagationMs, this.prepareMs, this.loadMs, this.loadedTxns];
    yield this.tokenDeficit;
    for (const { reads, writes } of this.namespaces.all) yield* [reads, writes];
  }

  /**
   * Counts an applied transaction.
   *
   * @param isOwn whether this server has proposed it, as the leader.
   */
  noteApplied(sinceRequestMs: number, isOwn: boolean): void {
    this.propagationMs.add(sinceRequestMs);
    if (!isOwn) return;
    this.commits += 1;
    this.quorumAckMs.add(sinceRequestMs);
  }

  noteRejection(reason: RejectionReason, address: string, times = 1): void {
    const count = (this.rejections.get(reason)?.count ?? 0) + times;
    this.rejections.set(reason, { count, last: address });
    if (isServerLimit(reason)) this.connectionsRejected += times;
  }

  noteError(code: number): void {
    this.errors.set(code, (this.errors.get(code) ?? 0) + 1);
  }
}
