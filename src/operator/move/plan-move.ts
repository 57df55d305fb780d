/**
 * Decides the next step of a tenant's move, from its claim and from what both ensembles report.
 *
 * An attempt only goes forward: Preparing, Copying, Stopping, Switching. Any disturbance before
 * Switching ends it, which opens the source again; the next one has other passwords and another
 * copier. Each step is recorded in the claim before anything acts on it, on the condition that the
 * claim is unchanged. So either a take-back or the switch wins, and never both.
 */
import { formatCount } from "../../base/index.ts";
import { COPIES_MAX, type Move } from "../api/move-schema.ts";
import type { CopierFacts, MoveFacts, MoveRecord, Side } from "./move-facts.ts";

/** A kubelet may take a minute for a file, and a failover makes the copier compare everything. */
const STOP_MS_MAX = 120_000;
/** Each stop ends the tenant's sessions. */
const FAILED_STOPS_MAX = 3;
const RETRY = { minMs: 5000, maxMs: 300_000 };
const MESSAGE_LENGTH_MAX = 1024;

export type MoveStep =
  | { readonly kind: "wait" | "startCopier" }
  | { readonly kind: "record"; readonly record: MoveRecord };

interface Moving {
  readonly move: Move;
  readonly nowMs: number;
}

/** A move whose ensembles both grant it. */
interface Granted extends MoveFacts {
  readonly move: Move;
  readonly source: Side;
  readonly target: Side;
}

const WAIT: MoveStep = { kind: "wait" };

export function planMove(facts: MoveFacts): MoveStep {
  const { wanted, home, move } = facts;
  // The target's controller publishes the Secrets, and records that.
  if (move?.step === "Switching") return WAIT;
  if (move?.step === "Switched" || isSame(wanted, home)) return move ? record(undefined) : WAIT;
  if (move === undefined || !isSame(wanted, move.to)) {
    const message = "Checking both Ensembles";
    return record({ to: wanted, step: "Waiting", since: timeOf(facts), message });
  }
  if ((move.failedStops ?? 0) >= FAILED_STOPS_MAX) return WAIT;
  const { source, target } = facts;
  if ("problem" in source) return block(facts, move, source.problem);
  if ("problem" in target) return block(facts, move, target.problem);
  const granted = { ...facts, move, source, target };
  if (move.step === "Waiting") return planStart(granted);
  if (move.route !== routeOf(granted))
    return fail(granted, "An Ensemble was restored, or a path, an address or a CA has changed");
  if (facts.copier.failure !== undefined) return fail(granted, facts.copier.failure);
  if (move.step === "Preparing") return planCopier(granted);
  if (!facts.copier.exists) return fail(granted, "The copier's Job was deleted");
  return move.step === "Copying" ? planStop(granted) : planSwitch(granted);
}

/** Returns the step after the operator has failed to observe or to act. A stop must end even so. */
export function planError(facts: Moving, cause: string): MoveStep {
  if (facts.move.step !== "Stopping") return tell(facts.move, cause, true);
  return stopMsLeft(facts) > 0 ? WAIT : fail(facts, cause);
}

/** Whether a move is still wanted, and has not switched. Only then are its ensembles observed. */
export function isUndecided({ to, step }: Move, wanted: Move["to"]): boolean {
  return isSame(to, wanted) && step !== "Switching" && step !== "Switched";
}

/** Whether no client of the tenant can write on either side, so that the copier may finish. */
export function isStopped({ move, source, target }: Omit<MoveFacts, "copier">): boolean {
  if (move?.step !== "Stopping" || "problem" in source || "problem" in target) return false;
  return holds(source, "stopped", move) && holds(target, "arriving", move);
}

