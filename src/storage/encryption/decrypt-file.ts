/** Writes ZooKeeper's file for an encrypted log or snapshot. The source is only read. */
import { WireError } from "../../wire/index.ts";
import { readHead } from "../file-content.ts";
import { readFile, syncFile, useFile, writeFully } from "../folders/folder.ts";
import { nodeFiles } from "../folders/node-files.ts";
import { scanLogFile } from "../log/log-file-reader.ts";
import { copyRecords } from "../log/log-inspection.ts";
import { readPlainBytes } from "../snapshots/snapshot-reader.ts";
import { StorageError } from "../storage-error.ts";
import type { DiskKeys } from "./disk-keys.ts";
import { encryptedKind } from "./encrypted-header.ts";

/**
 * Writes the plain form of `file` to the new file `target`, and fsyncs it. A torn tail of a log is
 * left out. A file that is not encrypted is copied.
 * @throws StorageError, also for a corrupt file. A part of `target` may exist then.
 */
export async function decryptFile(file: string, target: string, keys: DiskKeys): Promise<void> {
  if (encryptedKind(await readFile(nodeFiles, file, readHead)) === "log") {
    const { endOffset } = await scanLogFile(nodeFiles, file, () => true, keys);
    await copyRecords(file, target, { ...keys, writing: null }, endOffset);
    return;
  }
  try {
    await readFile(nodeFiles, file, async (source) => {
      const { chunks } = await readPlainBytes(file, source, keys);
      await writeNewFile(target, chunks);
    });
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new StorageError("corrupt-snapshot", `'${file}' is corrupt: ${error.message}`, { file });
  }
}

function writeNewFile(file: string, chunks: AsyncIterable<Buffer>): Promise<void> {
  return useFile(nodeFiles, { file, mode: "create", doing: "write" }, async (opened) => {
    let end = 0;
    for await (const chunk of chunks) end = await writeFully(opened, chunk, end);
    await syncFile(opened, file);
  });
}
