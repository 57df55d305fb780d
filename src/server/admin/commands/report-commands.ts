/** Admin commands that report on the server itself and on its data (ZooKeeper 3.9 `Commands`). */
import { readdir, stat } from "node:fs/promises";
import path from "node:path";
import { forEachInSteps, groupInSteps, mapInSteps, type Steps } from "../../../base/index.ts";
import { parseSnapshotNames } from "../../../storage/index.ts";
import { formatHex } from "../../../wire/index.ts";
import type { SizeSummary } from "../../metrics/statistics.ts";
import { describeConnection } from "../connection-report.ts";
import { describeEnvironment } from "../environment.ts";
import { folderBytes } from "../folder-size.ts";
import { resetConnections, resetServer } from "../four-letter-words.ts";
import { Double } from "../java-text.ts";
import { monitorValues } from "../monitor-values.ts";
import { VERSION_TEXT, type PortKind, type ServerFacts } from "../server-facts.ts";
import { sessionDeadlines } from "../session-report.ts";
import { eachWatch } from "../watch-report.ts";
import type { AdminCommand, AnswerFields, CommandContext, CommandResult } from "./admin-command.ts";

const none: CommandResult = {};

export const reportCommands: readonly AdminCommand[] = [
  { names: ["configuration", "conf", "config"], run: ({ facts }) => data(configuration(facts)) },
  {
    names: ["connection_stat_reset", "crst"],
    method: "any",
    run: ({ facts }) => {
      resetConnections(facts.clients.connections);
      return none;
    },
  },
  { names: ["connections", "cons"], run: (context) => ({ gather: connections(context, "long") }) },
  { names: ["dirs"], run: dirs },
  { names: ["dump"], run: (context) => ({ gather: dump(context) }) },
  {
    names: ["environment", "env", "envi"],
    needsServer: false,
    run: () => data(Object.fromEntries(describeEnvironment())),
  },
  {
    names: ["get_trace_mask", "gtmk"],
    needsServer: false,
    run: ({ traceMask }) => data({ tracemask: traceMask.value }),
  },
  { names: ["hash"], run: digests },
  {
    names: ["initial_configuration", "icfg"],
    run: ({ facts, rights }) => {
      const lines = facts.config.shownEntries.map(
        ([key, value]) => `${key}=${rights.showSetting(key, value)}\n`,
      );
      return data({ initial_configuration: lines.join("") });
    },
  },
  {
    names: ["is_read_only", "isro"],
    run: ({ facts }) => data({ read_only: facts.mode === "read-only" }),
  },
  { names: ["last_snapshot", "lsnp"], run: lastSnapshot },
  {
    names: ["monitor", "mntr"],
    run: ({ facts, rights }) => ({ gather: monitorValues(facts, rights) }),
  },
  { names: ["ruok"], run: () => none },
  { names: ["server_stats", "srvr"], run: async ({ facts }) => data(await serverStats(facts)) },
  { names: ["set_trace_mask", "stmk"], needsServer: false, run: setTraceMask },
  {
    names: ["stats", "stat"],
    run: async (context) => ({ gather: stats(context, await serverStats(context.facts)) }),
  },
  {
    names: ["stat_reset", "srst"],
    method: "any",
    run: async ({ facts }) => {
      await facts.steps.run(resetServer(facts));
      return none;
    },
  },
  { names: ["system_properties", "sysp"], needsServer: false, run: systemProperties },
  { names: ["watch_summary", "wchs"], run: watchSummary },
  { names: ["watches", "wchc"], run: (context) => ({ gather: watches(context) }) },
  { names: ["watches_by_path", "wchp"], run: (context) => ({ gather: watchesByPath(context) }) },
];

function data(members: Readonly<Record<string, unknown>>): CommandResult {
  return { data: members };
}

function configuration(facts: ServerFacts): Record<string, unknown> {
  const { config, folders, ports, reportedId } = facts;
  return {
    client_port: ports.plainPort || -1,
    data_dir: folders.data,
    data_log_dir: folders.log,
    tick_time: config.tickTimeMs,
    max_client_cnxns: config.live.maxClientCnxns,
    min_session_timeout: config.live.minSessionTimeoutMs,
    max_session_timeout: config.live.maxSessionTimeoutMs,
    server_id: reportedId,
    client_port_listen_backlog: config.clientPortListenBacklog ?? -1,
  };
}

function* connections(context: CommandContext, form: "long" | "short"): Steps<AnswerFields> {
  const listAt = (port: PortKind): Steps<Record<string, unknown>[]> =>
    mapInSteps(
      // A connection that has sent a four-letter word is not a client.
      context.facts.connectionsAt(port).filter(({ frames }) => !frames.isEnded),
      (connection) => describeConnection(connection, form === "long" ? context : undefined),
    );
  return {
    connections: yield* listAt({ isSecure: false }),
    secure_connections: yield* listAt({ isSecure: true }),
  };
}

function* stats(context: CommandContext, ofServer: AnswerFields): Steps<AnswerFields> {
  return { ...ofServer, ...(yield* connections(context, "short")) };
}

async function dirs({ facts }: CommandContext): Promise<CommandResult> {
  const { folders } = facts;
  return data({
    datadir_size: await folderBytes(folders.data),
    logdir_size: await folderBytes(folders.log),
  });
}