function planStart(facts: Granted): MoveStep {
  const { move, source, target, nowMs, newAttempt } = facts;
  const { failures = 0 } = move;
  const pauseMs = failures === 0 ? 0 : Math.min(RETRY.minMs * 2 ** failures, RETRY.maxMs);
  // The message keeps the cause of the last failure.
  if (nowMs < Date.parse(move.since) + pauseMs) return WAIT;
  if (!isOpen(source)) return tell(move, `Waiting for ${source.key} to serve the tenant`);
  if (target.hasOldMembers === undefined) return tell(move, `Waiting for ${target.key} to serve`);
  const obstacle = findOldMembers(facts) ?? findExcess(facts);
  if (obstacle !== undefined) return tell(move, obstacle, true);
  const attempt = { ...move, attempt: newAttempt, route: routeOf(facts) };
  return enter(facts, attempt, "Preparing", `Creating ${target.path} on ${target.key}`);
}

function planCopier(facts: Granted): MoveStep {
  const { move, source, target, copies, copier } = facts;
  const seen = holds(target, "arriving", move) ? target.tenant : undefined;
  if (seen === undefined || seen.state === "Pending" || seen.state === "Adopting") return WAIT;
  const isOwn = copies.includes(copyOf(target));
  const isEmpty = seen.znodes <= 1 && seen.bytes <= bytesOf(target.path);
  const isForeign = seen.state === "PathTaken" && seen.isCopy !== true;
  if (isForeign || !(isOwn || isEmpty)) {
    const what = `${target.path} on ${target.key} is not a copy that this claim has left`;
    return tell(move, `${what}. Ask its owner to delete it, or to grant another path`, true);
  }
  if (!isOwn) return record(move, { copies: withCopy(copies, target) });
  if (copier.exists) return enter(facts, move, "Copying", "Starting the copier");
  // The mark precedes the first copy in the target's log, so any restore that has one has both.
  if (seen.isCopy !== true || seen.state !== "Ready")
    return tell(move, `Waiting for the members of ${target.key} to mark ${target.path} as a copy`);
  return isOpen(source) ? { kind: "startCopier" } : WAIT;
}

function planStop(facts: Granted): MoveStep {
  const { move, source, target, copier } = facts;
  if (copier.lacksSecret === true) return { kind: "startCopier" };
  if (copier.report?.state !== "caughtUp")
    return tell(move, describe(copier), copier.report?.isBlocked ?? copier.isRefused);
  const obstacle = findOldMembers(facts);
  if (obstacle !== undefined) return tell(move, obstacle, true);
  if (!isOpen(source) || !holds(target, "arriving", move))
    return tell(move, "Waiting for all members of both Ensembles");
  return enter(facts, move, "Stopping", `Ending the sessions on ${source.key}, and verifying`);
}

function planSwitch(facts: Granted): MoveStep {
  const { move, source, target, copies, copier } = facts;
  const obstacle = findOldMembers(facts);
  if (obstacle !== undefined) return fail(facts, obstacle);
  if (isStopped(facts) && copier.report?.state === "verified") {
    const verified = { ...move, ...(target.ensembleUid && { verifiedUid: target.ensembleUid }) };
    const next = at(facts, verified, "Switching", "Publishing the Secret");
    return record(next, { ensemble: move.to, copies: withCopy(copies, source) });
  }
  // The lock of a client that is cut off lasts for its timeout. Another stop would be no shorter.
  const extraMs = copier.report?.awaitsSessions === true ? source.sessionTimeoutMsMax : 0;
  if (stopMsLeft(facts) + extraMs > 0) return WAIT;
  const cause = isStopped(facts) ? describe(copier) : "Not all members have confirmed the stop";
  return fail(facts, `The stop has timed out. ${cause}`);
}

/** Returns the time until a stop is overdue, unless it waits only for sessions. */
export function stopMsLeft({ move, nowMs }: Moving): number {
  return Date.parse(move.since) + STOP_MS_MAX - nowMs;
}

function holds({ hold, tenant }: Side, role: "stopped" | "arriving", { attempt }: Move): boolean {
  return hold?.role === role && hold.attempt === attempt && tenant !== undefined;
}

