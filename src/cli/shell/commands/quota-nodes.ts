/**
 * The nodes of a quota, as ZooKeeper's clients write them. Below `/zookeeper/quota<path>`, one node
 * has the limits, and another has the usage, which the servers update.
 */
import type { EnsembleClient } from "../../../client/index.ts";
import { orNull } from "../../../recipes/index.ts";
import { formatQuotaValues, parseQuotaValues, type QuotaValues } from "../../../tree/index.ts";

/** The node below which all quotas are. */
export const QUOTA_ROOT = "/zookeeper/quota";

export const LIMITS_NAME = "zookeeper_limits";
export const USAGE_NAME = "zookeeper_stats";

/** Returns the values in a node of a quota; null when the node does not exist. */
export async function readQuotaValues(
  client: EnsembleClient,
  path: string,
): Promise<QuotaValues | null> {
  const node = await orNull(client.getData(path), "noNode");
  return node && parseQuotaValues(node.data);
}

/** Returns values for a result: as numbers by name, and as the text of their node. */
export function describeQuotaValues(values: QuotaValues): { readonly text: string } {
  const numbers = [...values].map(([name, value]) => [name, Number(value)] as const);
  return { ...Object.fromEntries(numbers), text: formatQuotaValues(values) };
}

/** Returns the names of a node's children; null when the node does not exist. */
export async function childrenOf(client: EnsembleClient, path: string): Promise<string[] | null> {
  return (await orNull(client.getChildren(path), "noNode"))?.children ?? null;
}
