/**
 * Runs `ensemble zk-server`. Scripts parse its output, so it matches ZooKeeper's. The pid file is
 * not trusted, because pids are reused: the server is the process that uses the data directory.
 */
import { rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { EnsembleError, type Clock } from "../../base/index.ts";
import { seriousWarnings, type ServerConfig } from "../../config/index.ts";
import { findProcess } from "../../diagnose/index.ts";
import { serverOnFolder } from "../../storage/index.ts";
import {
  OUTER_FOLDER_MODE,
  PUBLIC_FILE_MODE,
  createFolder,
  pathExists,
  readTextIfExists,
  writeAtomically,
} from "../../system/files/index.ts";
import type { Environment } from "../../system/index.ts";
import { ExitCode } from "../exit-code.ts";
import { launchedLoader } from "../server/load-launched.ts";
import { askOwnServer, ownPortOf } from "../shared/ask-own-server.ts";
import type { Screen } from "../shared/output/command-deps.ts";
import { serve, whenStopRequested, type ServeDeps } from "../shared/serve.ts";
import { runProgram } from "../shell/run-program.ts";
import { chooseConfigFile, loadOr, readMinimalConfig } from "./load-config.ts";
import { isAlive, isListening, queryServer, signal, waitUntil } from "./local-server.ts";

export type Action = "start" | "start-foreground" | "stop" | "restart" | "status";

export interface ZkServerDeps extends ServeDeps {
  readonly env: Environment;
  readonly clock: Clock;
  readonly stdout: Screen;
  readonly stderr: Screen;
  /** The name of this machine. */
  readonly host: string;
  /** The command line that starts this program again. */
  readonly self: readonly string[];
  readonly setExitCode: (code: number) => void;
}

export interface ZkServerFlags {
  readonly pidFile?: string;
  readonly logDir?: string;
}

const LOG_LINES_SHOWN = 5;

interface Context extends ZkServerDeps {
  readonly config: ServerConfig;
  readonly pidFile: string;
  readonly logDir: string;
}

export async function runAction(
  action: Action,
  given: string | undefined,
  flags: ZkServerFlags,
  deps: ZkServerDeps,
): Promise<void> {
  const file = chooseConfigFile(given, deps);
  if (action === "start-foreground") return startForeground(file, deps);
  const ifInvalid = (): ServerConfig | null => {
    if (action === "start") deps.stdout.write("Starting zookeeper ... FAILED TO START\n");
    return action === "stop" ? readMinimalConfig(file) : null;
  };
  // A restart must not stop a server that cannot start again.
  const isServer = action === "start" || action === "restart";
  const { readConfig } = await launchedLoader(file, { env: deps.env, isServer });
  const config = loadOr(readConfig, ifInvalid, deps.stderr);
  const { pidFile = join(config.dataDir, "zookeeper_server.pid"), logDir = config.dataDir } = flags;
  const context = { ...deps, config, pidFile, logDir };
  const steps = { status: [status], start: [start], stop: [stop], restart: [stop, start] }[action];
  for (const step of steps) {
    if (await step(context)) continue;
    deps.setExitCode(ExitCode.refused);
    return;
  }
}

async function startForeground(file: string, deps: ZkServerDeps): Promise<void> {
  const stopWanted = whenStopRequested({ logLevel: "info" }, deps);
  const loader = await launchedLoader(file, deps);
  const config = loader.readConfig();
  const other = await describeRunning(config);
  if (other !== null) throw new EnsembleError("refused", `Cannot start: ${other}`);
  const logger = await deps.createLogger({ file: null, level: "info" });
  await serve({ config, logger, stopWanted, ...loader }, deps);
}

async function status({ config, stdout }: Context): Promise<boolean> {
  const own = ownPortOf(config);
  if (own === null) {
    stdout.write("Unable to find either secure or unsecure client port in any configs.\n");
    return false;
  }
  const { port, host, hasTls } = own;
  stdout.write(`Client port found: ${port}. Client address: ${host}. Client SSL: ${hasTls}.\n`);
  const mode = (await queryServer(config))?.mode ?? null;
  stdout.write(
    mode === null ? "Error contacting service. It is probably not running.\n" : `Mode: ${mode}\n`,
  );
  return mode !== null;
}

async function start(context: Context): Promise<boolean> {
  const { config, stdout, stderr, pidFile, logDir, env } = context;
  stdout.write("Starting zookeeper ... ");
  const other = await describeRunning(config);
  if (other !== null) {
    stdout.write(`${other}.\n`);
    return false;
  }
  const log = join(logDir, `zookeeper-${env["USER"] ?? ""}-server-${context.host}.out`);
  for (const folder of [logDir, dirname(pidFile)]) createFolder(resolve(folder), OUTER_FOLDER_MODE);
  // The shell that appends to the log would create it for everybody to read.
  if (!pathExists(log)) writeAtomically(log, "");
  const pid = await spawnServer(context, log);
  const hasEnded = (): boolean => !isAlive(pid);
  const isOwner = (): boolean => serverOnFolder(config.dataDir) === pid;
  await waitUntil(
    context.clock,
    async () => hasEnded() || (isOwner() && (await isListening(config))),
  );
  if (hasEnded()) {
    stdout.write("FAILED TO START\n");
    const lines = (readTextIfExists(log) ?? "").trimEnd().split("\n");
    stderr.write(`The end of ${log}:\n${lines.slice(-LOG_LINES_SHOWN).join("\n")}\n`);
    return false;
  }
  writeAtomically(pidFile, String(pid), PUBLIC_FILE_MODE);
  stdout.write("STARTED\n");
  for (const { message } of seriousWarnings(config.warnings)) stderr.write(`warning: ${message}\n`);
  return true;
}

/** Starts `ensemble server` in a session of its own, and returns its process id. */
async function spawnServer({ config, self, pidFile, env }: Context, log: string): Promise<number> {
  // With concurrent starts, only the one that locks the data directory may write the pid file.
  const draft = `${pidFile}.${process.pid}`;
  writeAtomically(draft, "");
  try {
    const script = 'log=$1 draft=$2; shift 2; "$@" >>"$log" 2>&1 & echo $! >"$draft"';
    const words = ["/bin/sh", "-c", script, "sh", log, draft, ...self, "server", config.file];
    const options = { stdio: "ignore", detached: true } as const;
    await runProgram(words, { ...options, env: { ...env, ZOO_LOG_DIR: undefined } });
    return Number(readTextIfExists(draft));
  } finally {
    rmSync(draft, { force: true });
  }
}

async function stop(context: Context): Promise<boolean> {
  const { config, stdout, pidFile } = context;
  stdout.write("Stopping zookeeper ... ");
  const named = readTextIfExists(pidFile)?.trim();
  const apache = findProcess(config.dataDir)?.pid;
  const pid = serverOnFolder(config.dataDir) ?? (String(apache) === named ? apache : undefined);
  if (pid === undefined) {
    const other = await describeRunning(config);
    if (other !== null) {
      stdout.write(`FAILED TO STOP: ${other}, but not from ${pidFile}\n`);
      return false;
    }
    rmSync(pidFile, { force: true });
    const why = named === undefined ? `could not find file ${pidFile}` : `${pidFile} was stale`;
    stdout.write(`no zookeeper to stop (${why})\n`);
    return true;
  }
  const problem = signal(pid, "SIGTERM");
  if (problem !== "EPERM") await waitUntil(context.clock, async () => !isAlive(pid));
  if (isAlive(pid)) {
    const why = problem === "EPERM" ? "belongs to another user" : "still runs";
    stdout.write(`FAILED TO STOP: process ${pid} ${why}\n`);
    return false;
  }
  rmSync(pidFile, { force: true });
  stdout.write("STOPPED\n");
  return true;
}

/** Detects Ensemble or ZooKeeper on this data. Another user's is visible only by its port. */
async function describeRunning(config: ServerConfig): Promise<string | null> {
  const pid = serverOnFolder(config.dataDir) ?? findProcess(config.dataDir)?.pid;
  if (pid !== undefined) return `already running as process ${pid}`;
  const port = ownPortOf(config);
  const answers = port !== null && (await askOwnServer(config, port)).ok;
  return answers ? `already running on port ${port.port}` : null;
}
