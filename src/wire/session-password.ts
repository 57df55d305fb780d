/**
 * The password of a session. It depends only on the session's id and is the same on every server,
 * so that a session can move between Ensemble and ZooKeeper servers (ZooKeeper 3.9
 * `SessionTrackerImpl`/`ZooKeeperServer.generatePasswd`: java.util.Random seeded with the id XOR a
 * constant). It shows that a client received it, but it is no secret: anybody who knows the id can
 * compute it.
 */
const SUPER_SECRET = 0xb3415c00n;
const MULTIPLIER = 0x5deece66dn;
const MASK48 = (1n << 48n) - 1n;

/** Returns the 16 bytes that a client must present to resume `sessionId`. */
export function sessionPassword(sessionId: bigint): Buffer {
  const password = Buffer.alloc(16);
  let seed = (BigInt.asUintN(64, sessionId ^ SUPER_SECRET) ^ MULTIPLIER) & MASK48;
  for (let at = 0; at < 16; at += 4) {
    seed = (seed * MULTIPLIER + 0xbn) & MASK48;
    password.writeInt32LE(Number(BigInt.asIntN(32, seed >> 16n)), at);
  }
  return password;
}

/** Stands for the scheme above in a file of session keys. */
export const ZOOKEEPER_KEY = "zookeeper";
/** Stands for what the servers do without a file. */
export const GENERATED_KEY = "generated";
/** Either one accepts the sessions of the other: the generated key's phase sees to that. */
const BUILT_IN = [ZOOKEEPER_KEY, GENERATED_KEY];

/** A server's session keys. The first one issues; a used one issues or has connected clients. */
export interface SessionKeyIds {
  readonly accepted: readonly string[];
  readonly used: readonly string[];
}

export const noSessionKeys: SessionKeyIds = { accepted: [ZOOKEEPER_KEY], used: [ZOOKEEPER_KEY] };

/** Returns the keys whose sessions could not move from `servers` to one with `accepted`. */
export function lackingKeys(
  accepted: readonly string[],
  servers: readonly Pick<SessionKeyIds, "used">[],
): string[] {
  const all = accepted.flatMap((id) => (BUILT_IN.includes(id) ? BUILT_IN : id));
  return [...new Set(servers.flatMap(({ used }) => used))].filter((id) => !all.includes(id));
}
