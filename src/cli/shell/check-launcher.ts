/** Gives `zkCli.sh` the check that a server makes of the scripts of `zkServer.sh`. */
import { EnsembleError } from "../../base/index.ts";
import { ConfigError, checkClientScripts } from "../../config/index.ts";
import type { Environment } from "../../system/index.ts";
import { SCRIPTS_AT_START_MS, runLauncherScripts } from "../server/run-launcher-scripts.ts";

/** @throws EnsembleError `usage` if the scripts of the launcher may have lost a security flag. */
export async function checkLauncher(env: Environment): Promise<void> {
  try {
    const launcher = await runLauncherScripts(env, SCRIPTS_AT_START_MS);
    if (launcher !== undefined) checkClientScripts(launcher);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new EnsembleError("usage", error.message, { cause: error });
  }
}
