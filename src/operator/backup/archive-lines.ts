/**
 * Decides which archives have an Ensemble's latest data, and whether a bootstrap may proceed. It
 * never chooses between two lines: a rehearsal looks like a recovery beside a partitioned cluster.
 */
import { BackupError, familyOf, folderOf, isReached, shareStamps } from "../../backup/index.ts";
import type { HistorySummary as History, Offer, RecoveryTarget } from "../../backup/index.ts";
import { formatHex } from "../../wire/index.ts";
import { ARCHIVE_ENDS_MAX } from "../api/backup-status.ts";
import { ensembleOfHost, memberIdOfHost } from "../desired/member-names.ts";

export interface Found {
  readonly histories: readonly History[];
  readonly unread?: readonly string[];
  readonly warnings: readonly string[];
}

/** Returns the archived Ensemble as `namespace/name`; empty if there is none. */
export function homeOf({ members }: History): string {
  const owner = members.map(ensembleOfHost).find((found) => found !== null);
  return owner ? `${owner.namespace}/${owner.name}` : "";
}

/** Returns the last archive of each line of `namespace/name`, newest first. */
export function findLatest(home: string, histories: readonly History[]): History[] {
  const own = histories.filter((one) => homeOf(one) === home).sort((a, b) => endOf(b) - endOf(a));
  const isContinued = (old: History, index: number): boolean =>
    own.some((next) => {
      if (hasOutgrown(old, next)) return false;
      const isChosen = folderOf(old.name) in (next.restoredTo ?? {});
      const takenMs =
        !isChosen && own.some((other) => hasLeft(other, old))
          ? (next.succession?.[old.name] ?? 0)
          : takeoverOf(old, next, next === own[index - 1]);
      const untilMs = Math.max(takenMs, next.succession?.["*"] ?? 0);
      return endOf(old) < Math.min(untilMs, next.begin?.timeMs ?? 0);
    });
  return own.filter((old, index) => !isContinued(old, index));
}

/** Returns how an archive began, if known. The first of a name may have imported its data. */
export function describeStart(one: History, histories: readonly History[]): string | undefined {
  const { begin, succession, stamps: [first] = [] } = one;
  if (!first || !begin) return undefined;
  if (first.restoredAt > 0n) return "restored";
  if (succession || homeOf(one) === "") return undefined;
  const earlier = histories.filter(
    (old) => homeOf(old) === homeOf(one) && endOf(old) < begin.timeMs,
  );
  const isUnrelated = earlier.every((old) => takeoverOf(old, one, false) === 0);
  return earlier.length > 0 && isUnrelated ? "started without a restore" : undefined;
}

/** Whether an archiver has recorded that it could not continue `old`, as after a rollback. */
function hasLeft({ name, succession, begin }: History, old: History): boolean {
  const isLater = (begin?.timeMs ?? 0) > (old.begin?.timeMs ?? 0);
  return Boolean(succession) && familyOf(name) === familyOf(old.name) && isLater;
}

/** Whether `next` was restored from the family of `old`, and lacks transactions of `old`. */
function hasOutgrown({ name, endZxid = 0n }: History, { restoredTo = {} }: History): boolean {
  const end = restoredTo[folderOf(name)];
  return end === undefined ? familyOf(name) in restoredTo : endZxid > BigInt(end);
}

/** Returns when `next` took over from `old`, in ms; 0 if it did not. */
function takeoverOf(old: History, next: History, isAdjacent: boolean): number {
  const { succession, begin, stamps: [first] = [] } = next;
  const recordedMs = succession?.[folderOf(old.name)] ?? succession?.[familyOf(old.name)];
  if (recordedMs !== undefined || (succession && old.succession)) return recordedMs ?? 0;
  if (!first || !begin || begin.timeMs <= (old.begin?.timeMs ?? 0)) return 0;
  // Up to 0.4.0 there was no record. Common znodes prove descent, unless `old` has no sample yet.
  const sampled = old.stamps?.filter(({ sample }) => sample.length > 0) ?? [];
  const wasRestored = !succession && isAdjacent && sampled.length === 0 && first.restoredAt > 0n;
  return wasRestored || sampled.some((one) => shareStamps(one, first)) ? begin.timeMs : 0;
}

