/**
 * The syncs that a leader has not answered yet. A sync promises that a later read sees every write
 * that was acknowledged before the sync, by any leader. So its answer waits for two things:
 * 1. Everything that this leader had proposed is committed.
 * 2. A quorum of voters has answered a PING that was sent after the sync arrived.
 *
 * A voter that answers such a PING still follows this leader. So no quorum can have followed
 * another leader before, and nobody else has acknowledged anything. A deposed leader that does not
 * know it gets no such quorum, and never answers.
 *
 * A round is one PING to every learner in service. All syncs of a turn share one round, because its
 * PINGs leave at the end of the turn. Every heartbeat is a round as well.
 *
 * The commit of a transaction proposed after the sync also confirms the sync: each acknowledgement
 * of that transaction answers a packet sent after the sync. A sync is therefore answered before the
 * next such commit at the latest, and it shows exactly what was proposed before it.
 */
import { assert, Fifo } from "../../base/index.ts";
import { PacketType, zxidCounter } from "../../wire/index.ts";
import { pingBody, type PeerContext } from "../peer-context.ts";
import type { LinkId, Outbox } from "../ready.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

/** The origin of a sync: a local client, identified by a token, or a learner. */
export type SyncOrigin = { readonly token: unknown } | { readonly link: LinkId };

/** The same; or the leader, for a learner whose disk was incomplete and that awaits UPTODATE. */
export type SyncAsked = SyncOrigin | { readonly admitted: Learner };

/** Answers a sync once everything that is delivered so far has been applied. */
export function answerSync(outbox: Outbox, asked: SyncOrigin): void {
  if ("link" in asked) outbox.send(asked.link, PacketType.sync, 0n);
  else outbox.pending.syncs.push({ after: outbox.pending.deliver.length, token: asked.token });
}

interface WaitingSync {
  readonly asked: SyncAsked;
  /** The newest transaction that was proposed when the sync arrived. */
  readonly zxid: bigint;
  /** The round that a quorum has to answer. */
  readonly round: number;
}

export class SyncQueue {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** In order of arrival, so that zxids and rounds ascend. */
  readonly #waiting = new Fifo<WaitingSync>();
  /** Number of the `Ready` in which the newest round leaves. */
  #roundReady = -1;

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
  }

  /** Syncs that are not answered yet. */
  get length(): number {
    return this.#waiting.length;
  }

  /** @param zxid the newest proposed transaction. */
  add(asked: SyncAsked, zxid: bigint): void {
    if (this.#roundReady !== this.#context.outbox.readyCount) this.#startRound(zxid);
    this.#waiting.push({ asked, zxid, round: this.#learners.round });
  }

  /** Sends a PING to every learner in service. */
  #startRound(zxid: bigint): void {
    const { outbox } = this.#context;
    this.#roundReady = outbox.readyCount;
    const links = this.#learners.startRound().map(({ link }) => link);
    outbox.broadcast(links, PacketType.ping, zxid, pingBody(this.#context));
  }

  /**
   * Answers the syncs that came before `zxid` was proposed. Call before that transaction is
   * delivered, once a quorum has acknowledged it.
   */
  confirmBefore(zxid: bigint): void {
    for (let sync = this.#waiting.peek(); sync !== undefined; sync = this.#waiting.peek()) {
      if (sync.zxid >= zxid) return;
      this.#answer(sync);
    }
  }

  /** Answers confirmed syncs that wait for no commit; `oldest` is the oldest uncommitted zxid. */
  settle(oldest: bigint | undefined): void {
    for (let sync = this.#waiting.peek(); sync !== undefined; sync = this.#waiting.peek()) {
      if (oldest !== undefined && sync.zxid >= oldest) return;
      const answered = this.#learners.votersAfter(sync.round);
      if (!this.#context.voters.isQuorum(answered, "sync")) return;
      this.#answer(sync);
    }
  }

  #admit(learner: Learner): void {
    if (this.#learners.get(learner.link) === learner) this.#learners.activate(learner);
  }

  #answer({ asked, zxid }: WaitingSync): void {
    const isDelivered = zxid <= this.#context.history.last || zxidCounter(zxid) === 0;
    assert(isDelivered, "a sync is answered after all that was proposed before it");
    this.#waiting.shift();
    if ("admitted" in asked) this.#admit(asked.admitted);
    else answerSync(this.#context.outbox, asked);
  }
}
