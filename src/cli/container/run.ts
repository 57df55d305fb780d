/** Runs `ensemble container`: starts a server from the environment variables of an image. */
import { existsSync } from "node:fs";
import { EnsembleError } from "../../base/index.ts";
import { loadAsItsServer, loadServerConfig, type ServerConfig } from "../../config/index.ts";
import {
  chooseImage,
  dropRoot,
  notePort,
  prepareContainer,
  protectRoot,
} from "../../container/index.ts";
import type { ImageName } from "../../container/index.ts";
import type { Environment } from "../../system/index.ts";
import { askOwnServer, ownPortOf } from "../shared/ask-own-server.ts";
import { serve, whenStopRequested } from "../shared/serve.ts";
import type { ServeDeps, ServeFlags, Service } from "../shared/serve.ts";

export interface ContainerDeps extends ServeDeps {
  readonly env: Environment;
  readonly print: (line: string) => void;
}

export interface ContainerFlags extends ServeFlags {
  readonly like?: ImageName;
  readonly root: string;
  readonly prepare?: boolean;
  readonly health?: "serving" | "running";
}

/** @param hasLevel - whether the command line sets the level of the log. */
export async function runContainer(
  flags: ContainerFlags,
  hasLevel: boolean,
  deps: ContainerDeps,
): Promise<void> {
  const stopWanted = whenStopRequested(flags, deps);
  const { file, like, readSource, warnings, rootUsers, ...prepared } = await prepareContainer(
    deps.env,
    flags,
  );
  const level = (hasLevel ? undefined : prepared.logLevel) ?? flags.logLevel;
  const logger = await deps.createLogger({ file: flags.logFile ?? null, level });
  // Bitnami's chart logs only errors, but ignored settings must still be reported.
  const warningLogger =
    level === "error" ? await deps.createLogger({ file: null, level: "warn" }) : logger;
  logger.info("Configuration is ready", { file, like });
  for (const { code, message: warning } of warnings) {
    warningLogger.warn("Configuration", { warning, code });
  }
  if (flags.prepare === true) return;
  const readConfig = (): ServerConfig => loadServerConfig(file, readSource());
  const config = readConfig();
  const own = ownPortOf(config);
  if (deps.env["ENSEMBLE_IN_IMAGE"] === "true") notePort(flags.root, file, own);
  if (deps.env["ENSEMBLE_DROP_ROOT"] === "true") dropRoot(config, prepared.written, logger);
  const accompany: Service["accompany"] = (_, log) => {
    // Testcontainers waits for this line of ZooKeeper, whose address has one of these two forms.
    const host = config.clientPortAddress ?? "0.0.0.0";
    const address = `/${host}:${own?.port ?? 0}`;
    log.info(`binding to port ${address}`, { alias: `binding to port ${host}${address}` });
    return protectRoot(config.dataDir, own, rootUsers, log);
  };
  await serve({ config, logger, stopWanted, readConfig, hasWarned: true, accompany }, deps);
}

/** @throws EnsembleError unless this container's server is in the state that `--health` names. */
export async function checkHealth(flags: ContainerFlags, deps: ContainerDeps): Promise<void> {
  const { file } = chooseImage(deps.env, flags);
  if (!existsSync(file)) {
    throw new EnsembleError("noNode", `No server was started here: there is no '${file}'`);
  }
  const config = loadAsItsServer(file, deps);
  const port = ownPortOf(config);
  if (port === null) throw new EnsembleError("refused", `'${file}' has no client port`);
  const answer = await askOwnServer(config, port);
  const where = `${port.host}:${port.port}`;
  if (!answer.ok) throw new EnsembleError("refused", `Cannot query ${where}: ${answer.message}`);
  const { mode } = answer.value;
  if (mode === null && flags.health === "serving") {
    throw new EnsembleError("refused", `${where} is running but not serving`);
  }
  deps.print(`${where} ${mode === null ? "is running but not serving" : `is serving: ${mode}`}`);
}
