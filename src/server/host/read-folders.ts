/** Describes the data directories: file system, free space and growth rate. */
import { readdir, realpath, stat, statfs } from "node:fs/promises";
import path from "node:path";
import type { FolderReport } from "../../admin/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { VERSION_FOLDER } from "../../storage/index.ts";
import { findMount, parseMounts } from "../../system/index.ts";
import { readProc } from "./read-proc.ts";

type History = FolderReport["history"];

interface HistoryFile {
  readonly isSnapshot: boolean;
  readonly bytes: number;
  readonly atMs: number;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const WEEK_MS = 7 * DAY_MS;

/** Returns one report, or two if `dataLogDir` is separate. */
export async function readFolders(
  config: Pick<ServerConfig, "dataDir" | "dataLogDir">,
  nowMs: number,
): Promise<FolderReport[]> {
  const isOne = path.resolve(config.dataDir) === path.resolve(config.dataLogDir);
  const keys = isOne ? (["dataDir"] as const) : (["dataDir", "dataLogDir"] as const);
  const mounts = parseMounts(await readProc("self/mountinfo"));
  const folders = await Promise.all(keys.map((key) => readFolder(key, config[key])));
  return folders.map(({ device, files: _own, ...folder }) => {
    const files = folders.flatMap((other) => (other.device === device ? other.files : []));
    const found = findMount(mounts, folder.path);
    const mount = found ? { point: found.point, type: found.type, root: found.root } : null;
    return { ...folder, mount, history: summarise(files, nowMs) };
  });
}

async function readFolder(key: FolderReport["key"], given: string) {
  const absolute = path.resolve(given);
  let nearest = absolute;
  while ((await realpath(nearest).catch(() => null)) === null) nearest = path.dirname(nearest);
  const existingPath = await realpath(nearest);
  const blocks = await statfs(existingPath).catch(() => null);
  return {
    key,
    path: path.join(existingPath, path.relative(nearest, absolute)),
    existingPath,
    space:
      blocks === null || blocks.blocks === 0
        ? null
        : { totalBytes: blocks.blocks * blocks.bsize, freeBytes: blocks.bavail * blocks.bsize },
    device: (await stat(existingPath)).dev,
    files: await listHistory(path.join(absolute, VERSION_FOLDER)),
  };
}

async function listHistory(folder: string): Promise<HistoryFile[]> {
  const files: HistoryFile[] = [];
  for (const name of await readdir(folder).catch(() => [])) {
    if (!/^(log|snapshot)\./u.test(name)) continue;
    // A purge may remove a file during this loop.
    const found = await stat(path.join(folder, name)).catch(() => null);
    if (found === null) continue;
    const isSnapshot = name.startsWith("snapshot");
    // The end of a log is preallocated, and may be a hole.
    const bytes = isSnapshot ? found.size : found.blocks * 512;
    files.push({ isSnapshot, bytes, atMs: found.mtimeMs });
  }
  return files;
}

function summarise(files: readonly HistoryFile[], nowMs: number): History {
  const perDay = (bytes: number, spanMs: number): number | null =>
    spanMs < HOUR_MS ? null : Math.round((bytes / spanMs) * DAY_MS);
  const sorted = files.toSorted((left, right) => left.atMs - right.atMs);
  const sinceMs = Math.max(nowMs - WEEK_MS, sorted[0]?.atMs ?? nowMs);
  const written = sorted.reduce((sum, { bytes, atMs }) => sum + (atMs > sinceMs ? bytes : 0), 0);
  const snapshots = sorted.filter(({ isSnapshot }) => isSnapshot);
  const first = snapshots.find(({ atMs }) => atMs >= sinceMs);
  const last = snapshots.at(-1);
  return {
    snapshotBytes: last?.bytes ?? 0,
    writtenBytesPerDay: perDay(written, nowMs - sinceMs),
    snapshotGrowthBytesPerDay:
      first && last ? perDay(last.bytes - first.bytes, last.atMs - first.atMs) : null,
  };
}
