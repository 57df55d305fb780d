/** Checks the scripts of `zkCli.sh`. Other clients do not load the code that this needs. */
import { isClientSecurityKey } from "./client-entries.ts";
import { findLauncherErrors, type LauncherResult } from "./launch/launch-scripts.ts";
import { CLIENT_VARIABLES } from "./launch/launch-variables.ts";
import { readTextFile } from "./read-text-file.ts";

/** @throws ConfigError if the scripts of `zkCli.sh` may have lost a flag of TLS or of a login. */
export function checkClientScripts(launcher: LauncherResult): void {
  const use = { variables: CLIENT_VARIABLES, isSecurity: isClientSecurityKey };
  const [error] = findLauncherErrors(launcher, use, (path) => readTextFile(path, "properties"));
  if (error !== undefined) throw error;
}
