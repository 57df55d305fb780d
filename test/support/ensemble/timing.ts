/** Quorum timeouts for test ensembles, in the fixture's ticks of 500 ms. */
import type { ZooCfg } from "./member-layout.ts";

/** The fixture's default: the leader survives a stall of 10 s. */
export const STABLE_LEADER = { initLimit: 20, syncLimit: 20 };

/** For tests of failover: the default election timeout of 1 s, and short limits. */
export const FAILOVER = { initLimit: 10, syncLimit: 4 };

/** Extends the election timeout to a long `syncLimit`, unless the test sets it. */
export function withElectionTimeout(config: ZooCfg): ZooCfg {
  const { syncLimit = 0, tickTime = 2000 } = config;
  if (Number(syncLimit) < STABLE_LEADER.syncLimit) return config;
  return { "ensemble.election.timeout": Number(syncLimit) * Number(tickTime), ...config };
}
