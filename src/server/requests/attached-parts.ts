/** Creates the parts of a request processor that need the replica. */
import type { AuditTrail } from "../audit/index.ts";
import { Feeds, type FeedsOptions } from "../feeds/index.ts";
import type { Replica } from "../replica/replica.ts";
import { Departure, type DepartureOptions } from "./departure.ts";
import { Leadership } from "./leadership.ts";
import { RequestRouter } from "./request-router.ts";

export interface AttachedParts {
  readonly replica: Replica;
  readonly router: RequestRouter;
  readonly leadership: Leadership;
  readonly departure: Departure;
  readonly feeds: Feeds;
}

type Options = ConstructorParameters<typeof RequestRouter>[0] &
  Omit<ConstructorParameters<typeof Leadership>[0], "router"> &
  Omit<DepartureOptions, "router"> &
  Omit<FeedsOptions, "audit" | "catchUp"> & { readonly audit: AuditTrail | undefined };

export function attachParts(options: Options): AttachedParts {
  const router = new RequestRouter(options);
  const catchUp = (synced: () => void): void => router.catchUp(synced);
  return {
    replica: options.replica,
    router,
    leadership: new Leadership({ ...options, router }),
    departure: new Departure({ ...options, router }),
    feeds: new Feeds({ ...options, audit: options.audit?.access, catchUp }),
  };
}
