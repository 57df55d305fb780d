/** The members of the ensemble: the replication core's view of a configuration. */
import {
  QuorumConfigError,
  formatQuorumConfig,
  parseQuorumConfig,
  reconfigOf,
  reconfigText,
  type QuorumConfig,
  type Run,
} from "../wire/index.ts";
import { VOTERS_MAX } from "./quorum.ts";

/** One configuration of the ensemble. */
export interface Membership {
  readonly voters: readonly bigint[];
  readonly observers: readonly bigint[];
  /** The zxid of the change, so that newer configurations have higher versions. */
  readonly version: bigint;
  /** The configuration as text, sent in notifications and with NEWLEADER. */
  readonly text: string;
  /**
   * The text of a changed file whose addresses have replaced those of `version`. It may be outdated
   * and name retired machines, so votes do not claim the version (decision 0037).
   */
  readonly unprovenText?: string | undefined;
  /** The parsed text. Absent if there is no text to exchange; needed for groups and for changes. */
  readonly config?: QuorumConfig;
}

export function membershipOf(config: QuorumConfig): Membership {
  const servers = [...config.servers.values()];
  const sidsOf = (role: string): bigint[] =>
    servers.filter((server) => server.role === role).map(({ sid }) => sid);
  return {
    voters: sidsOf("participant"),
    observers: sidsOf("observer"),
    version: config.version,
    text: formatQuorumConfig(config),
    config,
  };
}

/** @throws QuorumConfigError when the text is invalid, or has no voters or too many. */
export function parseMembership(text: string): Membership {
  const membership = membershipOf(parseQuorumConfig(text));
  const count = membership.voters.length;
  if (count === 0 || count > VOTERS_MAX) {
    throw new QuorumConfigError(`1 to ${VOTERS_MAX} participants`);
  }
  return membership;
}

/** Whether two configurations differ at most in their version. */
export function hasSameMembers(one: Membership, other: Membership): boolean {
  return one.version === other.version || contentOf(one) === contentOf(other);
}

/**
 * Returns the configuration that a run creates, if it is a reconfiguration.
 *
 * @throws WireError, QuorumConfigError when the reconfiguration cannot be read.
 */
export function reconfiguration(run: Run): Membership | undefined {
  const payload = reconfigOf(run);
  const text = payload && reconfigText(payload);
  return text === undefined ? undefined : parseMembership(text);
}

/** Returns where a server listens for learners when it leads; undefined if that is not known. */
export function quorumAddresses({ config }: Membership, sid: bigint): string | undefined {
  const addresses = config?.servers.get(sid)?.addresses;
  return addresses?.map(({ host, quorumPort }) => `${host}:${quorumPort}`).join(" ");
}

function contentOf({ config, text }: Membership): string {
  return config === undefined ? text : formatQuorumConfig({ ...config, version: 0n });
}
