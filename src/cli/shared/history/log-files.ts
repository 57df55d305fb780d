/** Finds the logs of a server's directory, and reads them in order. */
import { existsSync } from "node:fs";
import path from "node:path";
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
import type { DiskKeys, LogInspection } from "../../../storage/index.ts";
import { WireError, decodeTxn, formatHex, type DecodedTxn } from "../../../wire/index.ts";
import { InspectError } from "../../inspect/inspect-error.ts";

/** The result of reading all logs of a directory. */
export interface LogsRead {
  readonly fileCount: number;
  readonly txnCount: number;
  /** A message for each place where transactions are missing between two logs. */
  readonly gaps: readonly string[];
  /** A message for each corrupt log. */
  readonly damage: readonly string[];
}

/**
 * Returns the logs, oldest first.
 *
 * @param folder a `dataDir`, a `dataLogDir`, or any directory with logs.
 * @throws InspectError `usage` when there is no log.
 */
export async function findLogs(folder: string): Promise<string[]> {
  const below = path.join(folder, VERSION_FOLDER);
  const home = existsSync(below) ? below : folder;
  const logs = parseLogNames(await new Folder(nodeFiles, home).names());
  if (logs.length > 0) return logs.map(({ name }) => path.join(home, name));
  const meant = findDataFolders(folder).map((each) => `'${each}'`);
  const isDataDir = home === below || meant.length === 0;
  const hint = isDataDir
    ? "if the server has a dataLogDir, its logs are there"
    : `did you mean ${meant.join(" or ")}?`;
  throw new InspectError("usage", `No transaction log in '${home}': ${hint}`);
}

/** Calls `visit` for each transaction whose checksum is right. Continues after a corrupt log. */
export async function readLogs(
  files: readonly string[],
  keys: DiskKeys,
  visit: (decoded: DecodedTxn) => Promise<void> | void,
): Promise<LogsRead> {
  const gaps: string[] = [];
  const damage: string[] = [];
  let txnCount = 0;
  let last: bigint | undefined;
  for (const file of files) {
    let isFirst = true;
    try {
      const found = await inspectLogFile(file, keys, ({ payload, isProven }) => {
        if (!isProven) return undefined;
        const decoded = decodeTxn(payload);
        const { zxid } = decoded.header;
        if (isFirst && last !== undefined && zxid > last && !isNextZxid(last, zxid)) {
          gaps.push(`The logs have a gap between ${formatHex(last)} and ${formatHex(zxid)}`);
        }
        [isFirst, last] = [false, zxid];
        txnCount += 1;
        return visit(decoded);
      });
      if (isCorrupt(found)) damage.push(describeCorruption(file, found));
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.cause instanceof WireError) damage.push(error.message);
      // A running server removes its oldest logs.
      else if (errnoOf(error.cause) === "ENOENT")
        gaps.push(`'${file}' was removed during the scan`);
      else throw error;
    }
  }
  return { fileCount: files.length, txnCount, gaps, damage };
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
