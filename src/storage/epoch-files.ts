/**
 * The epoch files, which keep a voter's two promises over restarts. `acceptedEpoch` is the highest
 * epoch whose leader it promised to follow. `currentEpoch` is the epoch whose initial history it
 * has on disk. Zab calls them `f.p` and `f.a`. Each file holds a decimal number and is replaced as
 * a whole.
 */
import type { Logger } from "../base/index.ts";
import type { Folder, TextWriter } from "./folders/folder.ts";
import { StorageError } from "./storage-error.ts";

/** The epochs of a server. 0 before the first election. */
export interface Epochs {
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
}

const ACCEPTED_NAME = "acceptedEpoch";
const CURRENT_NAME = "currentEpoch";

/** Larger than any epoch with its line end. */
const EPOCH_BYTES_MAX = 64;

export function saveAcceptedEpoch(folder: TextWriter, epoch: number): Promise<void> {
  return folder.replaceText(ACCEPTED_NAME, String(epoch));
}

export function saveCurrentEpoch(folder: TextWriter, epoch: number): Promise<void> {
  return folder.replaceText(CURRENT_NAME, String(epoch));
}

/**
 * Reads both epochs and reconciles them with the log, whose last transaction belongs to
 * `lastEpoch`.
 *
 * A missing file is created with `lastEpoch`. The log is ahead of `currentEpoch` if the server
 * stopped after it fsynced a new leader's transactions and before it wrote the file. A transaction
 * of an epoch comes after the whole initial history of that epoch, so this history is complete. The
 * file is therefore raised to `lastEpoch`, provided that the server had accepted that epoch.
 *
 * @throws StorageError `corrupt-epoch` when the numbers contradict each other.
 */
export async function recoverEpochs(
  folder: Folder,
  lastEpoch: number,
  logger: Logger,
): Promise<Epochs> {
  const currentOnDisk = await readEpoch(folder, CURRENT_NAME);
  const acceptedOnDisk = await readEpoch(folder, ACCEPTED_NAME);
  const acceptedEpoch = acceptedOnDisk ?? lastEpoch;
  let currentEpoch = currentOnDisk ?? lastEpoch;
  if (lastEpoch > currentEpoch) {
    if (acceptedEpoch < lastEpoch) {
      throw contradiction(folder, currentEpoch, `the log's last epoch ${lastEpoch} is newer`);
    }
    logger.warn("Current epoch is behind the log: advancing it", { currentEpoch, lastEpoch });
    currentEpoch = lastEpoch;
  }
  if (currentEpoch > acceptedEpoch) {
    throw contradiction(folder, currentEpoch, `the accepted epoch ${acceptedEpoch} is older`);
  }
  if (acceptedOnDisk === null) await saveAcceptedEpoch(folder, acceptedEpoch);
  if (currentOnDisk !== currentEpoch) await saveCurrentEpoch(folder, currentEpoch);
  return { acceptedEpoch, currentEpoch };
}

/** Returns the epochs in the files; null for a missing file. */
export async function readEpochs(
  folder: Folder,
): Promise<{ acceptedEpoch: number | null; currentEpoch: number | null }> {
  return {
    acceptedEpoch: await readEpoch(folder, ACCEPTED_NAME),
    currentEpoch: await readEpoch(folder, CURRENT_NAME),
  };
}

async function readEpoch(folder: Folder, name: string): Promise<number | null> {
  const text = (await folder.readText(name, EPOCH_BYTES_MAX))?.trim();
  if (text === undefined) return null;
  const epoch = /^-?\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
  if (epoch >= 0 && epoch <= 0x7fffffff) return epoch;
  const found = JSON.stringify(text.slice(0, 40));
  const file = folder.fileOf(name);
  throw new StorageError("corrupt-epoch", `Invalid epoch ${found} in '${file}'`, { file });
}

function contradiction(folder: Folder, currentEpoch: number, why: string): StorageError {
  const file = folder.fileOf(CURRENT_NAME);
  const message = `Cannot use '${file}': current epoch is ${currentEpoch}, but ${why}`;
  return new StorageError("corrupt-epoch", message, { file });
}
