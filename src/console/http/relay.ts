/**
 * Both ends of a relay: a console on the user's machine that passes each call on to the console in
 * a cluster. The browser knows only the relay's token, and the relay adds the user's own.
 */
import type { IncomingMessage } from "node:http";
import { finished, pipeline } from "node:stream/promises";
import type { Request, Response } from "express";
import * as v from "valibot";
import { readAnswer } from "../../system/index.ts";
import type { Line } from "../api/call.ts";
import type { Caller } from "../api/session.ts";
import { ConsoleError } from "../console-error.ts";
import type { Authorization, TokenCheck } from "../authorizer.ts";
import { INPUT_BYTES_MAX, readInput } from "./run-call.ts";

/** The API server removes `Authorization` from the requests that it passes on. */
export const RELAYED_TOKEN = "Ensemble-Token";
const RELAYED_DENIALS = "Ensemble-Lacks";
const RESPONSE_TYPE = "application/x-ndjson";

export interface Relay extends TokenCheck {
  /** Returns the user's current token for the other console. */
  readonly token: () => Promise<string>;
  /** The permissions that the user waives, as with --read-only. */
  readonly lacks: Caller["lacks"];
  /** Posts JSON to a path of the other console. */
  readonly send: (call: {
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body: string;
    readonly signal: AbortSignal;
  }) => Promise<IncomingMessage>;
}

/** Forwards a call and streams its response back. */
export async function relayCall(relay: Relay, request: Request, response: Response): Promise<void> {
  const input = await readInput(v.unknown(), { request, response }, INPUT_BYTES_MAX);
  const disconnected = new AbortController();
  response.once("close", () => disconnected.abort());
  try {
    const answer = await open(relay, request.path, input, disconnected.signal);
    response.status(answer.statusCode ?? 500).type(RESPONSE_TYPE);
    await pipeline(answer, response.set("Cache-Control", "no-store"));
  } catch (error) {
    // A broken response has closed the connection, and the page retries.
    if (!response.destroyed) throw error;
  }
}

/** Returns the only result of a call without input that takes one turn. @throws ConsoleError */
export async function callViaRelay(
  relay: Relay,
  path: string,
  signal: AbortSignal,
): Promise<unknown> {
  const answer = await open(relay, path, {}, signal);
  const line = await readAnswer(answer)
    .then((text) => JSON.parse(text) as Line<unknown>)
    .catch((cause: unknown) => {
      throw unreachable("truncated response", cause);
    });
  if ("result" in line) return line.result;
  if ("ticket" in line) throw unreachable("no immediate response");
  throw new ConsoleError(line.failure.code, line.failure.message);
}

/** The API server may truncate a response that starts before it has forwarded the request. */
export async function awaitRelayedBody(request: Request): Promise<void> {
  if (request.get(RELAYED_TOKEN) === undefined || request.complete) return;
  await Promise.allSettled([finished(request.resume())]);
}

/** Removes the permissions that a relay waives. The header cannot grant any. */
export function withRelayedDenials(admission: Authorization, request: Request): Authorization {
  const { read, edit = read } = Object.fromEntries(
    new URLSearchParams(request.get(RELAYED_DENIALS)),
  );
  if (edit === undefined) return admission;
  const { caller } = admission;
  const lacks = { ...(read !== undefined && { read }), edit, ...caller.lacks };
  return { ...admission, caller: { ...caller, lacks } };
}

async function open(relay: Relay, path: string, input: unknown, signal: AbortSignal) {
  const headers = {
    [RELAYED_TOKEN]: await relay.token(),
    [RELAYED_DENIALS]: new URLSearchParams(relay.lacks).toString(),
  };
  const answer = await relay.send({ path, headers, body: JSON.stringify(input), signal });
  if (answer.headers["content-type"]?.startsWith(RESPONSE_TYPE) === true) return answer;
  // The API server has answered instead of the console.
  const status = v.pipe(v.string(), v.parseJson(), v.object({ message: v.string() }));
  const parsed = v.safeParse(status, await readAnswer(answer));
  const reason = parsed.success ? parsed.output.message : `status ${answer.statusCode ?? 0}`;
  throw unreachable(reason);
}

function unreachable(reason: string, cause?: unknown): ConsoleError {
  const message = `Cannot reach the console in the cluster: ${reason}`;
  return new ConsoleError("notServing", message, { cause });
}
