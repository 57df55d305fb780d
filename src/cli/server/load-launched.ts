/** Loads the configuration of a server that this process runs from a file. */
import { generalWarning, loadAsItsServer } from "../../config/index.ts";
import type { Launch, ServerConfig } from "../../config/index.ts";
import { imageVariables } from "../../container/image-variables.ts";
import { runLauncherScripts } from "./run-launcher-scripts.ts";

/** How long the scripts of `zkServer.sh` may take. A server serves nobody meanwhile. */
const SCRIPTS_AT_START_MS = 60_000;
const SCRIPTS_AT_RELOAD_MS = 2000;

/** Returns the loader for the start and for each reload, which throws ConfigError. */
export function launchedLoader(
  file: string,
  { env, D, isServer = true }: Launch,
): () => ServerConfig {
  const launch = { env, D, isServer, isManaged: false, filesRead: new Set<string>() };
  const names = [...imageVariables(env).keys()].join(", ");
  const why = "this server reads its file; only 'ensemble container' reads image variables";
  const unread = names === "" ? [] : [generalWarning("launcher", `${names}: no effect: ${why}`)];
  let timeoutMs = SCRIPTS_AT_START_MS;
  return () => {
    const launcher = runLauncherScripts(env, timeoutMs);
    timeoutMs = SCRIPTS_AT_RELOAD_MS;
    const config = loadAsItsServer(file, { ...launch, launcher });
    return { ...config, warnings: [...unread, ...config.warnings] };
  };
}
