/** Writes the response to a call: one JSON line per result, and one for a failure. */
import type { Response } from "express";
import { hideSecrets, type Logger } from "../../base/index.ts";
import type { FailureCode, Line } from "../api/call.ts";
import { toConsoleError } from "../console-error.ts";

const statusCodes: Readonly<Record<FailureCode, number>> = {
  badInput: 400,
  notLoggedIn: 401,
  notAllowed: 403,
  notFound: 404,
  conflict: 409,
  failed: 500,
  notServing: 503,
};

/** Returns the line for an error. A bug is logged instead of shown. */
export function failureLine(error: unknown, path: string, logger: Logger): Line<never> {
  const known = toConsoleError(error);
  if (known !== null) return { failure: { code: known.code, message: hideSecrets(known.message) } };
  logger.error("Call failed", { path, error });
  return { failure: { code: "failed", message: "Internal error. See the console's log" } };
}

/** The first line decides the status. */
export function writeLine(response: Response, line: Line<unknown>): void {
  if (response.writableEnded || response.destroyed) return;
  if (!response.headersSent) {
    const status = "failure" in line ? statusCodes[line.failure.code] : 200;
    response.status(status).type("application/x-ndjson");
    // The second header keeps nginx from holding back the lines of a stream.
    response.set({ "Cache-Control": "no-store", "X-Accel-Buffering": "no" });
  }
  response.write(`${JSON.stringify(line)}\n`);
}
