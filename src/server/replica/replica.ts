/**
 * One server's copy of the replicated state: the tree, the replication core, and the disk and
 * networks that serve the core. It is the driver of `zab/`'s `Ready`, and decides nothing that the
 * core or the tree could decide. Its listener handles clients and sessions.
 *
 * All inputs of an event-loop turn are gathered. The end of the turn carries out what the core asks
 * for, so that a busy server writes once for each peer and logs once for many transactions.
 */
import { assert, isMajority } from "../../base/index.ts";
import {
  CONFIG_PATH,
  type AskedConfig,
  type DataTree,
  type PrepareRequest,
} from "../../tree/index.ts";
import { PacketType, RECORD_HEAD_BYTES, payloadEnd } from "../../wire/index.ts";
import type { Notification, Run, LinkPacket, SnapshotTaker } from "../../wire/index.ts";
import type { Ineligibility } from "../../wire/index.ts";
import { DigestRequest, isEmptyReady, type Dial } from "../../zab/index.ts";
import type { Lookup, Peer, PeerEvent, Ready, Replacement, Send, LinkId } from "../../zab/index.ts";
import { isSealedFor, sealOf } from "../peers/membership-seal.ts";
import { QuorumLinks } from "../peers/quorum-links.ts";
import { Joiners } from "../reconfig/index.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { DigestHistory } from "./digest-history.ts";
import { DiskQueue, type StateEnd } from "./disk-queue.ts";
import type { DiskCondition } from "./disk-space.ts";
import { FileChecks } from "./file-checks.ts";
import type { ElectionNetwork } from "../peers/election-network.ts";
import { LearnerPorts } from "../peers/learner-ports.ts";
import { LogSync } from "./log-sync.ts";
import { checkReceivedRun } from "./received-txns.ts";
import type { ReplicaListener, ReplicaOptions } from "./replica-options.ts";
import { readState } from "../reconfig/index.ts";
import { ReplicatedTree } from "./replicated-tree.ts";
import { SnapshotWriter } from "./snapshot-writer.ts";
import { StateReplacement } from "./state-replacement.ts";
import { renewConfigNode, writeConfigNode, type LoadedState } from "./load-state.ts";
import { TreeRepair } from "./tree-repair.ts";
import { Turns } from "./turns.ts";
import { UndecidedRuns } from "./undecided-runs.ts";

export class Replica {
  readonly peer: Peer;
  readonly links: QuorumLinks;
  readonly joiners: Joiners;
  readonly ports: LearnerPorts;
  readonly turns: Turns;
  readonly logSync: LogSync;
  readonly undecided = new UndecidedRuns((runs) => {
    for (const run of runs) this.#deliverRun(run, undefined);
    this.#state.forgetProposals();
  });
  readonly #options: ReplicaOptions;
  readonly #disk: DiskQueue;
  readonly #snapshots: SnapshotWriter;
  readonly #fileChecks: FileChecks;
  readonly #listener: ReplicaListener;
  readonly #state: ReplicatedTree;
  readonly #replacement: StateReplacement;
  readonly #repair: TreeRepair;
  readonly #checkpoints: Checkpoints;
  #election: ElectionNetwork | undefined;

