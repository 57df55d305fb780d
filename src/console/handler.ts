/** The type of the handlers for calls. */
import type { Call, Calls, InputOf } from "./api/call.ts";
import type { Authorization } from "./authorizer.ts";

export interface Context extends Authorization {
  /** Aborts when the browser disconnects, except for changes, which must not stop halfway. */
  readonly signal: AbortSignal;
}

/** Receives validated input from an authorized caller. */
type Handler<Described extends Call> = (
  input: InputOf<Described>,
  context: Context,
) => Promise<Described["result"]> | AsyncIterable<Described["result"]>;

export type Handlers<Described extends Calls> = {
  readonly [Name in keyof Described]: Handler<Described[Name]>;
};
