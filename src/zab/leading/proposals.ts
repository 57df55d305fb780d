/**
 * The runs that a leader has proposed and not committed yet, and how far each server has
 * acknowledged. The leader decides when they are sent and what a commit causes.
 *
 * Invariants:
 * 1. The runs follow each other without gaps.
 * 2. A server has everything up to its ack mark on disk, because it logs in order. No ack mark is
 *    above the newest run.
 * 3. A run is handed out as committed only after all before it, and once a quorum of its voters has
 *    all of it. These are the voters at the time of the proposal. While a reconfiguration is not
 *    committed, they are the old and the new ones, and a quorum of each is needed.
 */
import { assert, Fifo } from "../../base/index.ts";
import type { Run } from "../../wire/index.ts";
import type { Membership } from "../membership.ts";
import type { PeerContext } from "../peer-context.ts";
import type { Voters } from "../quorum.ts";

export interface Proposal {
  readonly run: Run;
  /** The configuration that it creates, if it is a reconfiguration. */
  readonly next: Membership | undefined;
  voters: Voters;
}

export class Proposals {
  readonly #context: PeerContext;
  readonly #outstanding = new Fifo<Proposal>();
  /** The highest zxid that each server has acknowledged, by server id. */
  readonly #ackMarks = new Map<bigint, bigint>();
  #newest = 0n;
  #txnCount = 0;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  get txnCount(): number {
    return this.#txnCount;
  }

  /** zxid of the oldest transaction. */
  get oldest(): bigint | undefined {
    return this.#outstanding.peek()?.run.first;
  }

  runs(): Run[] {
    return this.#outstanding.slice().map(({ run }) => run);
  }

  add(run: Run, next: Membership | undefined): void {
    this.#outstanding.push({ run, next, voters: this.#context.voters });
    this.#newest = run.last;
    this.#txnCount += run.count;
  }

  /** Returns the highest zxid that `sid` has acknowledged; 0 for none. */
  ackMarkOf(sid: bigint): bigint {
    return this.#ackMarks.get(sid) ?? 0n;
  }

  /** Notes that `sid` has everything up to `zxid` on disk; a zxid not yet proposed is ignored. */
  acknowledge(sid: bigint, zxid: bigint): void {
    const { sid: own, log } = this.#context;
    assert(sid !== own || zxid <= log.durable, "a leader counts its own copy once it is durable");
    if (zxid <= this.#newest && zxid > this.ackMarkOf(sid)) this.#ackMarks.set(sid, zxid);
  }

  /** Returns all runs for a voter that logs them again, and drops its acknowledgements. */
  resend(sid: bigint): Run[] {
    this.withdraw(sid);
    return this.runs();
  }

  /** Drops the ACKs of `sid`: its log is being truncated, so it must log the runs again. */
  withdraw(sid: bigint): void {
    this.#ackMarks.delete(sid);
  }

  /**
   * Lets the new voters alone decide on all outstanding runs, because the reconfiguration before
   * them is committed. Old voters may have left already, and would never acknowledge them.
   */
  transfer(): void {
    for (const proposal of this.#outstanding.slice()) proposal.voters = this.#context.voters;
  }

  /** Removes and returns the oldest proposal if it is committed. */
  takeCommitted(): Proposal | undefined {
    const proposal = this.#outstanding.peek();
    if (proposal === undefined) return undefined;
    const { run, voters } = proposal;
    let having = 0;
    for (const sid of voters.sids) if (this.ackMarkOf(sid) >= run.last) having |= voters.bit(sid);
    if (!voters.isQuorum(having, "commit")) return undefined;
    const { configs } = this.#context;
    const needed = proposal.next === undefined ? configs.electors : configs.voters;
    assert(voters === needed, "a commit has a quorum of each configuration that it concerns");
    this.#txnCount -= run.count;
    return this.#outstanding.shift();
  }
}
