/** Spells out ZooKeeper's short names of requests. */
const operations: ReadonlyMap<string, string> = new Map([
  ["PING", "ping"],
  ["SESS", "connect"],
  ["CLOS", "close"],
  ["MULT", "multi"],
  ["MLTR", "multiRead"],
  ["CREA", "create"],
  ["DELE", "delete"],
  ["SETD", "setData"],
  ["RECO", "reconfig"],
  ["SETA", "setACL"],
  ["SYNC", "sync"],
  ["CHEC", "check"],
  ["EXIS", "exists"],
  ["GETD", "getData"],
  ["SETW", "setWatches"],
  ["STW2", "setWatches"],
  ["ADDW", "addWatch"],
  ["GETA", "getACL"],
  ["GETC", "getChildren"],
  ["GETACN", "countChildren"],
  ["CHKW", "checkWatches"],
  ["REMW", "removeWatches"],
  ["HOMI", "whoAmI"],
  ["GETE", "getEphemerals"],
]);

/** Returns null for `NA`, which stands for no request yet, and for requests without a name. */
export function describeOperation(name: string): string | null {
  return operations.get(name) ?? null;
}
