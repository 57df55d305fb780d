/**
 * `ensemble inspect keys DATADIR [DATALOGDIR]`: lists the key that each log and snapshot needs.
 * With a key file, it also shows which keys are missing, and which ones no file needs.
 */
import { listNeededKeys, readKeyFile } from "../../storage/index.ts";
import type { Output } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { requireServerData } from "./verify.ts";

interface KeyList {
  readonly files: readonly { readonly file: string; readonly keyId: string | null }[];
  /** Null without a key file. `position` counts from 1, and is null if the file lacks the key. */
  readonly keys: readonly { id: string; fileCount: number; position: number | null }[] | null;
}

export async function inspectKeys(
  folders: readonly string[],
  keyFile: string | undefined,
  output: Output,
): Promise<void> {
  const given = readKeyFile(keyFile).all.map(({ id }) => id);
  for (const folder of folders) requireServerData(folder);
  const files = await listNeededKeys(folders);
  const used = files.flatMap(({ keyId }) => keyId ?? []);
  const keys = [...new Set([...given, ...used])].map((id) => ({
    id,
    fileCount: used.filter((other) => other === id).length,
    position: given.includes(id) ? given.indexOf(id) + 1 : null,
  }));
  output.result({ files, keys: keyFile === undefined ? null : keys }, formatKeys);
}

function formatKeys({ files, keys }: KeyList): string[] {
  const needed = files.map(({ file, keyId }) => [keyId ?? "none", file]);
  const lines = formatTable(["KEY", "FILE"], needed);
  if (keys === null) return lines;
  const totals = keys.map(({ id, fileCount, position }) => {
    return [id, String(fileCount), position === null ? "missing" : `key ${position}`];
  });
  return [...lines, "", ...formatTable(["KEY", "FILES", "IN THE KEY FILE"], totals)];
}
