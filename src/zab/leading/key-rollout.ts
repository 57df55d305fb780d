/**
 * Decides the phase of the session key on a leader (decision 0039). The key is introduced when all
 * members can use it, and ZooKeeper's passwords return as soon as one server needs them. The driver
 * says which sessions may still hold a password of the former kind.
 */
import {
  PacketType,
  decodeKeySupport,
  decodePasswordNews,
  decodeSessionKey,
} from "../../wire/index.ts";
import type { KeyPhase, QuorumPacket, SessionKeyState } from "../../wire/index.ts";
import type { PeerContext } from "../peer-context.ts";
import { SUPPORT_CHECK_MS, adoptKey, findKeySupport, lacksKeySupport } from "../session-key.ts";
import { isTooEarly, mayBeKeyed, servesClients } from "../session-key.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

/** With more unsettled sessions, all may use ZooKeeper's passwords. The state must fit a packet. */
const EXEMPT_MAX = 4096;
const NOBODY: ReadonlySet<bigint> = new Set();

export class KeyRollout {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** The newest state of the quorum that chooses the epoch. */
  #inherited: SessionKeyState | undefined;
  /** The learner that has offered it. */
  #donor: Learner | undefined;
  /** Undefined until discovery ends. */
  #state: SessionKeyState | undefined;
  #reviewedAtMs = -Infinity;
  #roundBeganAtMs = -Infinity;

  constructor(context: PeerContext, learners: LearnerTable) {
    this.#context = context;
    this.#learners = learners;
    this.#inherited = context.sessionKey.stored;
    context.sessionKey.isWithheld = false;
  }

  /** Handles a learner's packet about the key. @throws WireError */
  receive(learner: Learner, { type, data }: QuorumPacket): void {
    if (!servesClients(learner)) return;
    if (type === PacketType.keySupport) {
      learner.keySupport = decodeKeySupport(data);
      this.#review();
    } else if (type === PacketType.sessionKey) {
      if (learner.stage === "informed") this.#inherit(decodeSessionKey(data), learner);
    } else if (learner.stage === "synced") {
      const news = decodePasswordNews(data);
      this.#context.outbox.pending.events.push({ kind: "password-news", news });
    }
  }

  /** Makes the first state of an epoch. Call before the epoch is entered. */
  begin(epoch: number): void {
    const { newSecret } = this.#context.sessionKey;
    if (newSecret === undefined) return;
    const { secret = newSecret, generation: last = 0, exempt = NOBODY } = this.#inherited ?? {};
    const phase = this.#nextPhase(this.#firstPhase());
    const isReturning =
      phase === "zookeeper" && this.#inherited !== undefined && mayBeKeyed(this.#inherited);
    const generation = last + 1;
    const first = { secret, epoch, generation, round: generation, phase, isReturning };
    this.#publish({ ...first, exempt: phase === "keyed" ? exempt : NOBODY });
  }

  tick(): void {
    if (this.#context.nowMs - this.#reviewedAtMs >= SUPPORT_CHECK_MS) this.#review();
  }

  /** Whether an older learner must wait for its history. One that the quorum needs does not. */
  holdsBack(learner: Learner): boolean {
    if (!lacksKeySupport(learner)) return false;
    this.#review();
    if (!isTooEarly(this.#context, learner)) return false;
    if (!this.#learners.hasVote(learner)) return true;
    const others = this.#learners.votersWhere(({ supports }) => supports.hasSessionKeys);
    return this.#context.voters.isQuorum(others & this.#learners.presentVoters(), "new-leader");
  }

  /** Takes all sessions that may hold a password of another kind than this round issues. */
  noteUnsettled(sessions: ReadonlySet<bigint>): void {
    const state = this.#state;
    if (state === undefined) return;
    if (state.phase === "zookeeper") {
      if (sessions.size === 0) this.#endReturn(state);
    } else if (sessions.size > EXEMPT_MAX) {
      if (state.phase === "keyed") this.#change(state, "renewing", NOBODY);
    } else if (state.phase === "renewing" || !areEqual(sessions, state.exempt)) {
      this.#change(state, "keyed", new Set(sessions));
    }
  }

  #inherit(offered: SessionKeyState, learner: Learner): void {
    const own = this.#inherited;
    // A disk that has run elsewhere may have another key.
    if (this.#isCurrent(own) && own?.secret.equals(offered.secret) === false) return;
    const lead = own && (offered.epoch - own.epoch || offered.generation - own.generation);
    if (lead !== undefined && lead <= 0) return;
    this.#inherited = offered;
    this.#donor = learner;
  }

  #isCurrent(state: SessionKeyState | undefined): boolean {
    return state !== undefined && state.epoch >= this.#context.currentEpoch;
  }

  #firstPhase(): KeyPhase {
    const { history, leaseSupport, sessionKey } = this.#context;
    const inherited = this.#inherited;
    if (inherited !== undefined && this.#isCurrent(inherited)) {
      // A state is known to cover only the sessions in the log beside it.
      const covers =
        this.#isCurrent(sessionKey.stored) || (this.#donor?.lastZxid ?? -1n) >= history.last;
      return inherited.phase === "keyed" && !covers ? "renewing" : inherited.phase;
    }
    const hasOlderMember = leaseSupport.all().some((member) => !member.hasSessionKeys);
    const hasNoSessions = history.last <= 0n || history.last === sessionKey.sessionlessZxid;
    return hasNoSessions && !hasOlderMember ? "keyed" : "zookeeper";
  }

  #nextPhase(phase: KeyPhase): KeyPhase {
    const { able, needsZooKeeper } = findKeySupport(this.#context, this.#learners.all());
    if (needsZooKeeper) return "zookeeper";
    if (phase !== "zookeeper") return phase;
    // It may be older. It would then be held back, while its clients' sessions expire.
    if (this.#context.expectsFormerMember()) return phase;
    const { voters, observers } = this.#context.configs.newest;
    return [...voters, ...observers].every((sid) => able.includes(sid)) ? "renewing" : phase;
  }

  #review(): void {
    const { nowMs, timing } = this.#context;
    const state = this.#state;
    if (state === undefined) return;
    this.#reviewedAtMs = nowMs;
    const phase = this.#nextPhase(state.phase);
    // A learner gives up after `initLimit`.
    const isOverdue = nowMs - this.#roundBeganAtMs >= (timing.initLimitTicks * timing.tickMs) / 2;
    if (phase !== state.phase) {
      const isReturning = phase === "zookeeper";
      this.#change({ ...state, round: state.generation + 1, isReturning }, phase, NOBODY);
    } else if (isOverdue) this.#endReturn(state);
  }

  #endReturn(state: SessionKeyState): void {
    if (state.isReturning) this.#change({ ...state, isReturning: false }, state.phase, NOBODY);
  }

  #change(state: SessionKeyState, phase: KeyPhase, exempt: ReadonlySet<bigint>): void {
    if (phase !== state.phase)
      this.#context.logger.info("Session passwords changed", { phase, exempt: exempt.size });
    this.#publish({ ...state, generation: state.generation + 1, phase, exempt });
  }

  #publish(state: SessionKeyState): void {
    if (state.round !== this.#state?.round) this.#roundBeganAtMs = this.#context.nowMs;
    this.#state = state;
    adoptKey(this.#context, state, this.#learners.all());
  }
}

function areEqual(left: ReadonlySet<bigint>, right: ReadonlySet<bigint>): boolean {
  return left.size === right.size && [...left].every((id) => right.has(id));
}
