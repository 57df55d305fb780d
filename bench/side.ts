/**
 * One side of a comparison: Ensemble or ZooKeeper servers on loopback, started from the same kind
 * of files. Starts the servers, knows their addresses, and stops them.
 */
import path from "node:path";
import { buildPackage, type BuiltPackage } from "./built-package.ts";
import { startStock } from "../test/support/ensemble/presets.ts";
import type { MemberLayout, ZooCfg } from "../test/support/ensemble/member-layout.ts";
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
  /** Turns the admin servers on, without a limit on the rate of snapshots. */
  readonly hasAdmin?: boolean;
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
  /** Returns the server that leads, or the only one. */
  findLeader(): Promise<MemberLayout>;
  /** Restarts server `index` after it has ended, and waits until it serves. */
  restart(index: number): Promise<void>;
  /** Asks all servers to stop, and waits until they have ended. */
  stop(): Promise<void>;
}

/** Starts the servers of a side and waits until all serve. Kills them if one does not. */
export async function startSide(options: SideOptions): Promise<Side> {
  const baseFolder = path.join(options.baseFolder, `${options.name}-${options.serverCount}`);
  const built =
    options.name === SideName.apache ? undefined : (options.built ?? (await buildPackage()));
  const program = built === undefined ? "apache" : "ensemble";
  const argsOf = ({ id, zooCfgPath }: MemberLayout): string[] => [
    ...(built?.nodeFlags ?? []),
    ...(options.nodeFlagsOf?.(id) ?? []),
    ...[built?.entryPoint ?? "", "server", zooCfgPath],
  ];
  const { serverCount, hasAdmin = false } = options;
  const config = { ...(hasAdmin && { "admin.rateLimiterIntervalInMS": 0 }), ...options.config };
  const ensemble = await startStock(program, serverCount, config, { baseFolder, argsOf, hasAdmin });
  return {
    name: options.name,
    members: ensemble.members,
    get servers() {
      return ensemble.ids.map((id) => ensemble.process(id));
    },
    connectString: ensemble.connectString(),
    findLeader: async () => ensemble.member(await ensemble.whenLed()),
    restart: (index) => ensemble.start(program, index + 1),
    stop: () => ensemble.stop(),
  };
}
