/** Keeps the features that this server announces to ClickHouse equal to those of the ensemble. */
import type { ServerConfig } from "../../config/index.ts";
import type { KeeperOptions, ReadService } from "../../tree/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import type { GracefulClose } from "../clients/graceful-close.ts";
import type { Replica } from "../replica/replica.ts";

interface Clients {
  readonly reads: ReadService;
  readonly connections: ReadonlySet<ClientConnection>;
  readonly closer: GracefulClose;
}

/** Whether ClickHouse's writes may go to the leader. ZooKeeper would never answer them. */
export function takesKeeperWrites(config: ServerConfig, replica: Replica): boolean {
  // Without a leader they are writes like any other: a read-only server refuses them as such.
  return config.clickHouse && (!replica.isServing || replica.peer.features.hasKeeperOps === true);
}

/** Call this in each turn, and before clients are served under a new leader. */
export function renewKeeperOffer(config: ServerConfig, replica: Replica, clients: Clients): void {
  const { reads, connections, closer } = clients;
  const before = reads.keeperOffer;
  if (before === undefined || !replica.isServing) return;
  const { hasKeeperOps = false, hasTtlNodes = false } = replica.peer.features;
  const offer: KeeperOptions = {
    hasWrites: hasKeeperOps,
    hasTtlNodes: hasTtlNodes && config.extendedTypesEnabled,
    requestBytesMax: config.juteMaxBufferBytes,
  };
  const keys = ["hasWrites", "hasTtlNodes"] as const;
  if (keys.every((key) => offer[key] === before[key])) return;
  reads.offerKeeper(offer);
  const isLess = keys.some((key) => before[key] === true && offer[key] === false);
  // ClickHouse reads the features once, when it connects.
  if (isLess) void closer.close([...connections].filter((one) => one.isClickHouse));
}
