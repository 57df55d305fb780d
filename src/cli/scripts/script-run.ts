/**
 * One run of `lock`, `elect` or `run-once`: its session, its signals, the wait for its turn, and
 * its command. The session ends last, so the lock passes on only when the command is gone.
 */
import { once } from "node:events";
import type { EnsembleClient } from "../../client/index.ts";
import { Hold, pauseBeforeRetry, unlessAborted } from "../../recipes/index.ts";
import { checkVariables } from "../../system/process/index.ts";
import { GuardedCommand, exitCodeOfSignal } from "../../system/watchdog/index.ts";
import { connectByFlags } from "../shared/access/connect.ts";
import { readMs } from "../shared/option-values.ts";
import { Output } from "../shared/output/output.ts";
import { checkCall, readWait } from "./check-call.ts";
import type { Contest } from "./contests.ts";
import type { ScriptCall, ScriptDeps } from "./script-deps.ts";
import { ScriptError, describeLoss, exitCodeOfOutcome } from "./script-error.ts";

const STOP_SIGNALS: ReadonlySet<unknown> = new Set(["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]);
/** A command starts only with a lease that is younger than this part of the session timeout. */
const FRESH_LEASE_FRACTION = 1 / 3;
/** A tight lease leaves a silent server within this part of the session timeout. */
const SILENCE_FRACTION_MAX = 1 / 5;

export class ScriptRun {
  readonly client: EnsembleClient;
  readonly output: Output;
  /** The name by which others know this process. */
  readonly id: string;
  /** Aborts at a signal that asks this process to stop, unless a command gets that signal. */
  readonly stop: AbortSignal;
  readonly #call: ScriptCall;
  readonly #deps: ScriptDeps;
  #command: GuardedCommand | null = null;

  private constructor(
    client: EnsembleClient,
    stop: AbortSignal,
    call: ScriptCall,
    deps: ScriptDeps,
  ) {
    this.client = client;
    this.output = new Output(call.flags, deps);
    this.id = call.flags.id ?? deps.host;
    this.stop = stop;
    this.#call = call;
    this.#deps = deps;
  }

  /** Runs `work` with a session, and makes its result the exit code. @throws ScriptError */
  static async execute(
    call: ScriptCall,
    deps: ScriptDeps,
    work: (run: ScriptRun) => Promise<number>,
  ): Promise<void> {
    checkCall(call, deps.args);
    if (call.command.length > 0) checkVariables(deps.env);
    const stopping = new AbortController();
    let run: ScriptRun | undefined;
    deps.onRelayedSignal((signal) => {
      if (run !== undefined && run.#command !== null) run.#command.signal(signal);
      else if (STOP_SIGNALS.has(signal)) stopping.abort(signal);
    });
    // The reader closed the pipe, as `head` does.
    deps.stdout.on("error", () => stopping.abort("SIGPIPE"));
    deps.stderr.on("error", () => undefined);
    const { signal } = stopping;
    // A contender that loses its session queues again. A hold ends with its own session.
    const options = { renewSession: true, tightLease: true, signal };
    try {
      run = new ScriptRun(await connectByFlags(call.flags, deps.env, options), signal, call, deps);
      deps.setExitCode(await work(run));
    } catch (error) {
      if (!signal.aborted) throw ScriptError.from(error);
      deps.setExitCode(exitCodeOfSignal(signal.reason as NodeJS.Signals));
    } finally {
      await run?.client.close();
    }
  }

  /** Waits for the turn of this process, as long as `--wait` allows. @throws ScriptError */
  async acquire(contest: Contest): Promise<Hold> {
    const { path, flags } = this.#call;
    const waitMs = readWait(flags.wait);
    const obstacle = (): Promise<string> => this.ask((signal) => contest.obstacle({ signal }));
    const hold = await this.ask((signal) => contest.tryAcquire({ signal }));
    // Even a hold that may be lost keeps its node until the command is gone.
    if (hold !== null) return Hold.lend(hold);
    if (waitMs === 0)
      throw new ScriptError("timedOut", `Cannot acquire '${path}': ${await obstacle()}`);
    // Only on a terminal: cron would email this output.
    if (this.#deps.stderr.isTTY === true) {
      this.output.remark(`Waiting for '${path}': ${await obstacle()}`);
    }
    const late = await this.#within(waitMs, (signal) => contest.acquire({ signal }));
    if (late !== null) return Hold.lend(late.value);
    const failure = `Cannot acquire '${path}' within ${String(flags.wait)}`;
    if (this.client.state !== "connected") {
      throw new ScriptError("failed", `${failure}: no server is serving; see 'ensemble status'`);
    }
    throw new ScriptError("timedOut", `${failure}: ${await obstacle()}`);
  }

  /** Makes requests that wait for nothing but a server. @throws ScriptError after `--timeout` */
  async ask<T>(requests: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { server, timeout } = this.#call.flags;
    const ms = readMs("--timeout", timeout);
    // A server that keeps this client for so long is answering, although it may throttle.
    let isAnswering =
      this.client.state === "connected" &&
      ms >= this.client.sessionTimeoutMs * SILENCE_FRACTION_MAX;
    const forget = this.client.onState(() => (isAnswering = false));
    const answer = await this.#within(ms, requests, () => isAnswering).finally(forget);
    if (answer !== null) return answer.value;
    const message = `No server of '${server}' answered within ${ms} ms: see 'ensemble status'`;
    throw new ScriptError("failed", message);
  }

  /** Runs the call's command under the watchdog, and returns its exit code. @throws ScriptError */
  async runCommand(hold: Hold): Promise<number> {
    const { client } = this;
    const { path, command } = this.#call;
    const ageMs = (): number => performance.now() - client.sessionConfirmedMs;
    while (
      hold.isHeld &&
      !this.stop.aborted &&
      ageMs() > client.sessionTimeoutMs * FRESH_LEASE_FRACTION
    ) {
      await pauseBeforeRetry(this.stop);
    }
    this.stop.throwIfAborted();
    const env = { ...this.#deps.env, ENSEMBLE_LOCK_TOKEN: String(hold.token) };
    const { watchdog, descriptors = [] } = this.#deps;
    const guard = { watchdog, session: client, hold };
    this.#command = new GuardedCommand({ ...guard, command, env, descriptors });
    const outcome = await this.#command.outcome;
    const loss: unknown = hold.signal.reason;
    return exitCodeOfOutcome(outcome, { path, program: command[0] ?? "", loss });
  }

  /** Runs the command. Without one, prints the token and keeps the hold until a signal. */
  async use(hold: Hold): Promise<number> {
    const { path, command } = this.#call;
    const held = { path, id: this.id, token: String(hold.token) };
    if (command.length > 0) {
      const exitCode = await this.runCommand(hold);
      this.output.result({ ...held, exitCode }, () => []);
      return exitCode;
    }
    this.output.result(held, ({ token }) => [token]);
    if (hold.isHeld && !this.stop.aborted) {
      await Promise.race([once(hold.signal, "abort"), once(this.stop, "abort")]);
    }
    if (hold.isHeld) return 0;
    throw new ScriptError("failed", describeLoss(path, hold.signal.reason));
  }

  /** Returns the value of `work`; null after `limitMs`, which starts again while `isRenewed`. */
  async #within<T>(
    limitMs: number | null,
    work: (signal: AbortSignal) => Promise<T>,
    isRenewed = (): boolean => false,
  ): Promise<{ readonly value: T } | null> {
    const limit = new AbortController();
    const check = (): void => {
      if (!isRenewed()) limit.abort();
    };
    const timer = limitMs === null ? undefined : setInterval(check, limitMs);
    try {
      return { value: await unlessAborted(this.stop, work(limit.signal)) };
    } catch (error) {
      if (limit.signal.aborted && !this.stop.aborted) return null;
      throw error;
    } finally {
      clearInterval(timer);
      limit.abort();
    }
  }
}
