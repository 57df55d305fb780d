/** Selects one of an archive's histories. An ambiguous choice is refused. */
import {
  BackupError,
  familyOf,
  findRanges,
  folderOf,
  inferHistory,
  listHistories,
  membersOfFamily,
  openArchive,
  type ArchiveStore,
  type RecoveryTarget,
} from "../../backup/index.ts";
import { messageOf } from "../../base/index.ts";
import type { Output } from "../shared/output/output.ts";
import { describeRecoveryPoint, toShownPoint } from "./recovery-point-text.ts";

type Remarks = Pick<Output, "remark">;

interface Choice {
  /** If no history is named, the recovery target selects among those of one ensemble. */
  readonly target?: RecoveryTarget;
}

/**
 * @throws BackupError when the archive is empty, or the choice is not clear.
 */
export async function chooseEnsemble(
  store: ArchiveStore,
  wanted: string | undefined,
  output: Remarks,
  { target }: Choice = {},
): Promise<string> {
  const all = await listAll(store, output);
  const [only = ""] = all;
  if (wanted === undefined && all.length === 1) return only;
  const inferred = wanted === undefined && target ? await inferHistory(store, all, target) : null;
  if (inferred !== null) {
    const others = all.filter((each) => each !== inferred).join(", ");
    output.remark(`Reading the history '${inferred}'. For ${others}, add --ensemble`);
    return inferred;
  }
  const name = folderOf(wanted ?? "");
  if (!all.includes(name)) throw await askForChoice(store, all);
  const family = membersOfFamily(all, name);
  if (wanted !== familyOf(name) || family.length === 1) return name;
  // The name may mean the ensemble or its first history. Only a target can make that the same.
  if (target && (await inferHistory(store, family, target)) === name) return name;
  throw await askForChoice(store, [`${name}~1`, ...family.slice(1)]);
}

/** Returns all histories, or the wanted one. @throws BackupError */
export async function chooseEnsembles(
  store: ArchiveStore,
  wanted: string | undefined,
  output: Remarks,
): Promise<readonly string[]> {
  return wanted === undefined
    ? listAll(store, output)
    : [await chooseEnsemble(store, wanted, output)];
}

async function listAll(store: ArchiveStore, output: Remarks): Promise<readonly string[]> {
  const { names, warnings } = await listHistories(store);
  for (const warning of warnings) output.remark(`warning: ${warning}`);
  if (names.length > 0) return names;
  const folders = await store.listFolders();
  const isInside =
    folders.includes("base") || store.title.replace(/\/$/u, "").endsWith("/version-2");
  const hint = isInside ? ": use its parent directory" : "";
  throw new BackupError("not-found", `'${store.title}' has no backup${hint}`);
}

async function askForChoice(store: ArchiveStore, names: readonly string[]): Promise<BackupError> {
  const found = `'${store.title}' has backups of ${names.join(", ")}`;
  const lines = [`${found}: select one with --ensemble`];
  for (const name of names) {
    const text = await describeHistory(store, folderOf(name)).catch((error: unknown) => {
      return messageOf(error);
    });
    lines.push(`  ${name}: ${text}`);
  }
  return new BackupError("usage", lines.join("\n"));
}

async function describeHistory(store: ArchiveStore, name: string): Promise<string> {
  const archive = await openArchive(store, name);
  const ranges = findRanges(archive);
  const ends = [ranges[0]?.from, ranges.at(-1)?.to].filter((end) => end !== undefined);
  const span =
    ends.map((end) => describeRecoveryPoint(toShownPoint(end))).join(" to ") || "no recovery point";
  const members = archive.bases.at(-1)?.lineage?.origin.members ?? [];
  return `${span}${members.length === 0 ? "" : `, from ${members.join(", ")}`}`;
}
