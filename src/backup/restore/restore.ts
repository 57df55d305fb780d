/** Restores from an archive or a server's files. `restore-into.ts` builds on this. */
import type { Clock, Logger } from "../../base/index.ts";
import { VERSION_FOLDER, noKeys, type DiskKeys } from "../../storage/index.ts";
import { unlessAborted } from "../../system/index.ts";
import { zxidEpoch } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import { isServerFolder } from "../point-in-time/server-files.ts";
import { beginBranch, type BranchStart, type BranchTarget } from "./begin-branch.ts";
import { FormerData, readVolumeOf } from "./former-data.ts";
import type { RestoreInput } from "./read-for-restore.ts";
import { checkDestination, writeFolder } from "./write-folder.ts";

export interface CommonOptions {
  /** Reads the source. It is called only when the destination is known to be usable. */
  readonly read: () => Promise<RestoreInput>;
  /** Each `dataDir` and `dataLogDir` with data that clients have seen. @default none */
  readonly replaces?: readonly string[];
  /** The keys of the new server, and of the replaced data. @default none */
  readonly keys?: DiskKeys;
  readonly logger: Logger;
  readonly clock: Clock;
  /** Stops the restore, which then fails with the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface RestoreOptions extends CommonOptions {
  readonly dataDir: string;
  /** The last transaction of the ensemble that the data replaces, if the archive lacks some. */
  readonly lastZxid?: bigint;
}

/** The recovery point that was restored. */
export interface Restored {
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly nodeCount: number;
  /** Warnings for the user although the restore succeeded: one sentence each. */
  readonly warnings: readonly string[];
}

/** Where the data goes. */
export interface Destination extends Pick<BranchTarget, "role" | "hasData" | "volume"> {
  /** The directories with the server's former data. */
  readonly folders: readonly string[];
  /** Whether only what was set aside in them counts. @default false */
  readonly isAsideOnly?: boolean;
  /** An epoch that was served, although no data shows it. @default 0 */
  readonly servedEpoch?: number;
}

/** @throws BackupError, FileError or StorageError; the directory is then unchanged. */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { dataDir, lastZxid = 0n } = options;
  await checkDestination(dataDir);
  const input = await readSource(options);
  const { start, restored } = await prepareRestore(input, options, {
    ...{ role: "unknown", hasData: false, volume: null, folders: [] },
    servedEpoch: zxidEpoch(lastZxid),
  });
  await writeFolder(input.tree, dataDir, { ...options, start });
  return restored;
}

export async function readSource({
  read,
  replaces = [],
  signal,
}: CommonOptions): Promise<RestoreInput> {
  for (const folder of replaces) {
    if (await isServerFolder(folder)) continue;
    const expected = `expected the directory that contains ${VERSION_FOLDER}`;
    throw new BackupError("usage", `'${folder}' has no data to replace: ${expected}`);
  }
  return readUnlessAborted(read, signal);
}

/** Reads the data that is replaced, and settles the tree. It writes nothing. */
export async function prepareRestore(
  input: RestoreInput,
  { replaces = [], keys = noKeys, clock, signal }: Omit<CommonOptions, "read">,
  destination: Destination,
): Promise<{ readonly start: BranchStart; readonly restored: Restored }> {
  const { folders, isAsideOnly = false } = destination;
  const restored = describeInput(input);
  const former = new FormerData(input.tree, input.counters);
  for (const folder of new Set([...folders, ...replaces])) {
    const read = () => former.readFolder(folder, keys, isAsideOnly && folders.includes(folder));
    await readUnlessAborted(read, signal);
  }
  const warnings = [...new Set([...input.warnings, ...former.warnings])];
  if (replaces.length > 0 && !former.hasLogs) {
    warnings.push(
      "The replaced data has no transaction log, so sequence numbers may be reused: " +
        "if the server has a dataLogDir, pass it with another --replaces",
    );
  }
  const replaced = (await Promise.all(replaces.map(readVolumeOf))).filter((each) => each !== null);
  const servedEpoch = Math.max(former.servedEpoch, destination.servedEpoch ?? 0);
  const acceptedEpoch = Math.max(former.acceptedEpoch, servedEpoch);
  const target = { ...destination, servedEpoch, acceptedEpoch, replaced };
  const start = beginBranch(input, target, clock.wallMs());
  return { start, restored: { ...restored, warnings: [...warnings, ...start.warnings] } };
}

export function describeInput({ tree, zxid, timeMs, warnings }: RestoreInput): Restored {
  return { zxid, timeMs, nodeCount: tree.nodeCount - 1, warnings };
}

/** Awaits read-only work, but rejects as soon as `signal` aborts. */
async function readUnlessAborted<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  return unlessAborted(signal, work());
}
