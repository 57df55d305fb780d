/**
 * Visits a node and everything below it, in the order of zkCli's `ls -R`: all children of a node,
 * then everything below the first child, and so on. The visited nodes may never have existed all at
 * the same time.
 */
import type { EnsembleClient, ReadOptions } from "../../client/index.ts";
import { walkInOrder } from "../../client/walk-subtree.ts";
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
  const list = (parent: string): Promise<string[]> => childPaths(client, parent, options);
  for await (const children of walkInOrder(path, list)) yield* children;
}

/** Returns the paths of a node's children in order of name; none if the node is gone. */
export async function childPaths(
  client: EnsembleClient,
  parent: string,
  options: ReadOptions = {},
): Promise<string[]> {
  const listed = await orNull(client.getChildren(parent, options), "noNode");
  return listed?.children.map((name) => joinPath(parent, name)).sort() ?? [];
}
