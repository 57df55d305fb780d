/**
 * `ensemble inspect keys DATADIR [DATALOGDIR]`: lists the key that each log and snapshot needs.
 * With a key file, it also shows which keys are missing, and which ones no file needs.
 */
import { listNeededKeys, readKeyFile } from "../../storage/index.ts";
import { formatTable } from "../output/table.ts";
import { refuseWithoutData } from "./verify.ts";

export async function inspectKeys(
  folders: readonly string[],
  keyFile: string | undefined,
  print: (line: string) => void,
): Promise<void> {
  const given = readKeyFile(keyFile).all.map(({ id }) => id);
  for (const folder of folders) refuseWithoutData(folder);
  const needed = await listNeededKeys(folders);
  const files = needed.map(({ file, keyId }) => [keyId ?? "none", file]);
  for (const line of formatTable(["KEY", "FILE"], files)) print(line);
  if (keyFile === undefined) return;
  const used = needed.flatMap(({ keyId }) => keyId ?? []);
  const totals = [...new Set([...given, ...used])].map((id) => [
    id,
    String(used.filter((other) => other === id).length),
    given.includes(id) ? `key ${given.indexOf(id) + 1}` : "missing",
  ]);
  print("");
  for (const line of formatTable(["KEY", "FILES", "IN THE KEY FILE"], totals)) print(line);
}
