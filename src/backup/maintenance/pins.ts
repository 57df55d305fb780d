/**
 * Pins keep base backups from expiring. A line of a pin file is `<history> <zxid>` for one base
 * backup, or `since <time>` for all that were begun since then. A base backup has the log that it
 * needs, so no segment is pinned.
 */
import { parseTime } from "../../base/index.ts";
import { readFailureReason, readUserText } from "../../system/files/index.ts";
import type { Archive } from "../archive/archive.ts";
import { folderOf } from "../archive/histories.ts";
import { beginOf, type Manifest } from "../archive/manifest-format.ts";
import { usableBases } from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";

export type Pin =
  { readonly history: string; readonly zxid: bigint } | { readonly sinceMs: number };

export function formatPins(pins: readonly Pin[]): string {
  const lines = pins.map((pin) =>
    "sinceMs" in pin
      ? `since ${new Date(pin.sinceMs).toISOString()}\n`
      : `${pin.history} 0x${pin.zxid.toString(16)}\n`,
  );
  return [...new Set(lines)].sort().join("");
}

/** @throws BackupError if the file is missing or malformed: nothing may be pruned then. */
export function readPins(file: string, nowMs: number): Pin[] {
  const refuse = (problem: string) =>
    new BackupError("usage", `Nothing is pruned, because the pin file '${file}' ${problem}`);
  let text: string;
  try {
    text = readUserText(file);
  } catch (error) {
    throw refuse(`cannot be read: ${readFailureReason(error)}`);
  }
  return text.split("\n").flatMap((whole, index): Pin[] => {
    const line = whole.trim();
    if (line === "" || line.startsWith("#")) return [];
    const [, history, zxid] = /^([\w.~-]+)\s+(0x[0-9a-f]{1,16})$/iu.exec(line) ?? [];
    if (history !== undefined && zxid !== undefined) return [{ history, zxid: BigInt(zxid) }];
    const since = line.startsWith("since ") ? parseTime(line.slice("since ".length), nowMs) : {};
    if ("timeMs" in since) return [{ sinceMs: Number(since.timeMs) }];
    throw refuse(`is invalid in line ${index + 1}: expected '<history> <zxid>' or 'since <time>'`);
  });
}

/** Returns the base backups of a history that must stay. */
export function findPinned(archive: Archive, pins: readonly Pin[]): Manifest[] {
  const usable = new Set(usableBases(archive));
  return pins.flatMap((pin) => {
    if ("sinceMs" in pin) return archive.bases.filter((base) => beginOf(base) >= pin.sinceMs);
    if (folderOf(pin.history) !== archive.ensemble) return [];
    const all = archive.bases.filter(({ exactFrom }) => exactFrom === pin.zxid);
    const good = all.filter((base) => usable.has(base));
    // An idle ensemble gets ever more base backups of one zxid.
    return good.length === 0 ? all : [...good.slice(0, 1), ...good.slice(-1)];
  });
}
