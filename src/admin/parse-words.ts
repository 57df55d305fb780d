/** Parses the answers to `srvr`, `mntr`, `conf` and `cons`, of Ensemble and of ZooKeeper. */
import * as v from "valibot";
import { isLoopback } from "../base/index.ts";
import type { ActiveAlert, DataRoom } from "../health/index.ts";
import { QuorumConfigError, noSessionKeys, parseQuorumConfig } from "../wire/index.ts";
import type { QuorumConfig } from "../wire/index.ts";
import { count, hex, text as anyText } from "./fields.ts";
import { DETAIL_LINES, TENANT_LINES } from "./member-facts.ts";
import { one, parseLines } from "./report-lines.ts";

const MODES = ["leader", "follower", "observer", "standalone", "read-only"] as const;

export type Mode = (typeof MODES)[number];

/** The lines of plain `srvr` that tools read. Only a server that serves has them. */
const PLAIN_LINES = {
  version: one("Zookeeper version: {}", anyText),
  /** Packets since the start. */
  received: one("Received: {}", count),
  /** Includes the connection that asks. */
  connections: one("Connections: {}", count),
  outstanding: one("Outstanding: {}", count),
  zxid: one("Zxid: {}", hex),
  mode: one("Mode: {}", v.picklist(MODES)),
  nodes: one("Node count: {}", count),
};

/** The response to `srvr more tenants`. Null means not reported. */
export type ServerReport = Readonly<NonNullable<ReturnType<typeof parseSrvr>>>;

/** Whether a server accepts clients. With `leaderServes=no`, a healthy leader does not. */
export function acceptsClients({ mode, causes }: ServerReport): boolean {
  return mode !== null && causes.every(({ code }) => code !== "not-accepting-clients");
}

/**
 * Returns the value of each line, and the fields that follow from them; null if the text is no
 * answer to `srvr`.
 * @param isLocal if this machine has sent it.
 */
export function parseSrvr(text: string, isLocal = false) {
  const all = parseLines({ ...PLAIN_LINES, ...DETAIL_LINES, ...TENANT_LINES }, text);
  if (all.mode === null && !text.includes("not currently serving")) return null;
  // Tools get these lines only in the forms below.
  const { serverId, admin, adminAddress, adminHttps, storedNodes, members, ...others } = all;
  const { roomUse, largest, clientBytes, reservedBytes, fullHeapBytes, ...rest } = others;
  const { alertCount, alerts, tenancy, ...lines } = rest;
  const dataRoom: DataRoom | null = roomUse && {
    ...roomUse,
    largest,
    ...(clientBytes !== null && { clientBytes }),
    ...(reservedBytes !== null && { reservedBytes }),
    ...(fullHeapBytes !== null && { heapBytes: fullHeapBytes }),
  };
  const concerns: readonly ActiveAlert[] = alerts.map(({ alert, weight, message }) => {
    return { alert, isFault: weight === "fault", message };
  });
  return {
    ...lines,
    version: lines.version?.split(",", 1)[0] ?? null,
    nodes: lines.nodes ?? storedNodes,
    /** False for ZooKeeper, which has only the plain lines. */
    hasDetails: serverId !== null,
    id: serverId === "none" ? null : serverId,
    adminPort: admin?.port ?? null,
    isAdminSecure: admin?.scheme === "https",
    needsAdminTls: adminHttps !== null,
    /** The loopback address of the admin port, if the server runs on this machine. */
    localAdminHost: isLocal && isLoopback(adminAddress ?? "") ? adminAddress : null,
    timing: new Map(lines.timing.map(({ key, value }) => [key, String(value)])),
    /** On a leader: the learners that are in sync, and the last zxid that each has confirmed. */
    learners: new Map(lines.learners.map(({ id, zxid }) => [id, zxid])),
    slowLearners: new Map(lines.slowLearners.map(({ id, rates }) => [id, rates])),
    /** Only a leader or a standalone server reports it. */
    dataRoom,
    /** Active alerts; null if the server does not evaluate its own health. */
    concerns: alertCount === null ? null : concerns,
    sessionKeys: lines.sessionKeys ?? noSessionKeys,
    /** Of its tenants, without the passwords. Null without a file, or while it does not serve. */
    tenancyDigest: tenancy?.digest ?? null,
    isRootClosed: tenancy?.root === "closed",
    /** Only if the caller may read it. */
    config: parseMembership(members.join("\n")),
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
