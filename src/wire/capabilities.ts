/** What another server supports, as its handshake or its vote shows. */
import type { ServerExtensions } from "./server-extensions.ts";

export type Capabilities = ReturnType<typeof capabilitiesOf>;

/** Each kind of message shows only the capabilities that are marked with it. */
export function capabilitiesOf(told: ServerExtensions) {
  return {
    /** Handshakes and votes: it is no ZooKeeper server. */
    isEnsemble: told.knowsHandOver !== undefined || told.standing !== undefined,
    /** A learner's handshake: it understands HOLD, HANDOVER and SESSION MOVED. */
    knowsHandOver: told.knowsHandOver === true,
    comparesTrees: told.comparesTrees === true,
    /** Handshakes and votes: it has a session key. */
    hasSessionKeys: told.hasSessionKeys === true,
    /** LEADERINFO: it understands PROGRESS. */
    takesProgress: told.takesProgress === true,
    /** LEADERINFO: its PINGs are frequent, and confirm the answers. */
    sendsHeartbeats: told.unconfirmedPings !== undefined,
    /**
     * Votes: it answers pre-votes, and disconnects its clients before their sessions can expire
     * elsewhere. False with `ensemble.election.timeout=0`.
     */
    hasLeases: told.hasLeases === true,
  };
}
