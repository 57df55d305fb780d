/** `ensemble backup list` and `ensemble backup verify`. */
import {
  ArchiveReader,
  BackupError,
  bytesOfRange,
  findProblems,
  findRanges,
  listUnfinished,
  verifyArchive,
  type StoreKeys,
} from "../../backup/index.ts";
import { formatBytes } from "../../base/index.ts";
import { timeText } from "../shared/history/format-txn.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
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

/** A terminal gets a table for each history. Scripts get one line for each range. */
export async function runList(
  archive: string,
  flags: HistoriesFlags,
  output: Output,
  isTerminal: boolean,
): Promise<void> {
  const store = await openArchiveStore(archive, {}, output);
  let count = 0;
  for (const ensemble of await chooseEnsembles(store, flags.ensemble, output)) {
    const reader = await ArchiveReader.open(store, ensemble);
    const { verifiedMs } = reader.archive;
    const lastVerifiedTime = verifiedMs === null ? null : timeText(verifiedMs);
    const ranges = findRanges(reader.archive).map((range) => {
      const from = toShownPoint(range.from);
      const to = toShownPoint(range.to);
      return { ensemble, from, to, bytes: bytesOfRange(reader.archive, range), lastVerifiedTime };
    });
    if (isTerminal && !output.isJson) {
      const title = `History ${ensemble}, last restore test: ${lastVerifiedTime ?? "never"}`;
      output.result(ranges, () => [
        title,
        ...formatTable(["FROM", "TO", "SIZE"], ranges.map(toRow)),
      ]);
    } else for (const range of ranges) output.result(range, () => [describeRange(range)]);
    count += ranges.length;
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

function toRow({ from, to, bytes }: ShownRange & { readonly bytes: number }): string[] {
  return [describeRecoveryPoint(from), describeRecoveryPoint(to), formatBytes(bytes)];
}

function describeRange({ ensemble, from, to }: ShownRange): string {
  return `${ensemble}: ${describeRecoveryPoint(from)} to ${describeRecoveryPoint(to)}`;
}
