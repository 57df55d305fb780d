/** Opens the archive of a command. */
import { setTimeout as sleep } from "node:timers/promises";
import { isTokenLate, openStore } from "../../backup/index.ts";
import type { ArchiveStore, StoreKeys, RetryOptions } from "../../backup/index.ts";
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
export async function awaitCredentials(store: ArchiveStore, signal?: AbortSignal): Promise<void> {
  const untilMs = performance.now() + TOKEN_WAIT_MS;
  while (signal?.aborted !== true && performance.now() < untilMs) {
    if (!(await store.listFolders().then(() => false, isTokenLate))) return;
    await sleep(1000);
  }
}
