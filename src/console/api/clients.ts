/** The calls of the Clients page. */
import { maxLength, object, picklist, pipe, regex, string } from "valibot";
import { SESSION_ORDERS, type ListedSession } from "../../wire/index.ts";
import { returns, type Calls, type UnavailableServers, type Unavailable } from "./call.ts";

export type { ListedSession, SessionOrder } from "../../wire/index.ts";

export interface ClientsView {
  /** A session without an address has no connection to a server that has answered. */
  readonly sessions: readonly ListedSession[];
  /** The value of `after` for the next page; null on the last page. */
  readonly next: string | null;
  /** The session of the console itself, if it has one. */
  readonly own: string | null;
  /** Spells out the short names in `lastOperation`. */
  readonly operationTitles: Readonly<Record<string, string>>;
  readonly pageSize: number;
  /** True for an order by a metric. `sessions` then has several pages, and is never continued. */
  readonly isRanking: boolean;
  /** The filter as a path of the Tree page; null if it is none. */
  readonly filteredPath: string | null;
  readonly total: number;
  readonly matching: number;
  readonly unconnected: number;
  /** True if each server that may have clients has listed them. */
  readonly isComplete: boolean;
  readonly manyWatches: { readonly above: number; readonly sessions: number };
  readonly gaps: readonly UnavailableServers[];
  /** The reason why no session can be ended; null if one can. */
  readonly cannotEnd: string | null;
}

export interface EphemeralsView {
  readonly count: number;
  /** The first ones. `treePath` is null for a node outside the console's chroot. */
  readonly nodes: readonly { readonly path: string; readonly treePath: string | null }[];
}

const session = pipe(string(), regex(/^0x[0-9a-f]{1,16}$/u, "Expected a session id such as 0x2a"));
const shortText = pipe(string(), maxLength(1000));

export const clientCalls = {
  clients: {
    needs: "look",
    input: object({ filter: shortText, sort: picklist(SESSION_ORDERS), after: shortText }),
    result: returns<ClientsView>(),
  },
  ephemerals: {
    needs: "look",
    input: object({ session }),
    result: returns<EphemeralsView | Unavailable>(),
  },
  endSession: {
    needs: "edit",
    input: object({ session }),
    result: returns<{ readonly ephemerals: number }>(),
    logged: ["session"],
  },
} satisfies Calls;
