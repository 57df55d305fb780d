/**
 * The record that describes a server's disk, as the text of a small file: which ensemble the disk
 * belongs to, and whether its data is complete. Only Ensemble uses the file; ZooKeeper neither
 * writes nor reads it. A disk without the file belongs to no named ensemble and is complete.
 */
import { parseRecord } from "../base/index.ts";
import { ancestryFromJson, ancestryToJson, branchFromJson, branchToJson } from "./branch.ts";
import { formatFields, formatStanding, isEnsembleId, parseStanding } from "./branch.ts";
import { zxidFromJson, type Ancestry, type Branch, type Standing } from "./branch.ts";
import { WireError } from "./wire-error.ts";

/**
 * In every state but `complete`, a server no longer knows what it promised and acknowledged. It
 * counts for no quorum until a leader has restored its data.
 * - `empty`: the disk had no data at a start, and may have replaced a voter's.
 * - `short`: its log ends before `committedZxid`, in that epoch, as in a hot copy.
 * - `lost`: its log is gone, or has a gap.
 * - `discarded`: its data was set aside, as corrupt or diverged.
 * - `late`: it was restored, but the others have begun the new branch without it.
 */
export const VOLUME_STATES = ["complete", "empty", "short", "lost", "discarded", "late"] as const;
export type VolumeState = (typeof VOLUME_STATES)[number];

/** The record of one disk. Each of its facts can occur in each state. */
export type VolumeRecord = StateFields & VolumeFacts;

/** The state as it is stored. Use `volumeStateOf` and `withState`. */
interface StateFields {
  readonly isIncomplete: boolean;
  readonly isShort?: true | undefined;
  /** Absent on disks of releases up to 0.5.0. */
  readonly cause?: VolumeState | undefined;
}

/** A change sets the whole state, or leaves it. */
export type VolumeChanges = Partial<VolumeFacts> &
  (StateFields | { readonly isIncomplete?: never });

function changeVolume(record: VolumeRecord, changes: VolumeChanges): VolumeRecord {
  const cleared =
    changes.isIncomplete === undefined ? {} : { isShort: undefined, cause: undefined };
  return { ...record, ...cleared, ...changes };
}

export function volumeStateOf(record: VolumeRecord): VolumeState {
  if (!record.isIncomplete) return "complete";
  if (record.isShort === true) return "short";
  return record.cause ?? (record.committedZxid === undefined ? "empty" : "lost");
}

export function withState(record: VolumeRecord, state: VolumeState): VolumeRecord {
  if (state === "complete") return changeVolume(record, { isIncomplete: false });
  const why = state === "short" ? ({ isShort: true } as const) : { cause: state };
  return changeVolume(record, { isIncomplete: true, ...why });
}

export interface VolumeFacts {
  /** Identity of the ensemble that the data belongs to; null if it has none. */
  readonly ensembleId: string | null;
  /**
   * Whether the identity is final. The first leader of an ensemble generates it. Until a quorum has
   * stored it, another first leader may generate a different one.
   */
  readonly isIdSettled: boolean;
  /**
   * Identity of the history on the disk, which tells archivers whose transactions they get. Absent
   * until a leader has named the history.
   */
  readonly historyId?: string | undefined;
  /** Absent if `historyId` is not enforced: on disks up to 0.2.0, and under ZooKeeper leaders. */
  readonly branch?: Branch | undefined;
  readonly ancestry?: Ancestry | undefined;
  /**
   * The history whose snapshot is being installed. It replaces the three above at its `lastZxid`.
   */
  readonly adopting?: Standing | undefined;
  /**
   * A committed transaction that has been on the disk, as have all before it. It is 0 once the file
   * `initialize` has given an empty disk its vote.
   */
  readonly committedZxid?: bigint | undefined;
  /**
   * From this transaction on, the digests in the log were wrong already when they were applied. So
   * they are no sign of a deleted log.
   */
  readonly wrongDigestZxid?: bigint | undefined;
  /** Whether an administrator allowed a leader's diverged history to replace this one. */
  readonly givesWay?: boolean | undefined;
  /** The file's members at the last start, with the stored version that they replaced, or 0. */
  readonly memberLines?: string | undefined;
  /** Whether `memberLines` may be outdated, and name retired machines (decision 0037). */
  readonly isUnproven?: boolean | undefined;
  /** On disks of 0.4.0, in place of `memberLines`: the server's id and address, or `copy`. */
  readonly owner?: string | undefined;
  /** The incarnations that must never take part again, oldest first; absent if none. */
  readonly fenced?: readonly string[] | undefined;
}

