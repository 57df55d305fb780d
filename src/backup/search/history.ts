/** The transactions of an ensemble: those of an archive, or of the logs that a server still has. */
import type { DataTree } from "../../tree/index.ts";
import type { DecodedTxn, SnapshotNode } from "../../wire/index.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";

/** Consecutive transactions. */
export interface Span {
  readonly after: bigint;
  /** Undefined for the end of the history. */
  readonly upTo?: bigint | undefined;
}

export const WHOLE: Span = { after: 0n };

/** The smallest unit that is worth reading: a log or a segment. */
export interface HistoryPart extends Span {
  /** Its transactions are within these times. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly bytes: number;
}

/** A base backup, or a server's snapshot. It may have parts of later transactions. */
export interface HistorySnapshot {
  readonly zxid: bigint;
  readonly bytes: number;
  /** Returns false if it is unreadable. */
  visit(node: (node: SnapshotNode) => void): Promise<boolean>;
}

/** A message for each place that could not be read. */
export interface HistoryFaults {
  readonly gaps: readonly string[];
  readonly damage: readonly string[];
}

export interface TreeAt extends RecoveryPoint {
  readonly tree: DataTree;
  readonly isConsistent: boolean;
  readonly warnings: readonly string[];
}

/** `payload` is valid during the call only. Returning false ends the reading. */
export type TxnVisitor = (
  decoded: DecodedTxn,
  payload: Buffer,
) => Promise<void> | boolean | undefined;

export interface History {
  /** Where it is, for messages. */
  readonly title: string;
  /** Both lists are in zxid order. */
  listParts(): Promise<readonly HistoryPart[]>;
  listSnapshots(): Promise<readonly HistorySnapshot[]>;
  /** Visits each transaction of a span in order, past gaps and corruption. */
  read(span: Span, visit: TxnVisitor): Promise<HistoryFaults>;
  /** Whether a base backup or snapshot allows recovery to just before this transaction. */
  canRecoverBefore(zxid: bigint): boolean;
  /** @throws BackupError */
  recoverBefore(zxid: bigint, isForced: boolean): Promise<TreeAt>;
}
