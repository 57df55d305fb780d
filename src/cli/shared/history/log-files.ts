/** Finds the logs of a server's directory, and reads them in order. */
import { existsSync } from "node:fs";
import path from "node:path";
import { WHOLE, type HistoryFaults, type ServerFile } from "../../../backup/index.ts";
import type { Span, TxnVisitor } from "../../../backup/index.ts";
import { errnoOf } from "../../../base/index.ts";
import { findDataFolders } from "../../../config/index.ts";
import {
  Folder,
  StorageError,
  VERSION_FOLDER,
  inspectLogFile,
  isNextZxid,
  nodeFiles,
  parseLogNames,
} from "../../../storage/index.ts";
import type { DiskKeys, InspectedRecord, LogInspection } from "../../../storage/index.ts";
import { WireError, decodeTxn, formatHex } from "../../../wire/index.ts";
import { InspectError } from "../../inspect/inspect-error.ts";

/** The result of reading the logs of a directory. */
export interface LogsRead extends HistoryFaults {
  readonly txnCount: number;
}

/** Ends the inspection of a file early. */
class EndOfReading extends Error {}

/** Returns the directory that has the files of `folder`. */
export function findFileHome(folder: string): string {
  const below = path.join(folder, VERSION_FOLDER);
  return existsSync(below) ? below : folder;
}

/**
 * Returns the logs, oldest first.
 *
 * @param folder a `dataDir`, a `dataLogDir`, or any directory with logs.
 * @throws InspectError `usage` when there is no log.
 */
export async function findLogs(folder: string): Promise<ServerFile[]> {
  const home = findFileHome(folder);
  const logs = parseLogNames(await new Folder(nodeFiles, home).names());
  if (logs.length > 0) return logs.map(({ name, zxid }) => ({ file: path.join(home, name), zxid }));
  const meant = findDataFolders(folder).map((each) => `'${each}'`);
  const isDataDir = home !== folder || meant.length === 0;
  const hint = isDataDir
    ? "if the server has a dataLogDir, its logs are there"
    : `did you mean ${meant.join(" or ")}?`;
  throw new InspectError("usage", `No transaction log in '${home}': ${hint}`);
}

/** Visits each transaction of a span whose checksum is right. Continues after a corrupt log. */
export async function readLogs(
  files: readonly string[],
  keys: DiskKeys,
  visit: TxnVisitor,
  { after, upTo }: Span = WHOLE,
): Promise<LogsRead> {
  const gaps: string[] = [];
  const damage: string[] = [];
  let txnCount = 0;
  let last: bigint | undefined;
  let isFirst = true;
  let unprovenCount = 0;
  const take = async ({ payload, isProven }: InspectedRecord): Promise<void> => {
    if (!isProven) {
      unprovenCount += 1;
      return;
    }
    const decoded = decodeTxn(payload);
    const { zxid } = decoded.header;
    if (isFirst && last !== undefined && zxid > last && !isNextZxid(last, zxid)) {
      gaps.push(`The logs have a gap between ${formatHex(last)} and ${formatHex(zxid)}`);
    }
    [isFirst, last] = [false, zxid];
    if (zxid <= after) return;
    if (zxid > (upTo ?? Infinity)) throw new EndOfReading();
    txnCount += 1;
    if ((await visit(decoded, payload)) === false || zxid === upTo) throw new EndOfReading();
  };
  for (const file of files) {
    [isFirst, unprovenCount] = [true, 0];
    try {
      const found = await inspectLogFile(file, keys, take);
      if (isCorrupt(found)) damage.push(describeCorruption(file, found));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.cause instanceof EndOfReading) {
        const found = { recordCount: 0, unprovenCount, endOffset: 0, unreadable: null };
        if (isCorrupt(found)) damage.push(describeCorruption(file, found));
        break;
      }
      if (error.cause instanceof WireError) damage.push(error.message);
      // A running server removes its oldest logs.
      else if (errnoOf(error.cause) === "ENOENT")
        gaps.push(`'${file}' was removed during the scan`);
      else throw error;
    }
  }
  return { txnCount, gaps, damage };
}

export function isCorrupt({ unprovenCount, unreadable }: LogInspection): boolean {
  return unprovenCount > 0 || unreadable !== null;
}

export function describeCorruption(file: string, found: LogInspection): string {
  const { unprovenCount, endOffset, unreadable } = found;
  const parts = [];
  if (unprovenCount > 0) parts.push(`${unprovenCount} records with a wrong checksum`);
  if (unreadable !== null) {
    parts.push(
      `${unreadable.bytes} unreadable bytes at offset ${endOffset} (${unreadable.reason})`,
    );
  }
  return `'${file}' is corrupt: ${parts.join(", ")}`;
}
