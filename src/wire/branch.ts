/**
 * The branch record of a disk, which detects diverged histories (decision 0032). A branch is named
 * by the disk's `historyId`. Disks, votes and learner handshakes carry it as JSON.
 */
import { isRecord, parseRecord } from "../base/index.ts";
import { WireError } from "./wire-error.ts";
import { formatHex } from "./zxid.ts";

/** What began a history outside the protocol. */
export type BranchCause = (typeof CAUSES)[number];

const CAUSES = ["restore", "undo", "recovery", "alone"] as const;

/** Where a history that was made outside the protocol comes from. */
export interface BranchOrigin {
  readonly cause: BranchCause;
  /** The history that it was taken from; null if that had no name. */
  readonly history: string | null;
  /** The last transaction that it has of that history. */
  readonly zxid: bigint;
  /** Its first epoch. A server that names no branch has it only from this epoch on. */
  readonly epoch: number;
  /** The same on all voters that may begin the branch together. */
  readonly key: string;
  /** The histories that an administrator discarded by creating this branch, oldest first. */
  readonly replaces: readonly string[];
}

export interface Branch {
  /** Whether a quorum has stored the history's name. Only then can it have commits of its own. */
  readonly isSettled: boolean;
  /** Absent if the history began empty, or under 0.2.0 or earlier. */
  readonly origin?: BranchOrigin | undefined;
  /** Whether the disk has last served as the only voter. */
  readonly isAlone?: boolean | undefined;
  /** The state that a sole voter reverts to if it finds other voters before any client write. */
  readonly before?: Standing | undefined;
}

/** The beginning of an epoch. */
export interface EpochStart {
  readonly epoch: number;
  /** Random, so that two leaders of one epoch number differ. */
  readonly tag: string;
  /** The last transaction before the epoch. */
  readonly after: bigint;
}

export interface Ancestry {
  /** Oldest first. Epochs under ZooKeeper, or Ensemble up to 0.3.0, have no entry. */
  readonly epochs: readonly EpochStart[];
  /** No client has written after this zxid. Absent if the disk is incomplete or given up. */
  readonly writeZxid?: bigint | undefined;
  /** On disk: the end of the history when `writeZxid` was saved. */
  readonly asOf?: bigint | undefined;
}

/** The history summary that a server sends to its peers. */
export interface Standing {
  readonly historyId?: string | undefined;
  readonly branch?: Branch | undefined;
  readonly currentEpoch: number;
  /** -1 for an incomplete disk without data. */
  readonly lastZxid: bigint;
  /** The newest transaction that the server knows to be committed. */
  readonly committedZxid?: bigint | undefined;
  readonly ancestry?: Ancestry | undefined;
}

/** A restore gives this node its zxid as `mzxid`, which no client's write does in practice. */
export const MARK_PATH = "/zookeeper";

/** The key of restored data without a restore record. Its recovery point is unknown. */
export const UNRECORDED_KEY = "unrecorded";

/** The number of replaced histories that a branch remembers. */
const REPLACES_MAX = 32;

/** The number of epochs that an ancestry remembers. */
export const EPOCHS_MAX = 64;

const FORMAT = 1;

/** Longest identity of an ensemble, in characters of one byte each. */
const ID_CHARACTERS_MAX = 64;

/** Whether `text` can be the identity of an ensemble or a history: a UUID, or a similar name. */
export function isEnsembleId<T>(text: T): text is T & string {
  if (typeof text !== "string") return false;
  return text.length <= ID_CHARACTERS_MAX && /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(text);
}

/** Joins lists of replaced histories, and keeps the newest. */
export function joinReplaces(...ids: readonly (string | null | undefined)[]): string[] {
  return [...new Set(ids.filter(isEnsembleId))].slice(-REPLACES_MAX);
}

export function branchToJson({ isSettled, origin, isAlone, before }: Branch): object {
  return { format: FORMAT, isSettled, isAlone, origin, before: before && standingToJson(before) };
}

export function formatStanding(standing: Standing): string {
  return formatFields({ ...standingToJson(standing), ...ancestryToJson(standing.ancestry) });
}

