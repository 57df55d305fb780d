/** Who holds a lock, a permit or the leadership, and who waits. */
import { mapInBatches, type EnsembleClient, type RequestOptions } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";
import { signalOf } from "../checks.ts";
import { catchUp, childrenOf } from "../nodes.ts";
import { readRoster, type Lineup, type RecipeLocation } from "../recognize/roster.ts";
import { inAnySession, orNull, requestOptions } from "../retry.ts";
import type { Contest } from "./contend.ts";
import { isReader } from "./lock-layouts.ts";

/** A client that holds or waits. */
export interface Participant {
  /** Its option `id`, or what Curator or kazoo has written into its node. */
  readonly id: string;
  /** Its node. Deleting it ends the hold. */
  readonly path: string;
  /** The fencing token. A semaphore waiter gets a higher one with its permit. */
  readonly token: bigint;
  /** Whether it is a reader of a `ReadWriteLock`. */
  readonly isReader: boolean;
}

/** A snapshot of the participants. A holder may not know yet that it gained or lost its hold. */
export interface Participants {
  readonly holders: readonly Participant[];
  /** In the order in which they get their turn. */
  readonly waiters: readonly Participant[];
}

/** Returns the participants of a lock or an election. */
export function contendersOf(
  { client, path, layout }: Contest,
  options: RequestOptions,
): Promise<Participants> {
  return readParticipants(client, { kind: "lock", library: layout.library, folder: path }, options);
}

/** Returns the participants after all writes that were committed before the call. */
export async function readParticipants(
  client: EnsembleClient,
  place: RecipeLocation,
  options: RequestOptions,
): Promise<Participants> {
  const signal = signalOf("list the participants", options);
  const limited = requestOptions(signal);
  const reader = {
    children: async (path: string) => (await childrenOf(client, path, limited)).sort(),
    stat: (path: string) => client.exists(path, limited),
  };
  const describe = async ({ folder, names }: Lineup): Promise<Participant[]> => {
    const read = await mapInBatches(client, names, async (name) => {
      const path = joinPath(folder, name);
      const found = await orNull(client.getData(path, limited), "noNode");
      if (found === null) return [];
      const id = found.data?.toString() ?? "";
      return [{ id, path, token: found.stat.czxid, isReader: isReader(name) }];
    });
    return read.flat();
  };
  await catchUp(client, signal);
  return inAnySession(client, signal, async () => {
    for (;;) {
      const { active, waiting } = await readRoster(reader, place);
      const [holders, waiters] = await Promise.all([describe(active), describe(waiting)]);
      // If all holders have left meanwhile, a waiter now holds the lock, so read again.
      if (holders.length > 0 || active.names.length === 0) return { holders, waiters };
    }
  });
}
