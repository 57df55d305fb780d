/** Reads the nodes of recipes: once, or while a page shows them. */
import { ZkError, type EnsembleClient } from "../../client/index.ts";
import type { NodeReader } from "../../recipes/index.ts";
import type { Stat } from "../../wire/index.ts";
import { unlessDenied, type NodeWatcher } from "../tree/node-watcher.ts";
import type { Listings } from "../tree/listings.ts";

const VALUE_BYTES_MAX = 16_384;
/** Leaf nodes rarely need polling: watches report data changes and deletion. */
const NODE_AGE_MS_MAX = 30_000;

/** Returns a reader that sets no watches. */
export function readOnce(client: EnsembleClient): NodeReader {
  const stat = (path: string) => orMissing(client.exists(path));
  return {
    stat,
    has: async (path) => (await stat(path)) !== null,
    children: async (path) => (await orMissing(client.getChildren(path)))?.children.sort() ?? [],
    async data(path) {
      if (!isSmall(await stat(path))) return null;
      return (await orMissing(client.getData(path)))?.data ?? null;
    },
  };
}

/** Returns a reader that asks the servers only for changes, and for listings that are too old. */
export function readLive(
  { watcher, client, listings }: Following,
  listingAgeMsMax: number,
): NodeReader {
  const stat = (path: string, ageMsMax = NODE_AGE_MS_MAX) =>
    orMissing(watcher.stat(path, ageMsMax));
  return {
    stat,
    has: async (path) => (await stat(path)) !== null,
    async children(path) {
      const folder = await stat(path, listingAgeMsMax);
      return (folder && (await orMissing(listings.get(client, path, folder)))) ?? [];
    },
    async data(path) {
      const node = await stat(path);
      if (!isSmall(node)) return null;
      return (await orMissing(watcher.data(path, node)))?.bytes ?? null;
    },
  };
}

export interface Following {
  readonly watcher: NodeWatcher;
  readonly client: EnsembleClient;
  readonly listings: Listings;
}

function isSmall(stat: Stat | null): stat is Stat {
  return stat !== null && stat.dataLength > 0 && stat.dataLength <= VALUE_BYTES_MAX;
}

async function orMissing<Result>(read: Promise<Result | ZkError>): Promise<Result | null> {
  const result = await unlessDenied(read);
  return result instanceof ZkError ? null : result;
}
