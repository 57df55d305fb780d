/** Heartbeat and reconnect intervals, as fractions of the session timeout. */
import { PING_FRACTION_MIN, SYNC_FRACTION_MIN } from "../../wire/index.ts";

export interface SessionTiming {
  /** An idle client sends a ping after this time. */
  readonly ping: number;
  /** A silent server counts as lost after this time, or sooner by `SessionLease.waitBudgetMs`. */
  readonly silence: number;
  /** The pause between two syncs that confirm the lease. */
  readonly sync: number;
  /** The longest pause between two rounds of attempts to connect. */
  readonly backoff: number;
}

/** ZooKeeper's ping timing. Two sync intervals cover a follower's reporting delay. */
const relaxed: SessionTiming = { ping: 1 / 3, silence: 2 / 3, sync: 1 / 7, backoff: 1 / 6 };

/**
 * The newest confirmed request is at most 3/10 of the timeout old. The client replaces a silent
 * server before that age reaches one half.
 */
const tight: SessionTiming = {
  ping: PING_FRACTION_MIN,
  silence: 1 / 8,
  sync: SYNC_FRACTION_MIN,
  backoff: 1 / 100,
};

export function timingOf({
  tightLease,
}: {
  readonly tightLease?: boolean | undefined;
}): SessionTiming {
  return tightLease === true ? tight : relaxed;
}
