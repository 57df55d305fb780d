/**
 * Transfers leadership on request, before shutdown, and before the zxid counter overflows. The core
 * performs the transfer; this class pauses the server's clients and reports the outcome.
 */
import type { Clock, Logger } from "../../base/index.ts";
import { PacketType, zxidCounter } from "../../wire/index.ts";
import type { HandOverFailure, HandOverProblem, Peer, PeerEvent } from "../../zab/index.ts";
import type { ClientPause } from "../clients/client-pause.ts";
import type { Replica } from "../replica/replica.ts";
import type { RequestRouter } from "./request-router.ts";

/** `unreachable`: the target is in sync, but its own quorum port cannot be reached. */
type Refusal = HandOverProblem | "not-leading" | "unreachable";

/** The outcome of a request to hand over. */
export type HandOverOutcome =
  | { readonly kind: "handed-over"; readonly leader: bigint; readonly tookMs: number }
  /** The transfer did not begin: the problem, and the current leader, if there is one. */
  | {
      readonly kind: "refused";
      readonly problem: Refusal;
      readonly leader: bigint | undefined;
    }
  /** The transfer began but failed: this server still leads, or it knows of no leader. */
  | {
      readonly kind: "failed";
      readonly problem: HandOverFailure | "not-elected" | "no-leader";
      readonly leader: bigint | undefined;
    };

export interface LeadershipOptions {
  readonly replica: Replica;
  readonly router: Pick<RequestRouter, "sendToLeader" | "relay">;
  /** This server's own clients. */
  readonly hold: ClientPause;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Longest wait for the next leader, in ms. */
const OUTCOME_MS_MAX = 5000;

/** The counter that triggers a transfer. Leaves time for retries at the maximum write rate. */
const ROLLOVER_THRESHOLD = 2 ** 32 - 2 ** 22;
const RETRY_MS = 5000;

export class Leadership {
  /** Returns the voters whose quorum port this server fails to reach. Nobody could follow them. */
  findUnreachable: () => readonly bigint[] = () => [];
  readonly #options: LeadershipOptions;
  #settle: ((leader: bigint | undefined) => void) | undefined;
  #nextTryAtMs = 0;

  constructor(options: LeadershipOptions) {
    this.#options = options;
  }

  /** True if a transfer is in progress, during which no request may go to the leader. */
  get isChanging(): boolean {
    return this.#options.hold.isOn;
  }

  /**
   * Hands over to `target`, or to any voter, and waits until there is a leader in service.
   * @param stays whether the target is this server, the only voter, which begins a new epoch.
   */
  async handOver(target: bigint | undefined, stays = false): Promise<HandOverOutcome> {
    const { replica, hold, clock, logger } = this.#options;
    const { peer } = replica;
    const { leader, leaderSid } = peer;
    const refused = (problem: Refusal): HandOverOutcome => {
      return { kind: "refused", problem, leader: peer.isServing ? leaderSid : undefined };
    };
    if (leader === undefined) return refused("not-leading");
    const problem = this.#begin(leader, target, stays);
    if (problem !== undefined) return refused(problem);
    const startedAtMs = clock.monotonicMs();
    replica.schedule();
    hold.hold(startedAtMs);
    logger.info("Transferring leadership", { target });
    const next = await this.#nextLeader();
    const tookMs = Math.round(clock.monotonicMs() - startedAtMs);
    if (next === undefined || (stays ? peer.leader === leader : next === leaderSid)) {
      const afterElection = next === undefined ? "no-leader" : "not-elected";
      const why = peer.leader === leader ? leader.handOver.failure : afterElection;
      logger.warn("Leadership transfer failed", { target, leader: next, why, tookMs });
      return { kind: "failed", problem: why, leader: next };
    }
    logger.info("Leadership transfer completed", { leader: next, tookMs });
    return { kind: "handed-over", leader: next, tookMs };
  }

  /**
   * Hands over before this server stops, if the others can continue without it, so that they need
   * not detect its end. If they cannot, they look for a leader at once, and serve read-only clients
   * meanwhile.
   */
  async resign(): Promise<void> {
    const { leader } = this.#options.replica.peer;
    if (leader?.handOver.canBeSpared === true) await this.handOver(undefined);
  }

  /** Starts a new epoch by a transfer if the zxid counter nears overflow. Call at each turn. */
  tick(nowMs: number): void {
    const { peer } = this.#options.replica;
    const { leader } = peer;
    if (leader === undefined || nowMs < this.#nextTryAtMs) return;
    const isLate = zxidCounter(leader.newestZxid) >= ROLLOVER_THRESHOLD;
    this.#nextTryAtMs = nowMs + (isLate ? RETRY_MS : 1000);
    const isAlone = peer.membership.voters.length === 1;
    if (isLate) void this.handOver(isAlone ? peer.leaderSid : undefined, isAlone);
  }

  /** Handles an event of the core; must be called for all events. */
  event(event: PeerEvent): void {
    const { replica, router, hold, clock } = this.#options;
    if (event.kind === "hold") {
      hold.hold(clock.monotonicMs());
      router.relay.hold();
      router.sendToLeader({ type: PacketType.hold, zxid: -1n, data: event.answer });
    } else if (event.kind === "release") {
      hold.release();
      router.relay.release();
      this.#settle?.(replica.peer.leaderSid);
    } else if (event.kind === "role" && event.serving) {
      this.#settle?.(event.leader);
    }
  }

  #begin(
    { handOver }: NonNullable<Peer["leader"]>,
    target: bigint | undefined,
    stays: boolean,
  ): Refusal | undefined {
    const learners = Array.from(this.#options.replica.peer.learners(), ({ sid }) => sid);
    const closed = this.findUnreachable().filter((sid) => learners.includes(sid));
    if (target !== undefined && closed.includes(target)) return "unreachable";
    if (target !== undefined || closed.length === 0) return handOver.begin(target, stays);
    const open = learners.filter((sid) => !closed.includes(sid));
    return open.some((sid) => handOver.begin(sid) === undefined) ? undefined : "no-candidate";
  }

  #nextLeader(): Promise<bigint | undefined> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#settle?.(undefined), OUTCOME_MS_MAX);
      this.#settle = (leader) => {
        clearTimeout(timer);
        this.#settle = undefined;
        resolve(leader);
      };
    });
  }
}
