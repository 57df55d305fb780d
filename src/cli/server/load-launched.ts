/** Loads a configuration with all that ZooKeeper's launchers would add to it. */
import { generalWarning, loadConfigWithHint, readLaunch } from "../../config/index.ts";
import type { ServerConfig, Variables } from "../../config/index.ts";
import { imageVariables } from "../../container/image-variables.ts";
import type { ServeDeps } from "../shared/serve.ts";

/** @param properties - the text after each `-D`. @throws ConfigError */
export function loadLaunched(
  file: string,
  properties: readonly string[] | undefined,
  deps: Pick<ServeDeps, "loadServerConfig"> & { readonly env: Variables },
): { config: ServerConfig; readConfig: () => ServerConfig } {
  const launch = readLaunch(file, deps.env, properties);
  const names = [...imageVariables(deps.env).keys()].join(", ");
  const why = "this server reads its file; only 'ensemble container' reads image variables";
  const unread = names === "" ? [] : [generalWarning("launcher", `${names}: no effect: ${why}`)];
  const source = { ...launch, warnings: [...(launch.warnings ?? []), ...unread] };
  return {
    config: loadConfigWithHint(file, (one) => deps.loadServerConfig(one, source)),
    readConfig: () => deps.loadServerConfig(file, source),
  };
}
