/**
 * The newest votes that arrived before this server began to look: it had a role, or waited for its
 * disk. Their senders will not repeat them soon.
 *
 * Only the votes of looking servers are kept. Any other vote is a late answer from the last
 * election, and may name the leader that has just ended. The next election asks again.
 */
import { PeerState, type Notification } from "../../wire/index.ts";

interface EarlyVote {
  readonly notification: Notification;
  readonly atMs: number;
}

export class EarlyVotes {
  readonly #votes = new Map<bigint, EarlyVote>();

  keep(from: bigint, notification: Notification, atMs: number): void {
    if (notification.state === PeerState.looking) this.#votes.set(from, { notification, atMs });
    else this.#votes.delete(from);
  }

  clear(): void {
    this.#votes.clear();
  }

  forget(from: bigint): void {
    this.#votes.delete(from);
  }

  /** Returns the votes that arrived at `sinceMs` or later, and drops all. */
  take(sinceMs: number): [from: bigint, notification: Notification][] {
    const taken: [bigint, Notification][] = [];
    for (const [from, { notification, atMs }] of this.#votes) {
      if (atMs >= sinceMs) taken.push([from, notification]);
    }
    this.#votes.clear();
    return taken;
  }
}
