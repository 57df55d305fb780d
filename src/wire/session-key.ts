/** The session key that the servers generate and share, and its packets (decision 0039). */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { WireError } from "./wire-error.ts";

export const SESSION_SECRET_BYTES = 32;

/**
 * Passwords from the key are accepted in all phases.
 * - `zookeeper`: ZooKeeper's passwords are issued and accepted.
 * - `renewing`: the key issues, and ZooKeeper's passwords are still accepted.
 * - `keyed`: the key issues, and only the exempt sessions may use ZooKeeper's passwords.
 */
export const KEY_PHASES = ["zookeeper", "renewing", "keyed"] as const;
export type KeyPhase = (typeof KEY_PHASES)[number];

/** The round of a server whose leader shares no key, and takes no news. */
export const NO_ROUND = -1;

export interface SessionKeyState {
  readonly secret: Buffer;
  /** The epoch of the leader that made this state. With `generation`, it orders all states. */
  readonly epoch: number;
  readonly generation: number;
  /** The generation since which this leader has issued the same kind of password. */
  readonly round: number;
  readonly phase: KeyPhase;
  readonly exempt: ReadonlySet<bigint>;
  /** In the phase `zookeeper`: whether older servers wait for clients to drop keyed passwords. */
  readonly isReturning: boolean;
}

/** Returns a state that keeps its key, but says nothing about the sessions of any history. */
export function outdatedKey(state: SessionKeyState): SessionKeyState {
  return { ...state, epoch: -1 };
}

/** What a server knows of its clients' passwords. */
export interface PasswordNews {
  readonly round: number;
  /** Sessions whose clients have shown that they hold the kind of password that `round` issues. */
  readonly settled: readonly bigint[];
  /** Local sessions that become global, and whose clients may hold ZooKeeper's password. */
  readonly guessable: readonly bigint[];
}

/** What a server and the learners behind it can do. */
export interface KeySupport {
  /** The servers that can use the key. */
  readonly able: readonly bigint[];
  /** Whether a server needs ZooKeeper's passwords. */
  readonly needsZooKeeper: boolean;
}

export function encodeSessionKey(state: SessionKeyState): Buffer {
  const writer = new JuteWriter(64);
  writer.writeBuffer(state.secret);
  writer.writeInt(state.epoch);
  writer.writeInt(state.generation);
  writer.writeInt(state.round);
  writer.writeInt(KEY_PHASES.indexOf(state.phase));
  writeIds(writer, [...state.exempt]);
  writer.writeBool(state.isReturning);
  return writer.takeCopy();
}

/** @throws WireError */
export function decodeSessionKey(data: Buffer | null): SessionKeyState {
  const reader = readerOf(data);
  const secret = Buffer.from(reader.readBuffer() ?? []);
  const epoch = reader.readInt();
  const generation = reader.readInt();
  const round = reader.readInt();
  const phase = KEY_PHASES[reader.readInt()];
  if (phase === undefined || secret.length !== SESSION_SECRET_BYTES)
    throw new WireError("bad-value", "Cannot decode session key: invalid key or phase");
  const exempt = new Set(readIds(reader));
  return { secret, epoch, generation, round, phase, exempt, isReturning: reader.readBool() };
}

export function encodeKeySupport({ able, needsZooKeeper }: KeySupport): Buffer {
  const writer = new JuteWriter(64);
  writer.writeBool(needsZooKeeper);
  writeIds(writer, able);
  return writer.takeCopy();
}

/** @throws WireError */
export function decodeKeySupport(data: Buffer | null): KeySupport {
  const reader = readerOf(data);
  return { needsZooKeeper: reader.readBool(), able: readIds(reader) };
}

export function encodePasswordNews({ round, settled, guessable }: PasswordNews): Buffer {
  const writer = new JuteWriter(64);
  writer.writeInt(round);
  writeIds(writer, settled);
  writeIds(writer, guessable);
  return writer.takeCopy();
}

/** @throws WireError */
export function decodePasswordNews(data: Buffer | null): PasswordNews {
  const reader = readerOf(data);
  return { round: reader.readInt(), settled: readIds(reader), guessable: readIds(reader) };
}

function readerOf(data: Buffer | null): JuteReader {
  return new JuteReader(data ?? Buffer.alloc(0));
}

function writeIds(writer: JuteWriter, ids: readonly bigint[]): void {
  writer.writeVector(ids, (id) => writer.writeLong(id));
}

function readIds(reader: JuteReader): bigint[] {
  return reader.readVector((from) => from.readLong(), 8) ?? [];
}
