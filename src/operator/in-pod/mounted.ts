/**
 * Reads the files that the operator has mounted for a member. They are described in
 * `src/operator/desired/member-config.ts`.
 */
import path from "node:path";
import type { MemberTls } from "../../backup/index.ts";
import { ConfigError, parseDiskEncryption, parseProperties } from "../../config/index.ts";
import type { DiskEncryption } from "../../config/index.ts";
import { Folder, nodeFiles } from "../../storage/index.ts";
import { QuorumConfigError, parseQuorumConfig, type QuorumConfig } from "../../wire/index.ts";

/** The most bytes that a ConfigMap can hold. */
export const TEXT_BYTES_MAX = 1024 * 1024;

/** The settings, which are the same for all members. */
export interface MountedSettings {
  readonly text: string;
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** The identity of the ensemble; null if there is none. */
  readonly ensembleId: string | null;
  readonly encryption: DiskEncryption | null;
}

/** Opens the directory that the operator writes. */
export function openMounted(configFolder: string): Folder {
  return new Folder(nodeFiles, path.resolve(configFolder));
}

/** @throws ConfigError */
export async function readSettings(mounted: Folder): Promise<MountedSettings> {
  const { text, file, values } = await readValues(mounted);
  const dataDir = values.get("dataDir");
  if (dataDir === undefined)
    throw new ConfigError({ file, key: "dataDir", expected: "a directory" });
  const dataLogDir = values.get("dataLogDir") ?? dataDir;
  const ensembleId = values.get("ensemble.id") ?? null;
  return { text, dataDir, dataLogDir, ensembleId, encryption: parseDiskEncryption(text, file) };
}

/** Returns the TLS with which restored data must be fetched now, if any. @throws ConfigError */
export async function readRestoreTls(mounted: Folder): Promise<MemberTls | undefined> {
  const domain = await mounted.readText("mutual", TEXT_BYTES_MAX);
  if (domain === null) return undefined;
  const { file, values } = await readValues(mounted);
  const keyFile = values.get("ssl.quorum.keyStore.location");
  const caFile = values.get("ssl.quorum.trustStore.location");
  if (keyFile !== undefined && caFile !== undefined) return { keyFile, caFile, domain };
  throw new ConfigError({ file, expected: "the stores for TLS between members" });
}

async function readValues(mounted: Folder) {
  const text = await readRequired(mounted, "zoo.cfg");
  const file = mounted.fileOf("zoo.cfg");
  const values = new Map(parseProperties(text, file).map(({ key, value }) => [key, value]));
  return { text, file, values };
}

/** @throws ConfigError when there is no such file. */
async function readRequired(folder: Folder, name: string): Promise<string> {
  const text = await folder.readText(name, TEXT_BYTES_MAX);
  if (text !== null) return text;
  throw new ConfigError({ file: folder.fileOf(name), expected: "a file written by the operator" });
}

/** Returns the members that the operator lists. @throws ConfigError */
export async function readMembers(mounted: Folder): Promise<QuorumConfig> {
  return parseMembers(await readRequired(mounted, "members"), mounted.fileOf("members"));
}

/** Parses the lines of the members. @throws ConfigError when they cannot be read. */
export function parseMembers(text: string, file: string): QuorumConfig {
  try {
    return parseQuorumConfig(text);
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    throw new ConfigError({ file, expected: error.message }, { cause: error });
  }
}
