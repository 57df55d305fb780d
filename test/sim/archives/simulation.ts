/**
 * Runs ensembles, archivers, copies, rebuilds, restores, drills and prunes from a seed, with clocks
 * that jump and objects that come to harm. All code of `src/backup/` that it calls is the real one.
 */
import { createBase } from "../../../src/backup/archiver/archiver.ts";
import { LinkRecorder } from "../../../src/backup/archiver/link-recorder.ts";
import { joinHistory, type Joined } from "../../../src/backup/archiver/join-history.ts";
import { BackupError } from "../../../src/backup/backup-error.ts";
import type { RecoveryTarget } from "../../../src/backup/names/recovery-target.ts";
import { readForRestore } from "../../../src/backup/restore/read-for-restore.ts";
import { drill } from "../../../src/backup/maintenance/drill.ts";
import { prune } from "../../../src/backup/maintenance/prune.ts";
import { randomInt, seededRandom, type Random } from "../../../src/base/index.ts";
import type { DataTree } from "../../../src/tree/index.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import { harm, pick } from "./faults.ts";
import { ModelEnsemble, type Entry, type Traits } from "./model-ensemble.ts";
import { ModelStore } from "./model-store.ts";
import { Truth, checkRead, checkVerify } from "./rules.ts";
import { settle } from "./settle.ts";

const STEPS = 70;
const HOUR_MS = 3_600_000;

interface Archiver {
  readonly ensemble: ModelEnsemble;
  readonly link: Joined["link"];
  readonly recorder: LinkRecorder;
  hasEnded: boolean;
}

/** Returns how often each kind of step and outcome has happened. @throws Violation */
export function runSimulation(seed: number, print?: (line: string) => void) {
  return new Simulation(seed, print).run();
}

class Simulation {
  readonly counts: Record<string, number> = {};
  readonly #random: Random;
  readonly #print: ((line: string) => void) | undefined;
  readonly #time = { nowMs: Date.UTC(2026, 11, 1) };
  readonly #clock = { wallMs: () => this.#time.nowMs, monotonicMs: () => this.#time.nowMs };
  readonly #store = new ModelStore();
  readonly #ensembles: ModelEnsemble[] = [];
  readonly #alive: ModelEnsemble[] = [];
  #archivers: Archiver[] = [];
  /** Each seed has its own kinds of trouble. */
  readonly #has: Record<"harm" | "clocks" | "ids" | "standalone" | "localSessions", boolean>;
  /** The history that each ensemble last wrote to. */
  readonly #places = new Map<ModelEnsemble, string>();

