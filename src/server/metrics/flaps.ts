/**
 * Counts unplanned leader changes, and members that return to the leader that they left. A leader
 * also sees members that crash; a follower counts itself, because its leader may be ZooKeeper.
 */
import type { PeerEvent } from "../../zab/index.ts";

const LOSSES = {
  closed: "its process exited or its link closed",
  replaced: "it reconnected",
  silent: "it timed out",
  overfull: "it fell too far behind",
  protocol: "a protocol error",
};

export class Flaps {
  /** The elected leaders under which this server has served, and how often it was one of them. */
  leaderCount = 0;
  electionsWon = 0;
  readonly rejoins = new Map<bigint, { count: number; last: string }>();
  /** Why members left the service of the current epoch. */
  readonly #absent = new Map<bigint, string>();
  #epoch = -1;
  #isServing = false;
  #isTransfer = false;

  roleChanged(event: PeerEvent & { kind: "role" }, ownSid: bigint): void {
    const { role, serving, epoch, isHandOver, reason = "unknown" } = event;
    // An observer also leaves, without knowing why, whenever the follower that serves it does.
    if (role === "observing") return;
    if (serving && epoch !== this.#epoch) {
      this.#epoch = epoch;
      this.#absent.clear();
      if (!this.#isTransfer) this.leaderCount += 1;
      if (!this.#isTransfer && role === "leading") this.electionsWon += 1;
    } else if (!serving && this.#isServing) {
      this.#isTransfer = isHandOver;
      this.#absent.set(ownSid, reason);
    }
    if (serving && role === "following") this.joined(ownSid);
    this.#isServing = serving;
  }

  lost({ sid, cause, wasSynced }: PeerEvent & { kind: "learner-lost" }): void {
    if (wasSynced) this.#absent.set(sid, LOSSES[cause ?? "closed"]);
  }

  joined(sid: bigint): void {
    const known = this.rejoins.get(sid) ?? { count: 0, last: "" };
    const last = this.#absent.get(sid);
    this.rejoins.set(sid, last === undefined ? known : { count: known.count + 1, last });
    this.#absent.delete(sid);
  }
}
