/** The call that tells the page who is logged in, and to which ensemble. */
import { object } from "valibot";
import { returns } from "./call.ts";
import type { Calls, Right } from "./call.ts";

export interface Caller {
  readonly name: string;
  /** The reason for each right that the caller lacks. */
  readonly lacks: Readonly<Partial<Record<Right, string>>>;
}

export interface SessionView extends Caller {
  readonly ensemble: string;
}

export const sessionCalls = {
  session: { needs: "look", input: object({}), result: returns<SessionView>() },
} satisfies Calls;
