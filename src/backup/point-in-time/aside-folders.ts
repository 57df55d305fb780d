/**
 * The directories with the data that a restore has replaced: `before-restore-<time>/version-2` in a
 * server's `dataDir`, and in its `dataLogDir`. A note in the first one says where the logs are.
 */
import path from "node:path";
import * as v from "valibot";
import { ASIDE_NOTE_NAME } from "../../storage/index.ts";
import { pathExists, readTextIfExists } from "../../system/files/index.ts";

const PREFIX = "before-restore-";

const NOTE = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ logDir: v.string(), lastLog: v.nullable(v.pipe(v.string(), v.toBigint())) }),
);

export interface AsideNote {
  /** The directory of the same name in the `dataLogDir`. */
  readonly logDir: string;
  /** Zxid in the name of the newest log; null if the server had none. */
  readonly lastLogZxid: bigint | null;
}

export function isAsideName(name: string): boolean {
  return name.startsWith(PREFIX) && path.basename(name) === name;
}

/** Returns a name that none of `folders` has yet. */
export function freeAsideName(folders: readonly string[], nowMs: number): string {
  const name = PREFIX + new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/gu, "");
  for (let count = 1; ; count += 1) {
    const candidate = count === 1 ? name : `${name}-${count}`;
    if (!folders.some((folder) => pathExists(path.join(folder, candidate)))) return candidate;
  }
}

/** Returns the note in a directory; null if it has none that can be decoded. @throws FileError */
export function readAsideNote(folder: string): AsideNote | null {
  const text = readTextIfExists(path.join(folder, ASIDE_NOTE_NAME));
  const note = v.safeParse(NOTE, text);
  if (!note.success) return null;
  return { logDir: path.resolve(folder, note.output.logDir), lastLogZxid: note.output.lastLog };
}
