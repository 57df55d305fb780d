/**
 * Produces the answers to four-letter words in ZooKeeper's own format (3.9, `server/command/`).
 * Tools parse these answers, so names, order and line ends are part of the contract.
 * `four-letter-word-service.ts` checks which words are allowed, and sends the answers.
 */
import type { Stepped, Steps, Stream } from "../../base/index.ts";
import { formatHex, formatQuorumConfig } from "../../wire/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { rightsOfWord } from "./caller-of.ts";
import type { CallerRights } from "./caller-rights.ts";
import { formatConnection } from "./connection-report.ts";
import { describeEnvironment } from "./environment.ts";
import { folderBytes } from "./folder-size.ts";
import { formatDouble } from "./java-text.ts";
import { monitorValues, type MonitorValues } from "./monitor-values.ts";
import { NOT_SERVING, VERSION_TEXT, type PortKind, type ServerFacts } from "./server-facts.ts";
import { dumpSessions } from "./session-report.ts";
import type { TraceMask } from "./trace-mask.ts";
import { formatPathsBySession, formatSessionsByPath, formatWatchSummary } from "./watch-report.ts";

/** Text that is ready at once, later, or in steps. */
export type WordAnswer = string | Promise<string> | Stepped<string>;

/**
 * Returns the answer to `word`, which must be an allowed four-letter word other than `stmk`.
 * Reports on connections show only those of the port that received the word.
 */
export function answerFourLetterWord(
  word: string,
  facts: ServerFacts,
  traceMask: TraceMask,
  caller: ClientConnection,
): WordAnswer {
  const isServing = facts.mode !== null;
  if (word === "ruok") return "imok";
  if (word === "gtmk") return String(traceMask.value);
  if (word === "envi") return formatEnvironment();
  if (word === "isro") return facts.mode === "read-only" ? "ro" : isServing ? "rw" : "null";
  if (!isServing) return word === "hash" ? NOT_SERVING : `${NOT_SERVING}\n`;
  return answers[word]?.(facts, rightsOfWord(facts, caller), caller) ?? "";
}

type Answerer = (facts: ServerFacts, rights: CallerRights, port: PortKind) => WordAnswer;

const answers: Readonly<Record<string, Answerer>> = {
  conf: (facts, _rights, port) => formatConfiguration(facts, port),
  cons: formatConnections,
  crst: (facts, _rights, port) => {
    resetConnections(facts.connectionsAt(port));
    return "Connection stats reset.\n";
  },
  dirs: formatFolders,
  dump: dumpSessions,
  hash: formatDigests,
  mntr: (facts, rights) => formatMonitor(monitorValues(facts, rights)),
  srst: async (facts) => {
    await facts.steps.run(resetServer(facts));
    facts.clients.metrics.proposalSizes.reset();
    return "Server stats reset.\n";
  },
  srvr: (facts) => `${formatVersion(facts)}${formatServer(facts)}`,
  stat: (facts, _rights, port) => formatStatus(facts, port),
  wchc: formatPathsBySession,
  wchp: formatSessionsByPath,
  wchs: formatWatchSummary,
};

/** Resets the statistics that `cons` shows. */
export function resetConnections(connections: Iterable<ClientConnection>): void {
  for (const { activity } of connections) activity.reset();
}

/** Resets the statistics that `srvr` and `mntr` show. */
export function* resetServer({ clients, metrics }: ServerFacts): Steps {
  yield* metrics.reset();
  clients.statistics.reset();
  clients.metrics.responseSizes.reset();
}

function formatVersion({ mode }: ServerFacts): string {
  const readOnly = "READ-ONLY mode; serving only read-only clients\n";
  return `Zookeeper version: ${VERSION_TEXT}\n${mode === "read-only" ? readOnly : ""}`;
}

