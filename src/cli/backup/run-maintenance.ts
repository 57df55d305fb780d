/** `ensemble backup drill` and `ensemble backup prune`. */
import { BackupError, drill, prune, readKnownPins, type ArchiveStore } from "../../backup/index.ts";
import { countOf } from "../../base/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { chooseEnsembles } from "./choose-ensemble.ts";
import { describeRecoveryPoint, toShownPoint } from "./recovery-point-text.ts";
import { openArchiveStore } from "./open-archive-store.ts";
import { readPeriod, readRetention, type RetentionFlags } from "./read-retention.ts";
import type { HistoriesFlags } from "./run-list.ts";
import { watchStore } from "./watch-store.ts";

export interface PruneFlags extends RetentionFlags, HistoriesFlags {
  readonly grace: string;
}

export async function runDrill(
  archive: string,
  flags: HistoriesFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  await watchStore(await openArchiveStore(archive, flags, output), output, async (store) => {
    await forEachHistory(store, flags, output, async (ensemble) => {
      const { manifest, warnings } = await drill(store, ensemble, { nowMs: deps.clock.wallMs() });
      const { exactFrom, timeMs, nodeCount } = manifest;
      const point = toShownPoint({ zxid: exactFrom, timeMs });
      const nodes = countOf(nodeCount, "node");
      output.result({ ensemble, ...point, nodeCount, state: "good" }, ({ state }) => [
        `${ensemble}: ${describeRecoveryPoint(point)} restored, ${nodes}: ${state}`,
      ]);
      for (const warning of warnings) output.remark(`warning: ${warning}`);
    });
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
    throw new BackupError("usage", `No retention policy given: ${expected}`);
  }
  const graceMs = readPeriod("--grace", flags.grace);
  const store = await openArchiveStore(archive, {}, output);
  const { pinFile } = retention;
  const pins =
    pinFile === undefined ? undefined : await readKnownPins(store, pinFile, deps.clock.wallMs());
  await forEachHistory(store, flags, output, async (ensemble) => {
    const options = { nowMs: deps.clock.wallMs(), retention, graceMs, pins };
    const { warnings, refusal, ...counts } = await prune(store, ensemble, options);
    const { removedCount, waitingCount } = counts;
    const later = waitingCount === 0 ? "" : `, ${waitingCount} removable after ${flags.grace}`;
    output.result({ ensemble, ...counts, graceMs }, () => [
      `${ensemble}: ${removedCount} objects removed${later}`,
    ]);
    for (const warning of warnings) output.remark(`warning: ${warning}`);
    if (refusal !== undefined) throw refusal;
  });
}

/** One history that fails does not stop the others. */
async function forEachHistory(
  store: ArchiveStore,
  flags: HistoriesFlags,
  output: Output,
  work: (ensemble: string) => Promise<void>,
): Promise<void> {
  const errors: BackupError[] = [];
  for (const ensemble of await chooseEnsembles(store, flags.ensemble, output)) {
    try {
      await work(ensemble);
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      errors.push(new BackupError(error.code, `${ensemble}: ${error.message}`));
    }
  }
  const [first] = errors;
  if (first === undefined) return;
  throw new BackupError(first.code, errors.map(({ message }) => message).join("\n"));
}
