/** Loads the configuration of a server that this process runs from a file. */
import { generalWarning, loadAsItsServer } from "../../config/index.ts";
import type { Launch, ServerConfig } from "../../config/index.ts";
import { imageVariables } from "../../container/image-variables.ts";

/** @throws ConfigError */
export function loadLaunched(file: string, { env, D }: Launch): ServerConfig {
  const config = loadAsItsServer(file, { env, D, isManaged: false });
  const names = [...imageVariables(env).keys()].join(", ");
  const why = "this server reads its file; only 'ensemble container' reads image variables";
  const unread = names === "" ? [] : [generalWarning("launcher", `${names}: no effect: ${why}`)];
  return { ...config, warnings: [...unread, ...config.warnings] };
}
