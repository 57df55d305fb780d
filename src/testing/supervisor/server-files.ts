/** Writes the directory and the configuration of a server for tests. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findConfigKey, formatProperty } from "../../config/keys/index.ts";
import { LOCAL_HOST, type MemberPorts } from "../../system/ports/index.ts";
import type { Plan, ServerFiles, Settings } from "../calls.ts";

const DEFAULTS: Settings = {
  // Sessions expire at a tick, so it is short. The limits are long, for busy machines.
  tickTime: "100",
  initLimit: "600",
  syncLimit: "200",
  // Tests rely on `killLeader` to disconnect every client, and on a stall to cause no election.
  "ensemble.election.timeout": "0",
  minSessionTimeout: "200",
  maxSessionTimeout: "600000",
  // A killed process loses nothing that it has written.
  forceSync: "no",
  preAllocSize: "64",
  // All clients have the same address.
  maxClientCnxns: "0",
  "4lw.commands.whitelist": "*",
  "admin.enableServer": "false",
  "admin.serverAddress": LOCAL_HOST,
};

export function writeServerFiles(
  { folder, settings }: Plan,
  own: MemberPorts,
  all: readonly MemberPorts[],
): ServerFiles {
  const dataDir = join(folder, `server-${own.id}`);
  // The lines have no client address. Clients would read it, and find a way around a cut route.
  const members = all.map(({ id, quorumPort, electionPort }): [string, string] => {
    return [`server.${id}`, `${LOCAL_HOST}:${quorumPort}:${electionPort}`];
  });
  const entries = Object.entries({
    ...DEFAULTS,
    ...settings,
    dataDir,
    clientPort: String(own.clientPort),
    clientPortAddress: LOCAL_HOST,
    ...Object.fromEntries(all.length === 1 ? [] : members),
  });
  const { lines = [], properties = [] } = Object.groupBy(entries, ([key]) => {
    return findConfigKey(key)?.from === "jvm" ? "properties" : "lines";
  });
  const configFile = join(dataDir, "zoo.cfg");
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, "myid"), `${own.id}\n`);
  writeFileSync(configFile, lines.map((line) => `${formatProperty(...line)}\n`).join(""));
  return { folder, configFile, properties: properties.map((entry) => entry.join("=")) };
}
