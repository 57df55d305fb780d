/**
 * Starts a command, and stops its process group in time. It runs in its own process and session,
 * so it also acts when the holder of the lock is suspended or killed. It is the command's parent,
 * so the command is never without it. It knows nothing of servers: the holder renews its lease.
 */
import { spawn } from "node:child_process";
import { errnoOf } from "../../base/index.ts";
import { machineMs, type Order, type Outcome, type Report } from "./messages.ts";
import { POLL_INTERVAL_MS, ProcessGroup, exitCodeOfSignal } from "./process-group.ts";
import { StopSchedule } from "./stop-schedule.ts";

export class Watchdog {
  readonly #report: (report: Report) => void;
  /** Null before the start, and after the end of the group. */
  #running: { readonly group: ProcessGroup; readonly schedule: StopSchedule } | null = null;
  /** Null while the command itself runs. */
  #outcome: Outcome | null = null;
  #lastSignal: NodeJS.Signals | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(report: (report: Report) => void) {
    this.#report = report;
  }

  handle(order: Order): void {
    if (order.type === "start") this.#start(order);
    else if (order.type === "renew") this.#running?.schedule.renew(order.lease);
    else if (order.type === "revoke") this.#running?.schedule.revoke();
    else this.#running?.group.signal(order.signal);
    this.#poll();
  }

  /** Stops the command now, because nobody will renew the lease. */
  holderIsGone(): void {
    this.#running?.schedule.stop(machineMs());
    this.#poll();
  }

  #start({ command: [file = "", ...args], env, lease }: Order & { type: "start" }): void {
    const schedule = new StopSchedule(lease);
    if (schedule.due(machineMs()) !== null) {
      this.#end({ kind: "stopped" });
      return;
    }
    const fail = (error: unknown): void => {
      this.#end({ kind: "notStarted", errno: errnoOf(error) ?? String(error) });
    };
    try {
      const child = spawn(file, args, { env, stdio: "inherit", detached: true });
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
    this.#running?.schedule.stop(machineMs());
    this.#poll();
  }

  /** Sends the signal that is due, and schedules the next poll. */
  #poll(): void {
    clearTimeout(this.#timer);
    if (this.#running === null) return;
    const { group, schedule } = this.#running;
    const due = schedule.due(machineMs());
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
    const untilDueMs = due === "SIGKILL" ? Infinity : schedule.nextMs - machineMs();
    const pauseMs = due === null ? untilDueMs : Math.min(untilDueMs, POLL_INTERVAL_MS);
    this.#timer = setTimeout(() => this.#poll(), Math.max(1, pauseMs));
  }

  #end(outcome: Outcome): void {
    this.#running = null;
    this.#report({ type: "ended", outcome });
  }
}
