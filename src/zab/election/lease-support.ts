/**
 * Which members have connection leases and fast failure detection (decision 0035). The others, such
 * as ZooKeeper servers, answer their clients for `syncLimit` after their leader has fallen silent.
 */
import { capabilitiesOf, type Capabilities, type Notification } from "../../wire/index.ts";
import type { PeerTiming } from "../peer-options.ts";

const UNKNOWN = capabilitiesOf({});

export class LeaseSupport {
  readonly #syncLimitMs: number;
  readonly #members = new Map<bigint, Capabilities>();
  #silentSinceMs = -Infinity;

  constructor({ syncLimitTicks, tickMs }: PeerTiming) {
    this.#syncLimitMs = syncLimitTicks * tickMs;
  }

  /** Returns what the last vote of a member has shown. */
  of(sid: bigint): Capabilities {
    return this.#members.get(sid) ?? UNKNOWN;
  }

  /** Returns the same for all members that have voted. */
  all(): Capabilities[] {
    return [...this.#members.values()];
  }

  receiveVote(from: bigint, vote: Notification, nowMs: number): void {
    this.#members.set(from, capabilitiesOf(vote));
    if (vote.suspectsLeader === true) this.noteSilence(nowMs);
  }

  /** Notes that a leader may be deposed before all its learners miss it. */
  noteSilence(nowMs: number): void {
    this.#silentSinceMs = nowMs;
  }

  /** When members without leases give up the last silent leader, at the latest. */
  get othersLeaveAtMs(): number {
    return this.#silentSinceMs + this.#syncLimitMs;
  }
}
