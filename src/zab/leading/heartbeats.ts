/**
 * The periodic PINGs of a leader or observer master (decision 0035). Each one tells its learner
 * which of its answers, and so of its session reports, are confirmed: they reached the leader at a
 * time when no other leader could exist.
 */
import { Fifo } from "../../base/index.ts";
import { PacketType } from "../../wire/index.ts";
import { pingBody, type PeerContext } from "../peer-context.ts";
import { HEARTBEAT_MS, pingIntervalMs } from "../peer-options.ts";
import type { LearnerTable } from "./learner-table.ts";

/** A leader is isolated after this many consecutive intervals without input from a quorum. */
const SILENT_INTERVALS_MAX = 2;

export class Heartbeats {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  readonly #isLeader: boolean;
  /** A leader's unconfirmed rounds. It steps down after `syncLimit` without answers. */
  readonly #rounds = new Fifo<{ readonly round: number; readonly sentAtMs: number }>();
  #sentAtMs: number;
  #archiversAtMs = -Infinity;
  /** Counted instead of timed, so that a stall of this server adds at most one. */
  #silentIntervals = 0;

  constructor(context: PeerContext, learners: LearnerTable, host: "leader" | "observer-master") {
    this.#context = context;
    this.#learners = learners;
    this.#isLeader = host === "leader";
    // The leases of retained connections are running out, so the first PING is due at once.
    this.#sentAtMs = context.contact.confirmedAtMs === Infinity ? context.nowMs : -Infinity;
  }

  tick(zxid: bigint): void {
    const { nowMs, timing, outbox, contact, volume, leaderZxid } = this.#context;
    if (nowMs - this.#sentAtMs < pingIntervalMs(timing)) return;
    // Archivers measure time in PINGs, and expect ZooKeeper's rate.
    const skipsArchivers = nowMs - this.#archiversAtMs < timing.tickMs / 2;
    if (!skipsArchivers) this.#archiversAtMs = nowMs;
    const pinged = this.#learners.startRound(skipsArchivers);
    if (this.#isLeader && contact.confirmedAtMs !== Infinity) this.#checkQuorum();
    this.#sentAtMs = nowMs;
    // Answers to the confirming round count too. The lease's margin covers that interval.
    const untilMs = contact.confirmedAtMs + (this.#isLeader ? HEARTBEAT_MS : 0);
    const committedZxid = this.#isLeader ? volume.newestCommit : leaderZxid;
    for (const { link, answerTimes, pingsDue } of pinged) {
      while ((answerTimes.peek() ?? Infinity) < untilMs) answerTimes.shift();
      const unconfirmedPings = untilMs === Infinity ? undefined : answerTimes.length + pingsDue;
      const body = pingBody(this.#context, { unconfirmedPings, committedZxid });
      outbox.send(link, PacketType.ping, zxid, body);
    }
  }

  #checkQuorum(): void {
    const { nowMs, voters, configs, contact } = this.#context;
    const isHeard = voters.isQuorum(this.#learners.votersHeardSince(this.#sentAtMs), "liveness");
    this.#silentIntervals = isHeard ? 0 : this.#silentIntervals + 1;
    contact.isIsolated = this.#silentIntervals >= SILENT_INTERVALS_MAX;
    this.#rounds.push({ round: this.#learners.round, sentAtMs: nowMs });
    for (let next = this.#rounds.peek(); next !== undefined; next = this.#rounds.peek()) {
      const { electors } = configs;
      const missing = electors.others(this.#learners.votersAfter(next.round, electors));
      if (electors.isQuorum(missing, "election")) return;
      contact.confirmedAtMs = next.sentAtMs;
      this.#rounds.shift();
    }
  }
}
