/** A side of the benchmark: running servers, and the load generator that speaks their protocol. */
import { createNodes } from "../large-tree.ts";
import { runAtRate, runLoad, type LoadOptions, type LoadResult } from "../load-run.ts";
import { runSessions, runWatches } from "../loads/crowds.ts";
import { MANY_SESSIONS } from "../loads/sessions.ts";
import { startSide, type SideOptions } from "../side.ts";
import { duringSnapshots } from "../snapshots.ts";
import { runSystem } from "../systems/run-system.ts";
import { SYSTEMS, isSystem, type SystemName } from "../systems/systems.ts";
import type { Row } from "./rows.ts";
import type { TlsFiles } from "./tls-files.ts";

/** "other" is another checkout of Ensemble, and "floor" makes only a server's system calls. */
export type ContenderName = "ours" | "other" | "apache" | "etcd" | "floor";

export type Timing = Pick<LoadOptions, "warmUpMs" | "measureMs">;

/** The servers to start. */
export interface Setup {
  readonly serverCount: number;
  readonly baseFolder: string;
  readonly tls: TlsFiles | undefined;
  /** With it, the tree gets so many more nodes, and the leader writes snapshots during each load. */
  readonly snapshotNodes?: number | undefined;
}

export interface Contender {
  readonly name: ContenderName;
  readonly serverPids: readonly number[];
  /** Without it, the side runs every row. */
  readonly canRun?: (row: Row) => boolean;
  load(row: Row, timing: Timing): Promise<LoadResult>;
  stop(): Promise<void>;
}

const LOADS: Record<
  Exclude<Row["kind"], SystemName>,
  (options: LoadOptions & Row) => Promise<LoadResult>
> = {
  loop: runLoad,
  rate: (options) => runAtRate(options, options.perSecond),
  watches: runWatches,
  sessions: runSessions,
};

export function runRow(row: Row & LoadOptions): Promise<LoadResult> {
  return isSystem(row.kind) ? runSystem(SYSTEMS[row.kind], row) : LOADS[row.kind](row);
}

/** Starts servers of Ensemble or ZooKeeper. */
export async function startContender(
  name: Exclude<ContenderName, "etcd" | "floor">,
  { tls, snapshotNodes, ...options }: Setup & Omit<SideOptions, "name">,
): Promise<Contender> {
  const hasAdmin = snapshotNodes !== undefined;
  const side = await startSide({
    ...options,
    hasAdmin,
    name: name === "other" ? "ours" : name,
    config: { ...MANY_SESSIONS, ...tls?.config, ...options.config },
  });
  if (hasAdmin)
    await createNodes(side, { nodes: snapshotNodes, valueBytes: 100, directories: 1000 });
  const access = { host: "127.0.0.1", ...(tls && { secureContext: tls.secureContext }) };
  const addresses = side.members.map(({ ports }) => ({ ...access, port: ports.client }));
  const serverPids = side.servers.map(({ pid }) => pid);
  return {
    name,
    serverPids,
    load: async (row, timing) => {
      const run = () => runRow({ ...row, ...timing, addresses, serverPids, opsMax: Infinity });
      return hasAdmin ? duringSnapshots(await side.findLeader(), run) : run();
    },
    stop: () => side.stop(),
  };
}
