/**
 * Dials a learner's leader. The leader may not have noticed yet that it is elected, so the learner
 * dials it several times. Where followers serve observers, an observer tries followers first. It
 * dials several times too, because they may not be in service yet.
 */
import { observerPauseMs, type PeerContext } from "../peer-context.ts";
import type { LinkId } from "../ready.ts";

export class LeaderDialler {
  readonly #context: PeerContext;
  readonly #leader: bigint;
  readonly #nextLink: () => LinkId;
  #link: LinkId | undefined;
  #triesMasters: boolean;
  /** When the present master must have answered; undefined if the leader was dialled. */
  #masterDueAtMs: number | undefined;
  #masterTimeoutMs: number;
  #dialsLeft: number;
  #redialAtMs: number | undefined;

  /** Dials at once, unless an observer has to wait before it dials the leader. */
  constructor(context: PeerContext, leader: bigint, nextLink: () => LinkId) {
    this.#context = context;
    this.#leader = leader;
    this.#nextLink = nextLink;
    this.#triesMasters = mayLearnFromFollowers(context);
    this.#masterTimeoutMs = context.electionTimeout.at(context.nowMs, true);
    this.#dialsLeft = context.timing.dialAttempts;
    this.#redialAtMs = context.nowMs + (this.#triesMasters ? 0 : pauseMs(context));
    this.tick();
  }

  /** The link in use, which may not be open yet; undefined between two attempts. */
  get link(): LinkId | undefined {
    return this.#link;
  }

  get isRelayed(): boolean {
    return this.#masterDueAtMs !== undefined;
  }

  /** Call until LEADERINFO arrives. Returns whether it has given up a silent master. */
  dropsSilentMaster(): boolean {
    const { nowMs, outbox } = this.#context;
    if (this.#link === undefined || nowMs < (this.#masterDueAtMs ?? Infinity)) return false;
    outbox.pending.closes.push(this.#link);
    // Connecting may take longer than the timeout.
    this.#masterTimeoutMs *= 2;
    this.lose();
    return this.retry();
  }

  tick(): void {
    const isDue = this.#redialAtMs !== undefined && this.#context.nowMs >= this.#redialAtMs;
    if (isDue) this.#dial();
  }

  /** Drops the link, which is of no more use. */
  lose(): void {
    this.#link = undefined;
  }

  /** Schedules another attempt; returns false if there have been enough. */
  retry(): boolean {
    const { nowMs, timing } = this.#context;
    this.#redialAtMs = nowMs + timing.dialRetryMs;
    if (this.#dialsLeft > 0) return true;
    if (!this.#triesMasters) return false;
    this.#triesMasters = false;
    this.#dialsLeft = timing.dialAttempts;
    this.#redialAtMs = nowMs + pauseMs(this.#context);
    return true;
  }

  #dial(): void {
    this.#redialAtMs = undefined;
    this.#dialsLeft -= 1;
    this.#link = this.#nextLink();
    const { masters, configs, outbox, nowMs } = this.#context;
    const { voters } = configs.active;
    const master = this.#triesMasters ? masters.next(voters, this.#leader) : undefined;
    this.#masterDueAtMs = master === undefined ? undefined : nowMs + this.#masterTimeoutMs;
    const to = master === undefined ? "leader" : "observer-master";
    outbox.pending.dials.push({ link: this.#link, sid: master ?? this.#leader, to });
  }
}

/**
 * Whether this server learns from followers. A server with an incomplete disk does not: followers
 * may not know yet everything that it once acknowledged. Its disk would be marked complete without
 * that.
 */
function mayLearnFromFollowers({ observers, configs, volume, sid }: PeerContext): boolean {
  return observers.hasMasters && configs.isObserver(sid) && volume.isComplete;
}

function pauseMs(context: PeerContext): number {
  return observerPauseMs(context, context.observers.reconnectDelayMs);
}
