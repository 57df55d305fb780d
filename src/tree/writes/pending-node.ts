/** A node as it will be after a transaction that is proposed but not applied yet. */
import type { Acl } from "../../wire/index.ts";
import { visibleOwner } from "../nodes/node-kind.ts";
import type { PathKey } from "../nodes/path-key.ts";
import { StatRow } from "../nodes/stat-row.ts";

/** `PendingChanges` reuses records, so do not keep a reference. */
export class PendingNode extends StatRow {
  /** `NO_ROW` for the copy of a node that no pending transaction changes. */
  readonly row: number;
  /** The key with which the record was last found. */
  key: PathKey;
  /** The hash of the path. */
  hash = 0;
  /** Offset of the path among those of all records. */
  pathAt = 0;
  /** The checksum state after the path. */
  pathCrc = 0;
  /** The transaction; -1 for an unchanged node. */
  zxid = -1n;
  /** False if the transaction deletes the node. */
  exists = true;
  /** False if a later transaction changes the node again. */
  isNewest = true;
  /** The record that was the newest of the path before; valid while the transaction is prepared. */
  replacedRow = 0;
  /** The next record in the queue, or among the free ones. */
  nextRow = 0;
  childCount = 0;
  dataLength = 0;
  acl: readonly Acl[] = [];

  constructor(view: DataView, at: number, row: number, key: PathKey) {
    super(view, at);
    this.row = row;
    this.key = key;
  }

  /** The owner as clients see it. */
  get visibleOwner(): bigint {
    return visibleOwner(this.ephemeralOwner);
  }
}
