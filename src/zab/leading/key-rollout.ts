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
import { servesClients } from "../session-key.ts";
import type { Learner, LearnerTable } from "./learner-table.ts";

/** With more unsettled sessions, all may use ZooKeeper's passwords. The state must fit a packet. */
const EXEMPT_MAX = 4096;
const NOBODY: ReadonlySet<bigint> = new Set();

export class KeyRollout {
  readonly #context: PeerContext;
  readonly #learners: LearnerTable;
  /** The newest state of the quorum that chooses the epoch. */
  #inherited: SessionKeyState | undefined;
  /** Undefined until discovery ends. */
  #state: SessionKeyState | undefined;
  #reviewedAtMs = -Infinity;
  /** Until then, servers that could not verify keyed passwords wait for their history. */
  #holdsUntilMs = -Infinity;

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
      if (learner.stage === "informed") this.#inherit(decodeSessionKey(data));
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
    const generation = last + 1;
    const first = { secret, epoch, generation, round: generation, phase };
    this.#publish({ ...first, exempt: phase === "keyed" ? exempt : NOBODY });
  }

  tick(): void {
    if (this.#context.nowMs - this.#reviewedAtMs >= SUPPORT_CHECK_MS) this.#review();
  }

  /** Whether a learner must wait, because it would refuse clients that still have the key's. */
  holdsBack(learner: Learner): boolean {
    if (!lacksKeySupport(learner)) return false;
    this.#review();
    return this.#context.nowMs < this.#holdsUntilMs;
  }

  /** Takes all sessions that may hold a password of another kind than this round issues. */
  noteUnsettled(sessions: ReadonlySet<bigint>): void {
    const state = this.#state;
    if (state === undefined) return;
    if (state.phase === "zookeeper") {
      if (sessions.size === 0) this.#holdsUntilMs = -Infinity;
    } else if (sessions.size > EXEMPT_MAX) {
      if (state.phase === "keyed") this.#change(state, "renewing", NOBODY);
    } else if (state.phase === "renewing" || !areEqual(sessions, state.exempt)) {
      this.#change(state, "keyed", new Set(sessions));
    }
  }

  #inherit(offered: SessionKeyState): void {
    const own = this.#inherited;
    // A disk that has run elsewhere may have another key.
    if (this.#isCurrent(own) && own?.secret.equals(offered.secret) === false) return;
    const lead = own && (offered.epoch - own.epoch || offered.generation - own.generation);
    if (lead === undefined || lead > 0) this.#inherited = offered;
  }

  #isCurrent(state: SessionKeyState | undefined): boolean {
    return state !== undefined && state.epoch >= this.#context.currentEpoch;
  }

  #firstPhase(): KeyPhase {
    const { history, leaseSupport, sessionKey } = this.#context;
    const inherited = this.#inherited;
    if (inherited !== undefined && this.#isCurrent(inherited)) return inherited.phase;
    const hasOlderMember = leaseSupport.all().some((member) => !member.hasSessionKeys);
    const hasNoSessions = history.last <= 0n || history.last === sessionKey.sessionlessZxid;
    return hasNoSessions && !hasOlderMember ? "keyed" : "zookeeper";
  }

  #nextPhase(phase: KeyPhase): KeyPhase {
    const { able, needsZooKeeper } = findKeySupport(this.#context, this.#learners.all());
    if (needsZooKeeper) return "zookeeper";
    if (phase !== "zookeeper") return phase;
    const { voters, observers } = this.#context.configs.newest;
    return [...voters, ...observers].every((sid) => able.includes(sid)) ? "renewing" : phase;
  }

  #review(): void {
    const { nowMs, timing, hasServed } = this.#context;
    const state = this.#state;
    if (state === undefined) return;
    this.#reviewedAtMs = nowMs;
    const phase = this.#nextPhase(state.phase);
    if (phase === state.phase) return;
    // A learner gives up after `initLimit`. Before service, the quorum may need it.
    const holds = phase === "zookeeper" && hasServed;
    this.#holdsUntilMs = holds ? nowMs + (timing.initLimitTicks * timing.tickMs) / 2 : -Infinity;
    this.#change({ ...state, round: state.generation + 1 }, phase, NOBODY);
  }

  #change(state: SessionKeyState, phase: KeyPhase, exempt: ReadonlySet<bigint>): void {
    if (phase !== state.phase)
      this.#context.logger.info("Session passwords changed", { phase, exempt: exempt.size });
    this.#publish({ ...state, generation: state.generation + 1, phase, exempt });
  }

  #publish(state: SessionKeyState): void {
    this.#state = state;
    adoptKey(this.#context, state, this.#learners.all());
  }
}

function areEqual(left: ReadonlySet<bigint>, right: ReadonlySet<bigint>): boolean {
  return left.size === right.size && [...left].every((id) => right.has(id));
}
