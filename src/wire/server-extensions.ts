/**
 * Ensemble's extensions of ZooKeeper's quorum protocol: bytes after the body of FOLLOWERINFO,
 * OBSERVERINFO and LEADERINFO, and after a vote. ZooKeeper servers ignore these bytes and never
 * send any. A server treats another one as an Ensemble server only after it has received such
 * bytes from it.
 *
 *     int  0x454e534d "ENSM"
 *     int  mask of the fields that follow and of the sender's features, see `FIELDS`
 *     …    the fields of the bits that have one, in the order of the bits
 */
import { formatStanding, isEnsembleId, parseStanding, type Standing } from "./branch.ts";
import type { JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";
import { FENCED_MAX } from "./volume-record.ts";
import { WireError } from "./wire-error.ts";

/** The end of a learner's history, which decides its rank in elections. */
export interface LearnerHistory {
  /** Epoch whose initial history the learner has. */
  readonly currentEpoch: number;
  readonly lastZxid: bigint;
}

/** The memory that a server may use. */
export interface MemoryLimit {
  readonly sid: bigint;
  readonly mib: number;
}

/** Facts that an Ensemble server sends about itself; ZooKeeper servers send none of them. */
export interface ServerExtensions {
  /** Whether the server supports leadership transfer. @default false */
  readonly knowsHandOver?: boolean;
  /** Whether the server accepts PROGRESS from learners that it synchronises. @default false */
  readonly takesProgress?: boolean;
  /** Identity of the ensemble that the server's disk belongs to. */
  readonly ensembleId?: string | undefined;
  /** Sent only by a learner whose disk is complete. */
  readonly history?: LearnerHistory | undefined;
  /** Longest request that the server, or the leader that it follows, accepts, in bytes. */
  readonly frameBytesMax?: number | undefined;
  /**
   * Sent by an archiver: it prefers the missing transactions to a snapshot, however many they are.
   * @default false
   */
  readonly wantsLog?: boolean;
  /** Identity of the history that the server sends to its learners. */
  readonly historyId?: string | undefined;
  /** Sent by a learner: distinguishes it from other servers that had or will have its id. */
  readonly incarnation?: string | undefined;
  /** The incarnations that must never take part again. */
  readonly fenced?: readonly string[] | undefined;
  /** The limit of the sender, and those of the voters as far as it knows. */
  readonly memoryLimits?: readonly MemoryLimit[] | undefined;
  /** Sent by a learner: it supports the packets that compare trees. @default false */
  readonly comparesTrees?: boolean;
  /** From a learner: it offers runs as packets. From a leader: it agrees. @default false */
  readonly takesRuns?: boolean;
  /** Sent with a vote: the text of a configuration in the sender's log that is not in force. */
  readonly proposedConfig?: string | undefined;
  /** The sender's own history, with its branch. */
  readonly standing?: Standing | undefined;
  /** From a learner: it offers ClickHouse's writes. From a leader: it does them. @default false */
  readonly hasKeeperOps?: boolean;
  /** Sent by a leader: it creates TTL nodes. @default false */
  readonly hasTtlNodes?: boolean;
  /** Sent by a leader: the limit of another learner, if it is below `frameBytesMax`. */
  readonly leastFrameBytes?: number | undefined;
  /** Sent with a PING: the checksum of `ensemble.acl.inherit`, for each voter that has the key. */
  readonly inheritance?: readonly (readonly [sid: bigint, checksum: number])[] | undefined;
  /** Sent by a leader: all leaders from this epoch on have logged session moves. */
  readonly movesLoggedSince?: number | undefined;
  /** Sent by a learner: a snapshot would disconnect its waiting clients. @default false */
  readonly retainsClients?: boolean;
  /**
   * Sent with a heartbeat: the answers to this many of the newest PINGs are unconfirmed. In
   * LEADERINFO, 0 announces such heartbeats.
   */
  readonly unconfirmedPings?: number | undefined;
  /** Sent with a heartbeat: the sender hears no quorum. @default false */
  readonly isIsolated?: boolean;
  /** Sent with a vote: the sender still follows its leader, but misses it. @default false */
  readonly suspectsLeader?: boolean | undefined;
  /** Sent with a vote: the sender has connection leases, and answers pre-votes. @default false */
  readonly hasLeases?: boolean | undefined;
  /** Sent with a pre-vote: the sender has a recent one from the receiver. @default false */
  readonly isMutual?: boolean | undefined;
  /** Sent with a heartbeat: the leader's newest commit, which may still be in a backlog. */
  readonly committedZxid?: bigint | undefined;
  /** Sent with a vote: the sender has a role, but does not serve in it yet. @default false */
  readonly isJoining?: boolean | undefined;
  /** The sender takes or gives the generated session key. 0.6.0 votes so with a key file. */
  readonly hasSessionKeys?: boolean | undefined;
  /** Sent with a vote: `hasSessionKeys` does not stand for a key file. @default false */
  readonly lacksKeyFile?: boolean | undefined;
  /** Sent by the server that has dialled: what it confirms at its election port. */
  readonly token?: string | undefined;
  /** Sent with a vote: shows that a server with the session key has this configuration. */
  readonly seal?: string | undefined;
}

const MAGIC = 0x454e534d;

interface Codec<T> {
  write(writer: JuteWriter, value: T): void;
  read(reader: JuteReader): T | undefined;
}

type Name = keyof ServerExtensions;
type Fields = { readonly [N in Name]-?: readonly [number, Codec<ServerExtensions[N] & {}>] };

const flag: Codec<boolean> = { write: () => undefined, read: () => true };
const int: Codec<number> = { write: (to, it) => to.writeInt(it), read: (from) => from.readInt() };
const long: Codec<bigint> = { write: (to, it) => to.writeLong(it), read: (it) => it.readLong() };
const text: Codec<string> = {
  write: (writer, value) => writer.writeString(value),
  read: (reader) => reader.readString() ?? undefined,
};
const id: Codec<string> = {
  ...text,
  read: (reader) => checked(reader.readString() ?? "", isEnsembleId, "ensemble id"),
};
const limit: Codec<number> = {
  ...int,
  read: (reader) => checked(reader.readInt(), (bytes) => bytes > 0, "request limit"),
};
const history: Codec<LearnerHistory> = {
  write(writer, { currentEpoch, lastZxid }) {
    writer.writeInt(currentEpoch);
    writer.writeLong(lastZxid);
  },
  read: (reader) => ({ currentEpoch: reader.readInt(), lastZxid: reader.readLong() }),
};
const ids: Codec<readonly string[]> = {
  write: (writer, all) => writer.writeVector(all, (one) => writer.writeString(one)),
  read(reader) {
    const length = checked(reader.readInt(), (n) => n >= 0 && n <= FENCED_MAX, "number of fences");
    return Array.from({ length }, () => id.read(reader) ?? "");
  },
};
const standing: Codec<Standing> = {
  write: (writer, value) => writer.writeString(formatStanding(value)),
  read(reader) {
    const json = reader.readString();
    return json === null ? undefined : parseStanding(json);
  },
};
const pairs = {
  write(writer: JuteWriter, all: readonly (readonly [bigint, number])[]): void {
    writer.writeVector(all, ([sid, value]) => {
      writer.writeLong(sid);
      writer.writeInt(value);
    });
  },
  read(reader: JuteReader): [bigint, number][] {
    const all: [bigint, number][] = [];
    for (let left = reader.readInt(); left > 0; left--)
      all.push([reader.readLong(), reader.readInt()]);
    return all;
  },
};
const memory: Codec<readonly MemoryLimit[]> = {
  write: (writer, all) =>
    pairs.write(
      writer,
      all.map(({ sid, mib }) => [sid, mib]),
    ),
  read: (reader) =>
    pairs
      .read(reader)
      .map(([sid, mib]) => ({ sid, mib: checked(mib, (n) => n > 0, "memory limit", " MiB") })),
};

/** The number of each field's bit, and its codec. New bytes go last: old servers stop there. */
const FIELDS: Fields = {
  knowsHandOver: [0, flag],
  ensembleId: [1, id],
  takesProgress: [2, flag],
  history: [3, history],
  frameBytesMax: [4, limit],
  wantsLog: [5, flag],
  historyId: [6, id],
  memoryLimits: [7, memory],
  incarnation: [8, id],
  fenced: [9, ids],
  comparesTrees: [10, flag],
  takesRuns: [11, flag],
  proposedConfig: [12, text],
  standing: [13, standing],
  hasKeeperOps: [14, flag],
  hasTtlNodes: [15, flag],
  leastFrameBytes: [16, limit],
  inheritance: [17, pairs],
  hasSessionKeys: [18, flag],
  lacksKeyFile: [19, flag],
  movesLoggedSince: [20, int],
  retainsClients: [21, flag],
  token: [22, text],
  seal: [23, text],
  unconfirmedPings: [24, int],
  isIsolated: [25, flag],
  suspectsLeader: [26, flag],
  hasLeases: [27, flag],
  isMutual: [28, flag],
  committedZxid: [29, long],
  isJoining: [30, flag],
};
const ROWS = Object.entries(FIELDS) as [Name, readonly [number, Codec<unknown>]][];

/** Appends the extensions; writes nothing if there are none. */
export function writeExtensions(writer: JuteWriter, extensions: ServerExtensions): void {
  const present = ROWS.filter(([name]) => (extensions[name] ?? false) !== false);
  if (present.length === 0) return;
  writer.writeInt(MAGIC);
  writer.writeInt(present.reduce((mask, [, [bit]]) => mask | (1 << bit), 0));
  for (const [name, [, codec]] of present) codec.write(writer, extensions[name]);
}

/**
 * Reads the extensions after a body. If there are any, they have `knowsHandOver` and
 * `takesProgress`.
 *
 * @throws WireError if bytes that begin like Ensemble extensions are malformed.
 */
export function readExtensions(reader: JuteReader): ServerExtensions {
  if (reader.remaining < 8 || reader.readInt() !== MAGIC) return {};
  const mask = reader.readInt();
  const fields: Record<string, unknown> = { knowsHandOver: false, takesProgress: false };
  for (const [name, [bit, codec]] of ROWS) {
    const value = (mask & (1 << bit)) === 0 ? undefined : codec.read(reader);
    if (value !== undefined) fields[name] = value;
  }
  return fields;
}

function checked<T>(value: T, isValid: (value: T) => boolean, what: string, unit = ""): T {
  if (isValid(value)) return value;
  const shown = typeof value === "number" ? ` ${value}${unit}` : "";
  throw new WireError("bad-value", `Cannot decode extensions: invalid ${what}${shown}`);
}
