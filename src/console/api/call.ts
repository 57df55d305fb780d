/** The description of a call from the page to the console. Both sides are typed by it. */
import { check, pipe, string, type GenericSchema, type InferInput } from "valibot";
import { pathProblem } from "../../wire/index.ts";

/** `look`: members, clients, settings and the names of nodes. `read`: values. `edit`: changes. */
export type Permission = "look" | "read" | "edit";

export interface Call<Result = unknown> {
  readonly needs: Permission;
  readonly input: GenericSchema;
  /** Exists only as a type. */
  readonly result: Result;
  /** The input fields to log for a change. Never include znode data. */
  readonly logged?: readonly string[];
}

export type Calls = Readonly<Record<string, Call>>;
export type InputOf<Described extends Call> = InferInput<Described["input"]>;

/** Declares the type of a call's result, or of each result of a stream. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- carries a type
export function returns<Result>(): Result {
  return undefined as Result;
}

/** A value that the servers do not report, with the reason. The page shows it in grey. */
export interface Unavailable {
  readonly unknown: string;
}

/** Data that these servers do not report. They are named by id, or else by address. */
export interface UnavailableServers extends Unavailable {
  readonly servers: readonly string[];
}

export const nodePath = pipe(
  string(),
  check(
    (path) => pathProblem(path) === undefined,
    ({ input }) => `Expected a valid path: ${pathProblem(input) ?? ""}`,
  ),
);

export type FailureCode =
  | "badInput"
  | "notLoggedIn"
  | "notAllowed"
  | "notFound"
  /** The request is based on stale state. */
  | "conflict"
  | "notServing"
  | "failed";

/** One line of a response. A failure ends the call; with a ticket, `resume` continues it. */
export type Line<Result> =
  | { readonly result: Result }
  | { readonly ticket: string }
  | { readonly failure: { readonly code: FailureCode; readonly message: string } };
