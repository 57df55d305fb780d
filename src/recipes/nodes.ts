/** Small steps on nodes that several recipes take. */
import { hasCode } from "../client/index.ts";
import type { EnsembleClient, NodeData, ReadOptions, Watcher } from "../client/index.ts";
import { inAnySession, isRenewal, requestOptions, orNull } from "./retry.ts";

/** Returns the names of a node's children; none when there is no node. */
export async function childrenOf(
  client: EnsembleClient,
  path: string,
  options: ReadOptions,
): Promise<string[]> {
  return (await orNull(client.getChildren(path, options), "noNode"))?.children ?? [];
}

/** Sets a watch unless the node is gone. `exists` would leave a watch on a node that is gone. */
export async function watchIfExists(
  client: EnsembleClient,
  path: string,
  watch: Watcher,
): Promise<boolean> {
  try {
    await client.getData(path, { watch });
    return true;
  } catch (error) {
    if (hasCode(error, "noNode") || isRenewal(client, error)) return false;
    throw error;
  }
}

/** Creates a persistent node and its parents, unless it exists. */
export async function ensureNode(
  client: EnsembleClient,
  path: string,
  signal: AbortSignal | undefined,
  data: NodeData = "",
): Promise<void> {
  const options = { parents: "persistent", ...requestOptions(signal) } as const;
  await inAnySession(client, signal, async () => {
    try {
      await orNull(client.create(path, data, options), "nodeExists");
    } catch (error) {
      // Servers check the parent's ACL before they look for the node.
      if (!hasCode(error, "noAuth")) throw error;
      if ((await client.exists(path, requestOptions(signal))) === null) throw error;
    }
  });
}

/** Resolves when the client's reads show all writes that were committed before the call. */
export function catchUp(client: EnsembleClient, signal: AbortSignal | undefined): Promise<void> {
  return inAnySession(client, signal, () => client.sync("/", requestOptions(signal)));
}
