/** Opens the archive of a command. */
import { isTokenLate, openStore, retryWithin } from "../../backup/index.ts";
import type { ArchiveStore, StoreKeys, RetryOptions } from "../../backup/index.ts";
import { systemTimers } from "../../system/index.ts";
import type { Output } from "../shared/output/output.ts";

/** Retry timeout for long-running programs, which report failures and retry on their own. */
export const SHORT_RETRY_TIMEOUT_MS = 3000;
const TOKEN_WAIT_MS = 60_000;

/** Returns a store that tells the user when it waits. */
export function openArchiveStore(
  archive: string,
  keys: StoreKeys,
  output: Output,
  waiting: RetryOptions = {},
): Promise<ArchiveStore> {
  return openStore(archive, keys, { onWait: (sentence) => output.remark(sentence), ...waiting });
}

/** Waits for the token service of a new pod. Failures are left to the command's own requests. */
export async function awaitCredentials(
  store: ArchiveStore,
  output: Output,
  signal?: AbortSignal,
): Promise<void> {
  const onWait = (sentence: string): void => output.remark(sentence);
  const patience = { clock: systemTimers, waitMs: TOKEN_WAIT_MS, signal, onWait };
  await retryWithin(patience, () => store.listFolders(), isTokenLate).catch(() => undefined);
}
