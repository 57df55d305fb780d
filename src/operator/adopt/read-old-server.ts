/** Reads the size and the settings of a running ZooKeeper server, from each source that answers. */
import { randomUUID } from "node:crypto";
import {
  adminOf,
  askAdmin,
  askMonitor,
  askMember,
  askWord,
  numberOf,
  parseConf,
} from "../../admin/index.ts";
import type { AdminAddress, Member, ServerReport } from "../../admin/index.ts";
import { EnsembleError, formatAddress } from "../../base/index.ts";
import { ZkError, connect, fixedSession, type ServerAddress } from "../../client/index.ts";
import { parseProperties } from "../../config/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import { escapeLine } from "../../system/index.ts";
import { withoutPrefix } from "../api/member-keys.ts";

export type Settings = ReadonlyMap<string, string>;

/** A field is null if the server does not report it. */
export interface OldServer {
  readonly name: string;
  readonly report: ServerReport;
  readonly settings: Settings;
  /** Whether `settings` has the whole configuration file. */
  readonly hasAllSettings: boolean;
  readonly dataBytes: number | null;
  readonly watches: number | null;
  readonly diskBytes: number | null;
}

const CONNECT_TIMEOUT_MS = 5000;
/** The first request to ZooKeeper's admin server can take many seconds. */
const ask = { timeoutMs: 30_000 };

/** The lines of `conf` that are keys of `zoo.cfg`. */
const CONF_KEYS = [
  "tickTime",
  "initLimit",
  "syncLimit",
  "maxClientCnxns",
  "minSessionTimeout",
  "maxSessionTimeout",
];

/** Returns null if the server does not answer. */
export async function readOldServer(member: Member): Promise<OldServer | null> {
  const { address, name } = member;
  if (address === null) return null;
  const report = await askMember(member, { timeoutMs: CONNECT_TIMEOUT_MS });
  if (!report.ok || report.value.mode === null) return null;
  const admin = adminOf(member, report.value);
  const [conf, monitor, inside] = await Promise.all([
    askWord(address, "conf", ask),
    askMonitor(address, admin, ask),
    admin === null ? null : readAdminSettings(admin, member.admin !== undefined),
  ]);
  const reported = parseConf(conf.ok ? conf.value : "").settings;
  const metric = (key: string): number | null => numberOf(monitor.ok ? monitor.value.get(key) : "");
  return {
    name,
    report: report.value,
    settings: new Map([...settingsOfConf(reported), ...(inside?.settings ?? [])]),
    hasAllSettings: inside?.hasFile === true,
    dataBytes: metric("approximate_data_size"),
    watches: metric("watch_count"),
    diskBytes: diskBytesOf(reported),
  };
}

/** Leaves out the values that ZooKeeper has by default. */
function settingsOfConf(reported: Settings): [string, string][] {
  const tickMs = Number(reported.get("tickTime"));
  const defaults = new Map([
    ["maxClientCnxns", 60],
    ["minSessionTimeout", 2 * tickMs],
    ["maxSessionTimeout", 20 * tickMs],
  ]);
  const isPort = (key: string, value: string): boolean => key === "secureClientPort" && +value > 0;
  return [...reported].filter(([key, value]) => {
    if (key === "dataDir" || key === "dataLogDir" || isPort(key, value)) return true;
    return CONF_KEYS.includes(key) && Number(value) !== defaults.get(key);
  });
}

function diskBytesOf(reported: Settings): number | null {
  const data = numberOf(reported.get("dataDirSize"));
  const log = numberOf(reported.get("dataLogSize"));
  if (data === null || log === null) return null;
  return reported.get("dataDir") === reported.get("dataLogDir") ? data : data + log;
}

/**
 * Returns the Java properties that are settings, and the lines of `zoo.cfg` if the server tells
 * them. ZooKeeper turns most of these lines into properties, too.
 */
async function readAdminSettings(admin: AdminAddress, isGiven: boolean) {
  const [file, java] = await Promise.all([
    askAdmin(admin, "initial_configuration", ask),
    askAdmin(admin, "system_properties", ask),
  ]);
  if (isGiven && !java.ok) {
    const problem = `Cannot query the admin server at ${formatAddress(admin)}`;
    throw new EnsembleError("notServing", `${problem}: ${escapeLine(java.message)}`);
  }
  const text = file.ok ? file.value.initial_configuration : null;
  const hasFile = text !== null;
  const properties = settingsOfProperties(Object.entries(java.ok ? java.value : {})).filter(
    ([key]) => findConfigKey(key) !== null,
  );
  const lines = hasFile ? parseSettings(text, "initial_configuration") : [];
  return { settings: new Map([...properties, ...lines]), hasFile };
}

/** Returns the Java properties that are meant for ZooKeeper, by their names in `zoo.cfg`. */
export function settingsOfProperties(
  properties: readonly (readonly [string, unknown])[],
): [string, string][] {
  return properties.flatMap(([key, value]): [string, string][] => {
    const from = findConfigKey(key)?.from;
    const isSetting = key.startsWith("zookeeper.") || from === "jvm" || from === "either";
    return isSetting ? [[withoutPrefix(key), String(value)]] : [];
  });
}

/** Parses the text of a `zoo.cfg`. @throws ConfigError */
export function parseSettings(text: string, file: string): Settings {
  return new Map(parseProperties(text, file).map(({ key, value }) => [key, value.trim()]));
}

/**
 * Whether a server allows TTL nodes. It is asked to create one below a node that does not exist, so
 * nothing changes. A server without them rejects the request before it looks for the parent.
 */
export async function allowsTtlNodes(address: ServerAddress): Promise<boolean> {
  try {
    const options = { ...fixedSession, firstConnectTimeoutMs: ask.timeoutMs };
    const client = await connect(formatAddress(address), options);
    await client
      .create(`/${randomUUID()}/ttl`, "", { mode: "persistentWithTtl", ttlMs: 1 })
      .finally(() => client.close());
    return true;
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    if (!error.outcomeUnknown) return error.code === "noNode";
    const problem = `Cannot determine whether ${formatAddress(address)} allows TTL nodes`;
    throw new EnsembleError("notServing", `${problem}: no reply. Try again`, { cause: error });
  }
}
