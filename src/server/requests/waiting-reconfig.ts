/**
 * Holds a reconfiguration back until the voters that it adds are synchronised. They get no data
 * before it names them, and a quorum must not depend on a server without the data.
 *
 * Only voters that are running are waited for, and at most for `initLimit`. The request then takes
 * the usual way, so it fails if the new configuration would have no quorum. Other sessions are
 * served meanwhile. Anything further of its own session ends the wait, which keeps their order.
 *
 * So does anything further from a ZooKeeper server that has forwarded it. That server expects all
 * its requests to commit in order, and answers none again once one has overtaken another.
 */
import type { Clock, Logger } from "../../base/index.ts";
import type { PrepareRequest } from "../../tree/index.ts";
import type { PeerEvent } from "../../zab/index.ts";
import type { Submission } from "../clients/pending-requests.ts";
import type { Replica } from "../replica/replica.ts";

export interface WaitingReconfigOptions {
  readonly replica: Pick<Replica, "joiners" | "authorisedConfig" | "peer">;
  /** Whether followers forward the requests of observers, which may be ZooKeeper servers. */
  readonly hasObserverMasters: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Proposes the request, without another wait. */
  readonly resume: (submission: Submission, owner: number) => void;
}

interface Held {
  readonly submission: Submission;
  /** The link that has brought it, or `HERE`. */
  readonly owner: number;
  readonly voters: readonly bigint[];
  readonly untilMs: number;
}

export class WaitingReconfig {
  readonly #options: WaitingReconfigOptions;
  #held: Held | undefined;

  constructor(options: WaitingReconfigOptions) {
    this.#options = options;
  }

  get isOn(): boolean {
    return this.#held !== undefined;
  }

  /** Invites the servers that a request names. Returns whether it is held back for them. */
  holds(request: PrepareRequest, owner: number): boolean {
    const { replica, clock, logger } = this.#options;
    const { joiners } = replica;
    const asked = replica.authorisedConfig(request);
    if (asked === undefined) return false;
    const voters = joiners.invite(asked.next).filter((sid) => joiners.isOnItsWay(sid));
    if (voters.length === 0 || asked.isInvitation) return false;
    logger.info("A reconfiguration waits for its new voters to catch up", { voters });
    const { sessionId, cxid, type, body, authInfo } = request;
    const submission = { sessionId, cxid, type, body: Buffer.from(body), authInfo: [...authInfo] };
    this.#held = { submission, owner, voters, untilMs: clock.monotonicMs() + joiners.patienceMs };
    return true;
  }

  /** Call before anything is proposed or answered for a session, with the request's owner. */
  endFor(sessionId: bigint, owner: number): void {
    const held = this.#held;
    if (held === undefined) return;
    const isBehind = owner === held.owner && this.#mayCarryZooKeeper(owner);
    if (isBehind || sessionId === held.submission.sessionId) this.#end(held);
  }

  /** Returns the request of a session that moves, which the caller must answer. */
  takeFrom(sessionId: bigint): Submission | undefined {
    const { submission } = this.#held ?? {};
    if (submission?.sessionId !== sessionId) return undefined;
    this.#held = undefined;
    return submission;
  }

  /** Call at each turn. */
  tick(nowMs: number): void {
    const held = this.#held;
    if (held === undefined) return;
    const { joiners } = this.#options.replica;
    if (nowMs >= held.untilMs || !held.voters.some((sid) => joiners.isOnItsWay(sid)))
      this.#end(held);
  }

  /** The request ends with its link or this role, like one in transit. Its server may resend it. */
  event(event: PeerEvent): void {
    const isLinkLost = event.kind === "learner-lost" && event.link === this.#held?.owner;
    if (isLinkLost || (event.kind === "role" && !event.serving)) this.#held = undefined;
  }

  #mayCarryZooKeeper(owner: number): boolean {
    const { replica, hasObserverMasters } = this.#options;
    for (const { link, supports } of replica.peer.leader?.learners() ?? []) {
      if (link === owner) return hasObserverMasters || !supports.isEnsemble;
    }
    return false;
  }

  #end({ submission, owner }: Held): void {
    this.#held = undefined;
    this.#options.resume(submission, owner);
  }
}
