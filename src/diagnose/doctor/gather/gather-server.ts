/** Gathers one server's facts. Requests are sequential, to limit its load. */
import path from "node:path";
import {
  adminOf,
  askMember,
  identifyServer,
  numberOf,
  parseConf,
  textsOf,
  type ServerReport,
} from "../../../admin/index.ts";
import type { ServerAddress } from "../../../client/index.ts";
import { probePort, resolveHost } from "../../../server/index.ts";
import { absentServer } from "../absent-servers.ts";
import { optional } from "../check.ts";
import { MONITORING_WORDS } from "../checks/monitoring.ts";
import { UnavailableFact, type Known, type ServerFacts, type Settings } from "../facts.ts";
import { SYSTEM_WORDS } from "../known-systems.ts";
import { isOn, metricsEndpointOf } from "../settings.ts";
import { askClients, askClock, askMetrics } from "./ask-metrics.ts";
import { askEnsembleDetails, askZooKeeperDetails, type AdminDetails } from "./ask-details.ts";
import { NOT_CHOSEN, type GatherOptions, type TargetServer } from "./gather-options.ts";
import { NOT_SERVING, ServerQueries } from "./server-queries.ts";

const NO_LIST = new UnavailableFact("no member list reported", "allow the four-letter word 'conf'");
const NOT_REPORTED = new UnavailableFact("the value is not reported", "use ZooKeeper 3.5 or later");

export async function gatherServer(
  target: TargetServer,
  given: GatherOptions,
): Promise<ServerFacts> {
  const { address, tls = given.access.tls } = target;
  const options = { ...given, access: { ...given.access, tls } };
  if (address === null) return absentServer(target, { kind: "unaddressed" });
  const answer = await askMember(target, options.access);
  if (answer.ok) return askAll({ ...target, address }, answer.value, options);
  // A server that is not serving may have no proof, and gets no session.
  const { unprovenReport: report } = answer;
  if (report?.mode === null) return askAll({ ...target, address }, report, options);
  if (answer.code === "unconfirmed") return absentServer(target, { kind: "unconfirmed" });
  const assumed = target.isPortAssumed === true ? " (the list has no client port for it)" : "";
  const message = answer.message + assumed;
  return absentServer(target, { kind: "silent", code: answer.code, message });
}

async function askAll(
  target: TargetServer & { readonly address: ServerAddress },
  report: ServerReport,
  options: GatherOptions,
): Promise<ServerFacts> {
  const { address, local, placement } = target;
  const { access, checks } = options;
  const { mode, causes, ensembleId } = report;
  const isEnsemble = report.hasDetails || report.version?.includes("-ensemble") === true;
  const reported = await identifyServer(address, access);
  const id = mode === "standalone" ? null : (reported.id ?? target.id);
  const details = isEnsemble
    ? await askEnsembleDetails(adminOf(target, report, access), id, options)
    : await askZooKeeperDetails({ ...target, id }, mode !== null, options);
  const queries = new ServerQueries(address, details.admin, access);
  const settings = orElse(details.settings, local?.settings);
  const known = optional(settings);
  const metrics = await askMetrics(queries, !!known && isOn(known, "jvm.pause.monitor"));
  const syncs = optional(metrics.syncs);
  const listed = mode === "standalone" ? null : (reported.config ?? details.members);
  return {
    name: target.name,
    id: details.id ?? id,
    placement,
    isForeign: target.isForeign === true,
    state: { kind: "answers", mode, causes, isEnsemble, ensembleId },
    members: listed === undefined ? orElse(mode ? NO_LIST : NOT_SERVING, local?.members) : listed,
    settings,
    properties: details.properties,
    host: orElse(details.host, local?.host),
    reachedAt: placement === undefined ? await resolveHost(address.host) : [],
    ...(await askLimits(queries, report)),
    syncs: syncs
      ? { ...syncs, p99Ms: syncs.p99Ms ?? details.process?.syncP99Ms ?? null }
      : metrics.syncs,
    openFiles: metrics.openFiles,
    pauseMs: details.process?.pauseMs ?? (isEnsemble ? missingOf(details) : metrics.pauseMs),
    heapLimitBytes:
      details.process?.heapLimitBytes ?? (isEnsemble ? missingOf(details) : await askHeap(queries)),
    residentBytes: details.process?.residentBytes ?? null,
    clock: details.clock ?? (await askClockIf(checks.includes("clocks"), report, queries, options)),
    clockJumpMs: details.clockJumpMs,
    dataRoom: report.dataRoom,
    busyParents: details.busyParents,
    refusedWords: await queries.refused(wordsFor(checks)),
    closedMetricsPort:
      placement === undefined && checks.includes("monitoring") && known
        ? await findClosedMetricsPort(address.host, known)
        : null,
  };
}

