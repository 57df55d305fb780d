/** Opens the archive of a command. */
import { openStore } from "../../backup/index.ts";
import type { ArchiveStore, StoreKeys, RetryOptions } from "../../backup/index.ts";
import type { Output } from "../shared/output/output.ts";

/** Retry timeout for long-running programs, which report failures and retry on their own. */
export const SHORT_RETRY_TIMEOUT_MS = 3000;

/** Returns a store that tells the user when it waits. */
export function openArchiveStore(
  archive: string,
  keys: StoreKeys,
  output: Output,
  waiting: RetryOptions = {},
): Promise<ArchiveStore> {
  return openStore(archive, keys, { onWait: (sentence) => output.remark(sentence), ...waiting });
}