function endOf({ begin, spans, endMs = Infinity }: History): number {
  return Math.max(endMs, begin?.timeMs ?? 0, spans.at(-1)?.[1] ?? 0);
}

/**
 * Returns the archive that a new Ensemble starts from. A corrupt one is not skipped. Null means
 * that there is none; undefined, that it is uncertain.
 *
 * @throws BackupError `ambiguous` if a user must choose; `unavailable` if a part is unreadable.
 */
export function findNewestOf(
  home: string,
  { histories, unread = [], warnings }: Found,
  target: RecoveryTarget,
  { archive, supersedes }: { archive?: string | undefined; supersedes?: string[] | undefined } = {},
): string | null | undefined {
  const own = histories.filter((one) => homeOf(one) === home);
  const latest = findLatest(home, histories);
  const isGivenUp = (name: string) => supersedes?.map(folderOf).includes(folderOf(name)) === true;
  const consent = (names: readonly string[]): string =>
    `set ${archive === undefined ? "spec.archive, and " : ""}` +
    `spec.supersedes to [${names.join(", ")}]`;
  const heads = latest.map(({ name }) => name);
  const ask = (problem: string) => new BackupError("ambiguous", `${problem}, ${consent(heads)}`);
  const leftovers = "archive, backup, supersedes, time, zxid and before";
  const rollBack = `For the latest data, set store and remove any of ${leftovers}. To roll back`;
  // An unread directory may continue the named archive.
  if (archive === undefined ? warnings.length > 0 : !unread.every(isGivenUp)) {
    const problem = `Cannot find the newest archive of ${home}: ${warnings.join("; ")}`;
    const advice = `Fix the store, or ${consent([...unread, ...heads])}`;
    throw new BackupError("unavailable", `${problem}. ${advice}`);
  }
  if (archive !== undefined) {
    const chosen = histories.find(({ name }) => folderOf(name) === folderOf(archive));
    const others = latest.filter((one) => one !== chosen && !isGivenUp(one.name));
    if (chosen === undefined || others.length === 0) return archive;
    const isPast = own.includes(chosen) && !latest.includes(chosen);
    // Only data that was never restored is certain not to come from an earlier use of this choice.
    if (!isPast && others.every(({ stamps }) => stamps?.[0]?.restoredAt === 0n)) return archive;
    throw ask(`Another archive ${isPast ? "continues" : "may continue"} ${archive}. ${rollBack}`);
  }
  const [newest, rival] = latest;
  if (rival) throw ask(`${home} has ${latest.length} separate lines of archives. To choose one`);
  const endMs = newest ? endOf(newest) : 0;
  if (histories.some((one) => one.members.length === 0 && endOf(one) > endMs)) return undefined;
  const begin = own.length > 1 ? newest?.begin : undefined;
  if (begin && !isReached(target, { ...begin, exactFrom: begin.zxid }))
    throw ask(`The recovery target precedes the latest archive of ${home}. ${rollBack}`);
  return newest?.name ?? null;
}

/**
 * Returns where the archives end that a bootstrap from `folder` supersedes, and its first member.
 *
 * @param isNamed whether a user has named it, and so decided against all others of this Ensemble.
 */
export function describeBootstrap(
  home: string,
  { histories }: Found,
  folder: string,
  isNamed: boolean,
): Pick<Offer, "ends" | "firstId"> {
  const chosen = histories.filter(({ name }) => folderOf(name) === folder);
  const own = histories.filter((one) => homeOf(one) === home).sort((a, b) => endOf(b) - endOf(a));
  const ends = [...new Set([...chosen, ...(isNamed ? own : [])])]
    .slice(0, ARCHIVE_ENDS_MAX)
    .map(({ name, endZxid = 0n }) => [folderOf(name), formatHex(endZxid)] as const);
  const hosts = chosen.flatMap((one) => (own.includes(one) ? one.members : []));
  const ids = hosts.filter(ensembleOfHost).flatMap((host) => memberIdOfHost(host) ?? []);
  return { ends: Object.fromEntries(ends), firstId: ids.length > 0 ? Math.min(...ids) : undefined };
}
