/**
 * Handles many znodes without filling the client's queue of requests. Each call has a bound of its
 * own: with a shared one, a large or stalled job would starve the others.
 */
import { joinPath } from "../wire/index.ts";
import type { RequestOptions } from "./client-options.ts";
import type { ChildrenAndStat, DataAndStat } from "./replies.ts";
import { walkAll } from "./walk-subtree.ts";
import { hasCode } from "./zk-error.ts";

interface Batching {
  readonly batchMax: number;
}

/** Calls `visit` for each item, a batch at a time. The results have the order of the items. */
export async function mapInBatches<Item, Result>(
  { batchMax }: Batching,
  items: readonly Item[],
  visit: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results = new Array<Result>(items.length);
  const visitLeaf = async ([at, item]: [number, Item]): Promise<[]> => {
    results[at] = await visit(item);
    return [];
  };
  await walkAll([...items.entries()], visitLeaf, { batchMax });
  return results;
}

/** Returns the children that still exist, in the order of their names. */
export async function readChildren(
  client: Batching & { getData(path: string, options: RequestOptions): Promise<DataAndStat> },
  parent: string,
  { children }: ChildrenAndStat,
  { signal }: RequestOptions,
): Promise<Map<string, DataAndStat>> {
  const read = async (name: string): Promise<[string, DataAndStat][]> => {
    try {
      return [[name, await client.getData(joinPath(parent, name), signal ? { signal } : {})]];
    } catch (error) {
      if (hasCode(error, "noNode")) return [];
      throw error;
    }
  };
  return new Map((await mapInBatches(client, children.toSorted(), read)).flat());
}
