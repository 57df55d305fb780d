/** `ensemble backup drill` and `ensemble backup prune`. */
import { BackupError, drill, openStore, prune } from "../../backup/index.ts";
import type { StoreKeys } from "../../backup/index.ts";
import type { BackupDeps } from "./backup-deps.ts";
import { listAll } from "./choose-ensemble.ts";
import { readDuration } from "../option-values.ts";
import { readRetention } from "./read-retention.ts";
import type { RetentionFlags } from "./read-retention.ts";
import { describeMoment } from "./run-list.ts";
import { withProgress } from "./with-progress.ts";
import type { ProgressFlags } from "./with-progress.ts";

export interface PruneFlags extends RetentionFlags {
  readonly grace: string;
}

export async function runDrill(
  archive: string,
  flags: StoreKeys & ProgressFlags,
  deps: BackupDeps,
): Promise<void> {
  await withProgress(await openStore(archive, flags), flags, deps, async (store, print) => {
    for (const ensemble of await listAll(store)) {
      const base = await drill(store, ensemble, deps.clock.wallMs());
      const moment = describeMoment({ zxid: base.exactFrom, timeMs: base.timeMs });
      print(`${ensemble}: ${moment} restored, ${base.nodeCount} nodes: good`);
    }
  });
}

export async function runPrune(
  archive: string,
  flags: PruneFlags,
  { clock, print }: BackupDeps,
): Promise<void> {
  const retention = readRetention(flags);
  if (retention === null) {
    const expected = "expected --keep, --keep-daily, --keep-weekly or --keep-monthly";
    throw new BackupError("usage", `Nothing says what to keep: ${expected}`);
  }
  const graceMs = readDuration("--grace", flags.grace);
  const store = await openStore(archive);
  for (const ensemble of await listAll(store)) {
    const options = { nowMs: clock.wallMs(), retention, graceMs };
    const { removedCount, waitingCount } = await prune(store, ensemble, options);
    const later = waitingCount === 0 ? "" : `, ${waitingCount} can go from ${flags.grace} on`;
    print(`${ensemble}: ${removedCount} objects removed${later}`);
  }
}
