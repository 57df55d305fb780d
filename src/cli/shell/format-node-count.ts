/** Formats a number of nodes for people. */
import { formatCount } from "../../base/index.ts";

/** Returns a text such as "1 node" or "300,000 nodes". */
export function formatNodeCount(count: number): string {
  return `${formatCount(count)} ${count === 1 ? "node" : "nodes"}`;
}
