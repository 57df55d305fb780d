/**
 * The processes of a local ensemble, in place of StatefulSets and kubelets. Wanted processes run,
 * and are restarted when they end. A process that must be replaced is stopped, and a new one takes
 * its place. `planProcesses()` decides on each step. All this happens independently of requests to
 * members.
 */
import { toError, type Clock } from "../../base/index.ts";
import { OperatorError } from "../operator-error.ts";
import type { ObservedChildren } from "../plan/ensemble-observed.ts";
import type { Sizes } from "../plan/ensemble-recorded.ts";
import { componentOf, lastSid, sidsOf } from "../plan/ensemble-view.ts";
import { planProcesses, type ProcessAction } from "../plan/index.ts";
import { LocalMember } from "./local-member.ts";
import type { LocalMemberOptions, MemberEvent, MemberReport } from "./local-member.ts";

/** The parts that the processes are created from. */
export interface LocalProcessesOptions {
  readonly clock: Clock;
  /** Returns what a member is created from, except the clock and the listener. */
  readonly describe: (sid: number) => Omit<LocalMemberOptions, "clock" | "onEvent">;
  readonly onEvent: (event: MemberEvent) => void;
  /** A failed member restarts only after this has settled. A rejection goes to `onFailure`. */
  readonly beforeRestart: (sid: number) => Promise<void>;
  /** Called when the processes cannot run. The caller must then stop them. */
  readonly onFailure: (error: Error) => void;
}

/** All processes of one ensemble. */
export class LocalProcesses {
  readonly #options: LocalProcessesOptions;
  readonly #members = new Map<number, LocalMember>();
  /** The members that wait for `beforeRestart`. */
  readonly #preparing = new Set<number>();
  /** Resolves when all processes have ended after `stop()`. */
  readonly stopped: Promise<void>;
  #sizes: ObservedChildren["sizes"] = { members: null, observers: null };
  #goal: "run" | "stop" = "run";
  #hasServed = false;
  #timer: NodeJS.Timeout | null = null;
  #isSettling = false;
  #resolveStopped: () => void = () => undefined;

  constructor(options: LocalProcessesOptions) {
    this.#options = options;
    this.stopped = new Promise((resolve) => (this.#resolveStopped = resolve));
  }

  /** The members that have or had a process, by id. */
  get members(): ReadonlyMap<number, LocalMember> {
    return this.#members;
  }

  /** How many members should run; null before the first `resize()`. */
  get sizes(): ObservedChildren["sizes"] {
    return this.#sizes;
  }

  isWanted(sid: number): boolean {
    return sid <= lastSid(componentOf(sid), this.#sizes[componentOf(sid)] ?? 0);
  }

  /** Sets how many members should run. */
  resize(sizes: Sizes): void {
    this.#sizes = sizes;
    const { clock, describe } = this.#options;
    for (const sid of sidsOf(sizes).filter((one) => !this.#members.has(one))) {
      const onEvent = (event: MemberEvent): void => this.#onEvent(event);
      this.#members.set(sid, new LocalMember({ ...describe(sid), clock, onEvent }));
    }
    this.#settle();
  }

  /** Stops the process of a member, if it is still that of `uid`, so that a new one replaces it. */
  replace(sid: number, uid: string): void {
    const member = this.#members.get(sid);
    if (member?.uid !== uid) return;
    member.replace();
    this.#settle();
  }

  /** Records that a quorum has served. From now on, every process that fails is restarted. */
  noteServed(): void {
    this.#hasServed = true;
  }

  /** Stops all processes, the leader last. */
  stop(): void {
    this.#goal = "stop";
    this.#settle();
  }

  /** Kills all processes at once. Call `stop()` first. */
  kill(): void {
    for (const member of this.#members.values()) member.kill();
  }

  /** Returns the members that should run, as they were last seen. */
  report(): MemberReport[] {
    const wanted = [...this.#members]
      .filter(([sid]) => this.isWanted(sid))
      .sort(([a], [b]) => a - b);
    return wanted.map(([, member]) => member.report());
  }

  #onEvent(event: MemberEvent): void {
    this.#options.onEvent(event);
    if (event.kind === "memberFailed" && this.#goal === "run") void this.#prepareRestart(event.id);
    if (event.kind === "memberFailed" || event.kind === "memberStopped") this.#settle();
  }

  async #prepareRestart(sid: number): Promise<void> {
    this.#preparing.add(sid);
    await this.#options.beforeRestart(sid).catch((error: unknown) => this.#fail(toError(error)));
    this.#preparing.delete(sid);
    this.#settle();
  }

  /** Does everything that can be done now, and schedules the next call if there will be more. */
  #settle(): void {
    if (this.#isSettling) return;
    this.#isSettling = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    try {
      for (let isDone = false; !isDone;) isDone = this.#execute(this.#plan());
    } catch (error) {
      this.#fail(toError(error));
    } finally {
      this.#isSettling = false;
    }
  }

  #plan(): ProcessAction {
    const nowMs = this.#options.clock.monotonicMs();
    const processes = [...this.#members]
      .filter(([sid]) => !this.#preparing.has(sid))
      .sort(([a], [b]) => a - b)
      .map(([sid, member]) => member.observeProcess(this.isWanted(sid), nowMs));
    return planProcesses({ goal: this.#goal, hasServed: this.#hasServed, processes }, nowMs);
  }

  /** @returns whether there is nothing more to do now. */
  #execute(action: ProcessAction): boolean {
    switch (action.kind) {
      case "start":
        this.#start(action.sid);
        return false;
      case "stop":
      case "kill":
        this.#members.get(action.sid)?.[action.kind]();
        return false;
      case "wait":
        if (action.untilMs !== null) this.#settleAt(action.untilMs);
        return true;
      case "none":
        if (this.#preparing.size === 0) this.#resolveStopped();
        return true;
      case "giveUp":
        this.#fail(new OperatorError("START_FAILED", this.#explain(action.reason)));
        return true;
    }
  }

  /** Once a quorum has served, one member's unusable files must not stop the others. */
  #start(sid: number): void {
    const member = this.#members.get(sid);
    try {
      member?.start();
    } catch (error) {
      if (!this.#hasServed) throw error;
      member?.noteFailedStart(toError(error));
    }
  }

  #settleAt(timeMs: number): void {
    const delayMs = Math.max(1, timeMs - this.#options.clock.monotonicMs());
    this.#timer = setTimeout(() => this.#settle(), delayMs);
  }

  #fail(error: Error): void {
    if (this.#goal === "stop") this.kill();
    else this.#options.onFailure(error);
  }

  /** Returns the planner's reason to give up, with the last output of the failing member. */
  #explain(reason: string): string {
    const failed = [...this.#members.values()].find((member) => member.lastWords() !== null);
    if (failed === undefined) return reason;
    return `${reason}: ${failed.lastWords() ?? ""} (more in ${failed.report().logFile})`;
  }
}
