/**
 * The paths and contents of one local member's files. `ensemble member` creates the configuration
 * of its server from them, like in a pod, where they are mounted. This code writes nothing.
 *
 *     <ensemble dir>/ensemble.json       the recorded state (ensemble-state.ts)
 *     <ensemble dir>/lock                the process that manages the directory (folder-lock.ts)
 *     <ensemble dir>/web-console.log     the changes made in the web console
 *     <ensemble dir>/tenants/            the tenants and their passwords (local-tenants.ts)
 *     <ensemble dir>/member-N/zoo.cfg    the settings, from the specification
 *     <ensemble dir>/member-N/members    the lines of all members
 *     <ensemble dir>/member-N/founders   who may form the ensemble, only while it forms
 *     <ensemble dir>/member-N/env.json   the variables of the specification, if it has any
 *     <ensemble dir>/member-N/data/      the server's dataDir
 *     <ensemble dir>/member-N/server.log its log, as JSON lines
 *     <ensemble dir>/member-N/console.log what else it printed since its last start
 */
import { join } from "node:path";
import { assertDefined, formatHost } from "../../base/index.ts";
import { LOCAL_HOST, type MemberPorts } from "../../system/ports/index.ts";
import type { MemberRole } from "../desired/member-names.ts";
import { loginSettings } from "../login-settings.ts";
import { withMetrics, mergeSettings, renderSettings } from "../member-settings.ts";

/** The paths of a member's files. */
export interface MemberPaths {
  readonly id: number;
  readonly folder: string;
  readonly settingsFile: string;
  readonly membersFile: string;
  readonly foundersFile: string;
  readonly variablesFile: string;
  readonly dataFolder: string;
  readonly logFile: string;
  readonly consoleFile: string;
}

/** Returns the paths of member `id` below the ensemble's directory. */
export function memberPaths(ensembleFolder: string, id: number): MemberPaths {
  const folder = join(ensembleFolder, `member-${id}`);
  const dataFolder = join(folder, "data");
  return {
    id,
    folder,
    settingsFile: join(folder, "zoo.cfg"),
    membersFile: join(folder, "members"),
    foundersFile: join(folder, "founders"),
    variablesFile: join(folder, "env.json"),
    dataFolder,
    logFile: join(folder, "server.log"),
    consoleFile: join(folder, "console.log"),
  };
}

/** The settings of a member that do not come from the specification. */
export interface MemberIdentity {
  /** The address of the admin and metrics ports. @default LOCAL_HOST */
  readonly host?: string;
  readonly adminPort: number;
  readonly metricsPort: number;
  /** The ensemble's identity, which the member's disk must have. */
  readonly ensembleUid: string;
  /** The hash with which the member verifies the operator. */
  readonly operatorDigest: string;
  /** The step of SASL between the members. @default 0 */
  readonly saslStep?: number | undefined;
}

/**
 * Returns the `zoo.cfg` of a member, without a list of members. A single member runs as a quorum
 * too, so that the ensemble can grow. A member without data must not vote, except while the
 * ensemble is being formed.
 *
 * @param paths - the member's own files.
 * @param config - the specification's settings, by key.
 */
export function renderLocalSettings(
  paths: MemberPaths,
  config: Readonly<Record<string, string>>,
  identity: MemberIdentity,
): string {
  const { adminPort, metricsPort, ensembleUid, operatorDigest } = identity;
  const { host = LOCAL_HOST, saslStep = 0 } = identity;
  const settings = mergeSettings(withMetrics({ "metricsProvider.httpHost": host, ...config }), {
    "admin.enableServer": "true",
    "admin.serverAddress": host,
    // Each member has its own ports for these.
    "admin.serverPort": String(adminPort),
    "metricsProvider.httpPort": String(metricsPort),
    dataDir: paths.dataFolder,
    "ensemble.bootstrap": "explicit",
    "ensemble.id": ensembleUid,
    "ensemble.operatorDigest": operatorDigest,
    reconfigEnabled: "true",
    standaloneEnabled: "false",
    ...loginSettings(config, saslStep, [LOCAL_HOST]),
  });
  const lines = renderSettings(settings).sort();
  return ["# Written by 'ensemble up': changes here are lost.", ...lines, ""].join("\n");
}

/** Whether a member with these settings serves metrics on a separate port. */
export function servesMetrics(settings: string | null): boolean {
  const [line] = renderSettings(withMetrics({}));
  return settings?.split("\n").includes(assertDefined(line, "There is one setting")) === true;
}

/** Returns a member's line, in the format of server configurations and reconfigurations. */
export function localServerLine(ports: MemberPorts, role: MemberRole, host = LOCAL_HOST): string {
  const { id, quorumPort, electionPort, clientPort } = ports;
  const address = `${LOCAL_HOST}:${quorumPort}:${electionPort}`;
  return `server.${id}=${address}:${role};${formatHost(host)}:${clientPort}`;
}
