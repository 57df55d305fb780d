/** Gathers one server's facts. Requests are sequential, to limit its load. */
import path from "node:path";
import {
  adminOf,
  askServer,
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
import { askClients, askClock, askMetrics } from "./ask-figures.ts";
import { askEnsembleInside, askZooKeeperInside, type Inside } from "./ask-inside.ts";
import { NOT_CHOSEN, type GatherOptions, type AskedServer } from "./gather-options.ts";
import { NOT_SERVING, Questions } from "./questions.ts";

const NO_LIST = new UnavailableFact("no member list reported", "allow the four-letter word 'conf'");
const NO_FIGURE = new UnavailableFact("the value is not reported", "use ZooKeeper 3.5 or later");

export async function gatherServer(
  target: AskedServer,
  given: GatherOptions,
): Promise<ServerFacts> {
  const { address, tls = given.access.tls } = target;
  const options = { ...given, access: { ...given.access, tls } };
  if (address === null) return absentServer(target, { kind: "unaddressed" });
  const answer = await askServer(address, options.access);
  if (answer.ok) return askAll({ ...target, address }, answer.value, options);
  const assumed = target.isPortAssumed === true ? " (the list has no client port for it)" : "";
  const message = answer.message + assumed;
  return absentServer(target, { kind: "silent", code: answer.code, message });
}

async function askAll(
  target: AskedServer & { readonly address: ServerAddress },
  report: ServerReport,
  options: GatherOptions,
): Promise<ServerFacts> {
  const { address, local, placement } = target;
  const { access, checks } = options;
  const { mode, causes, ensembleId } = report;
  const isEnsemble = report.hasDetails || report.version?.includes("-ensemble") === true;
  const reported = await identifyServer(address, access);
  const id = mode === "standalone" ? null : (reported.id ?? target.id);
  const inside = isEnsemble
    ? await askEnsembleInside(adminOf(target, report, access), id, options)
    : await askZooKeeperInside({ ...target, id }, mode !== null, options);
  const questions = new Questions(address, inside.admin, access);
  const settings = orElse(inside.settings, local?.settings);
  const known = optional(settings);
  const metrics = await askMetrics(questions, !!known && isOn(known, "jvm.pause.monitor"));
  const syncs = optional(metrics.syncs);
  const listed = mode === "standalone" ? null : (reported.config ?? inside.members);
  return {
    name: target.name,
    id: inside.id ?? id,
    placement,
    isForeign: target.isForeign === true,
    state: { kind: "answers", mode, causes, isEnsemble, ensembleId },
    members: listed === undefined ? orElse(mode ? NO_LIST : NOT_SERVING, local?.members) : listed,
    settings,
    properties: inside.properties,
    host: orElse(inside.host, local?.host),
    reachedAt: placement === undefined ? await resolveHost(address.host) : [],
    ...(await askLimits(questions, report.openMs !== null)),
    syncs: syncs
      ? { ...syncs, p99Ms: syncs.p99Ms ?? inside.process?.syncP99Ms ?? null }
      : metrics.syncs,
    openFiles: metrics.openFiles,
    pauseMs: inside.process?.pauseMs ?? (isEnsemble ? missingOf(inside) : metrics.pauseMs),
    heapLimitBytes:
      inside.process?.heapLimitBytes ?? (isEnsemble ? missingOf(inside) : await askHeap(questions)),
    residentBytes: inside.process?.residentBytes ?? null,
    clock:
      inside.clock ?? (await askClockIf(checks.includes("clocks"), report, questions, options)),
    clockJumpMs: inside.clockJumpMs,
    dataRoom: report.dataRoom,
    busyParents: inside.busyParents,
    refusedWords: await questions.refused(wordsFor(checks)),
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

function missingOf({ admin }: Inside): UnavailableFact {
  return admin instanceof UnavailableFact ? admin : NO_FIGURE;
}

async function askClockIf(
  isChosen: boolean,
  { mode }: ServerReport,
  questions: Questions,
  options: GatherOptions,
) {
  if (!isChosen || mode === "standalone") return NOT_CHOSEN;
  return mode === null ? NOT_SERVING : askClock(questions, options);
}

async function askLimits(
  questions: Questions,
  tellsAsked: boolean,
): Promise<Pick<ServerFacts, "folders" | "connections" | "sessionTimeoutMaxMs">> {
  const conf = await questions.word(
    ["conf", "configuration"],
    (text) => parseConf(text).settings,
    textsOf,
  );
  if (conf instanceof UnavailableFact) {
    return { folders: conf, connections: conf, sessionTimeoutMaxMs: conf };
  }
  const read = (key: string): string | undefined =>
    conf.get(key) ?? conf.get(key.replaceAll(/[A-Z]/gu, (letter) => `_${letter.toLowerCase()}`));
  const [data, log] = [read("dataDir") ?? "", read("dataLogDir") ?? ""];
  const folders = Object.entries(
    data === log ? { dataDir: data } : { dataDir: data, dataLogDir: log },
  );
  const perAddressMax = numberOf(read("maxClientCnxns"));
  const clients = await askClients(questions);
  const byAddress = new Map<string, number>();
  for (const { ip } of optional(clients) ?? []) byAddress.set(ip, (byAddress.get(ip) ?? 0) + 1);
  const timeoutsMs = new Map(optional(clients)?.map((one) => [one.session, one.timeoutMs]));
  const askedMs = new Map(
    optional(clients)?.map((one) => [one.session, one.askedMs ?? one.timeoutMs]),
  );
  const counts = { byAddress, timeoutsMs, ...(tellsAsked && { askedMs }) };
  const connections = perAddressMax === null ? NO_FIGURE : { ...counts, perAddressMax };
  return {
    // Servers report the directory `version-2` inside.
    folders: folders.map(([key, folder]) => ({ key, path: path.posix.dirname(folder) })),
    connections: clients instanceof UnavailableFact ? clients : connections,
    sessionTimeoutMaxMs: numberOf(read("maxSessionTimeout")) ?? NO_FIGURE,
  };
}

/** ZooKeeper reports the limit of its heap as `os.memory.max`, in MiB. */
async function askHeap(questions: Questions): Promise<Known<number>> {
  const entries = await questions.word(
    ["envi", "environment"],
    (text) => parseConf(text).settings,
    textsOf,
  );
  if (entries instanceof UnavailableFact) return entries;
  const mib = numberOf(entries.get("os.memory.max"));
  return mib === null ? NO_FIGURE : mib * 1024 * 1024;
}

async function findClosedMetricsPort(host: string, settings: Settings): Promise<number | null> {
  const port = metricsEndpointOf(settings)?.port ?? 0;
  const isValid = Number.isInteger(port) && port > 0 && port < 2 ** 16;
  return isValid && (await probePort(host, port)) !== "open" ? port : null;
}
