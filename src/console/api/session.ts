/** The call that tells the page who is logged in, and to which ensemble. */
import { object } from "valibot";
import { returns, type Calls, type Permission } from "./call.ts";

export interface Caller {
  readonly name: string;
  /** The reason for each permission that the caller lacks. */
  readonly lacks: Readonly<Partial<Record<Permission, string>>>;
}

export interface SessionView extends Caller {
  readonly ensemble: string;
}

/** The response to `POST /api/ensembles`, where a console has several. */
export interface EnsembleList {
  readonly user: string;
  readonly ensembles: readonly {
    readonly namespace: string;
    readonly name: string;
    /** A word or two. */
    readonly state: string;
    readonly health: "good" | "warn" | "bad" | null;
    readonly members: string;
  }[];
}

export const sessionCalls = {
  session: { needs: "look", input: object({}), result: returns<SessionView>() },
} satisfies Calls;
