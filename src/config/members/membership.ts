/**
 * Determines the members and which of them this server is. It combines the server lines, groups and
 * weights (from the main file or its dynamic file), the `myid` file and `clientPort`, and reports
 * contradictions between them.
 */
import { isIP } from "node:net";
import { isWildcard, isLoopback } from "../../base/index.ts";
import { QuorumConfigError, parseRole, participantsOf } from "../../wire/index.ts";
import type { ClientAddress, ServerRole, ServerSpec } from "../../wire/index.ts";
import { ConfigError } from "../config-error.ts";
import type { ReadTextFile } from "../read-text-file.ts";
import type { KeyName, TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { parseProperties, type Property } from "../syntax/properties.ts";
import { readMembers } from "./member-lines.ts";
import { generalWarning, type ConfigWarning } from "../config-warning.ts";

/** The inputs of `readMembership`. */
export interface MembershipSettings {
  readonly file: string;
  readonly values: ConfigValues;
  readonly serverLines: readonly Property[];
  readonly dataDir: string;
  readonly readFile: ReadTextFile;
  /** Warnings for the user are added here. */
  readonly warnings: ConfigWarning[];
}

export type Membership = ReturnType<typeof readMembership>;

/** Reads the members, this server's id and its client address. @throws ConfigError */
export function readMembership(settings: MembershipSettings) {
  const { values, warnings } = settings;
  const standaloneEnabled = values.boolean("standaloneEnabled");
  const { lines, linesFile, version } = findServerLines(settings);
  const stated = readMembers(lines, linesFile);
  const { servers } = stated;
  const voterCount = participantsOf({ servers }).length;
  checkVoters({ file: linesFile, voterCount, serverCount: servers.size, standaloneEnabled });
  const replicated = voterCount > 1 || !standaloneEnabled;
  const myId = readMyId(settings, replicated, servers);
  const own = myId === null ? undefined : servers.get(myId);
  checkRole(settings, own);
  if (replicated) {
    for (const name of ["initLimit", "syncLimit"] as const) {
      if ((values.integer(name) ?? 0) < 1) throw values.error(name, "1 tick or more");
    }
    if (voterCount === 2) {
      warnings.push(
        generalWarning("two_voters", `${linesFile}: 2 voters tolerate no failure; use at least 3`),
      );
    }
  }
  const client = readClientAddress(settings, "clientPort", own?.clientAddress);
  if (own !== undefined) adoptSecureAddress(settings, own);
  const members = replicated ? stated : readMembers([], linesFile);
  return {
    /** This server's id; null only when it is standalone without a `myid` file. */
    myId,
    /** Whether this server is part of a quorum, even as its only voter, and not standalone. */
    replicated,
    /** Members by server id, in ascending order; empty for a standalone server. */
    servers: members.servers,
    /** Server ids by group of a hierarchical quorum; empty when a quorum is a simple majority. */
    groups: members.groups,
    weights: members.weights,
    /** Version of this membership, from the dynamic file's name; 0 when there is none. */
    configVersion: version,
    reconfigEnabled: values.boolean("reconfigEnabled"),
    standaloneEnabled,
    /** From the key or this server's own line; null for none, 0 to let the system choose. */
    clientPort: client.port,
    /** Null means every interface. */
    clientPortAddress: client.host,
  } as const;
}

interface ServerLines {
  readonly lines: readonly Property[];
  readonly linesFile: string;
  readonly version: bigint;
}

function findServerLines(settings: MembershipSettings): ServerLines {
  const { file, values, serverLines, readFile } = settings;
  const dynamicFile = values.nonEmptyText("dynamicConfigFile", "an existing file");
  if (dynamicFile === null) return { lines: serverLines, linesFile: file, version: 0n };
  const [misplaced] = serverLines;
  if (misplaced !== undefined) {
    const expected = `server lines only in the dynamic file ${dynamicFile}`;
    throw new ConfigError({ file, line: misplaced.line, key: misplaced.key, expected });
  }
  const text = readFile(dynamicFile, "properties");
  if (text === null) throw values.error("dynamicConfigFile", "an existing file");
  const lines = parseProperties(text, dynamicFile);
  if (lines.length === 0 && readFile(myIdFileIn(settings.dataDir)) !== null) {
    const expected = "a server.N line for each server, because there is a myid file";
    throw new ConfigError({ file: dynamicFile, expected });
  }
  for (const { key, line } of lines) {
    if (/^(server|group|weight)\.|^version$/u.test(key)) continue;
    const expected = "only server.N, group.N and weight.N lines in a dynamic file";
    throw new ConfigError({ file: dynamicFile, line, key, expected });
  }
  // The version is the end of the file's name, in hexadecimal: zoo.cfg.dynamic.100000000
  const suffix = /\.([0-9a-fA-F]{1,16})$/u.exec(dynamicFile)?.[1];
  const version = suffix === undefined ? 0n : BigInt(`0x${suffix}`);
  return { lines, linesFile: dynamicFile, version };
}

interface VoterCounts {
  readonly file: string;
  readonly voterCount: number;
  readonly serverCount: number;
  readonly standaloneEnabled: boolean;
}

function checkVoters({ file, voterCount, serverCount, standaloneEnabled }: VoterCounts): void {
  if (voterCount === 0 && !standaloneEnabled) {
    const expected = "at least one participant, as standaloneEnabled is false";
    throw new ConfigError({ file, key: "server.N", expected });
  }
  const observerCount = serverCount - voterCount;
  if (voterCount <= 1 && observerCount > 0 && standaloneEnabled) {
    const expected =
      "at least two participants in addition to observers, or standaloneEnabled=false";
    throw new ConfigError({ file, key: "server.N", expected });
  }
}

function myIdFileIn(dataDir: string): string {
  return `${dataDir.replace(/(?<!\/)\/+$/u, "")}/myid`;
}

function readMyId(
  settings: MembershipSettings,
  replicated: boolean,
  servers: ReadonlyMap<bigint, ServerSpec>,
): bigint | null {
  const { file, values, dataDir, readFile } = settings;
  const myIdFile = myIdFileIn(dataDir);
  const text = readFile(myIdFile);
  if (text === null) {
    if (!replicated) return null;
    throw new ConfigError({ file: myIdFile, expected: "a file with this server's id" });
  }
  const firstLine = (text.split(/\r?\n/u)[0] ?? "").trim();
  if (!/^[0-9]{1,18}$/u.test(firstLine)) {
    const expected = "this server's id, a whole number";
    throw new ConfigError({ file: myIdFile, line: 1, expected, found: firstLine });
  }
  const myId = BigInt(firstLine);
  if (replicated && !servers.has(myId)) {
    const known = [...servers.keys()].join(", ");
    const expected = `the id of a server in ${file} (${known})`;
    throw new ConfigError({ file: myIdFile, line: 1, expected, found: firstLine });
  }
  // Session ids start with the server id. Above the limit, they would be mistaken for a TTL.
  const reads353 = values.boolean("emulate353TTLNodes");
  if (myId > (reads353 ? 127n : 254n) && values.boolean("extendedTypesEnabled")) {
    const [limit, name] = reads353 ? [128, "emulate353TTLNodes"] : [255, "extendedTypesEnabled"];
    const expected = `an id below ${limit}, as ${name} is true`;
    throw new ConfigError({ file: myIdFile, line: 1, expected, found: firstLine });
  }
  return myId;
}

/** Warns if `peerType` contradicts the server line, which alone determines the role. */
function checkRole(settings: MembershipSettings, own: ServerSpec | undefined): void {
  const { file, values, warnings } = settings;
  const text = values.nonEmptyText("peerType", "participant or observer");
  if (text === null) return;
  let stated: ServerRole;
  try {
    stated = parseRole(text);
  } catch (error) {
    if (error instanceof QuorumConfigError) throw values.error("peerType", error.message);
    throw error;
  }
  if (own === undefined || own.role === stated) return;
  const remark = `is ${stated}, but the server line overrides it with ${own.role}`;
  warnings.push({
    code: "no_effect",
    message: `${file}: peerType: ${remark}`,
    key: "peerType",
    remark,
  });
}

function readClientAddress(
  { values, warnings }: MembershipSettings,
  key: "clientPort" | "secureClientPort",
  own: ClientAddress | undefined,
): { port: number | null; host: string | null } {
  const hostKey = `${key}Address` as const;
  const port = values.integer(key);
  const host = readHost(values, hostKey);
  if (port === null && host !== null) {
    throw values.error(hostKey, `${key} to be set as well`);
  }
  if (own === undefined) return { port, host };
  const stated = `${own.host}:${own.port}`;
  if (port !== null && port !== own.port) {
    throw values.error(key, `the port of this server's line (${stated})`);
  }
  if (host !== null && !isWildcard(host) && host !== own.host) {
    // Two names may stand for the same address; two different addresses cannot.
    if (isIP(host) !== 0 && isIP(own.host) !== 0) {
      throw values.error(hostKey, `the address of this server's line (${stated})`);
    }
    if (!isLoopback(host) || !isLoopback(own.host)) {
      const remark = `has no effect: the server line says ${own.host}`;
      warnings.push(values.warning("no_effect", hostKey, remark));
    }
  }
  const isAnyHost = isWildcard(own.host);
  return { port: own.port, host: isAnyHost ? null : own.host };
}

/** Turns a secure port in this server's line into the keys that the settings of TLS look at. */
function adoptSecureAddress(settings: MembershipSettings, own: ServerSpec): void {
  const { values, warnings } = settings;
  if (own.secureClientAddress === undefined) return;
  // A reconfiguration can add the port, and must not keep the server from starting again.
  if (own.clientAddress !== undefined && !values.has("ssl.keyStore.location")) {
    const remark = "is not set, so the secure port in this server's line stays closed";
    warnings.push(values.warning("no_effect", "ssl.keyStore.location", remark));
    return;
  }
  const { port, host } = readClientAddress(settings, "secureClientPort", own.secureClientAddress);
  const set = (key: KeyName, value: string | null): void => {
    values.set(key, value === null ? null : { key, value, line: 0 });
  };
  set("secureClientPort", String(port));
  set("secureClientPortAddress", host);
}

/**
 * Returns an address to listen on, or null if it is not set. An empty value means loopback, as in
 * Java.
 */
export function readHost(values: ConfigValues, name: TextKey): string | null {
  if (!values.has(name)) return null;
  return values.text(name)?.replace(/^\[(.*)\]$/u, "$1") ?? "127.0.0.1";
}
