/**
 * Chooses the configuration that a server starts with: the newest of those in its files and its
 * data directory. The files are easily outdated (a ConfigMap, a template, a backup).
 */
import type { Logger } from "../../base/index.ts";
import { ConfigError } from "../../config/index.ts";
import {
  QuorumConfigError,
  formatHex,
  formatQuorumConfig,
  parseQuorumConfig,
  participantsOf,
  type QuorumConfig,
} from "../../wire/index.ts";

/** The configurations that were found. */
export interface FoundConfigs {
  /** From the configuration file, or from the dynamic file that it names. */
  readonly stated: QuorumConfig;
  /** The configuration file, for messages. */
  readonly file: string;
  /** The active configuration saved in the data directory; null if there is none. */
  readonly recorded: string | null;
  /** The file with the recorded text, for messages. */
  readonly recordFile: string;
}

/**
 * Returns the configuration in force, as far as this server knows.
 *
 * @throws ConfigError when the recorded configuration cannot be read.
 */
export function chooseActive(found: FoundConfigs, logger: Logger): QuorumConfig {
  const { stated, recorded, file, recordFile } = found;
  if (recorded === null) return stated;
  let remembered: QuorumConfig;
  try {
    remembered = parseQuorumConfig(recorded);
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    const expected = `a configuration: ${error.message}`;
    throw new ConfigError({ file: recordFile, expected }, { cause: error });
  }
  if (stated.version > remembered.version) return stated;
  const text = (config: QuorumConfig): string => formatQuorumConfig({ ...config, version: 0n });
  if (text(stated) !== text(remembered)) {
    logger.warn("Ignoring outdated members in the configuration file: using the saved membership", {
      file,
      version: formatHex(remembered.version),
      members: [...remembered.servers.keys()],
    });
  }
  return remembered;
}

/**
 * Returns the configuration in the state, as of the newest transaction in the log, if it is newer
 * than the one in force. It may not be committed. Returns undefined if no configuration in force
 * ever had a version: then the state is a backup of another ensemble, whose members do not count
 * here.
 */
export function findLastSeen(active: QuorumConfig, inState: string): QuorumConfig | undefined {
  if (active.version === 0n) return undefined;
  const seen = readState(inState);
  return seen !== undefined && seen.version > active.version ? seen : undefined;
}

/** Most voters that a configuration may have. */
const VOTERS_MAX = 31;

/**
 * Reads the configuration in `/zookeeper/config`. Returns undefined if there is none, as in a new
 * tree, or if `super` has written something else there.
 */
export function readState(text: string): QuorumConfig | undefined {
  try {
    const config = parseQuorumConfig(text);
    const voters = participantsOf(config);
    return voters.length === 0 || voters.length > VOTERS_MAX ? undefined : config;
  } catch (error) {
    if (error instanceof QuorumConfigError) return undefined;
    throw error;
  }
}
