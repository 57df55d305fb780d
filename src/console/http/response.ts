/** Writes the response to a call: one JSON line per result, and one for a failure. */
import type { Response } from "express";
import { hideSecrets } from "../../base/index.ts";
import type { FailureCode, Line } from "../api/call.ts";
import type { ConsoleError } from "../console-error.ts";

const statusCodes: Readonly<Record<FailureCode, number>> = {
  badInput: 400,
  notLoggedIn: 401,
  notAllowed: 403,
  notFound: 404,
  conflict: 409,
  failed: 500,
  notServing: 503,
};

/** Resolves when the response has drained or closed. */
export async function writeResult(response: Response, result: unknown): Promise<void> {
  if (writeLine(response, 200, { result }) || response.destroyed) return;
  await new Promise<void>((resolve) => {
    const finish = (): void => {
      response.off("drain", finish).off("close", finish);
      resolve();
    };
    response.on("drain", finish).on("close", finish);
  });
}

export function endWithFailure(response: Response, { code, message }: ConsoleError): void {
  writeLine(response, statusCodes[code], { failure: { code, message: hideSecrets(message) } });
  response.end();
}

function writeLine(response: Response, status: number, line: Line<unknown>): boolean {
  if (response.writableEnded || response.destroyed) return true;
  if (!response.headersSent) {
    response.status(status).type("application/x-ndjson");
    // The second header keeps nginx from holding back the lines of a stream.
    response.set({ "Cache-Control": "no-store", "X-Accel-Buffering": "no" });
  }
  return response.write(`${JSON.stringify(line)}\n`);
}
