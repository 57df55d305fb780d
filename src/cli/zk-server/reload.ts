/** Runs `ensemble reload`: sends SIGHUP, which needs no credentials, and reports the result. */
import type { ServerReport } from "../../admin/index.ts";
import { EnsembleError, type Clock } from "../../base/index.ts";
import {
  describeIgnored,
  describeTenants,
  loadAsItsServer,
  seriousWarnings,
} from "../../config/index.ts";
import { TENANTS_KEY, type ServerConfig } from "../../config/index.ts";
import { serverOnFolder } from "../../storage/index.ts";
import { readTextIfExists } from "../../system/files/index.ts";
import { pause, systemTimers } from "../../system/index.ts";
import { SERVER_COMMANDS } from "../../system/server-commands.ts";
import { chooseConfigFile, loadOr, readMinimalConfig } from "./load-config.ts";
import { POLL_MS, isAlive, isListening, queryServer, signal, waitUntil } from "./local-server.ts";
import type { ZkServerDeps } from "./run.ts";

const RELOAD_TIMEOUT_MS = 10_000;
/** A file of tenants that completes a quorum is in force by then. */
const IN_FORCE_MS = 1000;

/** @throws EnsembleError `refused` if no server reloads, or if it rejects the configuration. */
export async function runReload(given: string | undefined, deps: ZkServerDeps): Promise<void> {
  const { clock, stdout, stderr } = deps;
  const file = chooseConfigFile(given, deps);
  const config = loadOr(
    () => loadAsItsServer(file, deps),
    () => readMinimalConfig(file),
    stderr,
  );
  const startMs = clock.monotonicMs();
  const pid = await findReloadable(config, clock);
  const errno = signal(pid, "SIGHUP");
  if (errno !== null) throw refusal(`Cannot signal process ${pid}: ${errno}. Run as its user`);
  const report = await waitForLoad(config, clock, { pid, startMs });
  const { failedReloads, awaitingRestart } = report;
  if (failedReloads !== null) throw refusal(`The server rejected the reload: ${failedReloads}`);
  const except = `, except for these, which need a restart: ${awaitingRestart.join(", ")}`;
  stdout.write(`Reloaded${awaitingRestart.length === 0 ? "" : except}\n`);
  for (const line of await reportTenants(config, report, clock)) stdout.write(`${line}\n`);
  for (const text of listWarnings(config, report)) stderr.write(`warning: ${text}\n`);
}

/** Returns the process on the data directory, once it is known that SIGHUP will not kill it. */
async function findReloadable(config: ServerConfig, clock: Clock): Promise<number> {
  const pid = serverOnFolder(config.dataDir);
  const absent = refusal(`Cannot reload: no server is running on '${config.dataDir}'`);
  if (pid === null || runsServer(pid) === false) throw absent;
  await waitUntil(clock, async () => !isAlive(pid) || isListening(config));
  const report = await queryServer(config);
  // A server at its connection limit cannot be queried, and needs a reload to raise the limit.
  const canReload = report === null ? runsServer(pid) === true : report.loaded?.pid === pid;
  if (!canReload) {
    const why = "it does not identify itself on the configured client port";
    throw refusal(`Cannot reload process ${pid}: ${why}. Restart it, or use the admin API`);
  }
  if (serverOnFolder(config.dataDir) !== pid) throw absent;
  return pid;
}

/** Returns the first report in which the process has read its configuration since `startMs`. */
async function waitForLoad(
  config: ServerConfig,
  clock: Clock,
  { pid, startMs }: { readonly pid: number; readonly startMs: number },
): Promise<ServerReport> {
  const endMs = clock.monotonicMs() + RELOAD_TIMEOUT_MS;
  while (clock.monotonicMs() <= endMs) {
    await pause(systemTimers, POLL_MS);
    const report = await queryServer(config);
    const elapsedMs = clock.monotonicMs() - startMs;
    if (report?.loaded?.pid === pid && report.loaded.ageMs <= elapsedMs) return report;
  }
  throw refusal("Sent SIGHUP, but got no result. Check the log");
}

async function reportTenants(
  config: ServerConfig,
  report: ServerReport,
  clock: Clock,
): Promise<string[]> {
  const { tenancy } = config.auth;
  if (tenancy === undefined || report.awaitingRestart.includes(TENANTS_KEY)) return [];
  const endMs = clock.monotonicMs() + IN_FORCE_MS;
  let state = report.tenantsFile;
  while (state !== "in force" && clock.monotonicMs() <= endMs) {
    await pause(systemTimers, POLL_MS);
    state = (await queryServer(config))?.tenantsFile ?? null;
  }
  const outcome =
    state === "in force"
      ? "These tenants are in force"
      : "These tenants are not in force yet: a quorum of voters must load the same file";
  return [...describeTenants(tenancy), ...report.revocations, outcome];
}

function listWarnings({ warnings }: ServerConfig, report: ServerReport): string[] {
  // Before a restart, all warnings matter: they say what it would do.
  const found = report.awaitingRestart.length === 0 ? seriousWarnings(warnings) : warnings;
  // The server may have flags that this process cannot see, so it decides what has no effect.
  const own = found.filter((warning) => {
    const isAboutLaunch = warning.key === null && warning.code === "no_effect";
    const ignored = describeIgnored([warning]);
    return !isAboutLaunch && ignored.every((one) => report.ignoredSettings.includes(one));
  });
  const unseen = report.ignoredSettings.filter((one) => !describeIgnored(own).includes(one));
  return [...own.map(({ message }) => message), ...unseen];
}

/** Commands such as `recover` lock the data too, and SIGHUP would kill them. Null if unknown. */
function runsServer(pid: number): boolean | null {
  const line = readTextIfExists(`/proc/${pid}/cmdline`);
  return line ? SERVER_COMMANDS.includes(/\0([a-z][a-z-]*)\0/u.exec(line)?.[1] ?? "") : null;
}

function refusal(message: string): EnsembleError {
  return new EnsembleError("refused", message);
}
