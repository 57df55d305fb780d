/**
 * The rule for acknowledged writes. Each one is
 *
 * - `served`, or
 * - `consented`: a person has accepted its loss, and a disk still has it, or
 * - `kept`: `status` is not WELL, and a disk has it, in use or set aside, or
 * - `reported`: `status` is not WELL, and a mistake has destroyed the last copy, or a quorum's
 *   copies while no server with another copy knew it to be committed, or
 * - `unknowable`: after a change of disks by hand, a quorum lacks it and has no sign of that, and
 *   no other server knows it to be committed, or
 * - `copied`: a mistake has destroyed the last copy, and left a log that looks like a hot copy.
 */
import { newOrigin } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import { writesOf, type Image, type Member } from "./member.ts";
import type { Stage } from "./stage.ts";

type Clause = "served" | "consented" | "kept" | "reported" | "unknowable" | "copied";

interface Write {
  readonly path: string;
  readonly zxid: bigint;
  isConsented?: boolean;
  /** Whether a disk has lost it by hand. */
  isHarmed?: boolean;
  /** Whether no disk was left with it in use then. */
  isDestroyed?: boolean;
  /** Whether a quorum could then elect a leader without it, by the rules of Zab. */
  isExposed?: boolean;
  /** The servers that still had it in use then. */
  holders?: readonly Member[];
  /** Whether a server has then started with a short log. */
  isShort?: boolean;
  /** The clauses that have applied to it. */
  readonly clauses: Set<Clause>;
}

export class Ledger {
  readonly #stage: Stage;
  readonly #members: readonly Member[];
  readonly #open = new Set<Write>();
  /** The zxids of all writes, also of those that are given up. */
  readonly zxids = new Map<string, bigint>();
  /** Until when two disks could have used one epoch for different writes. */
  #forkedUntilMs = -1;

  constructor(stage: Stage, members: readonly Member[]) {
    this.#stage = stage;
    this.#members = members;
  }

  acknowledged(path: string, zxid: bigint, by: Member): void {
    this.#stage.note(by.sid, "acknowledges", path, zxid);
    this.zxids.set(path, zxid);
    this.#open.add({ path, zxid, isExposed: this.isForked, clauses: new Set() });
  }

