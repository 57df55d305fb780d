/** `ensemble backup log`: finds transactions in an archive, such as the one that deleted a node. */
import { findStretches, openArchive, openStore, readHistory } from "../../backup/index.ts";
import type { StoreKeys } from "../../backup/index.ts";
import { OpCode, decodeTxn, effectiveParts } from "../../wire/index.ts";
import type { SingleTxn } from "../../wire/index.ts";
import { describeTxn, formatTxn } from "../inspect/format-txn.ts";
import { chooseEnsemble } from "./choose-ensemble.ts";

export interface LogFlags extends StoreKeys {
  readonly path?: string;
  readonly deleted?: boolean;
  readonly json?: boolean;
  readonly ensemble?: string;
}

export async function runLog(
  archive: string,
  flags: LogFlags,
  print: (line: string) => void,
): Promise<void> {
  const store = await openStore(archive, flags);
  const ensemble = await chooseEnsemble(store, flags.ensemble);
  const stretches = await findStretches(store, await openArchive(store, ensemble));
  const { path = "/", deleted = false, json = false } = flags;
  const isFiltered = flags.path !== undefined || deleted;
  for await (const payload of readHistory(store, stretches)) {
    const decoded = decodeTxn(payload);
    const paths = effectiveParts(decoded.txn).flatMap((part) => pathsOf(part, deleted));
    const isMeant = paths.some((changed) => isWithin(changed, path));
    if (isFiltered && !isMeant) continue;
    print(json ? JSON.stringify(describeTxn(decoded, false)) : formatTxn(decoded, false));
  }
}

/** Returns the nodes that an operation changes, or only those that it deletes. */
function pathsOf(txn: SingleTxn, isDeleted: boolean): readonly string[] {
  if (txn.type === OpCode.closeSession) return txn.paths ?? [];
  if (!("path" in txn)) return [];
  const deletes = txn.type === OpCode.delete || txn.type === OpCode.deleteContainer;
  return deletes || !isDeleted ? [txn.path] : [];
}

function isWithin(path: string, root: string): boolean {
  return root === "/" || path === root || path.startsWith(`${root}/`);
}
