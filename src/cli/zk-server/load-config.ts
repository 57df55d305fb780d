/** Loads the configuration of a local server, which may have become invalid since its start. */
import { EnsembleError, errnoOf } from "../../base/index.ts";
import { ConfigError, parseProperties, parseServerConfig } from "../../config/index.ts";
import { readTextFile, type ServerConfig } from "../../config/index.ts";
import { formatProperty } from "../../config/keys/index.ts";
import { choiceOf, chooseImage } from "../../container/index.ts";
import type { Environment } from "../../system/index.ts";
import type { Screen } from "../shared/output/command-deps.ts";

const DATA_DIR = /^dataDir$/u;
const CLIENT_PORT = /^clientPort(?:Address)?$/u;
const MEMBERS = /^(?:server\.\d+|dynamicConfigFile|standaloneEnabled|multiAddress\.enabled)$/u;
const TLS = /^(?:secureClientPort(?:Address)?|serverCnxnFactory|ssl\.(?:key|trust)Store\..*)$/u;

/** A part of a configuration that locates its server. */
interface Subset {
  readonly keys: readonly RegExp[];
  /** Whether it includes other files, such as `myid` and key stores. */
  readonly readsFiles: boolean;
}

/**
 * The error may be in any key or file, so each subset omits more than the one before. `dataDir`
 * alone finds the process; the other keys find its client port.
 */
const SUBSETS: readonly Subset[] = [
  { keys: [DATA_DIR, CLIENT_PORT, MEMBERS, TLS], readsFiles: true },
  { keys: [DATA_DIR, CLIENT_PORT, MEMBERS], readsFiles: true },
  { keys: [DATA_DIR, CLIENT_PORT], readsFiles: false },
  { keys: [DATA_DIR], readsFiles: false },
];

/** Returns the given file or the container's, and prints its name as `zkServer.sh` does. */
export function chooseConfigFile(
  given: string | undefined,
  { env, stderr }: { readonly env: Environment; readonly stderr: Screen },
): string {
  const file = given ?? chooseImage(env, choiceOf(env)).file;
  stderr.write(`Using config: ${file}\n`);
  return file;
}

/**
 * Returns the result of `load`, or of `fallback` with a warning if the configuration is invalid.
 *
 * @throws EnsembleError `refused` if `fallback` returns null.
 */
export function loadOr(
  load: () => ServerConfig,
  fallback: () => ServerConfig | null,
  stderr: Screen,
): ServerConfig {
  try {
    return load();
  } catch (cause) {
    if (errnoOf(cause) !== "CONFIG_INVALID" || !(cause instanceof Error)) throw cause;
    const config = fallback();
    if (config === null) throw new EnsembleError("refused", cause.message, { cause });
    stderr.write(`warning: ${cause.message}\n`);
    return config;
  }
}

/** Returns the largest valid subset of an invalid configuration, or null if there is none. */
export function readMinimalConfig(file: string): ServerConfig | null {
  for (const subset of SUBSETS) {
    try {
      return readSubset(file, subset);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
    }
  }
  return null;
}

function readSubset(file: string, { keys, readsFiles }: Subset): ServerConfig {
  const lines = parseProperties(readTextFile(file, "properties") ?? "", file)
    .filter(({ key }) => keys.some((pattern) => pattern.test(key)))
    .map(({ key, value }) => formatProperty(key, value));
  // A list of servers requires both limits, and the file's own may be the invalid ones.
  const text = [...lines, "initLimit=1", "syncLimit=1"].join("\n");
  return parseServerConfig(text, file, readsFiles ? readTextFile : () => null);
}
