/** Classifies every operation of the client protocol. An opcode without a row does not compile. */
import { CHANGES_OP } from "./changes.ts";
import { RESULT_OP } from "./exactly-once.ts";
import { FEED_OP } from "./feed-offer.ts";
import { KeeperOpCode, type KeeperOp } from "./keeper-ops.ts";
import { OpCode } from "./protocol.ts";

export type ChangeType =
  | "create"
  | "delete"
  | "setData"
  | "setACL"
  | "reconfig"
  | "createSession"
  | "closeSession";

export interface OpTraits {
  /**
   * `ReadService` answers a read, and a write becomes a transaction. Only servers may request a
   * `serverWrite`. The `keeper` kinds need `ensemble.clickhouse`.
   */
  readonly kind: "read" | "write" | "serverWrite" | "keeperRead" | "keeperWrite" | "other";
  /** ZooKeeper's name in connection reports. */
  readonly short?: string;
  /** How the console spells out `short`. @default the name of the first row that has it */
  readonly title?: string;
  /** The type of its transaction in history filters. */
  readonly change?: ChangeType;
  /** Its name in the audit log, if it is audited. */
  readonly audit?: string;
  /** It changes nothing, so the client sends it again after a connection loss. */
  readonly resend?: true;
  /** A read or write whose body has no path. */
  readonly noPath?: true;
  /** It succeeds even if no znode has its path. */
  readonly anyPath?: true;
  /** Its latency counts as that of a read, under the label "other". */
  readonly untimed?: true;
}

const codes = { ...OpCode, ...KeeperOpCode, feed: FEED_OP, changes: CHANGES_OP, result: RESULT_OP };

const table: Readonly<Record<keyof typeof codes, OpTraits>> = {
  create: { kind: "write", short: "CREA", change: "create", audit: "create" },
  create2: { kind: "write", short: "CREA", change: "create", audit: "create" },
  createContainer: { kind: "write", short: "CREA", change: "create", audit: "create" },
  createTTL: { kind: "write", short: "CREA", change: "create", audit: "create" },
  delete: { kind: "write", short: "DELE", change: "delete", audit: "delete" },
  setData: { kind: "write", short: "SETD", change: "setData", audit: "setData" },
  setACL: { kind: "write", short: "SETA", change: "setACL", audit: "setAcl" },
  multi: { kind: "write", short: "MULT", audit: "multiOperation" },
  reconfig: { kind: "write", short: "RECO", change: "reconfig", audit: "reconfig", noPath: true },
  closeSession: {
    kind: "write",
    short: "CLOS",
    title: "close",
    change: "closeSession",
    noPath: true,
  },
  createSession: { kind: "serverWrite", short: "SESS", title: "connect", change: "createSession" },
  deleteContainer: {
    kind: "serverWrite",
    short: "DELE",
    change: "delete",
    audit: "delete",
    untimed: true,
  },
  exists: { kind: "read", short: "EXIS", resend: true },
  getData: { kind: "read", short: "GETD", resend: true },
  getACL: { kind: "read", short: "GETA", resend: true },
  getChildren: { kind: "read", short: "GETC", resend: true },
  getChildren2: { kind: "read", short: "GETC", resend: true },
  getAllChildrenNumber: { kind: "read", short: "GETACN", title: "countChildren", resend: true },
  getEphemerals: { kind: "read", short: "GETE", resend: true, anyPath: true },
  whoAmI: { kind: "read", short: "HOMI", resend: true, noPath: true },
  multiRead: { kind: "read", short: "MLTR", resend: true },
  addWatch: { kind: "read", short: "ADDW", resend: true, anyPath: true },
  checkWatches: { kind: "read", short: "CHKW", resend: true },
  removeWatches: { kind: "read", short: "REMW", resend: true, anyPath: true },
  sync: { kind: "other", short: "SYNC", resend: true, anyPath: true },
  ping: { kind: "other", short: "PING" },
  setWatches: { kind: "other", short: "SETW" },
  setWatches2: { kind: "other", short: "STW2", title: "setWatches" },
  check: { kind: "other", short: "CHEC", untimed: true },
  auth: { kind: "other", untimed: true },
  sasl: { kind: "other", untimed: true },
  notification: { kind: "other", untimed: true },
  error: { kind: "other", untimed: true },
  feed: { kind: "other", untimed: true },
  changes: { kind: "other", untimed: true },
  result: { kind: "other", untimed: true },
  checkNotExists: { kind: "keeperWrite" },
  createIfNotExists: { kind: "keeperWrite", audit: "create" },
  removeRecursive: { kind: "keeperWrite", audit: "delete" },
  checkStat: { kind: "keeperWrite" },
  tryRemove: { kind: "keeperWrite", audit: "delete" },
  filteredList: { kind: "keeperRead", untimed: true },
  filteredListWithStatsAndData: { kind: "keeperRead", untimed: true },
  listRecursive: { kind: "keeperRead", untimed: true },
};

export const OPERATIONS = Object.entries(table).map(([name, traits]) => {
  return { name, code: codes[name as keyof typeof codes], ...traits };
});

const UNKNOWN: OpTraits = { kind: "other" };
const byCode = new Map<number, OpTraits>(OPERATIONS.map((op) => [op.code, op]));

/** Returns the row of an opcode. A client may send any number. */
export function opTraits(type: number): OpTraits {
  return byCode.get(type) ?? UNKNOWN;
}

/** Returns the opcodes of matching rows. On the request path, a set is faster than `opTraits`. */
export function opCodesWhere(matches: (op: OpTraits) => boolean | undefined): ReadonlySet<number> {
  return new Set(OPERATIONS.filter(matches).map(({ code }) => code));
}

const reads = opCodesWhere(({ kind }) => kind === "read");
const writes = opCodesWhere(({ kind }) => kind === "write");
const keeperReads = opCodesWhere(({ kind }) => kind === "keeperRead");
const keeperWrites = opCodesWhere(({ kind }) => kind === "keeperWrite");

export function isReadOp(type: number, clickHouse = false): boolean {
  return reads.has(type) || (clickHouse && isKeeperRead(type));
}

/** Whether a client's request of this type becomes a transaction. */
export function isWriteOp(type: number, clickHouse = false): boolean {
  return writes.has(type) || (clickHouse && isKeeperWrite(type));
}

export function isKeeperRead(type: number): boolean {
  return keeperReads.has(type);
}

export function isKeeperWrite(type: number): type is KeeperOp["type"] {
  return keeperWrites.has(type);
}

/** Returns `NA` for no request, and for an operation without a short name. */
export function shortOpName(type: number | null): string {
  return (type === null ? undefined : opTraits(type).short) ?? "NA";
}