export function ancestryToJson(ancestry: Ancestry | undefined): object {
  return { ancestry: ancestry && { format: FORMAT, ...ancestry } };
}

/** Ignores other formats, because a server works without the record. @throws WireError */
export function ancestryFromJson(parent: unknown): Pick<Standing, "ancestry"> {
  const { format, epochs: list, ...rest } = fieldsOf(fieldsOf(parent)["ancestry"]);
  if (format !== FORMAT || !Array.isArray(list)) return {};
  const epochs = list.slice(-EPOCHS_MAX).map((start) => {
    const { epoch, tag, after } = fieldsOf(start);
    if (!isEpoch(epoch) || !isEnsembleId(tag)) throw notBranch();
    return { epoch, tag, after: zxidFromJson(after) };
  });
  const zxidAt = (key: string) => (key in rest ? zxidFromJson(rest[key]) : undefined);
  return { ancestry: { epochs, writeZxid: zxidAt("writeZxid"), asOf: zxidAt("asOf") } };
}

/** @throws WireError `bad-value` */
export function parseStanding(text: string): Standing {
  return standingFromJson(parseRecord(text));
}

function standingToJson(standing: Standing): object {
  const { historyId, branch, currentEpoch, lastZxid, committedZxid } = standing;
  return {
    ...{ historyId, currentEpoch, lastZxid: lastZxid < 0n ? null : lastZxid, committedZxid },
    branch: branch && branchToJson(branch),
  };
}

function standingFromJson(value: unknown, isInner = false): Standing {
  const { historyId, branch, currentEpoch, lastZxid, committedZxid } = fieldsOf(value);
  if (!isEpoch(currentEpoch) || (historyId !== undefined && !isEnsembleId(historyId))) {
    throw notBranch();
  }
  if (isInner && fieldsOf(branch)["before"] !== undefined) throw notBranch();
  return {
    currentEpoch,
    lastZxid: lastZxid === null ? -1n : zxidFromJson(lastZxid),
    ...(historyId !== undefined && { historyId }),
    ...(branch !== undefined && { branch: branchFromJson(branch) }),
    ...(committedZxid !== undefined && { committedZxid: zxidFromJson(committedZxid) }),
    ...ancestryFromJson(value),
  };
}

/** @throws WireError `bad-value` */
export function branchFromJson(value: unknown): Branch {
  const { format, isSettled, origin, isAlone, before } = fieldsOf(value);
  if (format !== FORMAT || typeof isSettled !== "boolean") throw notBranch();
  return {
    isSettled,
    ...(origin !== undefined && { origin: originFromJson(origin) }),
    ...(isAlone === true && { isAlone }),
    ...(before !== undefined && { before: standingFromJson(before, true) }),
  };
}

function originFromJson(value: unknown): BranchOrigin {
  const { cause: given, history, zxid, epoch, key, replaces } = fieldsOf(value);
  const cause = CAUSES.find((one) => one === given);
  const isFrom = history === null || isEnsembleId(history);
  const isList = Array.isArray(replaces) && replaces.length <= REPLACES_MAX;
  if (cause === undefined || !isFrom || !isEpoch(epoch) || !isEnsembleId(key)) throw notBranch();
  if (!isList || !replaces.every(isEnsembleId)) throw notBranch();
  return { cause, history, zxid: zxidFromJson(zxid), epoch, key, replaces };
}

/** @throws WireError `bad-value` */
export function zxidFromJson(value: unknown): bigint {
  if (typeof value === "string" && /^0x[0-9a-f]{1,16}$/.test(value)) return BigInt(value);
  throw notBranch();
}

function isEpoch(value: unknown): value is number {
  return typeof value === "number" && value >= 0 && (value | 0) === value;
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return isRecord(value) ? value : {};
}

/** Returns JSON with zxids as hexadecimal text. */
export function formatFields(fields: object): string {
  const toText = (_: string, one: unknown) => (typeof one === "bigint" ? formatHex(one) : one);
  return JSON.stringify(fields, toText);
}

function notBranch(): WireError {
  return new WireError("bad-value", `Cannot decode branch: expected format ${FORMAT}`);
}
