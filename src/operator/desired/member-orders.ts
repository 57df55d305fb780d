/** Formats and parses the ConfigMap files that tell members what to do with their volumes. */
import { formatHex } from "../../wire/index.ts";

/**
 * The order after a recovery or a restore. A volume with the identity `lostUid` starts empty. Only
 * the survivor's volume keeps its data, until the survivor serves.
 */
export interface RecoveryOrder {
  readonly lostUid: string;
  /** The identities before earlier recoveries. Their volumes start empty, too. */
  readonly earlierUids?: readonly string[];
  /** The member whose volume continues with the new identity; null if none does any more. */
  readonly survivor: {
    readonly sid: number;
    /** The zxid of its last transaction. A volume with less data is not the intended one. */
    readonly zxid: bigint;
    /** Where it gets archived data instead of its own; absent if it keeps its own. */
    readonly source?: string;
  } | null;
  /** Whether the volumes of `lostUid` are copies, which keep their data. @default false */
  readonly isCopy?: boolean;
}

/** The `Ensemble` that volumes were made for, and the identity that they have from it. */
export interface CopySource {
  /** Its `namespace/name`. */
  readonly ensemble: string;
  readonly ensembleUid: string;
}

/** The order to get archived data onto the volume, beside the data in use. */
export interface StagingOrder {
  /** The identity that the ensemble gets with this data. A withdrawn one never comes again. */
  readonly ensembleUid: string;
  readonly source: string;
  /** The checksum of the offered data. */
  readonly checksum: string;
}

/** Whether an ensemble had this identity before a recovery or a restore. */
export function isFormer(
  { lostUid, earlierUids = [] }: Pick<RecoveryOrder, "lostUid" | "earlierUids">,
  uid: string,
): boolean {
  return uid === lostUid || earlierUids.includes(uid);
}

export function formatRecoveryOrder(order: RecoveryOrder): string {
  const { survivor, lostUid, earlierUids, isCopy = false } = order;
  const lines = [`lostUid=${lostUid}`, ...(isCopy ? ["copy=true"] : [])];
  if (survivor !== null) {
    lines.push(`survivor=${survivor.sid}`, `zxid=${formatHex(survivor.zxid)}`);
    if (survivor.source !== undefined) lines.push(`source=${survivor.source}`);
  }
  if (earlierUids !== undefined) lines.push(`earlierUids=${earlierUids.join(",")}`);
  return lines.map((line) => `${line}\n`).join("");
}

const RECOVERY_ORDER = new RegExp(
  String.raw`^lostUid=(\S{1,64})\n(copy=true\n)?` +
    String.raw`(?:survivor=(\d{1,3})\nzxid=(0x[0-9a-f]{1,16})\n(?:source=(\S{1,1024})\n)?)?` +
    String.raw`(?:earlierUids=(\S+)\n)?$`,
  "u",
);

/** Returns the order from a text that `formatRecoveryOrder()` wrote; null for any other text. */
export function parseRecoveryOrder(text: string): RecoveryOrder | null {
  const parts = RECOVERY_ORDER.exec(text);
  if (parts === null) return null;
  const [, lostUid = "", copy, sid, zxid, source, earlier] = parts;
  const uids = { lostUid, ...(earlier === undefined ? {} : { earlierUids: earlier.split(",") }) };
  if (copy !== undefined) return { ...uids, survivor: null, isCopy: true };
  if (sid === undefined || zxid === undefined) return { ...uids, survivor: null };
  const from = source === undefined ? {} : { source };
  return { ...uids, survivor: { sid: Number(sid), zxid: BigInt(zxid), ...from } };
}

/** Renders the termination message of a member that has rejected a copied volume. */
export function formatCopyReport({ ensemble, ensembleUid }: CopySource): string {
  return `The volume was made for Ensemble ${ensemble} (${ensembleUid})`;
}

/** Returns the source in a text that has a `formatCopyReport()`; null for any other text. */
export function parseCopyReport(text: string): CopySource | null {
  const report = /The volume was made for Ensemble (\S{1,320}) \(([\w.-]{1,64})\)/u;
  const [, ensemble, ensembleUid = ""] = report.exec(text) ?? [];
  return ensemble === undefined ? null : { ensemble, ensembleUid };
}

export function formatStagingOrder({ ensembleUid, source, checksum }: StagingOrder): string {
  return `ensembleUid=${ensembleUid}\nsource=${source}\nchecksum=${checksum}\n`;
}

const STAGING_ORDER = /^ensembleUid=([\w-]{1,64})\nsource=(\S{1,1024})\nchecksum=(\w{1,64})\n$/u;

/** Returns the order from a text that `formatStagingOrder()` wrote; null for any other text. */
export function parseStagingOrder(text: string): StagingOrder | null {
  const [, ensembleUid, source = "", checksum = ""] = STAGING_ORDER.exec(text) ?? [];
  return ensembleUid === undefined ? null : { ensembleUid, source, checksum };
}

/** Renders the order to switch to staged data, with the highest epoch of the data in use. */
export function formatSwitchOrder(epoch: number): string {
  return `epoch=${epoch}\n`;
}

/** Returns the epoch from a text that `formatSwitchOrder()` wrote; null for any other text. */
export function parseSwitchOrder(text: string): number | null {
  const [, epoch] = /^epoch=(\d{1,10})\n$/u.exec(text) ?? [];
  return epoch === undefined ? null : Number(epoch);
}
