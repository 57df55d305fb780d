/** `ensemble backup list` and `ensemble backup verify`. */
import {
  ArchiveReader,
  BackupError,
  findProblems,
  findRanges,
  listUnfinished,
  verifyArchive,
  type StoreKeys,
} from "../../backup/index.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { chooseEnsembles } from "./choose-ensemble.ts";
import {
  describeRecoveryPoint,
  toShownPoint,
  type ShownRecoveryPoint,
} from "./recovery-point-text.ts";
import { openArchiveStore } from "./open-archive-store.ts";
import { watchStore } from "./watch-store.ts";

export interface HistoriesFlags extends StoreKeys, OutputFlags {
  /** @default all */
  readonly ensemble?: string;
}

interface ShownRange {
  readonly ensemble: string;
  readonly from: ShownRecoveryPoint;
  readonly to: ShownRecoveryPoint;
}

export async function runList(
  archive: string,
  flags: HistoriesFlags,
  output: Output,
): Promise<void> {
  const store = await openArchiveStore(archive, {}, output);
  let count = 0;
  for (const ensemble of await chooseEnsembles(store, flags.ensemble, output)) {
    const reader = await ArchiveReader.open(store, ensemble);
    for (const { from, to } of findRanges(reader.archive)) {
      const range = { ensemble, from: toShownPoint(from), to: toShownPoint(to) };
      output.result(range, () => [describeRange(range)]);
      count += 1;
    }
    for (const problem of findProblems(reader.archive)) output.remark(`warning: ${problem}`);
  }
  if (count === 0) throw new BackupError("damaged", `'${store.title}' has no recovery point`);
}

/** @throws BackupError that names all that is corrupt or missing. */
export async function runVerify(
  archive: string,
  flags: HistoriesFlags,
  output: Output,
): Promise<void> {
  const problems: string[] = [];
  await watchStore(await openArchiveStore(archive, flags, output), output, async (store) => {
    for (const ensemble of await chooseEnsembles(store, flags.ensemble, output)) {
      const found = await verifyArchive(
        store,
        ensemble,
        ({ from, to }) => {
          const range = { ensemble, from: toShownPoint(from), to: toShownPoint(to), state: "good" };
          output.result(range, (_, paint) => [`${describeRange(range)}: ${paint("good", "good")}`]);
        },
        (message) => output.remark(`warning: ${message}`),
      );
      for (const problem of found) problems.push(problem);
      const unfinished = (await listUnfinished(store, ensemble)).map(({ manifest }) => manifest);
      for (const name of new Set(unfinished)) {
        output.remark(`warning: '${name}' is missing: the base backup is unfinished or corrupt`);
      }
    }
  });
  if (problems.length > 0) throw new BackupError("damaged", problems.join("\n"));
}

function describeRange({ ensemble, from, to }: ShownRange): string {
  return `${ensemble}: ${describeRecoveryPoint(from)} to ${describeRecoveryPoint(to)}`;
}
