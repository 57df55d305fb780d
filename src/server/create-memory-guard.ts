/** Connects the memory guard to a server's replica and clients. */
import type { ServerConfig } from "../config/index.ts";
import { MemoryGuard, type ClientMemory, type MemoryGuardOptions } from "./memory/index.ts";
import type { Replica } from "./replica/replica.ts";

type Parts = Pick<MemoryGuardOptions, "clock" | "logger"> & { readonly config: ServerConfig };

export function createMemoryGuard(
  { config, clock, logger }: Parts,
  complaints: MemoryGuardOptions["complaints"],
  clients: ClientMemory,
  replica: () => Replica,
): MemoryGuard {
  const limit = () => {
    const { peer } = replica();
    return config.live.isMemoryGuarded && peer.role === "leading" ? peer.leastMemory : undefined;
  };
  const clientBytes = () => clients.mostAmong(replica().peer.learners());
  const tree = () => replica().tree;
  return new MemoryGuard({ limit, clientBytes, tree, clock, logger, complaints });
}
