/** Runs `ensemble decrypt`, and prints what it has written. */
import { stat } from "node:fs/promises";
import path from "node:path";
import { decryptFolders, decryptOneFile } from "../../server/index.ts";
import { readKeyFile } from "../../storage/index.ts";
import { FileError } from "../../system/files/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { requireServerData } from "../inspect/verify.ts";

export interface DecryptFlags extends OutputFlags {
  readonly keyFile: string;
  readonly dataLogDir?: string;
}

const NO_LOG =
  "No transaction log was found. If the server has a dataLogDir, repeat with --data-log-dir";

/** @throws EnsembleError, FileError or StorageError; no file is left in the target then. */
export async function runDecrypt(
  source: string,
  target: string,
  flags: DecryptFlags,
  output: Output,
): Promise<void> {
  const keys = readKeyFile(flags.keyFile);
  const found = await stat(source).catch((error: unknown) => {
    throw FileError.from(error, "read", source);
  });
  if (found.isDirectory()) {
    const dataDir = path.resolve(source);
    const dataLogDir = path.resolve(flags.dataLogDir ?? source);
    for (const folder of [dataDir, dataLogDir]) requireServerData(folder);
    const folders = { dataDir, dataLogDir, keys, logger: printingLogger(output) };
    output.result(await decryptFolders(folders, target), (copy) => [
      ...copy.leftOut.map((file) => `Skipped '${file}': no server reads it`),
      `Wrote ${copy.fileCount} files to '${copy.target}', ` +
        `up to transaction ${formatHex(copy.lastZxid)}`,
      ...(copy.hasLog ? [] : [NO_LOG]),
    ]);
    return;
  }
  await decryptOneFile(source, target, keys);
  output.result({ target, fileCount: 1 }, () => [`Wrote '${target}'`]);
}
