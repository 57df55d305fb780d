/**
 * `ensemble run-once`: the first process that gets the lock runs the command and records its exit
 * code. All others exit with that code. A run that failed or was interrupted is repeated only with
 * `--retry`, because half a migration may need a person.
 */
import { EnsembleError } from "../../base/index.ts";
import {
  Election,
  childrenOf,
  refuseRivals,
  withRetry,
  type Hold,
  type Run,
} from "../../recipes/index.ts";
import { ExitCode } from "../exit-code.ts";
import { refuseCommand } from "./check-call.ts";
import { lockContest, showId } from "./contests.ts";
import { RunRecord } from "./run-record.ts";
import type { RunOnceFlags, ScriptCall, ScriptDeps } from "./script-deps.ts";
import { ScriptError, describeLoss } from "./script-error.ts";
import { ScriptRun } from "./script-run.ts";

type State = "new" | "running" | "interrupted" | "succeeded" | "failed";

/** What the steps of one call work on. */
interface Job {
  readonly path: string;
  readonly run: ScriptRun;
  readonly record: RunRecord;
  readonly now: () => string;
}

export async function runOnce(call: ScriptCall<RunOnceFlags>, deps: ScriptDeps): Promise<void> {
  const { path, command, flags } = call;
  if (flags.status === true) refuseCommand(call, "--status");
  else if (flags.reset === true) refuseCommand(call, "--reset");
  else if (command.length === 0) {
    throw new EnsembleError("usage", "Expected '--' and a command, or --status, or --reset");
  }
  await ScriptRun.execute(call, deps, (run) => {
    const now = (): string => new Date(deps.clock.wallMs()).toISOString();
    const job = { path, run, record: new RunRecord(run.client, path), now };
    if (flags.status === true) return printStatus(job);
    return flags.reset === true ? reset(job) : runUnlessDone(job, flags.retry === true);
  });
}

async function runUnlessDone(job: Job, mayRetry: boolean): Promise<number> {
  const isFinal = (last: Run | null): last is Run & { exitCode: number } =>
    last !== null && last.exitCode !== null && (last.exitCode === 0 || !mayRetry);
  let last = await read(job);
  if (!isFinal(last)) {
    const hold = await acquire(job);
    last = await read(job);
    // Without the lock, the record may be that of a run in progress.
    if (!hold.isHeld) throw new ScriptError("failed", describeLoss(job.path, hold.signal.reason));
    if (last === null || (mayRetry && !isFinal(last))) return runAndRecord(job, hold, last);
  }
  const state = stateOf(last);
  printResult(job, last, false);
  const advice = state === "succeeded" ? "" : ". To run it again, add --retry";
  const message = describe(job.path, state, last) + advice;
  if (last.exitCode === null) throw new ScriptError("failed", message);
  job.run.output.remark(message);
  return last.exitCode;
}

async function runAndRecord(job: Job, hold: Hold, last: Run | null): Promise<number> {
  const { path, run, record, now } = job;
  const token = String(hold.token);
  const started = { id: run.id, token, startedAt: now(), endedAt: null, exitCode: null };
  await write(job, hold, started);
  await requireOwnPath(job).catch(async (error: unknown) => {
    await record.write(hold, last);
    throw error;
  });
  let exitCode: number;
  try {
    exitCode = await run.runCommand(hold);
  } catch (error) {
    // A command that never started has changed nothing, and another host may have the program.
    const mayHaveRun = error instanceof ScriptError && error.code === "failed";
    if (!mayHaveRun) await record.write(hold, last);
    throw error;
  }
  const ended = { ...started, endedAt: now(), exitCode };
  if (!(await record.write(hold, ended))) {
    const loss = describeLoss(path, hold.signal.reason);
    const fate = `The command exited with code ${exitCode}, but this may not have been recorded`;
    throw new ScriptError("failed", `${loss}. ${fate}: see --status`);
  }
  printResult(job, ended, true);
  return exitCode;
}

/** Call it once the record exists: by that, a lock or a semaphore on the path recognises a run. */
function requireOwnPath({ path, run }: Job): Promise<void> {
  const { client } = run;
  return run.ask(async (signal) => {
    const children = await withRetry(signal, () => childrenOf(client, path, { signal }));
    await refuseRivals("runOnce", "run a command once at", { client, path, children, signal });
  });
}

async function printStatus(job: Job): Promise<number> {
  const { run, record } = job;
  const lock = new Election(run.client, record.lockPath, { layout: "leaderSelector" });
  for (;;) {
    const last = await read(job);
    const holder = await run.ask((signal) => lock.leader({ signal }));
    // The run may have ended between the two reads.
    const again = await read(job);
    if (again?.token !== last?.token || again?.exitCode !== last?.exitCode) continue;
    const isRunning = last?.exitCode === null && last.token === String(holder?.token);
    printState(job, isRunning ? "running" : stateOf(last), last);
    return ExitCode.ok;
  }
}

/** Takes the lock, so it waits for a run in progress. */
async function reset(job: Job): Promise<number> {
  const hold = await acquire(job);
  if ((await read(job)) !== null) await write(job, hold, null);
  printState(job, "new", null);
  return ExitCode.ok;
}

function acquire({ run, record }: Job): Promise<Hold> {
  return run.acquire(lockContest(run.client, record.lockPath, { id: run.id }));
}

function read({ run, record }: Job): Promise<Run | null> {
  return run.ask((signal) => record.read(signal));
}

async function write({ path, record }: Job, hold: Hold, run: Run | null): Promise<void> {
  if (await record.write(hold, run)) return;
  throw new ScriptError("failed", describeLoss(path, hold.signal.reason));
}

/** Returns the state of a run whose runner does not hold the lock. */
function stateOf(last: Run | null): State {
  if (last === null) return "new";
  if (last.exitCode === null) return "interrupted";
  return last.exitCode === 0 ? "succeeded" : "failed";
}

/** Prints only JSON, because standard output belongs to the command. */
function printResult({ path, run }: Job, last: Run, ranHere: boolean): void {
  run.output.result({ path, state: stateOf(last), run: last, ranHere }, () => []);
}

function printState({ path, run }: Job, state: State, last: Run | null): void {
  run.output.result({ path, state, run: last }, () => [describe(path, state, last)]);
}

function describe(path: string, state: State, last: Run | null): string {
  if (last === null) return `'${path}' has not run`;
  const host = showId(last.id);
  if (state === "running") return `'${path}' has been running on ${host} since ${last.startedAt}`;
  if (last.endedAt === null) {
    return `'${path}' was interrupted: ${host} started it at ${last.startedAt} and left no result`;
  }
  const how = state === "succeeded" ? state : `failed with code ${String(last.exitCode)}`;
  return `'${path}' ${how} on ${host} at ${last.endedAt}`;
}
