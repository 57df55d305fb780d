/**
 * The rule of archives: each read of a moment equals the model or is refused, and it is refused
 * only if something that it needs is really missing.
 */
import { inspect } from "node:util";
import { ArchiveReader } from "../../../src/backup/archive/archive-reader.ts";
import { BackupError } from "../../../src/backup/backup-error.ts";
import { findRanges, holds } from "../../../src/backup/archive/recovery-ranges.ts";
import { readTreeAt } from "../../../src/backup/point-in-time/read-tree.ts";
import type { Rebuilt } from "../../../src/backup/point-in-time/rebuild-tree.ts";
import type { RecoveryTarget } from "../../../src/backup/names/recovery-target.ts";
import { verifyArchive } from "../../../src/backup/maintenance/verify-archive.ts";
import { formatHex, zxidCounter } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import type { Entry } from "./model-ensemble.ts";
import type { HeldBase, ModelStore } from "./model-store.ts";

/** What a folder really has now. */
export class Truth {
  /** All that was ever archived, in the order of history. */
  readonly all: Entry[];
  /** The transactions that a whole base and whole segments lead to. */
  readonly reachable = new Set<Entry>();
  /** Those that are in any object which is there, also a damaged one. */
  readonly present = new Set<Entry>();
  /** Whether two ensembles have written to it. */
  readonly isForked: boolean;
  readonly notedZxid: bigint;
  /** The moments of its bases, by an archiver's clock where no transaction tells the time. */
  readonly baseMoments: readonly HeldBase[];

  /** The transactions whose own time a whole object has. */
  readonly #dated = new Set<Entry>();

  constructor(store: ModelStore, name: string) {
    const { logs, bases, notes, entries } = store.folderOf(name);
    this.all = [...entries].sort((left, right) => Number(left.zxid - right.zxid));
    const past = new Set<Entry>();
    for (let entry = this.all.at(-1) ?? null; entry !== null; entry = entry.parent) past.add(entry);
    this.isForked = this.all.some((entry) => !past.has(entry));
    const noted = [...notes].filter(([note]) => store.objects.has(note)).map(([, zxid]) => zxid);
    this.notedZxid = noted.reduce((left, right) => (left > right ? left : right), 0n);
    this.baseMoments = bases;
    const whole = bases.filter(({ names }) => names.every((each) => store.isWhole(each)));
    for (const { names, entry } of bases) if (store.isWhole(names[0]!)) this.present.add(entry);
    for (const log of logs.filter((each) => store.objects.has(each.name))) {
      for (const entry of log.entries) this.present.add(entry);
    }
    // The start of an epoch is a moment of its own: only its base leads to what continues it.
    const starts = whole.filter(({ zxid, entry }) => zxid !== entry.zxid);
    for (const { zxid, entry } of whole) if (zxid === entry.zxid) this.reachable.add(entry);
    const wholeLogs = logs.filter((log) => store.isWhole(log.name));
    for (const log of wholeLogs) for (const entry of log.entries) this.#dated.add(entry);
    for (const { entry, timeMs } of whole) if (timeMs === entry.timeMs) this.#dated.add(entry);
    for (const entry of this.all) {
      const isAfterStart = starts.some(
        (base) => base.entry === entry.parent && base.zxid < entry.zxid,
      );
      const leads = wholeLogs.some(({ entries: held, followsEpochStart }) => {
        if (!held.includes(entry)) return false;
        if (followsEpochStart && held[0] === entry) {
          return starts.some(({ zxid }) => zxid === entry.zxid - 1n);
        }
        return isAfterStart || this.reachable.has(entry.parent!);
      });
      if (leads) this.reachable.add(entry);
    }
  }

  after(entry: Entry): Entry | undefined {
    return this.all.find(({ parent }) => parent === entry);
  }