function formatServer(facts: ServerFacts): string {
  const { statistics, connections } = facts.clients;
  const { minMs, meanMs, maxMs } = statistics.latency;
  const lines = [
    `Latency min/avg/max: ${Math.floor(minMs)}/${formatDouble(meanMs)}/${Math.floor(maxMs)}`,
    `Received: ${statistics.received}`,
    `Sent: ${statistics.sent}`,
    `Connections: ${connections.size}`,
    `Outstanding: ${facts.outstandingCount}`,
    `Zxid: ${formatHex(facts.tree.lastProcessedZxid)}`,
    `Mode: ${facts.mode ?? "unknown"}`,
    `Node count: ${facts.tree.nodeCount}`,
  ];
  const { last, min, max } = facts.clients.metrics.proposalSizes;
  if (facts.mode === "leader") lines.push(`Proposal sizes last/min/max: ${last}/${min}/${max}`);
  return `${lines.join("\n")}\n`;
}

/** Returns a report like that of `srvr`, even while the server does not serve clients. */
export function describeServer(facts: ServerFacts): string {
  const { tree, replica } = facts;
  const sessions = tree.globalSessions.size;
  return `${formatServer(facts)}Role: ${replica.peer.role}\nSessions: ${sessions}\n`;
}

function* formatStatus(facts: ServerFacts, port: PortKind): Generator<string> {
  yield `${formatVersion(facts)}Clients:\n`;
  for (const connection of facts.connectionsAt(port)) yield `${formatConnection(connection)}\n`;
  yield `\n${formatServer(facts)}`;
}

function* formatConnections(
  facts: ServerFacts,
  rights: CallerRights,
  port: PortKind,
): Generator<string> {
  for (const connection of facts.connectionsAt(port)) {
    yield `${formatConnection(connection, { facts, rights })}\n`;
  }
  yield "\n";
}

async function formatConfiguration(facts: ServerFacts, port: PortKind): Promise<string> {
  const { config, folders, ports, ownLine: own } = facts;
  const lines = [
    `clientPort=${ports.plainPort || -1}`,
    `secureClientPort=${ports.securePort || -1}`,
    `dataDir=${folders.data}`,
    `dataDirSize=${await folderBytes(folders.data)}`,
    `dataLogDir=${folders.log}`,
    `dataLogSize=${await folderBytes(folders.log)}`,
    `tickTime=${config.tickTimeMs}`,
    `maxClientCnxns=${config.live.maxClientCnxns}`,
    `minSessionTimeout=${config.live.minSessionTimeoutMs}`,
    `maxSessionTimeout=${config.live.maxSessionTimeoutMs}`,
    `clientPortListenBacklog=${config.clientPortListenBacklog ?? -1}`,
    `serverId=${facts.reportedId}`,
  ];
  const address = own?.addresses[0];
  if (!config.replicated || own === undefined || address === undefined) {
    return `${lines.join("\n")}\n`;
  }
  lines.push(
    `initLimit=${config.initLimitTicks}`,
    `syncLimit=${config.syncLimitTicks}`,
    "electionAlg=3",
    `electionPort=${address.electionPort}`,
    `quorumPort=${address.quorumPort}`,
    `peerType=${own.role === "observer" ? 1 : 0}`,
  );
  const text = `${lines.join("\n")}\n`;
  // ZooKeeper prints the membership as it is, without a line end.
  const members = formatQuorumConfig(facts.membersAt(port));
  return facts.isInQuorum ? `${text}membership: \n${members}` : text;
}

async function formatFolders({ folders }: ServerFacts): Promise<string> {
  const data = await folderBytes(folders.data);
  const log = await folderBytes(folders.log);
  return `datadir_size: ${data}\nlogdir_size: ${log}\n`;
}

function formatDigests({ replica }: ServerFacts): string {
  return replica.digests.records
    .map(({ zxid, digest }) => `${zxid.toString(16)}: ${BigInt.asIntN(64, digest)}\n`)
    .join("");
}

function* formatMonitor(values: Steps<MonitorValues>): Stream<string> {
  for (const [name, value] of yield* values) {
    // Collectors split a line at its first blank, and the label of a name may have one.
    yield `zk_${name.replaceAll(/\s/gu, "_20_")}\t${String(value)}\n`;
  }
}

function formatEnvironment(): string {
  const lines = describeEnvironment().map(([name, value]) => `${name}=${value}\n`);
  return `Environment:\n${lines.join("")}`;
}
