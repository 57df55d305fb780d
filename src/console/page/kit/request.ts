/** Sends calls to the console, and reads their responses line by line. */
import type { FailureCode, InputOf, Line } from "../../api/call.ts";
import type { AllCalls, CallName } from "../../api/calls.ts";
import { BASE } from "./address.ts";

export type Input<Name extends CallName> = InputOf<AllCalls[Name]>;
export type Result<Name extends CallName> = AllCalls[Name]["result"];

export class Failure extends Error {
  readonly code: FailureCode | "unreachable";

  constructor(code: Failure["code"], message: string) {
    super(message);
    this.code = code;
  }

  /** Treats any other error as a network failure. */
  static of(error: unknown): Failure {
    if (error instanceof Failure) return error;
    return new Failure("unreachable", "Cannot reach the console. Is it still running?");
  }
}

/** The event on `window` that asks for a login. */
export const LOGIN_NEEDED = "login-needed";

/** Yields each result of a call. */
export async function* request<Name extends CallName>(
  name: Name,
  input: Input<Name>,
  signal?: AbortSignal,
): AsyncGenerator<Result<Name>> {
  try {
    yield* resultsOf<Result<Name>>(`${BASE}/api`, name, input, signal);
  } catch (error) {
    const { code, message } = Failure.of(error);
    if (code === "notLoggedIn") dispatchEvent(new CustomEvent(LOGIN_NEEDED, { detail: message }));
    throw error;
  }
}

/** Sends a request that belongs to no ensemble, and returns its last result. */
export async function requestOwn<Value>(name: string, input: object): Promise<Value | undefined> {
  let last: Value | undefined;
  for await (const result of resultsOf<Value>("/api", name, input)) last = result;
  return last;
}

/** Follows an answer through its turns. New calls overtake those that wait to resume. */
async function* resultsOf<Value>(api: string, name: string, input: unknown, signal?: AbortSignal) {
  let turn: AsyncIterable<Line<Value>> | null = post(`${api}/${name}`, input, "high", signal);
  while (turn !== null) {
    const lines: AsyncIterable<Line<Value>> = turn;
    turn = null;
    for await (const line of lines) {
      if ("result" in line) yield line.result;
      else if ("ticket" in line) turn = post(`${api}/resume`, line, "low", signal);
      else throw new Failure(line.failure.code, line.failure.message);
    }
  }
}

async function* post<Value>(
  url: string,
  input: unknown,
  priority: RequestPriority,
  signal?: AbortSignal,
): AsyncGenerator<Line<Value>> {
  const response = await fetch(url, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(input),
    priority,
    signal: signal ?? null,
  });
  if (response.body === null) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const [first = "", ...more] = read.value.split("\n");
    const lines = [rest + first, ...more];
    rest = lines.pop() ?? "";
    for (const text of lines.filter(Boolean)) yield JSON.parse(text) as Line<Value>;
  }
  // A proxy has answered.
  if (!response.ok) throw new Error(response.statusText);
}
