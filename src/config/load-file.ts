/** Loads a configuration as its server would, and gets as far as possible if that fails. */
import path from "node:path";
import { EnsembleError } from "../base/index.ts";
import { loadConfigWithHint } from "./checks/did-you-mean.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigSource } from "./config-source.ts";
import { loadServerConfig, readTextFile } from "./load-server-config.ts";
import { parseServerConfig } from "./parse-server-config.ts";
import type { ServerConfig } from "./server-config.ts";
import { parseProperties } from "./syntax/properties.ts";

export interface LoadedFile {
  /** Null if the file cannot be used. Its `myId` is null if only the id is the problem. */
  readonly config: ServerConfig | null;
  readonly refusal: string | null;
  readonly idProblem: string | null;
}

/** @throws EnsembleError `usage` if there is no such file. */
export function loadFile(file: string, flags: ConfigSource): LoadedFile {
  try {
    return { config: loadAsItsServer(file, flags), refusal: null, idProblem: null };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    if (path.basename(error.file) === "myid") {
      return { config: loadWithoutId(file, flags), refusal: null, idProblem: error.message };
    }
    const isWrongPath = error.file === file && error.line === null && error.key === null;
    if (isWrongPath) throw new EnsembleError("usage", error.message, { cause: error });
    return { config: null, refusal: error.message, idProblem: null };
  }
}

/** @throws ConfigError */
export function loadAsItsServer(file: string, flags: ConfigSource): ServerConfig {
  return loadConfigWithHint(file, () => loadServerConfig(file, sourceOf(file, flags)));
}

/** A member of `ensemble up` or of the operator has other defaults, and ignores JVM flags. */
function sourceOf(file: string, flags: ConfigSource): ConfigSource {
  const text = readTextFile(file, "properties") ?? "";
  return /^ensemble\.operatorDigest=/mu.test(text) ? { isOwnFile: true } : flags;
}

/** Substitutes a listed server id for `myid`, so that the other checks can run. */
function loadWithoutId(file: string, flags: ConfigSource): ServerConfig | null {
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
    return { ...parseServerConfig(text, file, read, sourceOf(file, flags)), myId: null };
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
}
