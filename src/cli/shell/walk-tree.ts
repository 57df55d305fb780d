/**
 * Visits a node and everything below it, in the order of zkCli's `ls -R`: all children of a node,
 * then everything below the first child, and so on. The children of a node are read after the visit
 * to the node, so the visited nodes may never have existed all at the same time.
 */
import type { EnsembleClient, ReadOptions } from "../../client/index.ts";
import { walkSubtree } from "../../client/walk-subtree.ts";
import { orNull } from "../../recipes/index.ts";
import { joinPath } from "../../wire/index.ts";

/**
 * Yields the paths of the subtree at `path`: parents before their children, siblings in order of
 * name.
 *
 * @param options the options of each read; a watch is set on every node.
 * @throws ZkError `noNode` when `path` itself does not exist.
 */
export async function* walkTree(
  client: EnsembleClient,
  path: string,
  options: ReadOptions = {},
): AsyncGenerator<string, void, undefined> {
  await client.getData(path, options);
  yield path;
  const list = async (parent: string): Promise<string[]> => {
    const listed = await orNull(client.getChildren(parent, options), "noNode");
    return listed?.children.map((name) => joinPath(parent, name)).sort() ?? [];
  };
  const walk = walkSubtree([path], list, { order: "depthFirst", batchMax: 1 });
  for await (const { found } of walk) yield* found;
}