function isOpen({ hold, tenant }: Side): boolean {
  return hold === undefined && tenant?.state === "Ready";
}

function findOldMembers({ source, target }: Granted): string | undefined {
  const old = [source, target].find((side) => side.hasOldMembers === true);
  return old && `Ensemble ${old.key} has members of 0.6.0, which cannot end sessions. Upgrade it`;
}

/** A quota counts the paths too, and those change with the root. */
function findExcess({ source, target }: Granted): string | undefined {
  const { znodes = 0, bytes = 0 } = source.tenant ?? {};
  const needed = { znodes, bytes: bytes + znodes * (bytesOf(target.path) - bytesOf(source.path)) };
  const unit = (["znodes", "bytes"] as const).find((one) => needed[one] > target.quota[one]);
  if (unit === undefined) return undefined;
  const allowed = `allows ${formatCount(target.quota[unit])} ${unit}`;
  return `The grant of ${target.key} ${allowed}, and the tenant has more. Ask for a larger quota`;
}

function describe({ report, problem }: CopierFacts): string {
  return report?.detail ?? problem ?? "Starting the copier";
}

/** Ends the attempt, if there is one, until somebody has removed the cause. */
function block(facts: MoveFacts, move: Move, message: string): MoveStep {
  if (move.step === "Waiting") return tell(move, message, true);
  return record({ ...at(facts, withoutAttempt(move), "Waiting", message), isBlocked: true });
}

function fail(facts: Moving, cause: string): MoveStep {
  const { move } = facts;
  const failures = (move.failures ?? 0) + 1;
  const failedStops = (move.failedStops ?? 0) + Number(move.step === "Stopping");
  const isBlocked = failedStops >= FAILED_STOPS_MAX;
  const what = isBlocked
    ? `${failedStops} stops have failed. To try again, take the move back and repeat it`
    : "An attempt has failed, and will be repeated";
  const next = at(facts, withoutAttempt(move), "Waiting", `${what}. ${cause}`);
  return record({ ...next, failures, failedStops, ...(isBlocked && { isBlocked }) });
}

function withoutAttempt({ attempt: _attempt, route: _route, ...rest }: Move): Move {
  return rest;
}

function enter(facts: MoveFacts, move: Move, step: Move["step"], message: string): MoveStep {
  return record(at(facts, move, step, message));
}

function at(facts: Pick<Moving, "nowMs">, move: Move, step: Move["step"], message: string): Move {
  return { ...withMessage(move, message, false), step, since: timeOf(facts) };
}

function tell(move: Move, message: string, isBlocked = false): MoveStep {
  const next = withMessage(move, message, isBlocked);
  return next.message === move.message && next.isBlocked === move.isBlocked ? WAIT : record(next);
}

function withMessage({ isBlocked: _old, ...move }: Move, text: string, isBlocked: boolean): Move {
  return { ...move, message: text.slice(0, MESSAGE_LENGTH_MAX), ...(isBlocked && { isBlocked }) };
}

function record(move: Move | undefined, more: Omit<MoveRecord, "move"> = {}): MoveStep {
  return { kind: "record", record: { move, ...more } };
}

function routeOf({ source, target }: Granted): string {
  return source.digest + target.digest;
}

/** Returns an entry of `status.copies`. */
export function copyOf({ uid, path }: Pick<Side, "uid" | "path">): string {
  return uid + path;
}

function withCopy(copies: readonly string[], side: Side): string[] {
  return [...copies.filter((one) => one !== copyOf(side)), copyOf(side)].slice(-COPIES_MAX);
}

function isSame(one: Move["to"], other: Move["to"]): boolean {
  return one.namespace === other.namespace && one.name === other.name;
}

function timeOf({ nowMs }: Pick<Moving, "nowMs">): string {
  return new Date(nowMs).toISOString();
}

function bytesOf(path: string): number {
  return new TextEncoder().encode(path).length;
}
