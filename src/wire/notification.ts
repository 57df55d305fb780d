/**
 * Messages of the election port (ZooKeeper 3.9 `FastLeaderElection`, `QuorumCnxManager`): the
 * notification, which carries a vote, and the greeting, which opens a connection. Notifications are
 * sent in frames with an int32 length prefix.
 */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { readExtensions, writeExtensions, type ServerExtensions } from "./server-extensions.ts";
import { WireError } from "./wire-error.ts";

/** State of the sender of a notification. */
export const PeerState = { looking: 0, following: 1, leading: 2, observing: 3 } as const;
export type PeerState = (typeof PeerState)[keyof typeof PeerState];

const EXTENSIONS = [
  // Only a settled identity.
  "ensembleId",
  "proposedConfig",
  "standing",
  "suspectsLeader",
  "hasLeases",
  "isMutual",
  "isJoining",
  "hasSessionKeys",
  "lacksKeyFile",
  "token",
  "seal",
] as const;

type VoteExtensions = Pick<ServerExtensions, (typeof EXTENSIONS)[number]>;

function voteExtensions(all: ServerExtensions): VoteExtensions {
  const names = EXTENSIONS.filter((name) => all[name] !== undefined);
  return Object.fromEntries(names.map((name) => [name, all[name]]));
}

/** One vote, sent to one peer. Only Ensemble servers send the extensions. */
export interface Notification extends VoteExtensions {
  readonly state: PeerState;
  /** The server that the sender votes for. */
  readonly leader: bigint;
  /** Last logged zxid of `leader`. */
  readonly zxid: bigint;
  /** The sender's election round. */
  readonly electionEpoch: bigint;
  /** Current epoch of `leader`. */
  readonly peerEpoch: bigint;
  /** Text of the sender's quorum configuration; null in messages of old servers. */
  readonly config: string | null;
}

/** Largest notification accepted, in bytes. */
export const NOTIFICATION_BYTES_MAX = 512 * 1024;

/** Leader, zxid and epoch in the vote of a server that votes for nobody. */
export const NO_VOTE = -0x8000000000000000n;

/** The candidate of a machine whose id may belong to another one. No server has this id. */
export const DISPLACED_VOTE = -1n;

/** Encodes a notification without its length prefix. */
export function encodeNotification(notification: Notification): Buffer {
  const writer = new JuteWriter(64);
  writer.writeInt(notification.state);
  writer.writeLong(notification.leader);
  writer.writeLong(notification.zxid);
  writer.writeLong(notification.electionEpoch);
  writer.writeLong(notification.peerEpoch);
  writer.writeInt(2);
  writer.writeString(notification.config ?? "");
  writeExtensions(writer, voteExtensions(notification));
  return writer.takeCopy();
}

/** Decodes a notification of any version since ZooKeeper 3.3 (28, 40, or 44 and more bytes). */
export function decodeNotification(frame: Buffer): Notification {
  const reader = new JuteReader(frame);
  const state = reader.readInt();
  if (state < 0 || state > 3) {
    throw new WireError("bad-value", `Cannot decode notification: unknown state ${state}`);
  }
  const leader = reader.readLong();
  const zxid = reader.readLong();
  const electionEpoch = reader.readLong();
  const peerEpoch = reader.remaining >= 8 ? reader.readLong() : zxid >> 32n;
  const version = reader.remaining >= 4 ? reader.readInt() : 0;
  const config = version >= 2 && reader.remaining >= 4 ? reader.readString() : null;
  const vote = { state: state as PeerState, leader, zxid, electionEpoch, peerEpoch, config };
  return { ...vote, ...voteExtensions(readExtensions(reader)) };
}

/** The server that opened a connection to the election port. */
export interface ElectionGreeting {
  readonly sid: bigint;
  /** `host:port` of that server's election port, in the format of version -65536. */
  readonly address: string;
}

export const GREETING_VERSION = -65536n;
const GREETING_MULTI_VERSION = -65535n;
const GREETING_ADDRESS_BYTES_MAX = 2048;

export function encodeElectionGreeting(greeting: ElectionGreeting): Buffer {
  const writer = new JuteWriter(64);
  writer.writeLong(GREETING_VERSION);
  writer.writeLong(greeting.sid);
  writer.writeString(greeting.address);
  return writer.takeCopy();
}

/**
 * Reads a greeting from the start of `buffer`. Returns the greeting and its size, or null if more
 * bytes are needed. Servers before ZooKeeper 3.5 send only their id, a non-negative long.
 */
export function decodeElectionGreeting(
  buffer: Buffer,
): { greeting: ElectionGreeting; bytes: number } | null {
  if (buffer.length < 8) return null;
  const first = buffer.readBigInt64BE(0);
  if (first >= 0n) return { greeting: { sid: first, address: "" }, bytes: 8 };
  if (first !== GREETING_VERSION && first !== GREETING_MULTI_VERSION) {
    throw new WireError("bad-value", `Cannot decode greeting: unknown version ${first}`);
  }
  if (buffer.length < 20) return null;
  const length = buffer.readInt32BE(16);
  if (length < 1 || length > GREETING_ADDRESS_BYTES_MAX) {
    throw new WireError("bad-length", `Cannot decode greeting: address length ${length}`);
  }
  if (buffer.length < 20 + length) return null;
  const address = buffer.toString("utf8", 20, 20 + length);
  return { greeting: { sid: buffer.readBigInt64BE(8), address }, bytes: 20 + length };
}
