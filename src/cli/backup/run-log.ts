/** `ensemble backup log`: finds transactions in an archive, such as the one that deleted a node. */
import { BackupError, readRange, type StoreKeys } from "../../backup/index.ts";
import { endOf, openArchivedHistory } from "../shared/history/open-history.ts";
import { TxnPrinter, type PrinterFlags } from "../shared/history/txn-printer.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";

export interface LogFlags extends StoreKeys, PrinterFlags, OutputFlags {
  readonly ensemble?: string;
  readonly deleted?: boolean;
}

export async function runLog(archive: string, flags: LogFlags, output: Output): Promise<void> {
  const history = await openArchivedHistory(archive, flags, endOf(flags), output);
  const type = [...(flags.type ?? []), "delete"] as const;
  const printer = new TxnPrinter(flags.deleted === true ? { ...flags, type } : flags, output);
  const { gaps, damage } = await readRange(history, flags, printer);
  printer.end();
  for (const gap of gaps) output.remark(gap);
  if (damage.length > 0) throw new BackupError("damaged", damage.join("\n"));
}
