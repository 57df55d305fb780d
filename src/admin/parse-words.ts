/** Parses the answers to `srvr`, `mntr`, `conf` and `cons`, of Ensemble and of ZooKeeper. */
import { isLoopback } from "../base/index.ts";
import type { ActiveAlert } from "../health/index.ts";
import { QuorumConfigError, parseEvidence, parseQuorumConfig } from "../wire/index.ts";
import type { QuorumConfig, Standing, VolumeState } from "../wire/index.ts";
import { VOLUME_STATES, noSessionKeys, type SessionKeyIds } from "../wire/index.ts";
import { parseTenantReport, type TenantReport } from "./tenant-report.ts";

const MODES = ["leader", "follower", "observer", "standalone", "read-only"] as const;

export type Mode = (typeof MODES)[number];

/** A reason why a server is not ready, as `/readyz` has it. */
export interface Cause {
  readonly code: string;
  readonly message: string;
}

const PORT_KINDS = ["quorum", "election"] as const;
const STAGES = ["name", "connect", "tls", "login"] as const;

/** A port of another server to which connections fail again and again. */
export interface PeerFailure {
  readonly id: number;
  readonly kind: (typeof PORT_KINDS)[number];
  readonly address: string;
  /** The step at which the last one failed. */
  readonly stage: (typeof STAGES)[number];
  /** How often, since when, and the last error. */
  readonly text: string;
}

const ROOM_STATES = ["ample", "low", "full"] as const;

/** How much of the memory for data is used. When it is `full`, writes that add data are refused. */
export interface DataRoom {
  readonly state: (typeof ROOM_STATES)[number];
  readonly usedBytes: number;
  readonly maxBytes: number;
  /** The part of `usedBytes` that sessions and watches take, if the leader tells of any. */
  readonly clientBytes?: number;
  /** The voter with the least memory, and its limit. */
  readonly serverId: number;
  readonly memoryBytes: number;
  /** Only if memory is low or full, and the caller may list their parents. */
  readonly largest: readonly { path: string; bytes: number; nodes: number }[];
}

/** The response to `srvr more`. Null means not reported. */
export interface ServerReport {
  /** Null while the server does not serve. */
  readonly mode: Mode | null;
  readonly version: string | null;
  readonly zxid: bigint | null;
  /** Includes the connection that asks. */
  readonly connections: number | null;
  /** Packets since the start. */
  readonly received: number | null;
  readonly outstanding: number | null;
  readonly nodes: number | null;
  /** Whether the server has added details. ZooKeeper reports none of the fields below. */
  readonly hasDetails: boolean;
  readonly id: number | null;
  readonly ensembleId: string | null;
  readonly historyId: string | null;
  /** Its history with the branch, also while it does not serve. 0.2.0 does not report it. */
  readonly standing: Standing | null;
  /** The number of its `given-up-unproven-<n>` directories. */
  readonly unprovenCount: number | null;
  /** The range of commits that its log lacked when it voted. */
  readonly shortLog: string | null;
  readonly volumeState: VolumeState | null;
  /** The rule that keeps it from voting, standing or following. */
  readonly restraint: { readonly rule: string; readonly reason: string } | null;
  readonly adminPort: number | null;
  /** Its `admin.commandURL`, unless that is the default. */
  readonly adminPath: string | null;
  /** The loopback address of the admin port, if the server runs on this machine. */
  readonly localAdminHost: string | null;
  readonly isAdminSecure: boolean;
  /** Whether the admin port takes no plain HTTP. */
  readonly needsAdminTls: boolean;
  readonly causes: readonly Cause[];
  readonly peerFailures: readonly PeerFailure[];
  /** For how long its ports have been open. */
  readonly openMs: number | null;
  /** `tickTime`, `initLimit` and `syncLimit`. */
  readonly timing: ReadonlyMap<string, string>;
  /** Its process, and the time since its start or last reload. Null if SIGHUP does not reload. */
  readonly loaded: { readonly pid: number; readonly ageMs: number } | null;
  /** The keys whose changes its last successful reload could not apply. */
  readonly awaitingRestart: readonly string[];
  /** Misspelt keys and security settings without effect, each with the reason. */
  readonly ignoredSettings: readonly string[];
  /** How often its last reloads have failed, since when, and why. */
  readonly failedReloads: string | null;
  /** On a leader: the learners that are in sync, and the last zxid that each has confirmed. */
  readonly learners: ReadonlyMap<number, bigint>;
  /** The learners that synchronise more slowly than clients write, with both rates. */
  readonly slowLearners: ReadonlyMap<number, string | undefined>;
  /** Only a leader or a standalone server reports it. */
  readonly dataRoom: DataRoom | null;
  /** Active alerts; null if the server does not evaluate its own health. */
  readonly concerns: readonly ActiveAlert[] | null;
  /** Null with groups, where a count does not define the quorum. 0.4.0 does not report it. */
  readonly voterCount: number | null;
  readonly sessionKeys: SessionKeyIds;
  /** Of its tenants, without the passwords. Null without a file, or while it does not serve. */
  readonly tenancyDigest: string | null;
  readonly isRootClosed: boolean;
  readonly tenants: readonly TenantReport[];
  /** Only if the caller may read it. */
  readonly config: QuorumConfig | null;
}

