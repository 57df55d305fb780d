/**
 * Keeps recipes that do not wait for each other from holding one path together. Each writes its own
 * nodes first, and then looks for those of the others, so of two that race, at least one refuses.
 * Only a child with a telling name costs a request: it may also be a leftover, or a nested path.
 */
import { ZkError, type EnsembleClient } from "../../client/index.ts";
import { baseName, joinPath } from "../../wire/index.ts";
import { childrenOf } from "../nodes.ts";
import { inAnySession, requestOptions } from "../retry.ts";
import { RUN_NODES } from "../run-format.ts";
import { foreignProblem, isContender } from "./lock-layouts.ts";
import { KAZOO_PERMIT, PERMIT_NAME, semaphoreLayouts } from "./semaphore-layouts.ts";

/** A recipe's path, with the children that it had after the recipe's own write. */
interface Listing {
  readonly client: EnsembleClient;
  readonly path: string;
  readonly children: readonly string[];
  readonly signal: AbortSignal | undefined;
}

/** Finds a node of a recipe that is in use, and returns its path relative to the listing's. */
type Finder = (listing: Listing) => Promise<string | undefined> | string | undefined;

const finders = {
  /** Also read-write locks and elections. `layoutProblem` keeps these apart. */
  lock: ({ children }) => children.find(isContender),
  curator: (listing) => {
    const permits = baseName(semaphoreLayouts.curator.permits(listing.path));
    return findBelow(listing, permits, (name) => PERMIT_NAME.test(name));
  },
  kazoo: async ({ client, path, children, signal }) => {
    const names = children.filter((name) => KAZOO_PERMIT.test(name));
    const stats = await Promise.all(
      names.map((name) => client.exists(joinPath(path, name), requestOptions(signal))),
    );
    return names.find((_, index) => (stats[index]?.ephemeralOwner ?? 0n) !== 0n);
  },
  runOnce: (listing) =>
    listing.children.includes(RUN_NODES.record)
      ? findBelow(listing, RUN_NODES.lock, isContender)
      : undefined,
} as const satisfies Record<string, Finder>;

/**
 * @param own the caller's kind of recipe; for a semaphore, its layout.
 * @param action completes "Cannot …".
 * @throws ZkError `badArguments` when a recipe of another kind uses the path.
 */
export async function refuseRivals(
  own: keyof typeof finders,
  action: string,
  listing: Listing,
): Promise<void> {
  const { client, path, signal } = listing;
  const rival = await inAnySession(client, signal, async () => {
    for (const [kind, find] of Object.entries(finders)) {
      const found = kind === own ? undefined : await find(listing);
      if (found !== undefined) return found;
    }
    return undefined;
  });
  if (rival === undefined) return;
  throw ZkError.because("badArguments", action, { path, reason: foreignProblem(rival) });
}

async function findBelow(
  { client, path, children, signal }: Listing,
  child: string,
  matches: (name: string) => boolean,
): Promise<string | undefined> {
  if (!children.includes(child)) return undefined;
  const names = await childrenOf(client, joinPath(path, child), requestOptions(signal));
  const name = names.find(matches);
  return name === undefined ? undefined : `${child}/${name}`;
}