  /** The acknowledged writes whose loss is not accounted for. */
  get paths(): Set<string> {
    return new Set(Array.from(this.#open, ({ path }) => path));
  }

  /** Forgets all writes, because they belong to another ensemble. */
  clear(): void {
    this.#open.clear();
  }

  consent(isMeant: (path: string) => boolean): void {
    for (const write of this.#open) write.isConsented ||= isMeant(write.path);
  }

  /** Notes that a person has removed the last copies of writes that `status` has reported. */
  discard(isMeant: (path: string) => boolean): void {
    for (const write of this.#open) {
      if (!isMeant(write.path)) continue;
      this.#stage.count("write reported");
      this.#open.delete(write);
    }
  }

  /** Notes that a server has started with a log that ends shortly before its record. */
  noteShortLog(): void {
    for (const write of this.#open) write.isShort ||= write.isHarmed === true;
  }

  /** Notes the consent of a majority that waits with one restored moment. */
  noteRestores(): void {
    const waiting = this.#members.flatMap(({ facts, volume }) => {
      return newOrigin(volume) === undefined ? [] : (facts.restored ?? []);
    });
    for (const { name } of waiting) {
      const alike = waiting.filter((other) => other.name === name);
      if (!this.isQuorum(alike)) continue;
      this.consent((path) => alike.every(({ writes }) => !writes.has(path)));
    }
  }

  /** Runs `change`, which changes disks by hand, and notes what that does to each write. */
  byHand(change: () => void, image?: Image): void {
    const members = this.#members;
    for (const member of members) member.noteServed();
    const before = members.map((member) => member.writesOnDisk("in use"));
    const epoch = Math.max(...members.map(({ acceptedEpoch }) => acceptedEpoch));
    const wasEpochKept = !this.isQuorum(members.filter((one) => one.acceptedEpoch < epoch));
    const stored = this.#stored();
    change();
    const left = this.#stored();
    const after = members.map((member) => member.writesOnDisk("in use"));
    const voters = members.filter((member) => this.#mayVote(member));
    const isEpochLost =
      wasEpochKept && this.isQuorum(voters.filter((one) => one.acceptedEpoch < epoch));
    let isForked = isEpochLost || (image?.takenAtMs ?? Infinity) <= this.#forkedUntilMs;
    for (const write of this.#open) {
      const count = (all: Set<string>[]): number => all.filter((it) => it.has(write.path)).length;
      write.isHarmed ||=
        count(after) < count(before) || (stored.has(write.path) && !left.has(write.path));
      if (!write.isHarmed) continue;
      const holders = members.filter((_, index) => after[index]!.has(write.path));
      write.holders = holders;
      write.isDestroyed ||= holders.length === 0;
      isForked ||= this.#isExposed(write, holders, voters);
      write.isExposed ||= this.#isExposed(write, holders, voters);
    }
    if (isForked) this.#forkedUntilMs = Infinity;
    this.noteRestores();
  }

  isQuorum(some: readonly unknown[]): boolean {
    return some.length > this.#members.length / 2;
  }

  /** @param leader the server that `status` names, if it says WELL. */
  check(leader: Member | undefined): void {
    const members = this.#members;
    const trees = (leader === undefined ? members : [leader]).flatMap(({ tree }) => tree ?? []);
    const served = new Set(trees.flatMap((tree) => [...writesOf(tree)]));
    const stored = this.#stored();
    for (const write of this.#open) {
      const isWell = leader !== undefined;
      const clause = served.has(write.path) ? "served" : this.#excuse(write, stored, isWell);
      if (!write.clauses.has(clause)) this.#stage.count(`write ${clause}`);
      write.clauses.add(clause);
      if (clause === "reported" || (isWell && clause !== "served")) this.#open.delete(write);
      else if (isWell)
        write.isConsented =
          write.isHarmed =
          write.isDestroyed =
          write.isExposed =
          write.isShort =
            false;
    }
    if (leader !== undefined && this.isForked) this.#forkedUntilMs = this.#stage.scheduler.nowMs;
    for (const member of members) member.noteServed();
  }

  /** Whether disks that went back in time may have used an epoch a second time. */
  get isForked(): boolean {
    return this.#forkedUntilMs === Infinity;
  }

  #stored(): Set<string> {
    return new Set(this.#members.flatMap((member) => [...member.writesOnDisk("anywhere")]));
  }

  #excuse(write: Write, stored: ReadonlySet<string>, isWell: boolean): Clause {
    const { path, isConsented, isHarmed, isDestroyed, isExposed } = write;
    const isStored = stored.has(path);
    if (isConsented === true && (isStored || isHarmed === true)) return "consented";
    if (!isWell && isStored) return "kept";
    if (!isWell && isDestroyed === true) return "reported";
    const isWitness = ({ known }: Member): boolean => known.has(path) && isDestroyed !== true;
    if (isExposed === true && !this.#members.some(isWitness)) return "unknowable";
    if (!isWell && isExposed === true && write.holders?.some(isWitness) === false)
      return "reported";
    if (isDestroyed === true && write.isShort === true) return "copied";
    const rule = isConsented === true ? "what is given up is set aside" : "writes are kept";
    const where = isStored ? "only a disk has it" : "no disk has it";
    const state = isWell ? "WELL" : "not WELL";
    throw new Violation(rule, `${path} is not served, ${where}, and status is ${state}`);
  }

  #isExposed({ path }: Write, holders: readonly Member[], voters: readonly Member[]): boolean {
    const names = [undefined, ...holders.map(({ volume }) => volume.historyId)];
    const isOfHolders = ({ volume }: Member): boolean =>
      names.includes(volume.historyId) && newOrigin(volume) === undefined;
    const unaware = voters.filter((one) => !holders.includes(one) && !one.facts.recorded.has(path));
    return this.isQuorum(holders.length === 0 ? unaware : unaware.filter(isOfHolders));
  }

  /** Empty disks vote only if no disk shows that a quorum has served, as in a new ensemble. */
  #mayVote(member: Member): boolean {
    if (!isEmpty(member)) return !member.volume.isIncomplete;
    if (this.#stage.settings.initialisesWiped) return true;
    const isNew = (one: Member): boolean =>
      isEmpty(one) || one.volume.branch?.isAlone === true || newOrigin(one.volume) !== undefined;
    return this.#stage.settings.bootstrap === "automatic" && this.#members.every(isNew);
  }
}

function isEmpty({ volume, historyFiles }: Member): boolean {
  return historyFiles.length === 0 || volume.cause === "empty";
}
