/**
 * The planner of processes: it does on one machine what Kubernetes does for pods. It starts the
 * wanted processes, restarts them after a pause when they have ended, and stops the others. It does
 * not know what the processes are for: `planEnsemble()` decides that. It is a pure function without
 * memory: an adapter carries out the one action, observes and asks again. When all processes must
 * stop, the leader stops last, so that stopping the others causes no election.
 */
import type { ObservedProcess, ObservedProcesses } from "./observed-process.ts";

/** The action to carry out next. */
export type ProcessAction =
  | { readonly kind: "start"; readonly sid: number }
  /** Ask a process to end. */
  | { readonly kind: "stop"; readonly sid: number }
  /** End a process that has not ended although it was asked to. */
  | { readonly kind: "kill"; readonly sid: number }
  /** Ask again when something changes, or at `untilMs`; null if no time is known. */
  | { readonly kind: "wait"; readonly untilMs: number | null }
  /** Everything has stopped, as requested. */
  | { readonly kind: "none" }
  /** The ensemble cannot run: stop it and report the reason to the user. */
  | { readonly kind: "giveUp"; readonly reason: string };

/** Failures in a row after which an ensemble that has never served is given up. */
const START_FAILURES_MAX = 3;
/** Pause before a failed process restarts: doubled by each failure in a row, up to the maximum. */
const RESTART_DELAY_MIN_MS = 200;
const RESTART_DELAY_MAX_MS = 30_000;
/** Time that a process has to end after it was asked to, before it is killed. */
const STOP_GRACE_MS = 10_000;

/** Returns the next action at time `nowMs`. */
export function planProcesses(observed: ObservedProcesses, nowMs: number): ProcessAction {
  const overdue = observed.processes.find(
    ({ state, changedAtMs }) =>
      state === "stopping" && nowMs - (changedAtMs ?? nowMs) >= STOP_GRACE_MS,
  );
  if (overdue !== undefined) return { kind: "kill", sid: overdue.sid };
  return observed.goal === "stop" ? planStop(observed, nowMs) : planRun(observed, nowMs);
}

function planRun({ processes, hasServed }: ObservedProcesses, nowMs: number): ProcessAction {
  const surplus = processes.find(({ isWanted, state }) => !isWanted && state === "running");
  if (surplus !== undefined) return { kind: "stop", sid: surplus.sid };
  const wanted = processes.filter(({ isWanted }) => isWanted);
  const hopeless = wanted.find(({ failures }) => failures >= START_FAILURES_MAX);
  if (!hasServed && hopeless !== undefined) {
    const { sid, failures } = hopeless;
    return { kind: "giveUp", reason: `Member ${sid} exited ${failures} times` };
  }
  const waking: number[] = [];
  for (const process of wanted.filter(({ state }) => state === "stopped")) {
    const startAtMs = restartAtMs(process);
    if (startAtMs <= nowMs) return { kind: "start", sid: process.sid };
    waking.push(startAtMs);
  }
  return waitFor([...waking, ...deadlinesOf(processes, nowMs)]);
}

/** Returns when a stopped process may start: at once the first time, later after each failure. */
function restartAtMs({ failures, changedAtMs }: ObservedProcess): number {
  if (failures === 0 || changedAtMs === null) return 0;
  const delayMs = RESTART_DELAY_MIN_MS * 2 ** (failures - 1);
  return changedAtMs + Math.min(delayMs, RESTART_DELAY_MAX_MS);
}

function planStop({ processes }: ObservedProcesses, nowMs: number): ProcessAction {
  const running = processes.filter(({ state }) => state === "running");
  const follower = running.find(({ isLeading }) => !isLeading);
  if (follower !== undefined) return { kind: "stop", sid: follower.sid };
  const deadlines = deadlinesOf(processes, nowMs);
  if (deadlines.length > 0) return waitFor(deadlines);
  const [leader] = running;
  return leader === undefined ? { kind: "none" } : { kind: "stop", sid: leader.sid };
}

/** Returns when the processes that were asked to stop will be killed. */
function deadlinesOf(processes: readonly ObservedProcess[], nowMs: number): number[] {
  const stopping = processes.filter(({ state }) => state === "stopping");
  return stopping.map(({ changedAtMs }) => (changedAtMs ?? nowMs) + STOP_GRACE_MS);
}

function waitFor(timesMs: readonly number[]): ProcessAction {
  return { kind: "wait", untilMs: timesMs.length === 0 ? null : Math.min(...timesMs) };
}
