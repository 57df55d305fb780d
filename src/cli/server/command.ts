/**
 * `ensemble server FILE`: runs one server from an ordinary ZooKeeper configuration file until it is
 * asked to stop or cannot continue. With `--check`, it only checks the configuration and prints a
 * summary.
 */
import type { Command } from "commander";
import { messageOf } from "../../base/index.ts";
import { ConfigError, describeRevocation, describeTenants } from "../../config/index.ts";
import { findRevocations } from "../../config/index.ts";
import type { ServerConfig, TenancyRules, Variables } from "../../config/index.ts";
import type { Comparison } from "../../diagnose/index.ts";
import type { SafetyReport } from "../../server/index.ts";
import { addExamples } from "../shared/examples.ts";
import { addServeOptions, propertyOption, serve, whenStopRequested } from "../shared/serve.ts";
import type { ServeDeps, ServeFlags } from "../shared/serve.ts";
import { launchedLoader } from "./load-launched.ts";

/** Dependencies of the command, which the process provides. */
export interface ServerDeps extends ServeDeps {
  readonly print: (line: string) => void;
  /**
   * Checks for problems outside the configuration that would keep a server from starting, and
   * throws the first one. Returns warnings about lesser problems.
   */
  readonly checkEnvironment: (config: ServerConfig) => Promise<readonly string[]>;
  /** Returns the lines of the safety report. */
  readonly checkSafety: (config: ServerConfig) => Promise<SafetyReport>;
  /** Returns the tenants' rules in force, as far as the server's data directory knows. */
  readonly readStoredRules: (config: ServerConfig) => Promise<TenancyRules | undefined>;
  /** Compares the settings with those of the ZooKeeper that runs on the same data, if any. */
  readonly compareRunning: (config: ServerConfig) => Promise<Comparison | null>;
  readonly env: Variables;
}

interface ServerFlags extends ServeFlags {
  readonly check?: boolean;
  readonly D?: readonly string[];
}

/** Adds the command to `program`. */
export function registerServer(program: Command, deps: ServerDeps): void {
  const command = program
    .command("server")
    .helpGroup("Run:")
    .description("run one server from a ZooKeeper configuration file")
    .argument("<file>", "configuration, such as zoo.cfg")
    .option("--check", "validate the configuration, print the safety report, and exit")
    .addOption(propertyOption());
  addExamples(
    command,
    ["server zoo.cfg", "Run a server, in place of zkServer.sh start-foreground"],
    ["server zoo.cfg --check", "Check the configuration, and start nothing"],
  );
  addServeOptions(command).action(async (file: string, flags: ServerFlags) =>
    runServer(file, flags, deps),
  );
}

async function runServer(file: string, flags: ServerFlags, deps: ServerDeps): Promise<void> {
  const isCheck = flags.check === true;
  const loader = await launchedLoader(file, { env: deps.env, D: flags.D, isCheck });
  const config = loader.readConfig();
  if (isCheck) {
    for (const { message } of config.warnings) deps.print(`warning: ${message}`);
    for (const warning of await deps.checkEnvironment(config)) deps.print(`warning: ${warning}`);
    for (const warning of await findUnknownHosts(config)) deps.print(`warning: ${warning}`);
    for (const line of formatComparison(await deps.compareRunning(config))) deps.print(line);
    for (const line of formatSafetyReport(await deps.checkSafety(config))) deps.print(line);
    for (const line of await checkTenants(config, deps)) deps.print(line);
    // Only the check fails: a file that an earlier release accepted must still start.
    for (const { key, suggestion = "" } of config.warnings) {
      if (key === null || !suggestion.startsWith("ensemble.")) continue;
      throw new ConfigError({ file, key, expected: `the key to be spelled ${suggestion}` });
    }
    deps.print(describeServer(config));
    return;
  }
  const stopWanted = whenStopRequested(flags, deps);
  const logger = await deps.createLogger({ file: flags.logFile ?? null, level: flags.logLevel });
  await serve({ config, logger, stopWanted, ...loader }, deps);
}

/** Only warns: a hostname, such as a pod's, may become resolvable after startup. */
async function findUnknownHosts({ file, servers }: ServerConfig): Promise<string[]> {
  const { resolveHost } = await import("../../server/index.ts");
  const lookups = [...servers.values()].flatMap(({ sid, addresses }) =>
    addresses.map(async ({ host }) => {
      const isKnown = (await resolveHost(host)).length > 0;
      return isKnown ? [] : `${file}: server.${sid}: cannot resolve '${host}' on this machine`;
    }),
  );
  return (await Promise.all(lookups)).flat();
}

async function checkTenants(config: ServerConfig, deps: ServerDeps): Promise<string[]> {
  const { tenancy } = config.auth;
  if (tenancy === undefined) return [];
  const revocations = await deps.readStoredRules(config).then(
    (stored) => findRevocations(stored, tenancy).map(describeRevocation),
    (error: unknown) => [`warning: revocations were not checked: ${messageOf(error)}`],
  );
  return [...describeTenants(tenancy), ...revocations];
}

function formatComparison(comparison: Comparison | null): string[] {
  if (comparison === null) return [];
  const { subject, warnings } = comparison;
  if (warnings.length === 0) return [`${subject} has the same Java properties`];
  return warnings.map((warning) => `warning: ${subject}: ${warning}`);
}

function describeServer(config: ServerConfig): string {
  const { myId, servers, clientPort, dataDir, dataLogDir } = config;
  const own = myId === null ? undefined : servers.get(myId);
  const who =
    own === undefined
      ? "a standalone server"
      : `server ${String(myId)} of ${servers.size}, ${own.role}`;
  const logs = dataLogDir === dataDir ? "" : `, logs in ${dataLogDir}`;
  return `${who}: clients on port ${String(clientPort ?? "none")}, data in ${dataDir}${logs}`;
}

export function formatSafetyReport({ findings, unread }: SafetyReport): string[] {
  const lines = findings.map(
    ({ code, message, advice }) => `safety: ${code}: ${message}. ${advice}.`,
  );
  return unread === null ? lines : [`warning: ${unread}`, ...lines];
}
