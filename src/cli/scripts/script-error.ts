/**
 * The failures of `lock`, `elect` and `run-once` themselves. Their exit codes are those of
 * `timeout`, so that a script can tell them from the codes of its own command.
 */
import { errnoOf, messageOf, EnsembleError, CodedError } from "../../base/index.ts";
import { SessionEndedError, hasCode } from "../../client/index.ts";
import type { Outcome } from "../../system/watchdog/index.ts";

export class ScriptError extends CodedError<"timedOut" | "failed" | "cannotRun" | "notFound"> {
  override readonly name = "ScriptError";

  /** Maps server and file errors to exit code 125. Usage errors and bugs pass through. */
  static from(error: unknown): unknown {
    const code = errnoOf(error);
    if (!(error instanceof Error) || code === undefined || code.startsWith("ERR_")) return error;
    if (error instanceof ScriptError || error instanceof EnsembleError) return error;
    return code === "usage" ? error : new ScriptError("failed", error.message, { cause: error });
  }
}

/**
 * Returns the exit code of a command that ran to its end.
 *
 * @param loss why the hold has ended, if it has.
 * @throws ScriptError if the command did not start, or was stopped.
 */
export function exitCodeOfOutcome(
  outcome: Outcome,
  { path, program, loss }: { path: string; program: string; loss: unknown },
): number {
  switch (outcome.kind) {
    case "exited":
      return outcome.exitCode;
    case "stopped":
      throw new ScriptError("failed", `${describeLoss(path, loss)}. '${program}' was stopped`);
    case "unguarded":
      throw new ScriptError("failed", `The watchdog's process died. '${program}' was stopped`);
    case "notStarted":
      throw startFailure(program, outcome.errno);
  }
}

/** Returns a message about a hold that has ended, or whose lease was not renewed in time. */
export function describeLoss(path: string, loss: unknown): string {
  return `Lost '${path}': ${causeOfLoss(loss)}`;
}

function causeOfLoss(loss: unknown): string {
  if (hasCode(loss, "noNode")) return "this holder's znode was deleted";
  if (loss instanceof SessionEndedError) {
    const usual = "it expired, or an administrator ended it";
    return `the session has ended (${loss.cause === undefined ? usual : messageOf(loss.cause)})`;
  }
  return "the session was not confirmed in time (no server served, or this process was paused)";
}

function startFailure(program: string, errno: string): ScriptError {
  if (errno === "ENOENT") {
    const hint = program.includes(" ") ? "; for a shell command, use: -- sh -c '…'" : "";
    return new ScriptError("notFound", `Cannot run '${program}': not found${hint}`);
  }
  const reason = errno === "EACCES" ? "it is not an executable file" : `error ${errno}`;
  return new ScriptError("cannotRun", `Cannot run '${program}': ${reason}`);
}
