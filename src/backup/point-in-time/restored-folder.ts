/** Recognises the data directory that a restore wrote, as long as no server has served from it. */
import path from "node:path";
import * as v from "valibot";
import { isCorruption, readEpochs, type Folder } from "../../storage/index.ts";
import { MARK_PATH, formatHex, zxidEpoch } from "../../wire/index.ts";
import type { BoundedRecovery } from "./bounded-recovery.ts";
import type { ServerFiles } from "./server-files.ts";

/** The file in which a restore into a server's directories notes what it knew. */
export const RESTORED_NOTE_NAME = "restored.json";

const NOTE_BYTES_MAX = 16 * 1024;

/** Restores of 0.1.0 left no mark, and skipped at least this many epochs. */
const UNMARKED_EPOCH_MIN = 1000;

const EPOCH = v.pipe(v.number(), v.integer());

const NOTE = v.object({
  /** The epoch of the restored data. A server that serves enters a higher one. */
  epoch: EPOCH,
  /** The epochs that were known before the restore. */
  servedEpoch: EPOCH,
  acceptedEpoch: EPOCH,
  /** What the user asked for. */
  request: v.string(),
  /** The recovery point, as `pointKey` gives it. */
  moment: v.string(),
  /** Name of the directory with the former data; null if there was none. */
  aside: v.nullable(v.string()),
});

export type RestoredNote = Readonly<v.InferOutput<typeof NOTE>>;

export function pointKey({ zxid, timeMs }: { zxid: bigint; timeMs: number }): string {
  return `${formatHex(zxid)} ${timeMs}`;
}

/** Returns the restore record in `version-2`; null if it has none, or a server has served since. */
export async function readRestoredNote(home: Folder): Promise<RestoredNote | null> {
  const text = await home.readText(RESTORED_NOTE_NAME, NOTE_BYTES_MAX);
  const note = v.safeParse(v.pipe(v.string(), v.parseJson(), NOTE), text);
  if (!note.success) return null;
  try {
    return note.output.epoch === (await readEpochs(home)).currentEpoch ? note.output : null;
  } catch (error) {
    if (isCorruption(error)) return null;
    throw error;
  }
}

/**
 * Detects a snapshot that needs no log because a restore just wrote it. A server that starts from
 * it enters a later epoch. A standalone ZooKeeper has no epochs, but rewrites the snapshot without
 * a digest.
 */
export async function restoredBy(
  { home, snapshots }: ServerFiles,
  { tree, zxid, isExactSnapshot }: BoundedRecovery,
): Promise<"this-version" | "first-versions" | null> {
  if (!isExactSnapshot || snapshots.length !== 1 || tree.globalSessions.size > 0) return null;
  const { currentEpoch, acceptedEpoch } = await readEpochs(home);
  if (currentEpoch !== zxidEpoch(zxid) || zxid === 0n) return null;
  if (tree.getNode(MARK_PATH)?.mzxid === zxid) return "this-version";
  // A member has a `myid`, and our servers leave their lock.
  const beside = await home.files.list(path.dirname(home.path));
  const hadServer = beside.some((name) => name === "myid" || name.startsWith("ensemble.lock"));
  const isBare = (await home.names()).length === 3 && acceptedEpoch === currentEpoch;
  return isBare && !hadServer && currentEpoch >= UNMARKED_EPOCH_MIN ? "first-versions" : null;
}
