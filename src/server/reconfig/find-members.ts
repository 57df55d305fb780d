/** Determines the membership at startup, from the configuration files and the data directory. */
import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { isLoopback, isWildcard, type Logger } from "../../base/index.ts";
import { quorumConfigOf, type ServerConfig } from "../../config/index.ts";
import type { Storage } from "../../storage/index.ts";
import { readUserText } from "../../system/files/index.ts";
import { ConfigFiles } from "./config-files.ts";
import { EnsembleView } from "./ensemble-view.ts";
import {
  chooseActive,
  findLastSeen,
  formatVoters,
  linesOf,
  readState,
  sharesAddress,
} from "./starting-configs.ts";
import { formatQuorumConfig, participantsOf, zxidCounter } from "../../wire/index.ts";
import type { QuorumConfig, VolumeRecord } from "../../wire/index.ts";
import { isOwnHost } from "../net/endpoint.ts";
import { listenHost } from "./own-endpoints.ts";

export interface FindMembersOptions {
  readonly config: ServerConfig;
  readonly sid: bigint;
  readonly logger: Logger;
}

/** The members of the ensemble, and what depends on them. */
export interface Members {
  readonly view: EnsembleView;
  /** The server's configuration with the members in force. */
  readonly config: ServerConfig;
  /** Undefined on a standalone server, and when reconfiguration is disabled. */
  readonly files: ConfigFiles | undefined;
  /** What the next start must know of this one. */
  readonly memberRecord?: Pick<VolumeRecord, "memberLines" | "isUnproven"> | undefined;
  /** See `Membership.unprovenText`. */
  readonly unprovenText?: string | undefined;
}

/** @throws ConfigError when the configuration in the data directory cannot be read. */
export async function findMembers(
  storage: Storage,
  { config, sid, logger }: FindMembersOptions,
): Promise<Members> {
  const stated = quorumConfigOf(config);
  if (!config.replicated) {
    return { view: new EnsembleView(sid, stated, undefined), config, files: undefined };
  }
  const { file, dataDir, reconfigEnabled } = config;
  const recordFile = join(dataDir, "version-2", "activeConfig");
  const recorded = await storage.readActiveConfig();
  const own = stated.servers.get(sid);
  const saved = readState(recorded ?? "");
  const isDisjoint = saved !== undefined && !sharesAddress(stated, saved);
  const volume = isDisjoint ? await storage.readVolume() : null;
  const isKnownFile = isDisjoint && (await hasRunWith(stated, { sid, saved, volume }));
  const last = readState(volume?.memberLines ?? "");
  const isCopy =
    last !== undefined &&
    last.version > 0n &&
    last.version === saved?.version &&
    sharesAddress(last, stated);
  // An edit must not give this server a vote in another quorum.
  const votes = participantsOf(stated).some((voter) => voter.sid === sid);
  const mayDiffer = isCopy && (!votes || formatVoters(stated) === formatVoters(last));
  const active = chooseActive(
    { stated, file, recorded, recordFile, isKnownFile, mayDiffer },
    logger,
  );
  const isAdopted = isDisjoint && linesOf(active) !== linesOf(saved);
  // The doubt lasts until the next reconfiguration, even if the file gets the stored version.
  const wasUnproven = isCopy && volume?.isUnproven === true && stated.version <= last.version;
  const isUnproven = isAdopted && (wasUnproven || mayBeOutdated(stated, saved));
  const version = isAdopted ? saved.version : 0n;
  const unprovenLines = isUnproven ? linesOf(stated) : undefined;
  const claimed = stated.version < version ? formatQuorumConfig(stated) : linesOf(stated);
  const filesOptions = { file, statedVersion: stated.version, unprovenLines, sid, logger };
  return {
    view: new EnsembleView(sid, active, own),
    memberRecord: {
      memberLines: formatQuorumConfig({ ...stated, version }),
      isUnproven: isUnproven || undefined,
    },
    unprovenText: isUnproven ? claimed : undefined,
    config: withMembers(config, active, sid),
    files: reconfigEnabled ? new ConfigFiles(filesOptions) : undefined,
  };
}

/** Only a reconfiguration outdates a file. Its version is the zxid of a transaction. */
function mayBeOutdated(stated: QuorumConfig, saved: QuorumConfig): boolean {
  return stated.version < saved.version && zxidCounter(saved.version) !== 0;
}

/** See `FoundConfigs.isKnownFile`. */
async function hasRunWith(
  stated: QuorumConfig,
  { sid, saved, volume }: { sid: bigint; saved: QuorumConfig; volume: VolumeRecord | null },
): Promise<boolean> {
  const last = readState(volume?.memberLines ?? "");
  const [own, before, member] = [stated, last, saved].map(
    (it) => it?.servers.get(sid)?.addresses[0],
  );
  // A copy keeps its source's membership on disk until its first reconfiguration.
  if (own === undefined || volume === null || last?.version === saved.version) return false;
  const isUnmoved =
    own.host.toLowerCase() === before?.host.toLowerCase() &&
    own.electionPort === before.electionPort;
  if (last && isUnmoved && (linesOf(last) === linesOf(stated) || sharesAddress(last, stated)))
    return true;
  if (member === undefined) {
    // A removed server must survive the upgrade from a release without the record.
    const owner = `${sid}=${own.host.toLowerCase()}:${own.electionPort}`;
    return last === undefined && owner === (volume.owner ?? owner);
  }
  // With a wildcard, this server may listen at the member's address. Every machine has loopback.
  const hosts = [...stated.servers.values()].flatMap(({ addresses }) => addresses[0]?.host ?? []);
  if (isLoopback(member.host) && !hosts.some(isLoopback)) return false;
  const isAlike = isWildcard(own.host) && own.electionPort === member.electionPort;
  return isAlike && mayBeOutdated(stated, saved) && isOwnHost(member.host);
}

/**
 * Overrides newer members in the loaded state if they belong to the source of a copy, and returns
 * whether it did. A pending reconfiguration may also replace every address, and ignoring it would
 * allow two quorums. But then this server has saved the old members, or the proposal.
 */
export async function overrideCopiedMembers(
  storage: Pick<Storage, "readActiveConfig">,
  { view, file }: { readonly view: EnsembleView; readonly file: string },
  inState: string,
): Promise<boolean> {
  const { active } = view;
  const seen = findLastSeen(active, inState);
  if (seen === undefined || sharesAddress(active, seen)) return false;
  const recorded = readState((await storage.readActiveConfig()) ?? "");
  if (recorded !== undefined && sharesAddress(active, recorded)) return false;
  const next = `${existsSync(file) ? realpathSync(file) : file}.dynamic.next`;
  const proposed = existsSync(next) ? readState(readUserText(next)) : undefined;
  if (proposed?.version === seen.version) return false;
  view.update({ ...active, version: seen.version }, undefined);
  return true;
}

/**
 * Returns `config` with the members of `active`, and with the client address of this server there.
 */
function withMembers(config: ServerConfig, active: QuorumConfig, sid: bigint): ServerConfig {
  const { servers, groups, weights, version: configVersion } = active;
  const address = servers.get(sid)?.clientAddress;
  const client =
    address === undefined
      ? {}
      : { clientPort: address.port, clientPortAddress: listenHost(address.host) };
  const tls = config.tls === null ? undefined : servers.get(sid)?.secureClientAddress;
  const secure = tls && {
    secureClientPort: tls.port,
    secureClientPortAddress: listenHost(tls.host),
  };
  return { ...config, ...client, ...secure, servers, groups, weights, configVersion };
}
