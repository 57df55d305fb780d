/** Runs one call: authorizes the caller, validates the input, responds, and logs changes. */
import express from "express";
import type { Request, RequestHandler, Response } from "express";
import { getDotPath, safeParse, type GenericSchema, type InferOutput } from "valibot";
import { findJsonExcess, type Logger } from "../../base/index.ts";
import type { Call } from "../api/call.ts";
import { calls, type CallName } from "../api/calls.ts";
import { ConsoleError, toConsoleError } from "../console-error.ts";
import type { Authorization } from "../authorizer.ts";
import type { Context } from "../handler.ts";
import { handlers } from "../handlers.ts";
import { endWithFailure, writeResult } from "./response.ts";

export interface Exchange {
  readonly request: Request;
  readonly response: Response;
  readonly logger: Logger;
  /** Authenticates the caller and looks up their permissions. */
  readonly admit: () => Promise<Authorization>;
}

type AnyHandler = (input: unknown, context: Context) => Promise<unknown> | AsyncIterable<unknown>;

/** How often a stream rechecks its caller's permissions. */
const REAUTHORIZE_MS = 15_000;
/** A file to import is the largest input. */
export const INPUT_BYTES_MAX = 128_000_000;
const READER_BYTES_MAX = 1_000_000;

export function isCallName(name: string): name is CallName {
  return Object.hasOwn(calls, name);
}

export async function runCall(name: CallName, exchange: Exchange): Promise<void> {
  const { request, response, logger } = exchange;
  const call: Call = calls[name];
  const admission = await exchange.admit();
  const { caller, ensemble } = admission;
  const record = { call: name, user: caller.name, ensemble: ensemble.options.name };
  const isChange = call.needs === "edit";
  let logged = {};
  try {
    requirePermission(call, admission);
    const mayBeLarge = caller.lacks.edit === undefined;
    const input = await readInput(
      call.input,
      exchange,
      mayBeLarge ? INPUT_BYTES_MAX : READER_BYTES_MAX,
    );
    logged = pick(input, call.logged ?? []);
    const signal = isChange ? new AbortController().signal : watchReader(admission, exchange);
    await ensemble.keepAliveDuring(async () => {
      const answer = (handlers[name] as AnyHandler)(input, { ...admission, signal });
      const results = answer instanceof Promise ? [await answer] : answer;
      for await (const result of results) {
        const written = writeResult(response, result);
        // A reader that has stopped must not hold up a change.
        if (!isChange) await written;
        if (signal.aborted) break;
      }
    });
  } catch (error) {
    const reason = toConsoleError(error)?.message;
    if (isChange) logger.warn("Change failed", { ...record, ...logged, ip: request.ip, reason });
    if (isChange || !response.destroyed) throw error;
  }
  if (isChange) logger.info("Change made", { ...record, ...logged, ip: request.ip });
  response.end();
}

/** Call this after authorization, so that unauthorized callers cannot fill the console's memory. */
export async function readInput<Schema extends GenericSchema>(
  schema: Schema,
  { request, response }: Pick<Exchange, "request" | "response">,
  limit: number,
): Promise<InferOutput<Schema>> {
  const parsed = safeParse(schema, await readJson({ request, response }, limit), {
    abortEarly: true,
  });
  if (parsed.success) return parsed.output;
  const [issue] = parsed.issues;
  throw new ConsoleError("badInput", `${getDotPath(issue) ?? "The input"}: ${issue.message}`);
}

async function readJson(
  { request, response }: Pick<Exchange, "request" | "response">,
  limit: number,
): Promise<unknown> {
  const refusal = (expected: string, cause?: unknown): ConsoleError =>
    new ConsoleError("badInput", `Expected ${expected}`, { cause });
  const wanted = `JSON of at most ${limit} bytes`;
  const read: RequestHandler = express.text({ limit, type: "application/json" });
  await new Promise<void>((resolve, reject) => {
    void read(request, response, (error: unknown) =>
      error instanceof Error ? reject(refusal(wanted, error)) : resolve(),
    );
  });
  const text: unknown = request.body;
  // A long text must not stay in memory while its call runs.
  request.body = undefined;
  // Other sites can post forms without a CORS preflight, but not JSON.
  if (typeof text !== "string") throw refusal("a body of the type application/json");
  const excess = findJsonExcess(text);
  if (excess !== null) throw refusal(excess);
  try {
    return text === "" ? {} : JSON.parse(text);
  } catch (cause) {
    throw refusal(wanted, cause);
  }
}

function requirePermission({ needs }: Call, { caller }: Authorization): void {
  const reason = caller.lacks.look ?? caller.lacks[needs];
  if (reason !== undefined) throw new ConsoleError("notAllowed", reason);
}

/** Returns a signal that aborts when the browser disconnects or the user loses a permission. */
function watchReader({ caller }: Authorization, { response, admit }: Exchange): AbortSignal {
  const stop = new AbortController();
  const timer = setInterval(() => {
    // An empty line keeps proxies from closing a quiet stream.
    if (response.headersSent && !response.writableEnded) response.write("\n");
    admit()
      .then(({ caller: { lacks } }) => {
        const lost = lacks.look ?? (caller.lacks.read === undefined ? lacks.read : undefined);
        if (lost !== undefined) throw new ConsoleError("notAllowed", lost);
      })
      .catch((error: unknown) => {
        endWithFailure(
          response,
          toConsoleError(error) ?? new ConsoleError("failed", String(error)),
        );
      });
  }, REAUTHORIZE_MS);
  const finish = (): void => {
    clearInterval(timer);
    stop.abort();
  };
  if (response.destroyed) finish();
  else response.once("close", finish);
  return stop.signal;
}

function pick(input: unknown, fields: readonly string[]): Record<string, unknown> {
  const all = input as Readonly<Record<string, unknown>>;
  return Object.fromEntries(fields.map((field) => [field, all[field]]));
}
