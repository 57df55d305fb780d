/** What clients and servers assume of each other to tell a slow connection from a dead one. */

/**
 * The longest delay of a request by a rate limit, as a fraction of the session timeout. A client
 * may have been idle for a third of it before, and gives up after two thirds without a reply.
 */
export const DELAY_FRACTION = 1 / 8;

/** The shortest pause between the syncs that confirm a lease, likewise. No limit delays these. */
export const SYNC_FRACTION_MIN = 1 / 30;

/** The shortest pause between pings or keepalives, likewise. */
export const PING_FRACTION_MIN = 1 / 20;

/** On a keyed session, the interval of pings and of keepalives. */
export const KEYED_HEARTBEAT_MS = 1000;

/** A keepalive is a notification without an event type. Its zxid says what the server waits for. */
export const Keepalive = { request: -2n, commit: -3n } as const;