/** Whether a server accepts clients. With `leaderServes=no`, a healthy leader does not. */
export function acceptsClients({ mode, causes }: ServerReport): boolean {
  return mode !== null && causes.every(({ code }) => code !== "not-accepting-clients");
}

/** Returns null if the text is no answer to `srvr`. @param isLocal if this machine has sent it. */
export function parseSrvr(text: string, isLocal = false): ServerReport | null {
  const all = (name: string, value = "(.*)"): string[][] =>
    Array.from(text.matchAll(new RegExp(`^${name}: ${value}$`, "gmu")), (match) => match.slice(1));
  const one = (name: string, value?: string): string | null => all(name, value)[0]?.[0] ?? null;
  const count = (name: string): number | null => numberOf(one(name, "(\\d+)"));
  const mode = modeOf(one("Mode"));
  if (mode === null && !text.includes("not currently serving")) return null;
  const zxid = one("Zxid", "(0x[0-9a-f]{1,16})");
  const [adminPort, scheme] = all("Admin port", "(\\d{1,5}) (https?)")[0] ?? [];
  const adminHost = one("Admin address") ?? "";
  const [accepted, used] = all("Session keys", "(\\S+) used (\\S+)")
    .flat()
    .map((ids) => ids.split(","));
  const [rule, reason = ""] = all("Restraint", "([a-z-]+): (.*)")[0] ?? [];
  const [loaded] = all("Loaded", "(\\d+) (\\d+)");
  const learners = all("Learner", "(\\d+) (0x[0-9a-f]{1,16})");
  const concerns = all("Alert", "(\\w+) (fault|warning): (.*)").map(
    ([alert = "", weight, message = ""]) => ({ alert, isFault: weight === "fault", message }),
  );
  return {
    mode,
    version: one("Zookeeper version", "([^,\\n]*).*"),
    zxid: zxid === null ? null : BigInt(zxid),
    connections: count("Connections"),
    received: count("Received"),
    outstanding: count("Outstanding"),
    nodes: count("Node count") ?? count("Stored nodes"),
    hasDetails: one("Server id") !== null,
    id: count("Server id"),
    ...parseEvidence(text),
    voterCount: count("Voters"),
    sessionKeys: accepted && used ? { accepted, used } : noSessionKeys,
    tenancyDigest: one("Tenancy", "(\\w+) \\w+"),
    isRootClosed: one("Tenancy", "\\w+ (closed)") !== null,
    tenants: all("Tenant").flat().flatMap(parseTenantReport),
    shortLog: one("Short log"),
    volumeState: VOLUME_STATES.find((state) => state === one("Volume")) ?? null,
    restraint: rule === undefined ? null : { rule, reason },
    unprovenCount: count("Unproven"),
    adminPort: Number(adminPort) < 2 ** 16 ? Number(adminPort) : null,
    adminPath: one("Admin path", "(/[\\w.~/-]+)"),
    localAdminHost: isLocal && isLoopback(adminHost) ? adminHost : null,
    isAdminSecure: scheme === "https",
    needsAdminTls: all("Admin HTTPS", "(required)").length > 0,
    causes: all("Cause", "([a-z-]+): (.*)").map(([code = "", message = ""]) => ({ code, message })),
    peerFailures: all("Failing", "(\\d+) (\\w+) (\\w+) (\\S+) (.*)").flatMap(peerFailureOf),
    openMs: count("Ports open"),
    timing: new Map(all("Setting", "(\\w+)=(.*)").map(([key = "", value = ""]) => [key, value])),
    loaded: loaded ? { pid: Number(loaded[0]), ageMs: Number(loaded[1]) } : null,
    awaitingRestart: all("Awaiting restart", "(\\S+)").flat(),
    ignoredSettings: all("Ignored setting").flat(),
    failedReloads: one("Reloads"),
    learners: new Map(learners.map(([id, acked = ""]) => [Number(id), BigInt(acked)])),
    slowLearners: new Map(all("Too slow", "(\\d+) (.*)").map(([id, rates]) => [Number(id), rates])),
    dataRoom: roomOf(
      all("Data room", "(\\w+) (\\d+) (\\d+) (\\d+) (\\d+)")[0] ?? [],
      all("Subtree", "(\\d+) (\\d+) (/.*)"),
      count("Client memory"),
    ),
    concerns: count("Alerts") === null ? null : concerns,
    config: parseMembership(all("Member").join("\n")),
  };
}

