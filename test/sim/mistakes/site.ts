/** An ensemble with its clients, its everyday faults and its backups. */
import { CodedError } from "../../../src/base/errors.ts";
import type { Status } from "../../../src/diagnose/status/status-result.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import { Commands } from "./commands.ts";
import { Ledger } from "./ledger.ts";
import { Member, linesOf, writesOf, type Image } from "./member.ts";
import { observe } from "./observer.ts";
import type { Stage } from "./stage.ts";
import { askStatus } from "./status.ts";
import { Writers } from "./writers.ts";

/** Longest time that servers get to settle before `status` is believed. */
const SETTLE_MS = 6_000;
const LOOK_EVERY_MS = 400;

/** Within this time, each server in service saves how far its log is committed. */
const CALM_MS = 10_500;

export class Site {
  readonly stage: Stage;
  readonly members: readonly Member[];
  readonly ledger: Ledger;
  readonly commands: Commands;
  readonly writers: Writers;
  /** Copies of the members' disks from former times. */
  readonly backups: { readonly of: Member; readonly image: Image }[] = [];
  /** The disks of another ensemble. */
  foreign: readonly Image[] = [];
  #isQuiet = true;

  constructor(stage: Stage) {
    const length = stage.settings.voters;
    this.stage = stage;
    this.members = Array.from({ length }, (_, index) => new Member(BigInt(index + 1), stage));
    this.ledger = new Ledger(stage, this.members);
    this.commands = new Commands(stage, this.members, this.ledger);
    this.writers = new Writers(stage, this.members, this.ledger);
    observe(this);
    stage.excuses = (sid, error) => this.#excuses(this.member(sid), error);
    if (stage.settings.faultEveryMs > 0) this.#planFault();
  }

  member(sid: bigint | number | string): Member {
    return this.members[Number(sid) - 1]!;
  }

  /** Forms a new ensemble on empty disks. */
  form(): void {
    this.ledger.clear();
    for (const member of this.members) {
      member.putImage();
      member.configure(linesOf(this.members));
      if (this.stage.settings.bootstrap === "explicit") member.initialize();
      member.release();
    }
    this.expectWell("a new ensemble serves");
  }

  /** Lets clients write while faults happen. */
  work(msMax: number): void {
    this.#isQuiet = false;
    this.writers.isPaused = false;
    this.stage.wait(this.stage.between(msMax / 4, msMax));
  }

  /** Starts servers one at a time, without clients. A later one may crash while it joins. */
  startInOrder(members: readonly Member[], mayCrash = false): void {
    const { stage } = this;
    this.quieten();
    for (const member of members) {
      member.release();
      if (mayCrash && member !== members[0] && stage.chance(stage.settings.killChance)) {
        stage.until(() => member.machine.replica?.peer.role === "following", 1_000);
        stage.wait(stage.between(0, 60 + 6 * stage.settings.delayMaxMs));
        member.crash(stage.chance(0.5));
        member.start();
      }
      stage.wait(1_500);
    }
  }

  quieten(): void {
    this.#isQuiet = true;
    this.stage.network.unblockAll();
    this.writers.pause();
  }

  backUp(): void {
    for (const of of this.members) this.backups.push({ of, image: of.takeImage() });
  }

  /** Lets a well ensemble run until each server has saved what is committed. */
  stayCalm(): void {
    this.stage.wait(CALM_MS);
    for (const member of this.members) if (!member.isAlone) member.noteRecorded(member.known);
  }

  /** Ends the faults, and returns the status once it is WELL or has had its time. */
  settle(): Status {
    const { stage, members } = this;
    this.quieten();
    for (const member of members) if (member.refusal === undefined) member.release();
    const untilMs = stage.scheduler.nowMs + SETTLE_MS;
    for (;;) {
      stage.wait(LOOK_EVERY_MS);
      const status = stage.run(() => askStatus(stage.some(members)));
      const isWell = status.state === "well";
      if (!isWell && stage.scheduler.nowMs < untilMs) continue;
      stage.note(0n, `STATUS ${status.state}: ${status.reason}`);
      for (const { name, role, problem, detail } of status.members) {
        stage.note(0n, `STATUS   ${name} ${role} ${problem}: ${detail}`);
      }
      this.ledger.check(isWell ? this.member(status.leader ?? 1) : undefined);
      // One against one, servers notice other trees only by the next write (decision 0028).
      if (isWell || !this.ledger.isForked) this.#compareTrees(status);
      return status;
    }
  }

  expectWell(rule: string): void {
    const { state, reason } = this.settle();
    if (state !== "well") throw new Violation(rule, `the ensemble ${reason}`);
  }

  #compareTrees({ members }: Status): void {
    const inSync = members.filter(({ id, problem }) => id !== null && problem === null);
    const trees = inSync.flatMap(({ id }) => this.member(id ?? 0).tree ?? []);
    const seen = new Map<bigint, string>();
    for (const tree of trees) {
      const content = [tree.digest, ...[...writesOf(tree)].sort()].join();
      const zxid = tree.lastProcessedZxid;
      if ((seen.get(zxid) ?? content) !== content) {
        throw new Violation("equal zxids mean equal trees", `two differ at ${formatHex(zxid)}`);
      }
      seen.set(zxid, content);
    }
  }

  /** A server may refuse its files at the start. */
  #excuses(member: Member, error: unknown): boolean {
    if (member.machine.replica !== undefined || !(error instanceof CodedError)) return false;
    this.stage.note(member.sid, "refuses to start:", error);
    member.refusal = error;
    member.machine.keepDown();
    return true;
  }

  #planFault(): void {
    const { stage } = this;
    stage.scheduler.after(stage.between(1, 2 * stage.settings.faultEveryMs), () => {
      this.#planFault();
      const leader = this.members.find(({ machine }) => machine.isLeading);
      const member = stage.pick([leader ?? this.member(1), ...this.members]);
      if (!this.#isQuiet && !member.isHeld) this.#disturb(member, stage.between(50, 1_200));
    });
  }

  #disturb(member: Member, forMs: number): void {
    const { stage } = this;
    const { scheduler, network } = stage;
    const { host } = member.machine;
    if (stage.chance(0.3)) {
      stage.note(member.sid, "is cut off for", forMs);
      for (const { machine } of this.members) {
        scheduler.after(forMs, network.block(host, machine.host));
        scheduler.after(forMs, network.block(machine.host, host));
      }
      return;
    }
    member.crash(stage.chance(0.5));
    scheduler.after(forMs, () => {
      if (!member.isHeld && member.refusal === undefined) member.start();
    });
  }
}
