/** The type of the functions that answer calls. */
import type { Call, Calls, InputOf } from "./api/call.ts";
import type { Admission } from "./gate.ts";

export interface Context extends Admission {
  /** Aborts when the page has left. A change is never aborted, so that it does not stop halfway. */
  readonly signal: AbortSignal;
}

/** Gets an input that is checked, from a caller who has the right. */
type Handler<Described extends Call> = (
  input: InputOf<Described>,
  context: Context,
) => Promise<Described["result"]> | AsyncIterable<Described["result"]>;

export type Handlers<Described extends Calls> = {
  readonly [Name in keyof Described]: Handler<Described[Name]>;
};