  constructor(first: LoadedState, options: ReplicaOptions, listener: ReplicaListener) {
    this.#options = options;
    this.#listener = listener;
    this.peer = options.peer;
    this.peer.findIneligibility = () => this.#findIneligibility();
    this.peer.probeDisk = () => this.#checkpoints.isWritable() && this.#disk.waitingBytes === 0;
    // A server that moves to another address is displaced only for a moment.
    this.peer.isDisplaced = () =>
      this.#election?.isDisplaced === true && this.#election.problem !== undefined;
    this.turns = new Turns(options.clock, {
      begin: (nowMs) => this.peer.setTime(nowMs),
      work: (nowMs) => this.#work(nowMs),
      flush: () => this.#flush(),
    });
    this.#state = new ReplicatedTree(first, options);
    this.#disk = new DiskQueue(options, {
      persisted: (seq) => {
        this.schedule();
        this.peer.persisted(seq);
      },
      replace: (op) => this.#replaceState(op),
      replaced: (seq, { lastZxid, configText }) => {
        this.schedule();
        this.peer.replaced(seq, lastZxid, configText);
      },
      failed: (error) => this.#fail(error),
    });
    this.#snapshots = new SnapshotWriter(
      {
        storage: options.storage,
        logger: options.logger,
        every: options.snapshotEvery,
        purges: options.purges,
        rollLog: () => this.#disk.rollLog(),
        failed: () => {
          options.metrics.snapshotErrors += 1;
        },
        diskFailed: (error) => this.#fail(error),
      },
      first.tree.nodeCount,
    );
    this.#snapshots.logged(first.replayedCount, first.replayedBytes);
    this.#fileChecks = this.#createFileChecks();
    this.#replacement = this.#createReplacement();
    this.#repair = new TreeRepair(options);
    this.#disk.durableZxid = this.peer.lastZxid;
    this.#checkpoints = new Checkpoints({ ...options, disk: this.#disk, state: this.#state });
    this.logSync = new LogSync(options, this.peer.linkBytesMax);
    this.links = this.#createLinks();
    this.joiners = this.#createJoiners();
    this.peer.mayLearn = (learner, sid) => this.joiners.mayLearn(learner, sid);
    this.peer.expectsFormerMember = () => this.joiners.expectsFormerMember;
    this.ports = new LearnerPorts(options, this.peer, this.links, options.logger);
  }

  get tree(): DataTree {
    return this.#state.tree;
  }

  /** The newest transaction in the tree or, between two roles, in the log. */
  get lastZxid(): bigint {
    return this.undecided.lastZxid ?? this.tree.lastProcessedZxid;
  }

  /** Whether the tree differs from the leader's or from a quorum's, as far as is known. */
  get hasDiverged(): boolean {
    return !this.#state.digestMatches || this.#repair.differs;
  }

  /** Why this server's disk or tree makes it ineligible for leadership. */
  #findIneligibility(): Ineligibility | undefined {
    if (this.#disk.condition.isFull || this.#options.lacksSpace()) return "disk-full";
    return this.#repair.differs ? "other-data" : undefined;
  }

  /** Recent digests of the tree, for comparing servers. */
  get digests(): DigestHistory {
    return this.#state.digests;
  }

  /** The snapshots that this process has started. */
  get snapshotCount(): number {
    return this.#snapshots.startedCount;
  }

  get diskCondition(): DiskCondition {
    return this.#disk.condition;
  }

  get isDiskStalled(): boolean {
    return this.#disk.isStalled;
  }

  /** The largest request size accepted by all servers that will receive its transaction. */
  get requestBytesMax(): number {
    return this.#options.frameLimits.inForce;
  }

  /** The same for the whole ensemble. A learner announces it, and its leader enforces it. */
  get ensembleRequestBytesMax(): number {
    return this.#options.frameLimits.ofEnsemble;
  }

  get isServing(): boolean {
    return this.peer.isServing && !this.turns.isStopped;
  }

  /** Whether the tree shows this server's data: the disk has some, and it is not being replaced. */
  get hasState(): boolean {
    return (this.#disk.durableZxid ?? -1n) >= 0n;
  }

  /** @param election absent for a server without peers. */
  start(election: ElectionNetwork | undefined): void {
    this.#election = election;
    this.turns.start(this.peer.heartbeatMs);
    this.#fileChecks.start();
  }

  /** Schedules a turn after the current inputs; call it before the first of them. */
  schedule(): void {
    this.turns.schedule();
  }

  receiveNotification(from: bigint, notification: Notification): void {
    this.schedule();
    if (this.joiners.mayVote(from)) this.peer.receiveNotification(from, notification);
    else this.receiveUnproven(from, notification);
  }

  /** Handles a vote that does not count, because its sender may be anybody. */
  receiveUnproven(from: bigint, vote: Notification): void {
    const { own } = this.#options.view;
    this.schedule();
    if (own && isSealedFor(own, vote, this.peer.sessionKey)) this.peer.learnMembers(vote);
    this.peer.answerOutsider(from, vote);
  }

  /** Returns what a reconfiguration asks for; undefined if it is invalid or not permitted. */
  authorisedConfig(request: PrepareRequest): AskedConfig | undefined {
    return this.#state.authorisedConfig(request);
  }

  /**
   * Makes a transaction of a request and proposes it; only on a serving leader.
   *
   * @param err why the request fails whatever the tree holds, or 0.
   */
  propose(request: PrepareRequest, err: number): void {
    const { leader } = this.peer;
    assert(leader !== undefined, "only a leader proposes");
    const { metrics } = this.#options;
    leader.propose((out) => {
      const start = out.length;
      this.#state.prepare(request, err, out);
      metrics.proposalSizes.note(out.length - start);
    });
    metrics.proposals += 1;
    this.schedule();
  }

  /**
   * Writes a snapshot now; resolves to the zxid that it is named after.
   * @throws StorageError when it cannot be written.
   */
  takeSnapshot(): Promise<bigint> {
    return this.#snapshots.take(this.tree);
  }

  /** Stops taking part in the ensemble; resolves when what was logged is on disk. */
  async stop(): Promise<void> {
    if (this.turns.isStopped) return;
    this.turns.stop();
    this.#fileChecks.cancel();
    this.#election?.close();
    this.ports.close();
    this.links.closeAll();
    await this.#disk.drain();
    await this.#checkpoints.finish();
    await this.#snapshots.drain();
    await this.#fileChecks.finish();
    await this.#options.storage.close();
  }

  /**
   * Whether this server leads with a stalled disk, and the other voters could do without it. One of
   * them will be elected, because this server waits for its disk.
   */
  #isStalledLeader(): boolean {
    const voters = this.peer.membership.voters.length;
    if (this.peer.role !== "leading" || !isMajority(voters - 1, voters)) return false;
    return this.isDiskStalled;
  }

  #work(nowMs: number): void {
    this.#disk.tick();
    if (this.#disk.isOverfull) this.peer.stepDown("The disk and the write queue are full");
    if (this.#isStalledLeader()) this.peer.stepDown("The disk is stalled: an fsync is hanging");
    this.peer.tick(nowMs);
    this.#checkpoints.tick(nowMs, this.#snapshots.writtenCount);
    for (let ready = this.peer.ready(); !isEmptyReady(ready); ready = this.peer.ready()) {
      this.#processReady(ready);
    }
  }

  #flush(): void {
    if (!this.peer.isServing) this.turns.stayAlert();
    this.links.flush();
    this.#evaluateLinks();
    this.#listener.flush();
  }

  /**
   * Limits the data that waits in memory: output for slow learners, and transactions for a
   * learner's own disk.
   */
  #evaluateLinks(): void {
    for (const [link, queuedBytes] of this.links.overfull(this.peer.linkBytesMax)) {
      this.schedule();
      this.peer.linkOverfull(link, queuedBytes);
    }
    for (const [link, catchUp] of this.logSync.catchUps) {
      const excessBytes = this.logSync.excessBytes(link, this.tree);
      if (excessBytes <= this.peer.linkBytesMax) continue;
      this.schedule();
      this.peer.linkOverfull(link, excessBytes, catchUp.describeRates());
    }
    const { leaderLink } = this.peer;
    if (leaderLink === undefined) return;
    const { waitingBytes } = this.#disk;
    const { unsyncedBytesMax } = this.#options;
    if (waitingBytes > unsyncedBytesMax) this.links.hold(leaderLink, "disk");
    else if (waitingBytes < unsyncedBytesMax / 2) this.links.release(leaderLink, "disk");
    // A leader is not silent while this server does not read from it.
    if (waitingBytes >= unsyncedBytesMax / 2 && this.isServing) this.peer.linkProgress(leaderLink);
  }

  #processReady(ready: Ready): void {
    if (ready.disk.length > 0) this.turns.stayAlert();
    this.#disk.push(ready.disk);
    // Transactions delivered at the end of a role may still be truncated. So they go into no
    // snapshot, and clients do not hear of them yet.
    const isOnlyVoting = ready.disk.length + ready.deliver.length + ready.events.length === 0;
    if (!this.peer.isServing && !isOnlyVoting) this.#snapshots.cancel();
    this.#deliverAll(ready);
    this.#listener.endBatch();
    for (const dial of ready.dials) this.#dial(dial, ready);
    for (const lookup of ready.lookups) void this.#lookUp(lookup);
    for (const send of ready.sends) this.#send(send);
    for (const link of ready.closes) this.links.close(link);
    for (const { to, notification } of ready.notifications) {
      const seal = sealOf(notification, this.peer.sessionKey);
      this.#election?.send(to, { ...notification, seal });
    }
    for (const event of ready.events) this.#handle(event);
    this.#listener.endBatch();
  }

  #handle(event: PeerEvent): void {
    if (event.kind === "learner-lost") {
      if (event.cause === "overfull") this.#options.metrics.overfullLearners += 1;
      else if (event.cause === "silent") this.#options.metrics.silentLearners += 1;
    } else if (event.kind === "role") {
      if (event.serving) this.#state.settled();
      else this.#repair.forget();
      if (event.serving) renewConfigNode(this.tree, this.#options.load.activeConfig());
      if (event.role === "looking") this.#state.forgetProposals();
      this.ports.follow();
    } else if (event.kind === "tree-agreed") {
      this.#repair.agreed(event.zxid, event.digest);
    } else if (event.kind === "config") {
      // A transaction applied in the same turn may have brought a newer configuration.
      if (event.active.config !== undefined) writeConfigNode(this.tree, event.active.config);
      this.#options.configChanged(event.active, event.lastSeen, event.heard);
      this.ports.follow();
    } else if (event.kind === "learner-admitted") {
      this.links.admitted(event.link, event.sid);
    } else if (event.kind === "odd-learner") {
      const { remoteAddress: remote, ip } = this.links.report(event.link) ?? {};
      const member = { ip, server: event.sid, port: "quorum" };
      this.#options.anomalies.note(event.oddity, { sid: event.sid, remote }, member);
    } else if (event.kind === "odd-vote") {
      this.#options.anomalies.note(event.kind, { from: event.from });
    } else if (event.kind === "foreign-vote") {
      this.#options.anomalies.note(
        "foreign",
        { sid: event.from },
        { server: event.from, port: "election" },
      );
    }
    if ((event.kind === "role" || event.kind === "config") && this.peer.isServing)
      this.#options.served();
    this.#listener.event(event);
  }

  /**
   * Applies committed transactions and answers syncs in their common order. So reads after a sync
   * see what was committed before it, and no later write of their client.
   */
  #deliverAll({ deliver, syncs, events }: Ready): void {
    const { isServing } = this.peer;
    const endsRole = !isServing && events.some((it) => it.kind === "role" && it.role === "looking");
    if (isServing || (deliver.length > 0 && !endsRole)) this.undecided.apply();
    if (deliver.length === 0 && syncs.length === 0) return;
    const wallMs = isServing ? this.#options.clock.wallMs() : undefined;
    let answered = 0;
    for (let count = 0; count <= deliver.length; count++) {
      for (let sync = syncs[answered]; sync?.after === count; sync = syncs[answered]) {
        answered += 1;
        // Everything before an answered sync is committed.
        this.undecided.apply();
        if (sync.token instanceof DigestRequest) this.#repair.answer(sync.token, this.tree.digest);
        else this.#listener.synced(sync.token);
      }
      const run = deliver[count];
      if (run === undefined) return;
      if (endsRole) this.undecided.add(run);
      else this.#deliverRun(run, wallMs);
    }
  }

  /** @param wallMs undefined for a run from between two services. */
  #deliverRun(run: Run, wallMs: number | undefined): void {
    const { bytes, count } = run;
    if (wallMs === undefined) this.#listener.suspend();
    else this.logSync.applied(run);
    if (this.peer.leaderLink !== undefined) this.#options.metrics.learnerCommits += count;
    for (let at = 0; at < bytes.length; at = payloadEnd(bytes, at) + 1) {
      this.#deliver(bytes, at + RECORD_HEAD_BYTES, payloadEnd(bytes, at), wallMs);
    }
  }

  #deliver(bytes: Buffer, start: number, end: number, wallMs: number | undefined): void {
    const applied = this.#state.apply(bytes, start, end, this.#listener);
    if (wallMs === undefined) {
      this.#listener.appliedUndecided(applied);
      this.#snapshots.logged(1, end - start);
      return;
    }
    // Wall clocks may be set back, and those of two servers differ.
    const sinceRequestMs = Math.max(0, wallMs - applied.timeMs);
    this.#options.metrics.noteApplied(sinceRequestMs, applied.isOwn);
    this.#listener.applied(applied);
    this.#snapshots.applied(this.tree, end - start);
  }

  #dial({ link, sid, to }: Dial, { events }: Ready): void {
    const { peerEndpoints, observerMasterPort, configChanged } = this.#options;
    // The votes of one turn can both introduce a server and elect it, and events are handled last.
    const next = peerEndpoints.has(sid) ? undefined : events.findLast((it) => it.kind === "config");
    if (next !== undefined) configChanged(next.active, next.lastSeen, next.heard);
    const endpoint = peerEndpoints.get(sid);
    assert(endpoint !== undefined, "a leader or voter is a known server");
    const { host, port } = endpoint;
    this.links.dial(
      link,
      { host, port: to === "leader" ? port : (observerMasterPort ?? port) },
      sid,
    );
  }

  #send({ links, packet, streamAfter: zxid }: Send): void {
    const { metrics } = this.#options;
    const { type } = packet;
    if (type === PacketType.diff || type === PacketType.trunc) {
      metrics.diffsSent += links.length;
      if (zxid === undefined) for (const link of links) this.logSync.release(link);
    }
    if (zxid === undefined) {
      this.links.send(links, packet);
      return;
    }
    if (type === PacketType.snap) this.undecided.apply();
    const tree = type === PacketType.snap ? this.tree : undefined;
    if (tree !== undefined) metrics.snapshotsSent += links.length;
    else if (zxid < this.peer.history.oldest) metrics.logDiffsSent += links.length;
    for (const link of links) {
      const dialect = this.links.dialectOf(link);
      const body = this.logSync.stream(link, this.peer.history, { zxid, tree, dialect }, () => {
        this.schedule();
        this.peer.learnerCaughtUp(link);
      });
      this.links.sendBody(link, packet, body);
    }
  }

  async #lookUp(lookup: Lookup): Promise<void> {
    // Only the link's close releases the result, and that may have come earlier in this turn.
    if (!this.links.has(lookup.link)) return;
    const place = await this.logSync.lookUp(lookup, this.tree);
    if (this.turns.isStopped) return;
    this.schedule();
    this.peer.logFound(lookup.link, place);
  }

  /** Replaces the state. Later packets wait on the link until this is done. */
  async #replaceState(op: Replacement): Promise<StateEnd> {
    const { leaderLink } = this.peer;
    if (leaderLink !== undefined && op.kind === "truncate") this.links.hold(leaderLink, "snapshot");
    try {
      const lastZxid = await this.#replacement.replace(op);
      this.undecided.apply();
      const inState = this.tree.getNode(CONFIG_PATH)?.data?.toString("utf8") ?? "";
      if (readState(inState) !== undefined) return { lastZxid, configText: inState };
      return { lastZxid, configText: (this.peer.lastSeen ?? this.peer.membership).text };
    } finally {
      if (leaderLink !== undefined) this.links.release(leaderLink, "snapshot");
    }
  }

  #createFileChecks(): FileChecks {
    const { storage, logger } = this.#options;
    return new FileChecks({
      storage,
      logger,
      snapshots: this.#snapshots,
      decidedTree: () => (this.peer.isServing ? this.tree : undefined),
      diskFailed: (error) => this.#fail(error),
    });
  }

  #createJoiners(): Joiners {
    const { config, view, clock } = this.#options;
    return new Joiners({
      config,
      view,
      clock,
      learners: () => this.peer.learners(),
      isAuthenticated: ({ link }) => this.links.isAuthenticated(link),
      close: ({ link }) => {
        this.links.close(link);
        this.peer.linkClosed(link);
      },
    });
  }

  /** The events of links to other servers become inputs of the core. */
  #createLinks(): QuorumLinks {
    const { logger, metrics, packetBytesMax, lookup, transport, proof } = this.#options;
    const handlers = {
      accepted: (link: LinkId): void => {
        this.schedule();
        this.peer.linkAccepted(link);
      },
      opened: (link: LinkId): void => {
        this.schedule();
        if (this.#election?.isDisplaced === true) this.links.close(link);
        else this.peer.linkOpened(link);
      },
      progress: (link: LinkId): void => {
        this.schedule();
        this.peer.linkProgress(link);
      },
      closed: (link: LinkId): void => {
        this.#replacement.linkClosed(link);
        this.logSync.release(link);
        if (this.turns.isStopped) return;
        this.schedule();
        this.peer.linkClosed(link);
      },
      packet: (link: LinkId, packet: LinkPacket): void => {
        this.schedule();
        const { type, run } = packet;
        if (run !== undefined && link === this.peer.leaderLink) {
          checkReceivedRun(run);
          if (type !== PacketType.informRun) metrics.learnerProposals += run.count;
        }
        this.peer.receivePacket(link, packet);
      },
      snapshot: (link: LinkId, { zxid }: LinkPacket): SnapshotTaker =>
        this.#replacement.receive(link, zxid, {
          hold: () => this.links.hold(link, "snapshot"),
          release: () => this.links.release(link, "snapshot"),
          close: () => this.links.close(link),
          progress: () => {
            this.schedule();
            this.peer.linkProgress(link);
          },
        }),
    };
    return new QuorumLinks(handlers, {
      dataBytesMax: packetBytesMax,
      lookup,
      transport,
      proof,
      logger,
    });
  }

  #createReplacement(): StateReplacement {
    const { storage, load } = this.#options;
    return new StateReplacement({
      storage,
      load,
      snapshots: this.#snapshots,
      untilSpace: (operation) => this.#disk.untilSpace(operation),
      lastZxid: () => this.peer.lastZxid,
      truncated: (zxid) => {
        this.undecided.dropAfter(zxid);
        this.#listener.truncated(zxid);
        return this.lastZxid === zxid;
      },
      replaced: (tree, isSettling) => {
        this.undecided.dropAfter(-1n);
        this.#snapshots.cancel();
        this.#state.replace(tree, isSettling);
        this.#listener.treeReplaced();
      },
      isStopped: () => this.turns.isStopped,
    });
  }

  #fail(error: unknown): void {
    this.turns.stop();
    this.#fileChecks.cancel();
    this.ports.close();
    this.links.closeAll();
    this.#election?.close();
    this.#listener.failed(error);
  }
}
