/** Runs one call: authorizes the caller, validates the input, responds, and logs changes. */
import express from "express";
import type { Request, RequestHandler, Response } from "express";
import {
  getDotPath,
  object,
  safeParse,
  string,
  type GenericSchema,
  type InferOutput,
} from "valibot";
import { findJsonExcess, type Logger } from "../../base/index.ts";
import type { Call } from "../api/call.ts";
import { calls, type CallName } from "../api/calls.ts";
import { ConsoleError, toConsoleError } from "../console-error.ts";
import type { Authorization } from "../authorizer.ts";
import type { Context } from "../handler.ts";
import { handlers } from "../handlers.ts";
import { Answer, type Answers } from "./answers.ts";
import { failureLine } from "./response.ts";

export interface Exchange {
  readonly request: Request;
  readonly response: Response;
  readonly logger: Logger;
  readonly answers: Answers;
  /** Authenticates the caller and looks up their permissions. */
  readonly admit: () => Promise<Authorization>;
}

type AnyHandler = (input: unknown, context: Context) => Promise<unknown> | AsyncIterable<unknown>;

/** A file to import is the largest input. */
export const INPUT_BYTES_MAX = 128_000_000;
const READER_BYTES_MAX = 1_000_000;
const TICKET_BYTES_MAX = 1000;
const MAY_BE_APPLIED = "may have been applied: check before retrying";

export function isCallName(name: string): name is CallName {
  return Object.hasOwn(calls, name);
}

export async function runCall(name: CallName, exchange: Exchange): Promise<void> {
  const { request, response, logger, answers } = exchange;
  const call: Call = calls[name];
  const admission = await exchange.admit();
  const { caller, ensemble } = admission;
  const record = { call: name, user: caller.name, ensemble: ensemble.options.name };
  // The connection may be gone when the call ends.
  const { ip } = request;
  const isChange = call.needs === "edit";
  let logged = {};
  let answer: Answer | undefined;
  try {
    requirePermission(call, admission);
    const mayBeLarge = caller.lacks.edit === undefined;
    const input = await readInput(
      call.input,
      exchange,
      mayBeLarge ? INPUT_BYTES_MAX : READER_BYTES_MAX,
    );
    logged = pick(input, call.logged ?? []);
    answer = new Answer(admission, isChange);
    answers.send(answer, response);
    await writeResults(handlers[name] as AnyHandler, input, answer);
    if (isChange) logger.info("Change made", { ...record, ...logged, ip });
  } catch (error) {
    const reason = toConsoleError(error)?.message;
    if (isChange) logger.warn("Change failed", { ...record, ...logged, ip, reason });
    if (answer === undefined) throw error;
    if (isChange || !answer.signal.aborted) answer.write(failureLine(error, request.path, logger));
  }
  answer.end();
}

/** Sends the next turn of an answer, if its caller still has the permissions for it. */
export async function resumeCall(exchange: Exchange): Promise<void> {
  const { response, answers, admit } = exchange;
  const { ticket } = await readInput(object({ ticket: string() }), exchange, TICKET_BYTES_MAX);
  const answer = answers.redeem(ticket);
  try {
    const admission = await admit();
    if (answer === undefined) {
      const message = `The console no longer has this call. A change ${MAY_BE_APPLIED}`;
      throw new ConsoleError("notServing", message);
    }
    requireSameAccess(answer.admission, admission);
    answers.send(answer, response);
  } catch (error) {
    answer?.abandon();
    const known = toConsoleError(error);
    if (known === null || answer?.isChange !== true) throw error;
    throw new ConsoleError(known.code, `${known.message}. The change ${MAY_BE_APPLIED}`);
  }
}

function writeResults(handler: AnyHandler, input: unknown, answer: Answer): Promise<void> {
  const { admission, isChange } = answer;
  const signal = isChange ? new AbortController().signal : answer.signal;
  return admission.ensemble.keepAliveDuring(async () => {
    const running = handler(input, { ...admission, signal });
    for await (const result of running instanceof Promise ? [await running] : running) {
      answer.write({ result });
      // A reader that has stopped must not hold up a change.
      if (!isChange) await answer.drained();
      if (signal.aborted) break;
    }
  });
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

function requireSameAccess(first: Authorization, { caller, ensemble }: Authorization): void {
  const { look, read } = caller.lacks;
  const lost = look ?? (first.caller.lacks.read === undefined ? read : undefined);
  if (lost !== undefined) throw new ConsoleError("notAllowed", lost);
  if (caller.name !== first.caller.name || ensemble !== first.ensemble) {
    throw new ConsoleError("notServing", "The login or the ensemble has changed during this call");
  }
}

function pick(input: unknown, fields: readonly string[]): Record<string, unknown> {
  const all = input as Readonly<Record<string, unknown>>;
  return Object.fromEntries(fields.map((field) => [field, all[field]]));
}
