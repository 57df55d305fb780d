/** Decides how much log a server writes between two snapshots. */
import type { Random } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";

/** The most log between two snapshots. */
export interface SnapshotInterval {
  readonly transactions: number;
  /** Bytes of the transactions' payloads; Infinity for no limit. */
  readonly bytes: number;
}

type Settings = Pick<ServerConfig, "snapCount" | "snapCountGrows" | "snapSizeLimitKb">;

/**
 * A snapshot writes every node. With a fixed interval, a write would cost more the larger the tree
 * is. This ratio bounds that cost, and a start still spends most of its time on the snapshot.
 */
const NODES_PER_TRANSACTION_MAX = 10;

/**
 * Returns a random share of the interval, from half to all of it, so that the servers do not all
 * write snapshots at the same time.
 */
export function snapshotInterval(
  { snapCount, snapCountGrows, snapSizeLimitKb }: Settings,
  random: Random,
  nodeCount: number,
): SnapshotInterval {
  const share = 0.5 + random.next() / 2;
  const forTree = snapCountGrows ? nodeCount / NODES_PER_TRANSACTION_MAX : 0;
  return {
    transactions: Math.ceil(share * Math.max(snapCount, forTree)),
    bytes: snapSizeLimitKb > 0 ? share * snapSizeLimitKb * 1024 : Infinity,
  };
}
