/**
 * How a leader in service handles transactions (ZAB's broadcast): it proposes them, commits them
 * once a quorum has them on disk, and answers syncs in between. `leader.ts` decides whether it is
 * in service, and which learners it has.
 *
 * Transactions gather in the open run, which nobody else knows of. It is closed, and so logged and
 * sent, with each `Ready`, before a sync, around a reconfiguration, and when it is full.
 *
 * Invariants:
 * 1. A proposal counts as acknowledged by this server only when it is durable here.
 * 2. Proposals are committed in zxid order, each after a quorum has acknowledged it.
 * 3. Everything in `context.history` has been delivered here; the proposals follow it without gaps.
 * 4. Nothing is committed after a reconfiguration that makes another server the leader.
 * 5. No sync has its place in the middle of a run.
 */
import { assert } from "../../base/index.ts";
import { PacketType, RunWriter, cutRun, zxidEpoch } from "../../wire/index.ts";
import type { JuteWriter, QuorumPacket, Run } from "../../wire/index.ts";
import { reconfiguration, type Membership } from "../membership.ts";
import { appendToLog, deliver } from "../peer-context.ts";
import type { LeaderParts } from "./leader-parts.ts";
import { activateEverywhere, findReconfigProblem } from "./leader-reconfig.ts";
import type { Learner } from "./learner-table.ts";
import type { Proposal } from "./proposals.ts";
import type { Retirement } from "./retirement.ts";
import { SyncQueue, type SyncAsked } from "./sync-queue.ts";

export class Broadcast {
  readonly #parts: LeaderParts;
  readonly #retirement: Retirement;
  readonly #syncs: SyncQueue;
  readonly #open = new RunWriter();
  #lastProposed = 0n;

  constructor(parts: LeaderParts, retirement: Retirement) {
    this.#parts = parts;
    this.#retirement = retirement;
    this.#syncs = new SyncQueue(parts.context, parts.learners);
  }

  /** zxid of the newest transaction, in the open run or before, or of the start of the epoch. */
  get lastProposed(): bigint {
    return this.#lastProposed;
  }

  /** Syncs that are not answered yet. */
  get pendingSyncCount(): number {
    return this.#syncs.length;
  }

  /** Transactions that are not committed yet. */
  get outstandingCount(): number {
    return this.#parts.proposals.txnCount + this.#open.count;
  }

  /** Whether everything is committed and all syncs are answered. */
  get isQuiet(): boolean {
    return this.outstandingCount === 0 && this.#syncs.length === 0;
  }

  /** @param zxid stands for the start of the epoch. */
  beginEpoch(zxid: bigint): void {
    assert(this.#lastProposed === 0n, "a leader has one epoch");
    this.#lastProposed = zxid;
  }

  propose(write: (out: JuteWriter) => void): void {
    const before = this.#lastProposed;
    const fits = this.#open.add(write);
    this.#lastProposed = before + 1n;
    if (fits) return;
    const parts = cutRun(this.#open.take(this.#lastProposed), before);
    for (const run of parts) if (run !== undefined) this.#send(run);
  }

  closeRun(): void {
    if (this.#open.count > 0) this.#send(this.#open.take(this.#lastProposed));
  }

  #send(run: Run): void {
    const { context, learners, proposals } = this.#parts;
    const { outbox, configs } = context;
    assert(zxidEpoch(run.last) === context.currentEpoch, "a leader proposes in its own epoch");
    const next = configs.isChangeable ? reconfiguration(run) : undefined;
    if (next !== undefined) {
      const problem = findReconfigProblem(this.#parts, next);
      assert(problem === undefined, "a reconfiguration is possible");
      assert(next.version === run.last, "a configuration is named after its transaction");
      configs.see(next);
    }
    proposals.add(run, next);
    appendToLog(context, run);
    outbox.sendRun(learners.followers, PacketType.proposeRun, run);
  }

  sync(asked: SyncAsked): void {
    this.closeRun();
    this.#syncs.add(asked, this.#lastProposed);
    this.#settleSyncs();
  }

  /** Handles a learner's answer to a PING. */
  receivePing(learner: Learner, packet: QuorumPacket): void {
    if (this.#parts.learners.answered(learner, packet, this.#lastProposed)) this.#settleSyncs();
  }

  /** Commits what a quorum has acknowledged. */
  commit(): void {
    const { context, learners, proposals } = this.#parts;
    const { outbox } = context;
    while (!this.#retirement.hasBegun) {
      const proposal = proposals.takeCommitted();
      if (proposal === undefined) break;
      const { run, next } = proposal;
      this.#syncs.confirmBefore(run.first);
      if (next !== undefined) this.#reconfigure(proposal, next);
      else {
        outbox.sendRun(learners.followers, PacketType.commit, run);
        outbox.sendRun(learners.observers, PacketType.informRun, run);
      }
      deliver(context, run);
    }
    this.#settleSyncs();
  }

  /** Answers the syncs that need not wait any longer. */
  #settleSyncs(): void {
    this.#syncs.settle(this.#parts.proposals.oldest);
  }

  #reconfigure(committed: Proposal, next: Membership): void {
    assert(this.#parts.context.configs.lastSeen === next, "one reconfiguration is pending");
    this.closeRun();
    const designated = activateEverywhere(this.#parts, committed, next);
    const { sid, leavesGracefully, outbox } = this.#parts.context;
    if (designated === sid) return;
    this.#retirement.begin(designated);
    if (leavesGracefully) outbox.pending.events.push({ kind: "leaving", keepsLeader: false });
  }
}
