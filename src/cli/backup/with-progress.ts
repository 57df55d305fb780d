/**
 * Shows how far a command has come with an archive: on a terminal in a line that updates itself,
 * with `--json` as JSON lines, and otherwise not at all. Standard output has the results alone.
 */
import { ObservedStore } from "../../backup/index.ts";
import type { ArchiveStore, StoreTraffic } from "../../backup/index.ts";
import type { BackupDeps } from "./backup-deps.ts";

export interface ProgressFlags {
  readonly json?: boolean;
}

/** Pause between two reports, in ms. */
const LINE_MS = 200;
const JSON_MS = 1000;
const MEGABYTE = 1_000_000;
/** Returns to the start of the line, and deletes the line. */
const CLEAR = "\r\u001b[K";

/** Runs `work` with a store that reports, and with a `print` that keeps the lines apart. */
export async function withProgress(
  store: ArchiveStore,
  { json = false }: ProgressFlags,
  { clock, print, stderr }: Pick<BackupDeps, "clock" | "print" | "stderr">,
  work: (store: ArchiveStore, print: (line: string) => void) => Promise<void>,
): Promise<void> {
  const isLine = stderr.isTTY === true && !json;
  if (!isLine && !json) return work(store, print);
  const pauseMs = json ? JSON_MS : LINE_MS;
  let nextMs = clock.monotonicMs() + pauseMs;
  const clear = (): void => {
    if (isLine) stderr.write(CLEAR);
  };
  const observed = new ObservedStore(store, (traffic) => {
    const nowMs = clock.monotonicMs();
    if (nowMs < nextMs) return;
    nextMs = nowMs + pauseMs;
    stderr.write(json ? `${JSON.stringify(traffic)}\n` : `${CLEAR}${describe(traffic)}`);
  });
  try {
    await work(observed, (line) => {
      clear();
      print(line);
    });
  } finally {
    clear();
  }
}

function describe({ objectsRead, bytesRead, bytesWritten }: StoreTraffic): string {
  const read = `${objectsRead} objects read, ${(bytesRead / MEGABYTE).toFixed(1)} MB`;
  return bytesWritten === 0 ? read : `${read}; ${(bytesWritten / MEGABYTE).toFixed(1)} MB written`;
}
