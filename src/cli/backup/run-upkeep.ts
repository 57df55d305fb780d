/** `ensemble backup drill` and `ensemble backup prune`. */
import { BackupError, drill, openStore, prune } from "../../backup/index.ts";
import type { StoreKeys } from "../../backup/index.ts";
import { readDuration } from "../option-values.ts";
import type { CommandDeps } from "../output/command-deps.ts";
import { Output } from "../output/output.ts";
import type { OutputFlags } from "../output/output.ts";
import { listAll } from "./choose-ensemble.ts";
import { describeMoment, momentOf } from "./moment-text.ts";
import { readRetention } from "./read-retention.ts";
import type { RetentionFlags } from "./read-retention.ts";
import { watchStore } from "./watch-store.ts";

export interface PruneFlags extends RetentionFlags, OutputFlags {
  readonly grace: string;
}

export async function runDrill(
  archive: string,
  flags: StoreKeys & OutputFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  await watchStore(await openStore(archive, flags), output, async (store) => {
    for (const ensemble of await listAll(store)) {
      const { exactFrom, timeMs, nodeCount } = await drill(store, ensemble, deps.clock.wallMs());
      const moment = momentOf({ zxid: exactFrom, timeMs });
      output.result({ ensemble, ...moment, nodeCount, state: "good" }, ({ state }) => [
        `${ensemble}: ${describeMoment(moment)} restored, ${nodeCount} nodes: ${state}`,
      ]);
    }
  });
}

export async function runPrune(
  archive: string,
  flags: PruneFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const retention = readRetention(flags);
  if (retention === null) {
    const expected = "expected --keep, --keep-daily, --keep-weekly or --keep-monthly";
    throw new BackupError("usage", `Nothing says what to keep: ${expected}`);
  }
  const graceMs = readDuration("--grace", flags.grace);
  const store = await openStore(archive);
  for (const ensemble of await listAll(store)) {
    const options = { nowMs: deps.clock.wallMs(), retention, graceMs };
    const { removedCount, waitingCount } = await prune(store, ensemble, options);
    const later = waitingCount === 0 ? "" : `, ${waitingCount} can go from ${flags.grace} on`;
    output.result({ ensemble, removedCount, waitingCount, graceMs }, () => [
      `${ensemble}: ${removedCount} objects removed${later}`,
    ]);
  }
}
