/**
 * Keeps recipes that do not wait for each other from holding one path together. Each writes its own
 * nodes first, and then looks for those of the others, so of two that race, at least one refuses.
 * Only a child with a telling name costs a request: it may also be a leftover, or a nested path.
 */
import { ZkError, hasCode, mapInBatches, type EnsembleClient } from "../../client/index.ts";
import { baseName, joinPath } from "../../wire/index.ts";
import { childrenOf } from "../nodes.ts";
import { inAnySession, requestOptions } from "../retry.ts";
import { RUN_NODES } from "../run-format.ts";
import { foreignProblem, isContender } from "./lock-layouts.ts";
import { KAZOO_PERMIT, PERMIT_NAME, semaphoreLayouts } from "./semaphore-layouts.ts";

/** For how many paths a client remembers the folders. */
const PATHS_MAX = 100;

/** By client and path: children that are named like kazoo's permits, but are not ephemeral. */
const knownFolders = new WeakMap<EnsembleClient, Map<string, ReadonlySet<string>>>();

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
  kazoo: findKazooPermit,
  runOnce: (listing) =>
    listing.children.includes(RUN_NODES.record)
      ? findBelow(listing, RUN_NODES.lock, isContender)
      : undefined,
} as const satisfies Record<string, Finder>;

/**
 * @param own the caller's kind of recipe; for a semaphore, its layout.
 * @param action completes "Cannot …".
 * @throws ZkError `badArguments` when a recipe of another kind uses the path; `noAuth` when a
 *     child that would show this is unreadable.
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
  }).catch((error: unknown) => {
    if (!(error instanceof ZkError) || !hasCode(error, "noAuth")) throw error;
    const reason =
      `this client may not read '${error.path}', which shows whether another recipe uses the ` +
      "path; grant it read permission there, or use another path";
    throw ZkError.because("noAuth", action, { path, reason, cause: error });
  });
  if (rival === undefined) return;
  throw ZkError.because("badArguments", action, { path, reason: foreignProblem(rival) });
}

/** Asks about each folder only once: a permit has a random name, which no folder had before. */
async function findKazooPermit(listing: Listing): Promise<string | undefined> {
  const { client, path, children, signal } = listing;
  const names = children.filter((name) => KAZOO_PERMIT.test(name));
  if (names.length === 0) return undefined;
  const byPath = knownFolders.get(client) ?? new Map<string, ReadonlySet<string>>();
  const folders = new Set(names.filter((name) => byPath.get(path)?.has(name) === true));
  // The path that was used longest ago comes first.
  byPath.delete(path);
  knownFolders.set(client, byPath.set(path, folders));
  const [oldest = path] = byPath.keys();
  if (byPath.size > PATHS_MAX) byPath.delete(oldest);

  let permit: string | undefined;
  const unknown = names.filter((name) => !folders.has(name));
  await mapInBatches(client, unknown, async (name) => {
    if (permit !== undefined) return;
    const stat = await client.exists(joinPath(path, name), requestOptions(signal));
    if (stat?.ephemeralOwner === 0n) folders.add(name);
    else if (stat !== null) permit ??= name;
  });
  return permit;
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
