/**
 * Drains the server before a graceful shutdown, or a reconfiguration that ends its role: accepts no
 * more requests from clients and learners, and completes those in flight.
 */
import type { PeerEvent } from "../../zab/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { DRAIN_TIMEOUT_MS, type GracefulClose } from "../clients/graceful-close.ts";
import type { Replica } from "../replica/replica.ts";
import type { RequestRouter } from "./request-router.ts";

/** Time for learners to read the last commits. A link that is reset can lose them. */
const READ_MS = 200;

export interface DrainOptions {
  readonly replica: Replica;
  readonly router: RequestRouter;
  readonly closer: GracefulClose;
  readonly connections: ReadonlySet<ClientConnection>;
}

export class Drain {
  readonly #options: DrainOptions;
  #isStopping = false;
  /** The event that ends the present role; undefined if the role goes on. */
  #leaving: PeerEvent | undefined;
  /** Ends the wait for the requests of learners. */
  #endWait: (() => void) | undefined;

  constructor(options: DrainOptions) {
    this.#options = options;
  }

  /** Whether the server must open no more sessions. */
  get hasBegun(): boolean {
    return this.#isStopping || this.#leaving !== undefined;
  }

  /** Resolves when the server may stop. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#options.replica.isServing) await this.#finishRequests();
  }

  /** Handles an event of the core; must be called for all events. */
  event(event: PeerEvent): void {
    const { replica, closer, connections } = this.#options;
    if (event.kind === "role") {
      this.#leaving = undefined;
      this.#endWait?.();
    }
    if (event.kind !== "leaving" || !replica.isServing) return;
    this.#leaving = event;
    const leave = (): void => {
      if (this.#leaving !== event || event.reason === undefined || !replica.isServing) return;
      replica.schedule();
      replica.peer.stepDown(event.reason);
    };
    if (event.keepsLeader) {
      void this.#finishRequests().then(leave);
      return;
    }
    // A leader that a reconfiguration replaces has proposed nothing after it. So clients that
    // cannot be retained get all their answers.
    if (!replica.peer.logsMoves) for (const connection of connections) closer.closeNow(connection);
    leave();
  }

  async #finishRequests(): Promise<void> {
    const { replica, closer, connections } = this.#options;
    for (const connection of connections) if (connection.isConnecting) connection.destroy();
    const hasLearners = [...replica.peer.learners()].length > 0;
    await Promise.all([closer.close(connections), hasLearners && this.#finishLearners()]);
  }

  /** A sync is answered after every request that this server has passed on or proposed. */
  #finishLearners(): Promise<void> {
    const { router } = this.#options;
    router.isClosedToLearners = true;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, DRAIN_TIMEOUT_MS);
      this.#endWait = () => {
        this.#endWait = undefined;
        clearTimeout(timer);
        setTimeout(resolve, READ_MS);
      };
      router.catchUp(this.#endWait);
    });
  }
}