/** Whether a member's disk has no record of serving `zxid`, as after an interrupted join. */
export function hasNotServed(record: VolumeRecord | null, zxid: bigint): boolean {
  return record !== null && record.branch?.isAlone !== true && (record.committedZxid ?? 0n) < zxid;
}

/** The number of fenced incarnations that a server keeps and sends. */
export const FENCED_MAX = 500;

/** The record of a disk without the file. */
export const plainVolume: VolumeRecord = {
  ensembleId: null,
  isIdSettled: false,
  isIncomplete: false,
};

/** The version stays 1, because a rollback must read the record. Unknown fields are ignored. */
export function formatVolumeRecord(record: VolumeRecord): string {
  const { ensembleId, isIdSettled, isIncomplete, historyId, fenced } = record;
  const fields = { version: 1, ensembleId, isIdSettled, isIncomplete, historyId, fenced };
  const branch = record.branch && branchToJson(record.branch);
  const { committedZxid, givesWay, wrongDigestZxid, isShort, owner } = record;
  const all = { ...fields, branch, committedZxid, givesWay, wrongDigestZxid, isShort, owner };
  const adopting = record.adopting && formatStanding(record.adopting);
  const { memberLines: lines, isUnproven } = record;
  const members = lines && { version: 1, lines, isUnproven };
  const later = { cause: isIncomplete ? record.cause : undefined, adopting, members };
  return `${formatFields({ ...all, ...later, ...ancestryToJson(record.ancestry) })}\n`;
}

/** @throws WireError `bad-value` if the text is not a valid volume record. */
export function parseVolumeRecord(text: string): VolumeRecord {
  const fields = parseRecord(text);
  const { version, ensembleId, isIdSettled, isIncomplete, historyId, fenced, branch } = fields;
  const { committedZxid, givesWay, wrongDigestZxid, isShort, adopting, owner } = fields;
  const members = fields["members"] as Record<string, unknown> | null | undefined;
  const lines = members?.["version"] === 1 ? members["lines"] : undefined;
  const cause = VOLUME_STATES.slice(1).find((state) => state === fields["cause"]);
  const isId = ensembleId === null || isEnsembleId(ensembleId);
  const areFlags = typeof isIdSettled === "boolean" && typeof isIncomplete === "boolean";
  const isHistoryId = historyId === undefined || isEnsembleId(historyId);
  const isFenced = fenced === undefined || areIncarnations(fenced);
  if (version !== 1 || !isId || !areFlags || !isHistoryId || !isFenced) {
    throw new WireError("bad-value", "Cannot decode volume record: expected version 1");
  }
  return {
    ensembleId,
    isIdSettled,
    ...(isIncomplete && isShort === true ? { isIncomplete, isShort } : { isIncomplete }),
    ...(isIncomplete && cause !== undefined && { cause }),
    ...(historyId !== undefined && { historyId }),
    ...(fenced !== undefined && { fenced }),
    ...(branch !== undefined && { branch: branchFromJson(branch) }),
    ...(committedZxid !== undefined && { committedZxid: zxidFromJson(committedZxid) }),
    ...(wrongDigestZxid !== undefined && { wrongDigestZxid: zxidFromJson(wrongDigestZxid) }),
    ...(givesWay === true && { givesWay }),
    ...(typeof lines === "string" && { memberLines: lines }),
    ...(typeof lines === "string" && members?.["isUnproven"] === true && { isUnproven: true }),
    ...(typeof owner === "string" && { owner }),
    ...(typeof adopting === "string" && { adopting: parseStanding(adopting) }),
    ...ancestryFromJson(fields),
  };
}

function areIncarnations(value: unknown): value is string[] {
  return Array.isArray(value) && value.every(isEnsembleId);
}

/**
 * The exit code of a member whose volume belongs to another ensemble
 * (docs/operate/troubleshooting.md).
 */
export const FOREIGN_VOLUME_EXIT_CODE = 65;
