/** Reads the values of many children, without filling the client's queue of requests. */
import { joinPath } from "../wire/index.ts";
import type { RequestOptions } from "./client-options.ts";
import type { ChildrenAndStat, DataAndStat } from "./replies.ts";
import { hasCode } from "./zk-error.ts";

export async function readChildren(
  client: { getData(path: string, options: RequestOptions): Promise<DataAndStat> },
  parent: string,
  { children }: ChildrenAndStat,
  { signal, batchMax }: RequestOptions & { readonly batchMax: number },
): Promise<Map<string, DataAndStat>> {
  const read = async (name: string): Promise<[string, DataAndStat][]> => {
    try {
      return [[name, await client.getData(joinPath(parent, name), signal ? { signal } : {})]];
    } catch (error) {
      if (hasCode(error, "noNode")) return [];
      throw error;
    }
  };
  const sorted = children.toSorted();
  const found = new Map<string, DataAndStat>();
  for (let at = 0; at < sorted.length; at += batchMax) {
    const batch = await Promise.all(sorted.slice(at, at + batchMax).map(read));
    for (const [name, child] of batch.flat()) found.set(name, child);
  }
  return found;
}
