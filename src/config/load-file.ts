/** Loads a configuration as its server would, and gets as far as possible if that fails. */
import path from "node:path";
import { EnsembleError } from "../base/index.ts";
import { loadConfigWithHint } from "./checks/did-you-mean.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigSource } from "./config-source.ts";
import type { Variables } from "./launch/launch-variables.ts";
import { readLaunch, type LaunchOptions } from "./launch/read-launch.ts";
import { loadServerConfig } from "./load-server-config.ts";
import { readTextFile } from "./read-text-file.ts";
import { parseServerConfig } from "./parse-server-config.ts";
import type { ServerConfig } from "./parse-server-config.ts";
import { parseProperties } from "./syntax/properties.ts";

/** How the server of a configuration file is started. */
export interface Launch extends Omit<LaunchOptions, "readFile"> {
  readonly env: Variables;
  /** The text after each `-D` on the command line. */
  readonly D?: readonly string[] | undefined;
  /** Whether `ensemble up` or the operator runs it. @default detected from the file */
  readonly isManaged?: boolean;
}

export interface LoadedFile {
  /** Null if the file cannot be used. Its `myId` is null if only the id is the problem. */
  readonly config: ServerConfig | null;
  readonly refusal: string | null;
  readonly idProblem: string | null;
}

/** @throws EnsembleError `usage` if there is no such file. */
export function loadFile(file: string, launch: Launch): LoadedFile {
  try {
    return { config: loadAsItsServer(file, launch), refusal: null, idProblem: null };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    if (path.basename(error.file) === "myid") {
      return { config: loadWithoutId(file, launch), refusal: null, idProblem: error.message };
    }
    const isWrongPath = error.file === file && error.line === null && error.key === null;
    if (isWrongPath) throw new EnsembleError("usage", error.message, { cause: error });
    return { config: null, refusal: error.message, idProblem: null };
  }
}

/** Loads a file with the Java flags of its launcher, for any command. @throws ConfigError */
export function loadAsItsServer(file: string, launch: Launch): ServerConfig {
  return loadConfigWithHint(file, () => loadServerConfig(file, sourceOf(file, launch)));
}

/** A managed member has other defaults, and ignores Java flags. */
function sourceOf(file: string, { env, D, isManaged, ...rest }: Launch): ConfigSource {
  const isOwnFile =
    isManaged ?? /^ensemble\.operatorDigest=/mu.test(readTextFile(file, "properties") ?? "");
  return isOwnFile ? { isOwnFile } : readLaunch(file, env, D, rest);
}

/** Substitutes a listed server id for `myid`, so that the other checks can run. */
function loadWithoutId(file: string, launch: Launch): ServerConfig | null {
  const ids: string[] = [];
  const noteIds = (text: string | null): string | null => {
    for (const { key } of parseProperties(text ?? "", file)) {
      ids.push(...(/^server\.(\d+)$/u.exec(key)?.slice(1) ?? []));
    }
    return text;
  };
  const read: typeof readTextFile = (name, kind) => {
    if (path.basename(name) === "myid") return ids[0] ?? "1";
    return kind === "properties" ? noteIds(readTextFile(name, kind)) : readTextFile(name, kind);
  };
  try {
    const text = read(file, "properties") ?? "";
    return { ...parseServerConfig(text, file, read, sourceOf(file, launch)), myId: null };
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
}
