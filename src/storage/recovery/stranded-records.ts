/**
 * Keeps the whole records that lie behind a hole in a torn tail. A power failure leaves such
 * records, and they were never acknowledged. But a disk that later turns a sector into zeros leaves
 * the same bytes. Recovery cannot tell the two apart, so it saves and reports the records.
 */
import { messageOf, type Logger } from "../../base/index.ts";
import { formatHex, payloadZxid } from "../../wire/index.ts";
import { damagedLogName } from "../folders/file-names.ts";
import type { Folder } from "../folders/folder.ts";
import { UNSYNCED_BYTES_MAX } from "../log/torn-tail-format.ts";
import { readLogFile, type FileWindow } from "../log/log-file-reader.ts";
import { decodeRecord } from "../log/log-format.ts";
import { beginLogCopy } from "../log/log-inspection.ts";
import { isOutOfSpace } from "../storage-error.ts";

/** A log file whose bytes from `offset` on are a torn tail. */
export interface TornTail {
  readonly file: string;
  readonly offset: number;
}

/** Writes the records in a torn tail to a log that no server reads. Call this before the cut. */
export async function keepStrandedRecords(
  folder: Folder,
  { file, offset }: TornTail,
  logger: Logger,
): Promise<void> {
  const payloads = await readLogFile(folder.files, file, folder.keys, (view) =>
    findPayloads(view, offset),
  );
  const [first] = payloads;
  if (first === undefined) return;
  const firstZxid = payloadZxid(first);
  const name = damagedLogName(firstZxid);
  let outcome: Record<string, string> = { keptIn: folder.fileOf(name) };
  const { header, encode } = beginLogCopy(folder.keys);
  try {
    await folder.replaceBytes(name, Buffer.concat([header, ...payloads.map(encode)]));
  } catch (error) {
    // A full disk must not keep a server from starting after a power failure.
    if (!isOutOfSpace(error)) throw error;
    await folder.remove(`${name}.tmp`);
    outcome = { notKept: messageOf(error) };
  }
  logger.error("Dropping transactions after a hole in the log", {
    file,
    count: payloads.length,
    firstZxid: formatHex(firstZxid),
    ...outcome,
  });
}

async function findPayloads(view: FileWindow, offset: number): Promise<Buffer[]> {
  await view.moveTo(offset, UNSYNCED_BYTES_MAX);
  const { bytes, layout } = view;
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const payloads: Buffer[] = [];
  for (let at = 0; at < end;) {
    const verdict = decodeRecord(bytes, at, end);
    if (verdict.kind !== "record") {
      at += 1;
      continue;
    }
    const opened = layout.open?.(verdict.payload, offset + at);
    if (opened?.isAuthentic !== false) payloads.push(opened?.content ?? verdict.payload);
    at = verdict.end;
  }
  return payloads;
}
