/** Holds a founder back until the pod of its bootstrap restore confirms that the store is empty. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "../../base/index.ts";
import { peekFolders } from "../../storage/index.ts";
import { TEXT_BYTES_MAX, openMounted, readSettings } from "./mounted.ts";

const PAUSE_MS = 500;

/** Also resolves when the operator withdraws the question, because the others have formed. */
export async function awaitVerdict(
  configFolder: string,
  { logger, signal }: { readonly logger: Logger; readonly signal?: AbortSignal },
): Promise<void> {
  const mounted = openMounted(configFolder);
  if ((await mounted.readText("verdict", TEXT_BYTES_MAX)) === null) return;
  if (!(await peekFolders(await readSettings(mounted))).isUnused) return;
  // Loaded only here, to save memory.
  const { whyNotEmpty } = await import("../../backup/index.ts");
  for (let logged: string | null = null; ; await sleep(PAUSE_MS, null, { signal })) {
    const url = await mounted.readText("verdict", TEXT_BYTES_MAX);
    // The store had an archive after all. The operator replaces this pod by one that gets the data.
    const isReplaced: boolean =
      logged !== null && (await mounted.readText("recovery", TEXT_BYTES_MAX)) !== null;
    const reason: string | null = isReplaced
      ? "the store has an archive"
      : url && (await whyNotEmpty(url));
    if (reason === null) return;
    if (reason !== logged) logger.info("Waiting for the bootstrap restore", { reason });
    logged = reason;
  }
}