function peerFailureOf([id, port, step, address = "", text = ""]: string[]): PeerFailure[] {
  const [kind, stage] = [PORT_KINDS.find((it) => it === port), STAGES.find((it) => it === step)];
  return kind && stage ? [{ id: Number(id), kind, stage, address, text }] : [];
}

function roomOf(
  [name, ...values]: string[],
  subtrees: string[][],
  clientBytes: number | null,
): DataRoom | null {
  const state = ROOM_STATES.find((known) => known === name);
  if (state === undefined) return null;
  const [usedBytes = 0, maxBytes = 0, serverId = 0, memoryBytes = 0] = values.map(Number);
  const largest = subtrees.map(([bytes, nodes, path = ""]) => {
    return { path, bytes: Number(bytes), nodes: Number(nodes) };
  });
  return {
    state,
    usedBytes,
    maxBytes,
    serverId,
    memoryBytes,
    largest,
    ...(clientBytes !== null && { clientBytes }),
  };
}

/** Returns the mode with this name, or null. */
export function modeOf(name: unknown): Mode | null {
  return MODES.find((mode) => mode === name) ?? null;
}

/** Returns the values of `mntr` by their names, without the prefix `zk_`. */
export function parseMntr(text: string): ReadonlyMap<string, string> {
  const lines = text.matchAll(/^zk_([^\t\n\r\u2028\u2029]+)\t(.*)$/gmu);
  return new Map(Array.from(lines, ([, name = "", value = ""]) => [name, value.trim()]));
}

/** The answer to `conf`. */
export interface ServerSettings {
  /** Such as `tickTime` and `serverId`. */
  readonly settings: ReadonlyMap<string, string>;
  readonly config: QuorumConfig | null;
}

export function parseConf(text: string): ServerSettings {
  const [own = "", membership = ""] = text.split(/^membership: *$/mu);
  const lines = own.matchAll(/^([^=\n\r\u2028\u2029]+)=(.*)$/gmu);
  return {
    settings: new Map(Array.from(lines, ([, key = "", value = ""]) => [key, value])),
    config: parseMembership(membership),
  };
}

/** Parses the text of `/zookeeper/config`; null if it is invalid or lists no server. */
export function parseMembership(text: string): QuorumConfig | null {
  try {
    const config = parseQuorumConfig(text);
    return config.servers.size > 0 ? config : null;
  } catch (error) {
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}

/** A connection with a session, as `cons` shows it. */
export interface Connection {
  /** `host:port` of the client. */
  readonly address: string;
  readonly session: bigint;
  readonly timeoutMs: number;
  /** Such as `GETD`. */
  readonly lastOperation: string;
  /** Packets since the connection was opened, pings included. */
  readonly received: number;
  readonly sent: number;
  readonly queued: number;
}

/** Leaves out connections without a session. */
export function parseCons(text: string): Connection[] {
  return Array.from(text.matchAll(/^ (?=.*\)$)[^\s/]*\/(\S+)\[\w+\]\((.*)\)$/gmu)).flatMap(
    (match) => {
      const [, address = "", list = ""] = match;
      const fields = new URLSearchParams(list.replaceAll(",", "&"));
      const session = fields.get("sid") ?? "";
      if (!/^0x[0-9a-f]{1,16}$/u.test(session)) return [];
      const count = (name: string): number => numberOf(fields.get(name)) ?? 0;
      const counts = { received: count("recved"), sent: count("sent"), queued: count("queued") };
      const lastOperation = fields.get("lop") ?? "NA";
      return {
        address,
        session: BigInt(session),
        timeoutMs: count("to"),
        lastOperation,
        ...counts,
      };
    },
  );
}

/** Returns null for a missing value, and for one such as `NaN`. */
export function numberOf(text: string | null | undefined): number | null {
  const value = Number.parseFloat(text ?? "");
  return Number.isFinite(value) ? value : null;
}
