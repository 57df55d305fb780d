/**
 * The constants of the ZooKeeper protocol (3.9: `ZooDefs`, `KeeperException.Code`, `Watcher.Event`,
 * the packet types of `Leader`), under ZooKeeper's names.
 */

/** Operation types of requests and transactions. */
export const OpCode = {
  notification: 0,
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getACL: 6,
  setACL: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  deleteContainer: 20,
  createTTL: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  createSession: -10,
  closeSession: -11,
  error: -1,
} as const;
export type OpCode = (typeof OpCode)[keyof typeof OpCode];

/** Reserved transaction ids (`xid`) of the client protocol. */
export const Xid = { notification: -1, ping: -2, auth: -4, setWatches: -8 } as const;

/** Result codes of requests; 0 is success. */
export const ErrorCode = {
  ok: 0,
  systemError: -1,
  runtimeInconsistency: -2,
  dataInconsistency: -3,
  connectionLoss: -4,
  marshallingError: -5,
  unimplemented: -6,
  operationTimeout: -7,
  badArguments: -8,
  newConfigNoQuorum: -13,
  reconfigInProgress: -14,
  unknownSession: -12,
  apiError: -100,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  noChildrenForEphemerals: -108,
  nodeExists: -110,
  notEmpty: -111,
  sessionExpired: -112,
  invalidCallback: -113,
  invalidAcl: -114,
  authFailed: -115,
  sessionMoved: -118,
  notReadOnly: -119,
  ephemeralOnLocalSession: -120,
  noWatcher: -121,
  requestTimeout: -122,
  reconfigDisabled: -123,
  sessionClosedRequireSaslAuth: -124,
  quotaExceeded: -125,
  throttledOp: -127,
} as const;
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

/** Returns the name of a result code for messages, such as "noNode", or "error -999" if unknown. */
export function errorCodeName(code: number): string {
  for (const [name, value] of Object.entries(ErrorCode)) if (value === code) return name;
  return `error ${code}`;
}

/** Permission bits of an ACL entry. */
export const Perms = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

/** The letter of each permission in texts, in zkCli's order. */
export const permLetters = [
  ["c", Perms.create],
  ["d", Perms.delete],
  ["r", Perms.read],
  ["w", Perms.write],
  ["a", Perms.admin],
] as const;

/** Returns the letters of permission bits, such as `cdrwa`. */
export function formatPerms(perms: number): string {
  return permLetters.map(([letter, bit]) => ((perms & bit) === 0 ? "" : letter)).join("");
}

/** Returns the permission bits of the letters in `text`. Other characters are ignored. */
export function parsePerms(text: string): number {
  return permLetters.reduce((perms, [letter, bit]) => perms | (text.includes(letter) ? bit : 0), 0);
}

/** The `flags` field of a create request. */
export const CreateMode = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  persistentWithTtl: 5,
  persistentSequentialWithTtl: 6,
} as const;
export type CreateMode = (typeof CreateMode)[keyof typeof CreateMode];

/** Type of the event in a watch notification. */
export const EventType = {
  none: -1,
  nodeCreated: 1,
  nodeDeleted: 2,
  nodeDataChanged: 3,
  nodeChildrenChanged: 4,
  dataWatchRemoved: 5,
  childWatchRemoved: 6,
  persistentWatchRemoved: 7,
} as const;
export type EventType = (typeof EventType)[keyof typeof EventType];

/** The state field of a watch notification. */
export const KeeperState = {
  disconnected: 0,
  syncConnected: 3,
  authFailed: 4,
  connectedReadOnly: 5,
  saslAuthenticated: 6,
  closed: 7,
  expired: -112,
} as const;

/** Packet types of the quorum (data) port. */
export const PacketType = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
  // Ensemble extensions (hand-over-packet.ts), sent only to servers that announced support.
  /** Leader: send no more requests for now. Learner: no more requests will come. */
  hold: 1000,
  /** Leader: send requests again. */
  release: 1001,
  /** Leader: this leader steps down, and the body names the server that should lead next. */
  handOver: 1002,
  /** Leader: this session's client has moved to another server. */
  sessionMoved: 1003,
  /**
   * Learner: it cannot answer yet, but makes progress. An Ensemble extension, sent only to leaders
   * that announced support.
   */
  progress: 1010,
  /** To an archiver: the link ends, and the body has the reason as text. An Ensemble extension. */
  refusal: 1020,
  /** Leader: tell the digest of your tree at this zxid. Only to learners that announced support. */
  compare: 1030,
  /** Learner: the body is the digest of its tree at this zxid. */
  digest: 1031,
  /** Leader: the body is the digest that a quorum has at this zxid. */
  agreed: 1032,
  // The body is a run, and the zxid its last. Only on links that agreed on it (link-dialect.ts).
  /** Leader: like a PROPOSAL for each transaction. */
  proposeRun: 1040,
  /** Leader: like an INFORM for each transaction. */
  informRun: 1041,
  /** Leader, while it synchronises a learner: like a PROPOSAL and a COMMIT for each transaction. */
  diffRun: 1042,
  /** Learner, on such a link: like several REQUESTs with the same identities (request-batch.ts). */
  requests: 1050,
  // Only between servers that both announce `hasSessionKeys` in their handshake (session-key.ts).
  /** Leader: the session key and its phase. Learner, in discovery: what it has stored. */
  sessionKey: 1080,
  /** Learner: which servers can use the key. */
  keySupport: 1081,
  /** Learner: which sessions hold the right password. */
  passwordNews: 1082,
} as const;
export type PacketType = (typeof PacketType)[keyof typeof PacketType];

/** Largest request or frame accepted by default (`jute.maxbuffer`), in bytes. */
export const DEFAULT_JUTE_MAX_BYTES = 0xfffff;

/** The longest transaction in a log, and so the longest node, whatever `jute.maxbuffer` is. */
export const TXN_BYTES_MAX = 128 * 1024 * 1024;

/** `ephemeralOwner` of a container node; no session ever has this id. */
export const CONTAINER_OWNER = -0x8000000000000000n;
