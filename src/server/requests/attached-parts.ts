/** Creates the parts of a request processor that need the replica. */
import type { AuditTrail } from "../audit/index.ts";
import { Feeds, type FeedsOptions } from "../feeds/index.ts";
import type { Replica } from "../replica/replica.ts";
import { Inheritance } from "../safety/index.ts";
import { Departure, type DepartureOptions } from "./departure.ts";
import { Leadership } from "./leadership.ts";
import { ReadRounds } from "./read-rounds.ts";
import { RequestRouter } from "./request-router.ts";

export interface AttachedParts {
  readonly replica: Replica;
  readonly router: RequestRouter;
  readonly leadership: Leadership;
  readonly departure: Departure;
  readonly feeds: Feeds;
  readonly rounds: ReadRounds;
  readonly inheritance: Inheritance;
}

type Options = Omit<ConstructorParameters<typeof RequestRouter>[0], "inheritance"> &
  Omit<ConstructorParameters<typeof Leadership>[0], "router"> &
  Omit<DepartureOptions, "router"> &
  Omit<FeedsOptions, "audit" | "catchUp"> & {
    readonly sid: bigint;
    readonly audit: AuditTrail | undefined;
  };

export function attachParts(options: Options): AttachedParts {
  const { replica, sid, config, clock } = options;
  const inheritance = new Inheritance(replica, sid, config.live, clock);
  const router = new RequestRouter({ ...options, inheritance });
  const catchUp = (synced: () => void): void => router.catchUp(synced);
  return {
    replica,
    router,
    inheritance,
    rounds: new ReadRounds({ catchUp, schedule: () => replica.schedule() }),
    leadership: new Leadership({ ...options, router }),
    departure: new Departure({ ...options, router }),
    feeds: new Feeds({ ...options, audit: options.audit?.access, catchUp }),
  };
}