  /** Returns the transaction that a read must give; undefined if it may refuse. */
  mustGive(target: RecoveryTarget): Entry | undefined {
    if (this.isForked) return undefined;
    const { all, reachable, baseMoments } = this;
    const last = all.at(-1);
    const isProven = (entry?: Entry): entry is Entry =>
      entry !== undefined && reachable.has(entry) && reachable.has(this.after(entry)!);
    switch (target.kind) {
      case "latest":
        if (baseMoments.some(({ zxid }) => zxid > last!.zxid)) return undefined;
        return last !== undefined && reachable.has(last) ? last : undefined;
      case "zxid":
        return all.find((entry) => entry.zxid === target.zxid && reachable.has(entry));
      case "before": {
        const entry = all.find(({ zxid }) => zxid === target.zxid)?.parent ?? undefined;
        return isProven(entry) && this.#isLinked(entry) ? entry : undefined;
      }
      case "time": {
        const entry = all.findLast(({ timeMs }) => timeMs <= target.timeMs);
        if (!isProven(entry) || !this.#isLinked(entry)) return undefined;
        if (!this.#dated.has(this.after(entry)!)) return undefined;
        const isClear = [...all, ...baseMoments].every(
          ({ zxid, timeMs }) => zxid <= entry.zxid === timeMs <= target.timeMs,
        );
        return isClear ? entry : undefined;
      }
    }
  }

  /** Returns what is wrong with an answer; null if nothing is. */
  evaluate(target: RecoveryTarget, found: Rebuilt, archived: readonly Entry[]): string | null {
    const isStart = zxidCounter(found.zxid) === 0;
    const entry = archived.findLast(({ zxid, digest }) => {
      return (isStart ? zxid <= found.zxid : zxid === found.zxid) && digest === found.tree.digest;
    });
    if (entry === undefined) return "the tree is none that the ensemble had there";
    if (target.kind === "zxid") return found.zxid === target.zxid ? null : "it is another zxid";
    if (this.isForked) return null;
    const next = this.after(entry);
    const present = [...this.present];
    if (target.kind === "before") {
      const isNext = next?.zxid === target.zxid || entry.zxid + 1n === target.zxid;
      return isNext || isStart ? null : "another transaction follows it";
    }
    if (target.kind === "latest") {
      const isLast = found.zxid >= this.notedZxid && !present.some(({ zxid }) => zxid > found.zxid);
      return isLast ? null : "the archive shows later transactions";
    }
    const { timeMs } = target;
    // A base that no transaction has dated has the time of an archiver's clock.
    if (!found.isLeaderTime) return null;
    const other = present.find((each) => each.zxid <= found.zxid !== each.timeMs <= timeMs);
    const isDated = (each: Entry): boolean =>
      !this.baseMoments.some((base) => base.entry === each && base.timeMs !== each.timeMs);
    if (other !== undefined && isDated(other))
      return `${formatHex(other.zxid)} is on the wrong side of the time`;
    return null;
  }

  /** Whether the archive can know which transaction follows: not across the start of an epoch. */
  #isLinked(entry: Entry): boolean {
    const next = this.after(entry)!;
    if (next.zxid === entry.zxid + 1n) return true;
    return !this.baseMoments.some(({ zxid }) => zxid > entry.zxid && zxid <= next.zxid);
  }
}

/** Reads a moment, and returns it unless it is refused. @throws Violation */
export async function checkRead(
  store: ModelStore,
  name: string,
  target: RecoveryTarget,
  successors: (entry: Entry) => (Entry | undefined)[],
): Promise<Rebuilt | null> {
  const what = `${name}, ${inspect(target, { breakLength: Infinity })}`;
  const before = new Truth(store, name);
  let found: Rebuilt;
  try {
    found = await readTreeAt(store.forReader(), name, target);
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    const must = new Truth(store, name).mustGive(target);
    if (must === undefined || before.mustGive(target) === undefined) return null;
    throw new Violation(
      "refused",
      `${what}: ${formatHex(must.zxid)} is whole, but: ${error.message}`,
    );
  }
  const now = new Truth(store, name);
  const wrong = now.evaluate(target, found, now.all) && before.evaluate(target, found, now.all);
  if (wrong !== null)
    throw new Violation("wrong", `${what}: got ${formatHex(found.zxid)}: ${wrong}`);
  if (target.kind === "time" && !now.isForked && found.timeMs !== target.timeMs) {
    const entry = now.all.find(({ zxid }) => zxid === found.zxid);
    // What was never archived counts too. Nobody can know of a clock that is set back later.
    const next = entry === undefined ? [] : successors(entry);
    const isLeftOut = (each?: Entry): boolean =>
      each !== undefined && each.timeMs <= target.timeMs && !each.isAfterTurn;
    if (next.length > 0 && next.every(isLeftOut)) {
      throw new Violation("wrong", `${what}: got ${formatHex(found.zxid)}, and more had happened`);
    }
  }
  return found;
}

/** `verify` names each damaged object and no other, and `list` agrees with the model. */
export async function checkVerify(store: ModelStore, name: string): Promise<void> {
  const { logs, bases, hasFaults } = store.folderOf(name);
  if (new Truth(store, name).isForked) return;
  const problems = await store.withAccess(() =>
    verifyArchive(store.forReader(), name, () => undefined),
  );
  const truth = new Truth(store, name);
  if (!hasFaults && problems.length > 0) throw new Violation("alarm", problems.join("; "));
  const known = bases.flatMap(({ names }) =>
    store.isWhole(names[0]!) ? names : names.slice(0, 1),
  );
  for (const object of [...logs.map((log) => log.name), ...known]) {
    const isDamaged = store.objects.has(object) && !store.isWhole(object);
    if (isDamaged && !problems.some((problem) => problem.includes(object))) {
      throw new Violation("unnamed", `verify does not name ${object}: ${problems.join("; ")}`);
    }
  }
  const { archive } = await ArchiveReader.open(store.forReader(), name);
  const ranges = findRanges(archive);
  const isListed = ({ zxid }: Entry): boolean => ranges.some((range) => holds(range, zxid));
  const unlisted = [...truth.reachable].find((entry) => !isListed(entry));
  if (unlisted) throw new Violation("refused", `list lacks ${formatHex(unlisted.zxid)} of ${name}`);
  const absent = truth.all.find((entry) => isListed(entry) && !truth.present.has(entry));
  if (absent) throw new Violation("wrong", `list offers ${formatHex(absent.zxid)} of ${name}`);
}
