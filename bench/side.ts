/**
 * One side of a comparison: Ensemble or ZooKeeper servers on loopback, started from the same kind
 * of files. Starts the servers, knows their addresses, and stops them.
 */
import path from "node:path";
import { buildPackage } from "./built-package.ts";
import type { BuiltPackage } from "./built-package.ts";
import { startApacheServer } from "../test/support/installs/apache-zookeeper.ts";
import { startEnsembleServer } from "../test/support/ensemble/ensemble-server.ts";
import { connectStringOf, layOutEnsemble } from "../test/support/ensemble/member-layout.ts";
import type { MemberLayout, ZooCfg } from "../test/support/ensemble/member-layout.ts";
import { waitUntilServing } from "../test/support/processes/server-process.ts";
import type { ServerProcess } from "../test/support/processes/server-process.ts";

/** The two sides: `ours` are Ensemble servers, `apache` are ZooKeeper servers. */
export const SideName = { ours: "ours", apache: "apache" } as const;
export type SideName = (typeof SideName)[keyof typeof SideName];

/** Options for starting a side. */
export interface SideOptions {
  readonly name: SideName;
  readonly serverCount: number;
  /** Folder for configuration, data and logs. */
  readonly baseFolder: string;
  /** Settings in addition to the usual ones. */
  readonly config?: ZooCfg;
  /** Saves the build, if the package is built already. */
  readonly built?: BuiltPackage;
  /** Node flags for Ensemble server `id`. ZooKeeper servers keep their stock flags. */
  readonly nodeFlagsOf?: (id: number) => readonly string[];
}

/** The running servers of a side. */
export interface Side {
  readonly name: SideName;
  readonly members: readonly MemberLayout[];
  /** In the order of `members`. {@link Side.restart} replaces an entry. */
  readonly servers: readonly ServerProcess[];
  /** "host:port,host:port…" */
  readonly connectString: string;
  /** Restarts server `index` after it has ended, and waits until it serves. */
  restart(index: number): Promise<void>;
  /** Asks all servers to stop, and waits until they have ended. */
  stop(): Promise<void>;
}

/** Starts the servers of a side and waits until all serve. Stops them if one does not. */
export async function startSide(options: SideOptions): Promise<Side> {
  const baseFolder = path.join(options.baseFolder, `${options.name}-${options.serverCount}`);
  const built =
    options.name === SideName.apache ? undefined : (options.built ?? (await buildPackage()));
  const members = await layOutEnsemble(options.serverCount, {
    baseFolder,
    ...(options.config === undefined ? {} : { config: options.config }),
  });
  const servers: ServerProcess[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.stop()));
  };
  try {
    for (const member of members) {
      servers.push(await startMember(options, member, built));
    }
    await waitUntilServing(servers);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    name: options.name,
    members,
    servers,
    connectString: connectStringOf(members),
    restart: async (index) => {
      const server = await startMember(options, members[index] as MemberLayout, built);
      servers[index] = server;
      await waitUntilServing([server]);
    },
    stop,
  };
}

function startMember(
  options: SideOptions,
  member: MemberLayout,
  built: BuiltPackage | undefined,
): Promise<ServerProcess> {
  const { folder, zooCfgPath } = member;
  const common = { name: `${options.name}-${member.id}`, folder, zooCfgPath, wait: false };
  return options.name === SideName.apache
    ? startApacheServer(common)
    : startEnsembleServer({
        ...common,
        ...built,
        nodeFlags: [...(built?.nodeFlags ?? []), ...(options.nodeFlagsOf?.(member.id) ?? [])],
      });
}
