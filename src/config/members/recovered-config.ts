/**
 * Builds the configuration files with which the survivor of a lost quorum leads alone: a dynamic
 * file with the new membership, and the main file that names it. Reads and writes no files.
 */
import { formatQuorumConfig, makeQuorumConfig, makeZxid, zxidEpoch } from "../../wire/index.ts";
import type { ServerSpec } from "../../wire/index.ts";
import { editProperties } from "../syntax/edit-properties.ts";

/**
 * The distance from the highest epoch that the survivor knows to the new epoch. The lost servers
 * may have used an epoch for each of their elections, and clients that saw a later epoch than the
 * new one could not reconnect.
 */
const EPOCHS_SKIPPED = 1000;

/** The survivor's id, configuration and data. */
export interface Survivor {
  readonly sid: bigint;
  readonly servers: ReadonlyMap<bigint, ServerSpec>;
  readonly configVersion: bigint;
  readonly lastZxid: bigint;
  readonly acceptedEpoch: number;
}

/**
 * Returns the version of the new membership; a leader's epoch is above the epoch in this version.
 */
export function recoveredVersion({
  lastZxid,
  acceptedEpoch,
  configVersion,
}: Pick<Survivor, "lastZxid" | "acceptedEpoch" | "configVersion">): bigint {
  const known = Math.max(acceptedEpoch, zxidEpoch(lastZxid), zxidEpoch(configVersion));
  return makeZxid(known + EPOCHS_SKIPPED, 0);
}

/**
 * Returns the dynamic file: the survivor is the only voter, and all others are observers, which get
 * their data from it.
 */
export function recoveredMembership({ sid, servers }: Pick<Survivor, "sid" | "servers">): string {
  const changed = [...servers.values()].map((server): ServerSpec => {
    return { ...server, role: server.sid === sid ? "participant" : "observer" };
  });
  const lines = formatQuorumConfig(makeQuorumConfig({ servers: changed, version: 0n })).split("\n");
  return lines
    .filter((line) => line.startsWith("server."))
    .map((line) => `${line}\n`)
    .join("");
}

/** Keys that define the members, or contradict the new membership. */
const memberKeys: ReadonlySet<string> = new Set([
  "server.*",
  "group.*",
  "weight.*",
  "dynamicConfigFile",
  "standaloneEnabled",
  "peerType",
]);

/**
 * Returns the main file without its membership, and with the name of the dynamic file. The rest of
 * the file is unchanged.
 *
 * @throws ConfigError when `bytes` is not a configuration file.
 */
export function recoveredMainFile(bytes: Buffer, file: string, dynamicFile: string): Buffer {
  const added = { standaloneEnabled: "false", dynamicConfigFile: dynamicFile };
  return editProperties(bytes, { file, removed: memberKeys, added });
}