function* dump({ facts, rights }: CommandContext): Steps<AnswerFields> {
  const deadlines = new Map(yield* sessionDeadlines(facts, rights));
  const { tree } = facts;
  const owners = yield* groupInSteps(tree.ephemeralOwners(), (id) => [rights.showSession(id), id]);
  const paths = new Map<bigint, string[]>();
  for (const [shown, ids] of hiddenFirst(owners)) {
    const owned = ids.values().flatMap((id) => tree.eachEphemeralOf(id));
    paths.set(shown, yield* mapInSteps(owned, rights.showPath));
  }
  return {
    expiry_time_to_session_ids: deadlines,
    expiry_time_to_session_ids_hex: yield* withHexIds(deadlines),
    session_id_to_ephemeral_paths: paths,
  };
}

function digests({ facts }: CommandContext): CommandResult {
  return data({
    digests: facts.replica.digests.records.map(({ zxid, digest }) => ({
      zxid,
      zxid_hex: formatHex(zxid),
      digest: BigInt.asIntN(64, digest),
      digest_hex: formatHex(digest),
      digest_version: 2,
    })),
  });
}

async function lastSnapshot({ facts }: CommandContext): Promise<CommandResult> {
  const folder = facts.folders.data;
  const newest = parseSnapshotNames(await readdir(folder)).at(-1);
  if (newest === undefined) return data({ zxid: "ffffffffffffffff", timestamp: -1 });
  const { mtimeMs } = await stat(path.join(folder, newest.name));
  return data({ zxid: newest.zxid.toString(16), timestamp: Math.floor(mtimeMs / 1000) });
}

async function serverStats(facts: ServerFacts): Promise<Record<string, unknown>> {
  const { folders } = facts;
  const sizes = [await folderBytes(folders.data), await folderBytes(folders.log)];
  const { statistics } = facts.clients;
  const { latency } = statistics;
  const replies = describeSizes(facts.clients.metrics.responseSizes);
  const server = {
    packets_sent: statistics.sent,
    packets_received: statistics.received,
    fsync_threshold_exceed_count: facts.slowSyncCount,
    client_response_stats: replies,
    data_dir_size: sizes[0],
    log_dir_size: sizes[1],
    provider_null: false,
    last_processed_zxid: facts.tree.lastProcessedZxid,
    last_processed_zxid_hex: formatHex(facts.tree.lastProcessedZxid),
    outstanding_requests: facts.outstandingCount,
    server_state: facts.mode,
    avg_latency: new Double(latency.meanMs),
    max_latency: Math.floor(latency.maxMs),
    min_latency: Math.floor(latency.minMs),
    num_alive_client_connections: facts.clients.connections.size,
    uptime: facts.uptimeMs,
    auth_failed_count: facts.clients.metrics.authFailures,
    non_mtlsremote_conn_count: facts.clients.metrics.plainRemoteConnections,
    non_mtlslocal_conn_count: facts.clients.metrics.plainLocalConnections,
  };
  const proposals = describeSizes(facts.clients.metrics.proposalSizes);
  return {
    version: VERSION_TEXT,
    read_only: facts.mode === "read-only",
    server_stats: server,
    client_response: replies,
    ...(facts.mode === "leader" ? { proposal_stats: proposals } : {}),
    node_count: facts.tree.nodeCount,
  };
}

function describeSizes({ last, min, max }: SizeSummary): Record<string, number> {
  return { last_buffer_size: last, min_buffer_size: min, max_buffer_size: max };
}

function setTraceMask({ parameters, traceMask }: CommandContext): CommandResult {
  const error = "setTraceMask requires long traceMask argument";
  const text = parameters.get("traceMask");
  if (text === undefined) return data({ error });
  if (!/^[+-]?\d{1,19}$/u.test(text) || BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) {
    return data({ error: `${error}, got ${text}` });
  }
  traceMask.value = BigInt(text);
  return data({ tracemask: traceMask.value });
}

/** Returns the settings that are system properties in ZooKeeper, because Node.js has none. */
function systemProperties({ facts, rights }: CommandContext): CommandResult {
  const properties = [
    ...describeEnvironment().filter(([name]) => /^(?:java|os|user)\./u.test(name)),
    ...facts.config.shownProperties.map(
      ([key, value]) => [key, rights.showSetting(key, value)] as const,
    ),
  ];
  return data(Object.fromEntries(properties.sort(([left], [right]) => (left < right ? -1 : 1))));
}

function watchSummary({ facts }: CommandContext): CommandResult {
  const { watchers, paths, count } = facts.clients.watches.nodeWatches;
  return data({ num_connections: watchers, num_paths: paths, num_total_watches: count });
}

function* watches({ facts, rights }: CommandContext): Steps<AnswerFields> {
  const found = yield* groupInSteps(eachWatch(facts, rights), (watch) => watch);
  const sessions = new Map<bigint, string[]>();
  yield* forEachInSteps(hiddenFirst(found), ([id, paths]) => sessions.set(id, paths));
  return { session_id_to_watched_paths: sessions };
}

function* watchesByPath({ facts, rights }: CommandContext): Steps<AnswerFields> {
  const paths = yield* groupInSteps(eachWatch(facts, rights), ([id, path]) => [path, id]);
  return { path_to_session_ids: paths, path_to_session_ids_hex: yield* withHexIds(paths) };
}

function* withHexIds<Key>(lists: ReadonlyMap<Key, readonly bigint[]>): Steps<Map<Key, string[]>> {
  const texts = new Map<Key, string[]>();
  for (const [key, ids] of lists) texts.set(key, yield* mapInSteps(ids, formatHex));
  return texts;
}

/** Yields the entries by session id, beginning with that of the hidden sessions. */
function* hiddenFirst<Value>(bySession: ReadonlyMap<bigint, Value>): Generator<[bigint, Value]> {
  const hidden = bySession.get(0n);
  if (hidden !== undefined) yield [0n, hidden];
  for (const entry of bySession) if (entry[0] !== 0n) yield entry;
}
