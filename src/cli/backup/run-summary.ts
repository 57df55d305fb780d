/** `ensemble backup summary`: tells the operator which histories a store has. */
import { writeFile } from "node:fs/promises";
import { summariseHistories, type ArchiveStore } from "../../backup/index.ts";
import { formatListing, type PodRefusal } from "../../operator/index.ts";
import type { Output, OutputFlags } from "../shared/output/output.ts";
import { awaitCredentials, openArchiveStore } from "./open-archive-store.ts";

export interface ReportFlags {
  readonly report: string;
  readonly namespace: string;
  readonly newEnsembles?: string;
}

export type SummaryFlags = ReportFlags & OutputFlags;

export async function runSummary(
  archive: string,
  flags: SummaryFlags,
  output: Output,
): Promise<void> {
  const store = await openArchiveStore(archive, {}, output);
  await awaitCredentials(store, output);
  const count = await writeSummary(store, flags);
  output.result({ count }, () => [`Histories: ${count}`]);
}

/** Returns the number of histories. */
export async function writeSummary(
  store: ArchiveStore,
  { report, namespace, newEnsembles }: ReportFlags,
  refusal?: PodRefusal,
): Promise<number> {
  const found = await summariseHistories(store);
  await writeFile(report, formatListing(found, namespace, refusal, newEnsembles?.split(",")));
  return found.histories.length;
}