function wordsFor(checks: readonly string[]): string[] {
  return [...new Set([...MONITORING_WORDS, ...(checks.includes("systems") ? SYSTEM_WORDS : [])])];
}

function orElse<Fact>(fact: Known<Fact>, other: Known<Fact> | undefined): Known<Fact> {
  return fact instanceof UnavailableFact && other !== undefined ? other : fact;
}

function missingOf({ admin }: AdminDetails): UnavailableFact {
  return admin instanceof UnavailableFact ? admin : NOT_REPORTED;
}

async function askClockIf(
  isChosen: boolean,
  { mode }: ServerReport,
  queries: ServerQueries,
  options: GatherOptions,
) {
  if (!isChosen || mode === "standalone") return NOT_CHOSEN;
  return mode === null ? NOT_SERVING : askClock(queries, options);
}

async function askLimits(
  queries: ServerQueries,
  { openMs, timing }: ServerReport,
): Promise<Pick<ServerFacts, "folders" | "connections" | "sessionTimeoutMaxMs" | "conf">> {
  const conf = await queries.word(
    ["conf", "configuration"],
    (text) => parseConf(text).settings,
    textsOf,
  );
  if (conf instanceof UnavailableFact) {
    return { folders: conf, connections: conf, sessionTimeoutMaxMs: conf, conf: timing };
  }
  const read = (key: string): string | undefined =>
    conf.get(key) ?? conf.get(key.replaceAll(/[A-Z]/gu, (letter) => `_${letter.toLowerCase()}`));
  const data = read("dataDir") ?? "";
  const log = read("dataLogDir") ?? "";
  const folders = Object.entries(
    data === log ? { dataDir: data } : { dataDir: data, dataLogDir: log },
  );
  const perAddressMax = numberOf(read("maxClientCnxns"));
  const clients = await askClients(queries);
  const byAddress = new Map<string, number>();
  for (const { ip } of optional(clients) ?? []) byAddress.set(ip, (byAddress.get(ip) ?? 0) + 1);
  const timeoutsMs = new Map(optional(clients)?.map((one) => [one.session, one.timeoutMs]));
  const askedMs = new Map(
    optional(clients)?.map((one) => [one.session, one.askedMs ?? one.timeoutMs]),
  );
  const reportsRequestedTimeout = openMs !== null;
  const counts = { byAddress, timeoutsMs, ...(reportsRequestedTimeout && { askedMs }) };
  const connections = perAddressMax === null ? NOT_REPORTED : { ...counts, perAddressMax };
  return {
    conf: new Map([...timing, ...conf]),
    // Servers report the directory `version-2` inside.
    folders: folders.map(([key, folder]) => ({ key, path: path.posix.dirname(folder) })),
    connections: clients instanceof UnavailableFact ? clients : connections,
    sessionTimeoutMaxMs: numberOf(read("maxSessionTimeout")) ?? NOT_REPORTED,
  };
}

/** ZooKeeper reports the limit of its heap as `os.memory.max`, in MiB. */
async function askHeap(queries: ServerQueries): Promise<Known<number>> {
  const entries = await queries.word(
    ["envi", "environment"],
    (text) => parseConf(text).settings,
    textsOf,
  );
  if (entries instanceof UnavailableFact) return entries;
  const mib = numberOf(entries.get("os.memory.max"));
  return mib === null ? NOT_REPORTED : mib * 1024 * 1024;
}

async function findClosedMetricsPort(host: string, settings: Settings): Promise<number | null> {
  const port = metricsEndpointOf(settings)?.port ?? 0;
  const isValid = Number.isInteger(port) && port > 0 && port < 2 ** 16;
  return isValid && (await probePort(host, port)) !== "open" ? port : null;
}
