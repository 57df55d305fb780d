/**
 * Starts a command, and stops its process group in time. It runs in its own process and session,
 * so it also acts when the holder of the lock is suspended or killed. It is the command's parent,
 * so the command is never without it. It knows nothing of servers: the holder renews its lease.
 */
import { spawn } from "node:child_process";
import { errnoOf } from "../../base/index.ts";
import { SleepClock } from "../sleep-clock.ts";
import { machineClock, type Lease, type Order, type Outcome, type Report } from "./messages.ts";
import { stdioWith } from "./pass-descriptors.ts";
import { POLL_INTERVAL_MS, ProcessGroup, exitCodeOfSignal } from "./process-group.ts";
import { StopSchedule } from "./stop-schedule.ts";

/** Timers stand still while the machine sleeps, so a signal is at most this late after it. */
const CHECK_MS_MAX = 100;

export class Watchdog {
  readonly #report: (report: Report) => void;
  /** Null before the start, and after the end of the group. */
  #running: { readonly group: ProcessGroup; readonly schedule: StopSchedule } | null = null;
  /** Null while the command itself runs. */
  #outcome: Outcome | null = null;
  #lastSignal: NodeJS.Signals | null = null;
  /** Counts the sleep since the lease in force was sent. */
  #clock = new SleepClock(machineClock);
  #timer: NodeJS.Timeout | undefined;

  constructor(report: (report: Report) => void) {
    this.#report = report;
  }

  handle(order: Order): void {
    if (order.type === "start") this.#start(order);
    else if (order.type === "renew") this.#renew(order.lease);
    else if (order.type === "revoke") this.#running?.schedule.revoke();
    else this.#running?.group.signal(order.signal);
    this.#poll();
  }

  /** Stops the command now, because nobody will renew the lease. */
  holderIsGone(): void {
    this.#running?.schedule.stop(this.#clock.nowMs());
    this.#poll();
  }

  #renew(lease: Lease): void {
    if (this.#running?.schedule.renew(lease) === true)
      this.#clock = new SleepClock(machineClock, lease.offsets);
  }

  #start({ command, env, descriptors, lease }: Order & { type: "start" }): void {
    const [file = "", ...args] = command;
    const schedule = new StopSchedule(lease);
    this.#clock = new SleepClock(machineClock, lease.offsets);
    if (schedule.due(this.#clock.nowMs()) !== null) {
      this.#end({ kind: "stopped" });
      return;
    }
    const fail = (error: unknown): void => {
      this.#end({ kind: "notStarted", errno: errnoOf(error) ?? String(error) });
    };
    try {
      const child = spawn(file, args, { env, stdio: stdioWith(descriptors), detached: true });
      child.once("error", fail);
      if (child.pid === undefined) return;
      this.#running = { group: new ProcessGroup(child.pid), schedule };
      child.once("exit", (code, signal) => {
        this.#onExit(signal === null ? Number(code) : exitCodeOfSignal(signal));
      });
      this.#report({ type: "started", pid: child.pid });
    } catch (error) {
      fail(error);
    }
  }

  #onExit(exitCode: number): void {
    // A command that was told to stop has not done its work, whatever its code.
    this.#outcome = this.#lastSignal === null ? { kind: "exited", exitCode } : { kind: "stopped" };
    // It may have left processes behind.
    this.#running?.schedule.stop(this.#clock.nowMs());
    this.#poll();
  }

  /** Sends the signal that is due, and schedules the next poll. */
  #poll(): void {
    clearTimeout(this.#timer);
    if (this.#running === null) return;
    const { group, schedule } = this.#running;
    const due = schedule.due(this.#clock.nowMs());
    if (due !== null && due !== this.#lastSignal) {
      this.#lastSignal = due;
      group.signal(due);
      // A suspended process could not handle SIGTERM.
      if (due === "SIGTERM") group.signal("SIGCONT");
    }
    if (this.#outcome !== null && group.hasEnded()) {
      this.#end(this.#outcome);
      return;
    }
    const untilDueMs = due === "SIGKILL" ? Infinity : schedule.nextMs - this.#clock.nowMs();
    const pauseMs = Math.min(untilDueMs, due === null ? CHECK_MS_MAX : POLL_INTERVAL_MS);
    this.#timer = setTimeout(() => this.#poll(), Math.max(1, pauseMs));
  }

  #end(outcome: Outcome): void {
    this.#running = null;
    this.#report({ type: "ended", outcome });
  }
}
