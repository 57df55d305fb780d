/**
 * One run of whole servers with a careless administrator. In each round, clients write and servers
 * crash, the administrator makes mistakes, and then follows the advice of `status` until it is
 * WELL. `ledger.ts` has the rule for acknowledged writes. A run depends only on its seed and
 * options.
 */
import { Violation } from "../violation.ts";
import { followAdvice } from "./advice.ts";
import { mistakes } from "./mistakes.ts";
import { writesOf } from "./member.ts";
import { optionsOf, type MistakeOptions } from "./options.ts";
import { expectCompleteHistory } from "./procedures.ts";
import { replaceInPlace } from "./replacement.ts";
import { retirePeers } from "./retirement.ts";
import { Site } from "./site.ts";
import { Stage } from "./stage.ts";

export interface MistakeRequest {
  readonly seed: number;
  readonly override?: Partial<MistakeOptions> | undefined;
  readonly print?: ((line: string) => void) | undefined;
}

export interface MistakeResult {
  readonly seed: number;
  /** How often each mistake, step and clause of the rule has occurred. */
  readonly counts: Readonly<Record<string, number>>;
  readonly actions: number;
  readonly failure?: { readonly rule: string; readonly message: string; readonly stack: string };
}

export function runSimulation({ seed, override, print }: MistakeRequest): MistakeResult {
  const stage = new Stage(seed, { ...optionsOf(seed), ...override }, print);
  const site = new Site(stage);
  const result = () => ({ seed, counts: stage.counts, actions: stage.scheduler.actionCount });
  try {
    begin(site);
    for (let round = 0; round < stage.settings.rounds; round++) playRound(site);
    if (stage.settings.retires) retirePeers(site);
    else if (stage.settings.replaces) replaceInPlace(site);
    return result();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const rule = error instanceof Violation ? error.rule : "nothing crashes";
    return { ...result(), failure: { rule, message: error.message, stack: error.stack ?? "" } };
  } finally {
    for (const { machine } of site.members) machine.process?.end();
  }
}

/** The machines may first serve another ensemble, whose disks are kept. */
function begin(site: Site): void {
  const { stage, members } = site;
  if (stage.settings.mistakes.some((name) => name.endsWith("Disk")) || stage.chance(0.3)) {
    site.form();
    site.work(2_000);
    site.expectWell("crashes heal");
    // A disk without a write has nothing to keep, and may follow any ensemble.
    const haveWrites = () => members.every(({ tree }) => tree && writesOf(tree).size > 0);
    site.stage.until(haveWrites, 5_000);
    for (const member of members) member.hold();
    site.foreign = members.map((member) => member.takeImage());
    site.writers.pause();
  }
  site.form();
}

/** Begins a new epoch, in which nobody has written yet. */
function restartRunning({ stage, members, writers }: Site): void {
  const running = members.filter(({ isHeld }) => !isHeld);
  writers.isPaused = true;
  for (const member of running) member.hold();
  for (const member of running) member.release();
  stage.until(() => running.every(({ machine }) => machine.isServing), 2_000);
}

function playRound(site: Site): void {
  const { stage } = site;
  const { settings } = stage;
  site.work(1_000);
  site.backUp();
  if (settings.restarts > 0) restartRunning(site);
  site.work(1_000);
  const isCalm = stage.chance(settings.calmChance);
  // Promises about one mistake hold only if the ensemble was well before it.
  const isWell = isCalm || stage.chance(0.5);
  if (isWell) site.expectWell("crashes heal");
  if (isCalm) site.stayCalm();
  const count = stage.between(1, settings.inRowMax);
  const absent = stage.chance(settings.absenceChance) ? stage.pick(site.members) : undefined;
  absent?.hold();
  if (absent !== undefined && stage.chance(0.5)) site.work(1_000);
  for (let index = 0; index < count; index++) {
    const name = stage.pick(settings.mistakes);
    stage.note(0n, "MISTAKE", name);
    stage.count(`mistake ${name}`);
    const expectation = mistakes[name](site);
    for (let left = settings.restarts; left > 0; left--) restartRunning(site);
    site.work(settings.restarts > 0 ? 4_000 : 1_200);
    if (isWell && count === 1 && absent === undefined) expectation?.(site);
    else if (stage.chance(0.2)) site.backUp();
    if (count === 1 && !["restore", "undo", "recover"].includes(name)) expectCompleteHistory(site);
  }
  followAdvice(site);
}
