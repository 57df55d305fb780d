/** Waits for a recovery target that a running archiver is about to reach. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Clock } from "../../base/index.ts";
import { openArchive } from "../archive/open-archive.ts";
import { findKnownEnd, findKnownPoints } from "../archive/recovery-ranges.ts";
import { BackupError } from "../backup-error.ts";
import type { RecoveryTarget } from "../names/recovery-target.ts";
import type { ArchiveStore } from "../stores/store.ts";

/** Time for a running archiver to store a transaction, and to record an idle period, in ms. */
const TRANSACTION_MS = 10_000;
const QUIET_MS = 150_000;
const RETRY_MS = 2000;

/** Repeats `read` while the target is beyond the end of the history, and may still come. */
export async function awaitTarget<Result>(
  place: {
    readonly store: ArchiveStore;
    readonly ensemble: string;
    readonly target: RecoveryTarget;
  },
  { clock, onWait }: { readonly clock: Clock; readonly onWait: () => void },
  read: () => Promise<Result>,
): Promise<Result> {
  const { store, ensemble, target } = place;
  const untilMs =
    target.kind === "time" ? target.timeMs + QUIET_MS : clock.wallMs() + TRANSACTION_MS;
  for (;;) {
    // Checked before the read, so that data arriving during the read triggers a retry.
    const mayCome = clock.wallMs() < untilMs && (await isBeyondEnd(store, ensemble, target));
    try {
      return await read();
    } catch (error) {
      if (!mayCome || !(error instanceof BackupError) || error.code !== "not-found") throw error;
    }
    onWait();
    await sleep(RETRY_MS);
  }
}

async function isBeyondEnd(
  store: ArchiveStore,
  ensemble: string,
  target: RecoveryTarget,
): Promise<boolean> {
  if (target.kind === "latest") return false;
  const archive = await openArchive(store, ensemble, { from: { kind: "latest" } });
  if (target.kind !== "time") return target.zxid > findKnownEnd(archive);
  return target.timeMs >= (findKnownPoints(archive).at(-1)?.timeMs ?? 0);
}

/** Whether a retry would fail in the same way. */
export function isPermanent(error: unknown): error is BackupError {
  const codes = ["usage", "not-found", "damaged", "gap", "ambiguous"];
  return error instanceof BackupError && codes.includes(error.code);
}
