/**
 * The quorum packets for leadership transfer (decision 0007). They are not
 * part of ZooKeeper's protocol, and their types are far from ZooKeeper's. A leader sends them only
 * to learners that have announced support for them. Learners do so in bytes after their
 * LearnerInfo, which ZooKeeper leaders ignore.
 */
import { JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { WireError } from "./wire-error.ts";

/** Body of HANDOVER: the intended result of the next election. */
export interface HandOverNotice {
  /** The server that should lead next. */
  readonly target: bigint;
  /** The voters that can take part in the election, including the target and the old leader. */
  readonly voters: readonly bigint[];
}

export function encodeHandOver({ target, voters }: HandOverNotice): Buffer {
  const writer = new JuteWriter(16 + 8 * voters.length);
  writer.writeLong(target);
  writer.writeVector(voters, (sid) => {
    writer.writeLong(sid);
  });
  return writer.takeCopy();
}

/** @throws WireError if the bytes are not the body of a HANDOVER. */
export function decodeHandOver(data: Buffer | null): HandOverNotice {
  if (data === null) throw new WireError("truncated", "Cannot decode HANDOVER: it has no body");
  const reader = new JuteReader(data);
  const target = reader.readLong();
  return { target, voters: reader.readVector((each) => each.readLong(), 8) ?? [] };
}

const INELIGIBILITIES = ["unreachable", "other-data", "disk-full"] as const;

/** Why a server should not lead. With a full disk, it cannot follow a new leader either. */
export type Ineligibility = (typeof INELIGIBILITIES)[number];

/** Encodes the body of a learner's HOLD: null if the learner could lead, else one byte. */
export function encodeHoldAnswer(ineligibility: Ineligibility | undefined): Buffer | null {
  return ineligibility === undefined
    ? null
    : Buffer.from([1 + INELIGIBILITIES.indexOf(ineligibility)]);
}

/** An ineligibility that only a later version knows also keeps the sender from leading. */
export function decodeHoldAnswer(data: Buffer | null): Ineligibility | undefined {
  const code = data?.[0];
  return code === undefined ? undefined : (INELIGIBILITIES[code - 1] ?? "unreachable");
}
