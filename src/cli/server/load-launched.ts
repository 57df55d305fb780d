/** Loads the configuration of a server that this process runs from a file. */
import { generalWarning, loadAsItsServer } from "../../config/index.ts";
import type { Launch, LauncherResult, ServerConfig } from "../../config/index.ts";
import { imageVariables } from "../../container/image-variables.ts";
import { mergeRuns } from "../../system/index.ts";
import { SCRIPTS_AT_START_MS, runLauncherScripts } from "./run-launcher-scripts.ts";

/** How long the scripts of `zkServer.sh` may take at a reload. */
const SCRIPTS_AT_RELOAD_MS = 4000;

export interface LaunchedLoader {
  /** Uses the last run of the launcher's scripts. @throws ConfigError, also if that run failed. */
  readonly readConfig: () => ServerConfig;
  /** Runs the scripts again. Calls during a run share the next one. */
  readonly prepareReload: () => Promise<void>;
}

/** Returns the loader for the start and for each reload. */
export async function launchedLoader(
  file: string,
  { env, D, isServer = true, isCheck = false }: Launch,
): Promise<LaunchedLoader> {
  const launch = { env, D, isServer, isCheck, isManaged: false, filesRead: new Set<string>() };
  const names = [...imageVariables(env).keys()].join(", ");
  const why = "this server reads its file; only 'ensemble container' reads image variables";
  const unread = names === "" ? [] : [generalWarning("launcher", `${names}: no effect: ${why}`)];
  let lastRun: PromiseSettledResult<LauncherResult | undefined>;
  const run = async (timeoutMs: number): Promise<void> => {
    [lastRun] = await Promise.allSettled([runLauncherScripts(env, timeoutMs)]);
  };
  await run(SCRIPTS_AT_START_MS);
  return {
    readConfig: () => {
      if (lastRun.status === "rejected") throw lastRun.reason as Error;
      const config = loadAsItsServer(file, { ...launch, launcher: lastRun.value });
      return { ...config, warnings: [...unread, ...config.warnings] };
    },
    prepareReload: mergeRuns(() => run(SCRIPTS_AT_RELOAD_MS)),
  };
}
