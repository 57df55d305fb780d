/** The facts of a healthy ensemble on three machines, and ways to break them. */
import { readReportedSettings } from "../../../src/config/index.ts";
import { NEEDS_ENSEMBLE } from "../../../src/diagnose/doctor/check.ts";
import type {
  Facts,
  FileFacts,
  FoundSystem,
  ServerFacts,
  ServerState,
  Settings,
  TreeFacts,
} from "../../../src/diagnose/doctor/facts.ts";
import { KNOWN_SYSTEMS } from "../../../src/diagnose/doctor/known-systems.ts";
import type { FolderReport, HostReport, PeerReport } from "../../../src/admin/host-answer.ts";
import { failure, type FailureCode } from "../../../src/admin/member.ts";
import { parseSrvr } from "../../../src/admin/parse-words.ts";
import { evaluateStatus } from "../../../src/diagnose/status/evaluate-status.ts";
import type { Probe } from "../../../src/diagnose/status/gather-status.ts";
import { parseQuorumConfig, type QuorumConfig } from "../../../src/wire/index.ts";

const HEALTHY_LINES = {
  clientPort: "2181",
  "autopurge.purgeInterval": "1",
  "ensemble.bootstrap": "explicit",
  "4lw.commands.whitelist": "ruok, mntr",
};

/** Returns healthy settings with these lines, and these system properties. */
export function settingsWith(
  lines: Record<string, string> = {},
  properties: Record<string, string> = {},
): Settings {
  const all = Object.entries({ ...HEALTHY_LINES, ...lines });
  const text = all.map(([key, value]) => `${key}=${value}\n`).join("");
  const { settings, warnings } = readReportedSettings(text, new Map(Object.entries(properties)));
  return { texts: settings, warnings };
}

/** Returns a list with a voter on each host, and further lines. */
export function listOf(hosts: readonly string[], ...more: string[]): QuorumConfig {
  const lines = hosts.map((host, at) => `server.${at + 1}=${host}:${2888 + at}:${3888 + at}`);
  return parseQuorumConfig([...lines, ...more].join("\n"));
}

export function folderWith(changes: Partial<FolderReport> = {}): FolderReport {
  return {
    key: "dataDir",
    path: "/data/zk",
    existingPath: "/data/zk",
    mount: { point: "/data", type: "ext4", root: "/" },
    space: { totalBytes: 100e9, freeBytes: 18e9 },
    history: { snapshotBytes: 1e8, writtenBytesPerDay: 2e9, snapshotGrowthBytesPerDay: 1e6 },
    ...changes,
  };
}

/** Returns the machine of server `id`. `peers` changes how it sees the members, by their ids. */
export function hostWith(
  id: number,
  changes: Partial<HostReport> = {},
  peers: Record<number, Partial<PeerReport>> = {},
): HostReport {
  const peerOf = (other: number): PeerReport => ({
    id: other,
    host: `zk${other}`,
    addresses: [`10.0.0.${other}`],
    ports: other === id ? [] : portsWith("open", "open"),
    ...peers[other],
  });
  return {
    folders: [folderWith()],
    memory: { limitBytes: 4e9, machineSwapBytes: 0, processSwapBytes: 0 },
    addresses: ["127.0.0.1", `10.0.0.${id}`],
    outgoingPorts: { first: 32_768, last: 60_999, reserved: [] },
    peers: [1, 2, 3].map(peerOf),
    ...changes,
  };
}

type PortState = PeerReport["ports"][number]["state"];

export function portsWith(quorum: PortState, election: PortState): PeerReport["ports"] {
  return [
    { kind: "quorum", port: 2888, state: quorum },
    { kind: "election", port: 3888, state: election },
  ];
}

export function answers(changes: Partial<ServerState & { kind: "answers" }> = {}): ServerState {
  const state = { mode: "follower", causes: [], isEnsemble: true, ensembleId: "one" } as const;
  return { kind: "answers", ...state, ...changes };
}

function subjectOf(id: number) {
  return {
    id,
    members: listOf(["zk1", "zk2", "zk3"]),
    settings: settingsWith(),
    host: hostWith(id),
    syncs: { count: 1000, meanMs: 2, maxMs: 30, p99Ms: 12 },
  };
}

function serverOf(id: number): ServerFacts {
  return {
    ...subjectOf(id),
    name: `zk${id}`,
    state: answers({ mode: id === 3 ? "leader" : "follower" }),
    isForeign: false,
    reachedAt: [`10.0.0.${id}`],
    folders: [{ key: "dataDir", path: "/data/zk" }],
    connections: { byAddress: new Map([["10.0.1.7", 47]]), perAddressMax: 60 },
    sessionTimeoutMaxMs: 40_000,
    openFiles: { open: 100, max: 1024 },
    heapLimitBytes: 2e9,
    residentBytes: 2e8,
    pauseMs: 40,
    clock: { minMs: 100 * id, maxMs: 100 * id + 5 },
    clockJumpMs: 1,
    refusedWords: [],
    closedMetricsPort: null,
  };
}

/** Returns what `status` sees of a server. */
function probeOf({ name, id, state }: ServerFacts): Probe {
  const member = { name, id, address: { host: name, port: 2181 } };
  if (state.kind === "unaddressed" || state.kind === "unconfirmed")
    return { member, report: null, monitor: null };
  if (state.kind === "silent") {
    return { member, report: failure(state.code as FailureCode, state.message), monitor: null };
  }
  const lines = [
    state.mode === null ? "not currently serving" : `Mode: ${state.mode}`,
    ...[`Server id: ${id}`, "Alerts: 0", "Learner: 1 0x0", "Learner: 2 0x0"],
    ...state.causes.map(({ code, message }) => `Cause: ${code}: ${message}`),
  ];
  return { member, report: { ok: true, value: parseSrvr(lines.join("\n"))! }, monitor: null };
}

/** Returns a system at `/app`, whose ephemeral nodes belong to these sessions. */
export function found(name: string, ...sessions: string[]): FoundSystem {
  const system = KNOWN_SYSTEMS.find((known) => known.name === name)!;
  return { system, path: "/app", sessions: new Set(sessions) };
}

type Change = Partial<ServerFacts>;

/** Returns a running ensemble. `changes` are for one server by its id, or for `all`. */
export function running(
  changes: { all?: Change; 1?: Change; 2?: Change; 3?: Change } = {},
  tree: Partial<TreeFacts> = {},
): Facts {
  const servers = ([1, 2, 3] as const).map((id) => ({
    ...serverOf(id),
    ...changes.all,
    ...changes[id],
  }));
  const observation = { config: listOf(["zk1", "zk2", "zk3"]), probes: servers.map(probeOf) };
  return {
    file: null,
    servers,
    status: evaluateStatus(observation, "doctor"),
    tree: {
      isRootOpen: true,
      largest: [],
      busyParents: [],
      systems: [found("Solr")],
      gaps: [],
      ...tree,
    },
  };
}

/** Returns the file of server 1 before its start. */
export function beforeStart(changes: Partial<FileFacts> = {}): Facts {
  const file: FileFacts = {
    ...subjectOf(1),
    name: "zoo.cfg",
    refusal: null,
    corruption: null,
    idProblem: null,
    takenPorts: [],
    javaHeapBytes: 1e9,
    isRootOpen: true,
    ...changes,
  };
  return { file, servers: [], status: null, tree: NEEDS_ENSEMBLE };
}