  constructor(seed: number, print?: (line: string) => void) {
    ModelEnsemble.entries.clear();
    this.#random = seededRandom(seed);
    this.#print = print;
    const [harm, clocks, ids] = [!this.#oneIn(4), this.#oneIn(2), this.#oneIn(2)];
    this.#has = { harm, clocks, ids, standalone: this.#oneIn(6), localSessions: this.#oneIn(6) };
  }

  async run(): Promise<Record<string, number>> {
    this.#print?.(JSON.stringify(this.#has));
    this.#add(new ModelEnsemble(this.#newTraits(), this.#time));
    const steps: [number, (ensemble: ModelEnsemble) => Promise<string> | string][] = [
      [12, (ensemble) => this.#work(ensemble, randomInt(this.#random, 1, 5))],
      [1, (ensemble) => this.#work(ensemble, this.#oneIn(4) ? 70 : 1)],
      [3, () => this.#rest()],
      [5, (ensemble) => this.#startArchiver(ensemble)],
      [2, () => this.#stopArchiver()],
      [2, (ensemble) => this.#createBase(ensemble)],
      [3, (ensemble) => this.#disturb(ensemble)],
      [1, (ensemble) => this.#branch(ensemble)],
      [2, () => this.#drill(this.#pickFolder())],
      [2, () => this.#prune(this.#pickFolder())],
      [this.#has.harm ? 3 : 0, () => harm(this.#store, this.#random)],
      [10, () => this.#read()],
    ];
    const lots = steps.flatMap(([weight, step]) => Array.from({ length: weight }, () => step));
    for (let count = 0; count < STEPS; count++) {
      const ensemble = pick(this.#random, this.#alive)!;
      this.#note(await pick(this.#random, lots)!(ensemble));
      this.#checkHistories();
    }
    for (const name of this.#folders) await checkVerify(this.#store, name);
    for (const ensemble of this.#alive) await this.#recover(ensemble);
    return this.counts;
  }

  get #folders(): string[] {
    return [...this.#store.folders]
      .filter(([, { bases }]) => bases.length > 0)
      .map(([name]) => name);
  }

  async #work(ensemble: ModelEnsemble, rounds: number): Promise<string> {
    for (let round = 0; round < rounds; round++) {
      for (let count = randomInt(this.#random, 1, 4); count > 0; count--) {
        this.#time.nowMs += randomInt(this.#random, 0, 700);
        ensemble.write(randomInt(this.#random, 0, 1000));
      }
      if (!this.#oneIn(8)) await this.#flush();
    }
    return `work ${ensemble.traits.name} to ${formatHex(ensemble.last.zxid)}`;
  }

  /** Lets minutes or a day pass without a write. */
  async #rest(): Promise<string> {
    for (let round = 0; round < 3; round++) {
      this.#time.nowMs += this.#oneIn(6) ? 24 * HOUR_MS : 61_000;
      await this.#flush();
    }
    return "rest";
  }

  async #flush(): Promise<void> {
    for (const ensemble of this.#alive) ensemble.ping();
    for (const { recorder, hasEnded } of this.#archivers) if (!hasEnded) await recorder.flush();
    this.#archivers = this.#archivers.filter(({ hasEnded }) => !hasEnded);
  }

  #optionsFor(source: ModelEnsemble) {
    this.#time.nowMs += 1;
    this.#store.source = source;
    return { store: this.#store, name: "zk", source, clock: this.#clock };
  }

  async #startArchiver(ensemble: ModelEnsemble): Promise<string> {
    if (this.#archivers.length > 2) return this.#stopArchiver();
    const { link, notices } = await this.#store.withAccess(() =>
      joinHistory(this.#optionsFor(ensemble), { wantsBase: false, checksBase: true }),
    );
    const recorder = new LinkRecorder(link, this.#clock, () => undefined);
    const archiver = { ensemble, link, recorder, hasEnded: false };
    void link.ended.then(() => (archiver.hasEnded = true));
    this.#archivers.push(archiver);
    await new Promise(setImmediate);
    await new Promise(setImmediate);
    return `archive ${this.#place(ensemble, link.place.ensemble, notices)}`;
  }

  async #stopArchiver(): Promise<string> {
    const archiver = pick(this.#random, this.#archivers);
    if (archiver === undefined) return "nothing";
    const isKilled = archiver.hasEnded || this.#oneIn(2);
    if (!isKilled) await archiver.recorder.flush().then(() => archiver.recorder.note());
    archiver.link.close(new Error("stopped"));
    this.#archivers = this.#archivers.filter((other) => other !== archiver);
    return `${isKilled ? "kill" : "stop"} the archiver of ${archiver.ensemble.traits.name}`;
  }

  async #createBase(ensemble: ModelEnsemble): Promise<string> {
    const { ensemble: name, notices } = await this.#store.withAccess(() =>
      createBase(this.#optionsFor(ensemble)),
    );
    return `base ${this.#place(ensemble, name, notices)}`;
  }

  /** An ensemble stays in its history, unless something has made the proof impossible. */
  #place(ensemble: ModelEnsemble, name: string, notices: readonly string[]): string {
    const before = this.#places.get(ensemble) ?? name;
    const { clocks, standalone } = this.#has;
    if (before !== name && !clocks && !standalone && !this.#store.folderOf(before).hasFaults) {
      throw new Violation("split", `${ensemble.traits.name} left ${before}: ${notices.join("; ")}`);
    }
    this.#places.set(ensemble, name);
    return `${ensemble.traits.name} in ${name} at ${formatHex(ensemble.last.zxid)} ${notices.join("; ")}`;
  }

  #disturb(ensemble: ModelEnsemble): string {
    const skews = this.#has.clocks ? [0, 0, -900, 2000, HOUR_MS, -HOUR_MS] : [0];
    const skewMs = pick(this.#random, skews)!;
    const kind = pick(this.#random, ["election", "purge", "clock"])!;
    if (kind === "election") ensemble.elect(skewMs);
    if (kind === "purge") ensemble.purged = ensemble.log.length - 1;
    if (kind === "clock") ensemble.setClock(skewMs);
    return `${kind} of ${ensemble.traits.name}, clock ${ensemble.skewMs}`;
  }

  /** Copies the disks, rebuilds at the same address, or restores there or elsewhere. */
  async #branch(ensemble: ModelEnsemble): Promise<string> {
    const kind = pick(this.#random, ["copy", "rebuild", "restore", "staging"])!;
    const isInPlace = kind === "rebuild" || kind === "restore";
    const fresh = this.#newTraits();
    const traits = isInPlace ? { ...fresh, members: ensemble.traits.members } : fresh;
    let next: ModelEnsemble | null;
    if (kind === "copy") next = ensemble.copy({ ...traits, historyId: ensemble.traits.historyId });
    else {
      const tree = kind === "rebuild" ? undefined : await this.#restore();
      next = tree === null ? null : new ModelEnsemble(traits, this.#time, tree);
    }
    if (next === null) return "nothing";
    if (isInPlace) {
      ensemble.stop();
      this.#alive.splice(this.#alive.indexOf(ensemble), 1);
    }
    this.#add(next);
    return `${kind} ${ensemble.traits.name} as ${traits.name}`;
  }

  async #restore(): Promise<DataTree | null> {
    const name = this.#pickFolder();
    if (name === undefined) return null;
    const truth = new Truth(this.#store, name);
    const target = this.#pickTarget(truth);
    const input = await readForRestore(this.#store.forReader(), name, target).catch(unlessRefused);
    if (input === null) return null;
    this.#time.nowMs += 5000;
    const tree = settle(input, this.#time.nowMs);
    const given = [...truth.reachable].find((it) => it.counter > tree.getNode("/q")!.cversion);
    if (given === undefined || truth.isForked) return tree;
    throw new Violation("sequence", `${name}: ${formatHex(given.zxid)} gave out a higher number`);
  }

  async #drill(name: string | undefined): Promise<string> {
    if (name === undefined) return "nothing";
    this.#store.source = null;
    const before = new Truth(this.#store, name);
    this.#time.nowMs += 1;
    const done = await this.#store
      .withAccess(() => drill(this.#store, name, this.#time))
      .catch(unlessRefused);
    if (done === null && before.mustGive({ kind: "latest" }))
      throw new Violation("refused", "drill");
    this.#checkKept(name, [...before.reachable], "drill");
    return `drill ${name} ${done === null ? "refused" : formatHex(done.manifest.exactFrom)}`;
  }

  async #prune(name: string | undefined): Promise<string> {
    if (name === undefined) return "nothing";
    const keepMs = pick(this.#random, [null, 5000, 200_000, 30 * HOUR_MS])!;
    const retention = { keepMs, daily: randomInt(this.#random, 0, 3), weekly: 0, monthly: 0 };
    const graceMs = pick(this.#random, [0, 0, 60_000])!;
    const { nowMs } = this.#time;
    const before = new Truth(this.#store, name);
    const reachable = before.all.filter((entry) => before.reachable.has(entry));
    const others = (): string =>
      [...this.#store.objects.keys()].filter((it) => !it.startsWith(`${name}/`)).join();
    const untouched = others();
    const isFull = this.#oneIn(4);
    this.#store.mode = isFull ? "full" : "open";
    const { removedCount } = await this.#store.withAccess(() =>
      prune(this.#store, name, { nowMs, retention, graceMs }),
    );
    this.#store.mode = "open";
    // Without the note of where the log begins, `verify` takes what is gone for lost.
    if (isFull && removedCount > 0) this.#store.folderOf(name).hasFaults = true;
    if (others() !== untouched) throw new Violation("pruned", "another history has changed");
    const skewMs = this.#has.clocks ? HOUR_MS : 0;
    const kept = reachable.filter(({ timeMs }) => timeMs - 2 * skewMs > nowMs - (keepMs ?? 0));
    const hasEnd = before.mustGive({ kind: "latest" }) !== undefined;
    this.#checkKept(
      name,
      [...(keepMs === null ? [] : kept), ...reachable.slice(hasEnd ? -1 : Infinity)],
      "prune",
    );
    return `${removedCount > 0 ? "prune" : "keep"} ${name} ${JSON.stringify(retention)}: ${removedCount}`;
  }

  #checkKept(name: string, entries: readonly Entry[], step: string): void {
    const { reachable, isForked } = new Truth(this.#store, name);
    const lost = isForked ? undefined : entries.find((entry) => !reachable.has(entry));
    if (lost) throw new Violation("pruned", `${step} has cost ${formatHex(lost.zxid)} of ${name}`);
  }

  async #read(): Promise<string> {
    const name = this.#pickFolder();
    if (name === undefined) return "nothing";
    const target = this.#pickTarget(new Truth(this.#store, name));
    if (this.#oneIn(8)) {
      const upkeep = this.#oneIn(2) ? () => this.#drill(name) : () => this.#prune(name);
      this.#store.interruption = async () => this.#note(await upkeep());
    }
    const found = await checkRead(this.#store, name, target, (entry) =>
      this.#ensembles
        .filter(({ log }) => log.includes(entry))
        .map(({ log }) => log[log.indexOf(entry) + 1]),
    );
    this.#store.interruption = null;
    return `${found === null ? "refuse" : "read"}-${target.kind} ${name}`;
  }

  /** Whatever has happened, an archiver makes the newest moment whole again by itself. */
  async #recover(ensemble: ModelEnsemble): Promise<void> {
    for (const { link } of this.#archivers.splice(0)) link.close(new Error("stopped"));
    this.#note(await this.#startArchiver(ensemble));
    await this.#work(ensemble, 1);
    await this.#flush();
    const isDrilled = !(await this.#drill(this.#places.get(ensemble))).endsWith("refused");
    if (!isDrilled) this.#note(await this.#createBase(ensemble));
    const name = this.#places.get(ensemble)!;
    const found = await checkRead(this.#store, name, { kind: "latest" }, () => []);
    if (found?.tree.digest !== ensemble.tree.digest) {
      throw new Violation("stuck", `${name} does not end with the tree of ${ensemble.traits.name}`);
    }
  }

  /** Only the copy of a standalone server's disk cannot be told from the original. */
  #checkHistories(): void {
    const mixed = this.#folders.find((name) => new Truth(this.#store, name).isForked);
    if (mixed !== undefined && !this.#has.standalone) {
      throw new Violation("mixed", `two ensembles have written to ${mixed}`);
    }
  }

  #pickFolder(): string | undefined {
    return pick(this.#random, this.#folders);
  }

  #pickTarget({ all }: Truth): RecoveryTarget {
    const kind = pick(this.#random, ["latest", "zxid", "before", "time", "time"] as const)!;
    const { zxid, timeMs } = (this.#oneIn(4) ? all.at(-1) : pick(this.#random, all))!;
    if (kind === "latest") return { kind };
    if (kind !== "time") return { kind, zxid: zxid + (this.#oneIn(6) ? 1n : 0n) };
    return { kind, timeMs: timeMs + pick(this.#random, [0, -1, 1, 300, 40_000, 2 * HOUR_MS])! };
  }

  #newTraits(): Traits {
    const name = `e${this.#ensembles.length + 1}`;
    const { ids, standalone, localSessions: hasLocalSessions } = this.#has;
    const members = standalone ? [] : [`${name}:2888`];
    return { name, historyId: ids ? `id-${name}` : null, members, hasLocalSessions };
  }

  #add(ensemble: ModelEnsemble): void {
    this.#ensembles.push(ensemble);
    this.#alive.push(ensemble);
    if (ensemble.tree.getNode("/q") === undefined) ensemble.write(0);
  }

  #note(line: string): void {
    const kind = line.split(" ")[0]!;
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.#print?.(line);
  }

  #oneIn(count: number): boolean {
    return randomInt(this.#random, 0, count) === 0;
  }
}

function unlessRefused(error: unknown): null {
  if (error instanceof BackupError) return null;
  throw error;
}
