/** Loads the configuration of a server that this process runs from a file. */
import { generalWarning, loadAsItsServer } from "../../config/index.ts";
import type { Launch, ServerConfig } from "../../config/index.ts";
import { imageVariables } from "../../container/image-variables.ts";

/** Returns the loader for the start and for each reload, which throws ConfigError. */
export function launchedLoader(file: string, { env, D }: Launch): () => ServerConfig {
  const launch = { env, D, isManaged: false, filesRead: new Set<string>() };
  const names = [...imageVariables(env).keys()].join(", ");
  const why = "this server reads its file; only 'ensemble container' reads image variables";
  const unread = names === "" ? [] : [generalWarning("launcher", `${names}: no effect: ${why}`)];
  return () => {
    const config = loadAsItsServer(file, launch);
    return { ...config, warnings: [...unread, ...config.warnings] };
  };
}
