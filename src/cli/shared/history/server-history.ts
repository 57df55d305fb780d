/** The history that a server's logs and snapshots still have. */
import { stat } from "node:fs/promises";
import path from "node:path";
import { readServerTree } from "../../../backup/index.ts";
import type { History, HistoryPart, HistorySnapshot, ServerFile } from "../../../backup/index.ts";
import { Folder, StorageError, nodeFiles } from "../../../storage/index.ts";
import { parseSnapshotNames, readFirstRecord, readKeyFile } from "../../../storage/index.ts";
import { readSnapshotFile, type DiskKeys } from "../../../storage/index.ts";
import { JuteReader, WireError, readTxnHeader } from "../../../wire/index.ts";
import { findFileHome, findLogs, readLogs } from "./log-files.ts";

export interface ServerFileFlags {
  readonly dataLogDir?: string;
  readonly keyFile?: string;
}

/** @param dataDir may also be any other directory with logs. */
export async function openServerHistory(
  dataDir: string,
  { dataLogDir, keyFile }: ServerFileFlags,
): Promise<History> {
  const keys = readKeyFile(keyFile);
  const logs = await findLogs(dataLogDir ?? dataDir);
  const home = findFileHome(dataDir);
  const snapshots = parseSnapshotNames(await new Folder(nodeFiles, home).names()).map(
    ({ name, zxid }) => ({ file: path.join(home, name), zxid }),
  );
  return {
    title: dataDir,
    listParts: () => listParts(logs, keys),
    listSnapshots: () => Promise.all(snapshots.map((each) => openSnapshot(each, keys))),
    read: (span, visit) => {
      const first = logs.findLastIndex(({ zxid }) => zxid <= span.after + 1n);
      const files = logs.slice(Math.max(0, first)).map(({ file }) => file);
      return readLogs(files, keys, visit, span);
    },
    canRecoverBefore: (zxid) => snapshots.some((snapshot) => snapshot.zxid < zxid),
    recoverBefore: (zxid, isForced) => {
      const target = { kind: "before", zxid, isForced } as const;
      return readServerTree({ source: dataDir, logSource: dataLogDir, target, keys });
    },
  };
}

/** Takes each log to end when the next one begins. An unknown time fits every range. */
async function listParts(logs: readonly ServerFile[], keys: DiskKeys): Promise<HistoryPart[]> {
  const parts: HistoryPart[] = [];
  let next: { readonly after: bigint; readonly timeMs: number | null } | undefined;
  for (const { file, zxid } of logs.toReversed()) {
    const timeMs = await readStartTime(file, keys);
    // The clock may have gone back between the two.
    const fromMs = Math.min(timeMs ?? -Infinity, next?.timeMs ?? Infinity);
    const toMs = Math.max(next?.timeMs ?? Infinity, timeMs ?? -Infinity);
    const after = zxid - 1n;
    parts.push({ after, upTo: next?.after, fromMs, toMs, bytes: await sizeOf(file) });
    next = { after, timeMs };
  }
  return parts.reverse();
}

/** Returns null for an empty or unreadable log. Reading its transactions reports the fault. */
async function readStartTime(file: string, keys: DiskKeys): Promise<number | null> {
  try {
    const payload = await readFirstRecord(nodeFiles, file, keys);
    return payload === null ? null : readTxnHeader(new JuteReader(payload)).timeMs;
  } catch (error) {
    if (isUnreadable(error)) return null;
    throw error;
  }
}

async function openSnapshot({ file, zxid }: ServerFile, keys: DiskKeys): Promise<HistorySnapshot> {
  const ignore = (): void => undefined;
  const visit: HistorySnapshot["visit"] = async (node) => {
    try {
      await readSnapshotFile(file, { session: ignore, acl: ignore, node }, keys);
      return true;
    } catch (error) {
      if (isUnreadable(error)) return false;
      throw error;
    }
  };
  return { zxid, bytes: await sizeOf(file), visit };
}

/** A running server removes its oldest files. */
async function sizeOf(file: string): Promise<number> {
  return (await stat(file).catch(() => null))?.size ?? 0;
}

function isUnreadable(error: unknown): boolean {
  return error instanceof StorageError || error instanceof WireError;
}
