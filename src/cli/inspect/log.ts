/**
 * `ensemble inspect log FILE`: prints the transactions of a log file, or all logs in a directory,
 * and verifies their checksums. It can also repair a log: it first reports what a repair would do,
 * and writes the result to another file. ZooKeeper's counterpart is TxnLogToolkit.
 */
import { chmod, stat } from "node:fs/promises";
import { isFiltering, readRange } from "../../backup/index.ts";
import { isFolder } from "../../config/index.ts";
import { inspectLogFile, readKeyFile, repairLogFile } from "../../storage/index.ts";
import type { DiskKeys, InspectedRecord, LogInspection } from "../../storage/index.ts";
import { PRIVATE_FILE_MODE } from "../../system/files/index.ts";
import { WireError, decodeTxn, formatHex, payloadZxid, type DecodedTxn } from "../../wire/index.ts";
import { describeTxn, formatFields } from "../shared/history/format-txn.ts";
import { describeCorruption, isCorrupt } from "../shared/history/log-files.ts";
import { openServerHistory } from "../shared/history/server-history.ts";
import { TxnPrinter, type PrinterFlags } from "../shared/history/txn-printer.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { InspectError } from "./inspect-error.ts";
import { requireFileKind } from "./require-file-kind.ts";

export interface LogFlags extends PrinterFlags, OutputFlags {
  readonly recover?: boolean;
  readonly yes?: boolean;
  readonly keyFile?: string;
}

/** @throws InspectError `damaged` when a file contains anything but valid records. */
export async function inspectLog(file: string, flags: LogFlags, output: Output): Promise<void> {
  const keys = readKeyFile(flags.keyFile);
  if (flags.recover === true && (isFolder(file) || isFiltering(flags))) {
    throw new InspectError("usage", "--recover repairs a whole log: expected a file and no filter");
  }
  if (isFolder(file)) return dumpFolder(file, flags, output);
  await requireFileKind(file, "log");
  if (flags.recover !== true) return dump(file, keys, flags, output);
  return output.progress.during("Reading the log", recover(file, keys, flags.yes === true, output));
}

async function dumpFolder(folder: string, flags: LogFlags, output: Output): Promise<void> {
  const history = await openServerHistory(folder, flags);
  const printer = new TxnPrinter(flags, output);
  const read = await readRange(history, flags, printer);
  printer.end();
  if (!isFiltering(flags)) {
    output.remark(`${printer.readCount} transactions in ${read.partCount} logs`);
  }
  for (const gap of read.gaps) output.remark(gap);
  if (read.damage.length > 0) throw new InspectError("damaged", read.damage.join("\n"));
}

async function dump(file: string, keys: DiskKeys, flags: LogFlags, output: Output): Promise<void> {
  const printer = new TxnPrinter(flags, output);
  const found = await inspectLogFile(file, keys, (record) => {
    const decoded = tryDecode(record.payload);
    if (record.isProven && !(decoded instanceof WireError)) return printer.add(decoded);
    // No filter applies, because any field of such a record may be wrong.
    printSuspectRecord(record, flags.data === true, output);
    return output.whenDrained();
  });
  printer.end();
  // Each line of JSON is a transaction, and so is each line of a filter's result.
  if (!output.isJson && !isFiltering(flags)) printSummary(found, output);
  if (isCorrupt(found)) throw new InspectError("damaged", describeCorruption(file, found));
}

async function recover(
  file: string,
  keys: DiskKeys,
  isConfirmed: boolean,
  output: Output,
): Promise<void> {
  const found = await inspectLogFile(file, keys, (record) => {
    if (!record.isProven) printSuspectRecord(record, false, output);
  });
  printSummary(found, output);
  if (!isCorrupt(found)) {
    output.result({ repaired: null }, () => ["Nothing to repair"]);
    return;
  }
  if (!isConfirmed) {
    const what = "records with a wrong checksum would be kept, and unreadable bytes dropped";
    throw new InspectError("damaged", `${describeCorruption(file, found)}; with --yes, ${what}`);
  }
  const repaired = `${file}.repaired`;
  let lastZxid = 0n;
  await repairLogFile(file, repaired, keys);
  // The repaired file will replace the log, so it needs the same permissions.
  await chmod(repaired, ((await stat(file)).mode & 0o777) | PRIVATE_FILE_MODE);
  const { recordCount } = await inspectLogFile(repaired, keys, ({ payload }) => {
    lastZxid = payloadZxid(payload);
  });
  output.result({ file, repaired, recordCount, lastZxid }, () => [
    `Wrote '${repaired}', ${recordCount} transactions up to ${formatHex(lastZxid)}`,
    `'${file}' is unchanged`,
  ]);
}

/** If the checksum of a record is wrong, or right by accident, it may not be a transaction. */
function tryDecode(payload: Buffer): DecodedTxn | WireError {
  try {
    return decodeTxn(payload);
  } catch (error) {
    if (error instanceof WireError) return error;
    throw error;
  }
}

/** Prints a record that has a wrong checksum or is no transaction. */
function printSuspectRecord(record: InspectedRecord, withData: boolean, output: Output): void {
  const { payload, offset, isProven } = record;
  const decoded = tryDecode(payload);
  const isTxn = !(decoded instanceof WireError);
  const bytes = payload.length;
  const fields = isTxn ? describeTxn(decoded, withData) : { undecodable: decoded.message, bytes };
  const line = isTxn
    ? formatFields(fields)
    : `undecodable transaction of ${bytes} bytes: ${decoded.message}`;
  output.result({ ...fields, ...(!isProven && { wrongChecksumAt: offset }) }, (_, paint) => [
    isProven ? line : `${paint("bad", "WRONG CHECKSUM")} at offset ${offset}: ${line}`,
  ]);
}

function printSummary(summary: LogInspection, output: Output): void {
  const { recordCount, unprovenCount, endOffset, unreadable } = summary;
  const wrong = unprovenCount === 0 ? "" : `, ${unprovenCount} with a wrong checksum`;
  const rest = unreadable === null ? "" : `, then ${unreadable.bytes} unreadable bytes`;
  output.result({ summary }, () => [
    `${recordCount} transactions${wrong}, up to offset ${endOffset}${rest}`,
  ]);
}
