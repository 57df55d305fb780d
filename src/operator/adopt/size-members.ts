/** Chooses the memory and the volumes of members from the data of the old servers. */
import type { OldServer } from "./read-old-server.ts";

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;

/** From the figures for sizing in docs/operate/capacity.md, rounded up. */
const EMPTY_SERVER_BYTES = 100 * MIB;
const NODE_BYTES = 350;
const WATCH_BYTES = 150;
/** For servers that do not report the size of their data. */
const ASSUMED_DATA_BYTES = 1024;
/** A member holds a second tree while it loads the leader's snapshot. */
const MEMORY_FACTOR = 2;
const MEMORY_STEP_BYTES = 256 * MIB;
/** Several snapshots with their logs, and room to grow. */
const SNAPSHOTS_PER_VOLUME = 10;
const VOLUME_BYTES_MIN = 10 * GIB;

export interface Sizes {
  readonly nodes: number;
  /** Null if no server reports it. */
  readonly dataBytes: number | null;
  readonly memory: string;
  readonly volume: string;
  /** Whether the old servers have a separate transaction log directory. */
  readonly hasLogVolume: boolean;
}

export function sizeMembers(servers: readonly OldServer[]): Sizes {
  const most = (read: (server: OldServer) => number | null): number =>
    Math.max(0, ...servers.map((server) => read(server) ?? 0));
  const nodes = most(({ report }) => report.nodes);
  const dataBytes = most((server) => server.dataBytes) || null;
  const treeBytes = nodes * NODE_BYTES + (dataBytes ?? nodes * ASSUMED_DATA_BYTES);
  // After failures, one member may have the watches of all.
  const watches = servers.reduce((sum, server) => sum + (server.watches ?? 0), 0);
  const memoryBytes = MEMORY_FACTOR * (EMPTY_SERVER_BYTES + treeBytes) + watches * WATCH_BYTES;
  // Disk usage is no guide on servers that never purge.
  const usedBytes = most(({ settings, diskBytes }) =>
    Number(settings.get("autopurge.purgeInterval")) > 0 ? diskBytes : 0,
  );
  const volumeBytes = Math.max(VOLUME_BYTES_MIN, SNAPSHOTS_PER_VOLUME * treeBytes, 2 * usedBytes);
  return {
    nodes,
    dataBytes,
    memory: `${Math.ceil(memoryBytes / MEMORY_STEP_BYTES) * (MEMORY_STEP_BYTES / MIB)}Mi`,
    volume: `${Math.ceil(volumeBytes / GIB)}Gi`,
    hasLogVolume: servers.some(({ settings }) => {
      const dataDir = settings.get("dataDir");
      return (settings.get("dataLogDir") ?? dataDir) !== dataDir;
    }),
  };
}
