/**
 * The holder's side of a command under a watchdog: starts the watchdog, renews its lease, and
 * passes signals on. If the watchdog dies, the holder kills the command itself.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { readOffsets } from "../sleep-clock.ts";
import { machineClock } from "./messages.ts";
import type { Lease, Order, Outcome, Report, Variables } from "./messages.ts";
import { stdioWith } from "./pass-descriptors.ts";
import { POLL_INTERVAL_MS, ProcessGroup } from "./process-group.ts";

/** Part of the session timeout between two renewals. */
const RENEW_PART = 1 / 100;

export interface GuardOptions {
  /** The watchdog's command line. */
  readonly watchdog: readonly [string, ...string[]];
  readonly command: readonly string[];
  readonly env: Variables;
  /** Those above 2 that the command inherits. */
  readonly descriptors: readonly number[];
  /** The session of the lock. Its time is by `performance.now()`. */
  readonly session: { readonly sessionConfirmedMs: number; readonly sessionTimeoutMs: number };
  readonly hold: { readonly isHeld: boolean; readonly signal: AbortSignal };
}

export class GuardedCommand {
  /** Resolves when no process of the command is left. */
  readonly outcome: Promise<Outcome>;
  readonly #options: GuardOptions;
  readonly #watchdog: ChildProcess;
  /** Signals that wait for the start; null after it. */
  #early: NodeJS.Signals[] | null = [];
  #group: ProcessGroup | null = null;
  #reported: Outcome | null = null;

  constructor(options: GuardOptions) {
    this.#options = options;
    const [file, ...args] = options.watchdog;
    this.#watchdog = spawn(file, args, {
      // These options are meant for the command.
      env: { ...options.env, NODE_OPTIONS: undefined },
      stdio: stdioWith(options.descriptors, "ipc"),
      detached: true,
    });
    this.#watchdog.on("message", (report: Report) => this.#receive(report));
    // "close" follows when it cannot be started, or when a message finds it dead.
    this.#watchdog.on("error", () => undefined);
    this.outcome = this.#supervise();
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#early === null) this.#send({ type: "signal", signal });
    else this.#early.push(signal);
  }

  async #supervise(): Promise<Outcome> {
    const { session, hold } = this.#options;
    const renew = (): void => this.#renew();
    const timer = setInterval(renew, session.sessionTimeoutMs * RENEW_PART);
    hold.signal.addEventListener("abort", renew);
    await new Promise((resolve) => this.#watchdog.once("close", resolve));
    clearInterval(timer);
    hold.signal.removeEventListener("abort", renew);
    if (this.#reported !== null) return this.#reported;
    this.#group?.signal("SIGKILL");
    while (this.#group?.hasEnded() === false) await sleep(POLL_INTERVAL_MS);
    return { kind: "unguarded" };
  }

  #receive(report: Report): void {
    if (report.type === "ready") this.#start();
    else if (report.type === "started") this.#group = new ProcessGroup(report.pid);
    else this.#reported = report.outcome;
  }

  #start(): void {
    const { command, env, descriptors } = this.#options;
    const lease = this.#lease();
    if (lease === null) {
      this.#reported = { kind: "stopped" };
      this.#watchdog.kill("SIGKILL");
      return;
    }
    this.#send({ type: "start", command, env, descriptors, lease });
    const early = this.#early ?? [];
    this.#early = null;
    for (const signal of early) this.signal(signal);
  }

  #renew(): void {
    if (this.#early !== null || this.#reported !== null) return;
    const lease = this.#lease();
    this.#send(lease === null ? { type: "revoke" } : { type: "renew", lease });
    // The watchdog may be the one that is suspended.
    if (lease === null) this.#watchdog.kill("SIGCONT");
  }

  /** Returns null when the hold has ended: a later session proves nothing about it. */
  #lease(): Lease | null {
    const { session, hold } = this.#options;
    if (!hold.isHeld) return null;
    // In this order, a pause between the two readings makes the lease shorter.
    const offsetMs = machineClock.monotonicMs() - performance.now();
    return {
      offsets: readOffsets(machineClock),
      confirmedMs: session.sessionConfirmedMs + offsetMs,
      timeoutMs: session.sessionTimeoutMs,
    };
  }

  #send(order: Order): void {
    if (this.#watchdog.connected) this.#watchdog.send(order);
  }
}
