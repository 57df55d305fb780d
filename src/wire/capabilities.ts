/**
 * What another server supports. Several capabilities have no bit of their own, and follow from one
 * that came with the same release. Only this file draws such conclusions.
 */
import type { ServerExtensions } from "./server-extensions.ts";

export type Capabilities = ReturnType<typeof capabilitiesOf>;

/** Each kind of message shows only the capabilities that are marked with it. */
export function capabilitiesOf(told: ServerExtensions) {
  // Servers send this bit since 0.5.0, and only while `ensemble.election.timeout` is not 0.
  const hasLeases = told.hasLeases === true;
  return {
    /** Handshakes: it is no ZooKeeper server. */
    isEnsemble: told.knowsHandOver !== undefined,
    /** A learner's handshake: it understands HOLD, HANDOVER and SESSION MOVED. */
    knowsHandOver: told.knowsHandOver === true,
    comparesTrees: told.comparesTrees === true,
    /** LEADERINFO: it understands PROGRESS. */
    takesProgress: told.takesProgress === true,
    /** LEADERINFO: its PINGs are frequent, and confirm the answers. */
    sendsHeartbeats: told.unconfirmedPings !== undefined,
    /** Votes: it holds its ports in every role, and does not log probes as errors (0.3.0). */
    toleratesProbes: told.standing !== undefined,
    /** Votes: it disconnects its clients before their sessions can expire elsewhere. */
    hasLeases,
    /** Votes: it answers pre-votes, and says in its own whether it has the receiver's. */
    answersPreVotes: hasLeases,
    /** Votes: as a leader, it gives a learner's new link the sessions of the old one. */
    resumesLinks: hasLeases,
    /** Votes: as an observer, it takes the result of an election without asking again. */
    takesResults: hasLeases,
  };
}
