/** Determines the membership at startup, from the configuration files and the data directory. */
import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../../base/index.ts";
import { quorumConfigOf, type ServerConfig } from "../../config/index.ts";
import type { Storage } from "../../storage/index.ts";
import { readUserText } from "../../system/files/index.ts";
import { ConfigFiles } from "./config-files.ts";
import { EnsembleView } from "./ensemble-view.ts";
import { chooseActive, findLastSeen, readState, sharesAddress } from "./starting-configs.ts";
import type { QuorumConfig, ServerSpec } from "../../wire/index.ts";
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
  /** This server as its volume record names it. */
  readonly owner?: string | undefined;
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
  const owner = own && formatOwner(own);
  const volume = recorded === null ? null : await storage.readVolume();
  // Up to 0.3.0, disks did not name their server, and a removed server must survive the upgrade.
  const isOwner = owner !== undefined && volume !== null && owner === (volume.owner ?? owner);
  const ownerSid = isOwner ? sid : undefined;
  const active = chooseActive({ stated, file, recorded, recordFile, ownerSid }, logger);
  // A copy keeps its source's membership on disk. At its next start, it must not look removed.
  const saved = isOwner ? undefined : readState(recorded ?? "");
  const isCopy = saved?.servers.has(sid) === false && !sharesAddress(active, saved);
  const filesOptions = { file, statedVersion: stated.version, sid, logger };
  return {
    view: new EnsembleView(sid, active, own),
    owner: isCopy ? "copy" : owner,
    config: withMembers(config, active, sid),
    files: reconfigEnabled ? new ConfigFiles(filesOptions) : undefined,
  };
}

function formatOwner({ sid, addresses: [address] }: ServerSpec): string | undefined {
  return address && `${sid}=${address.host.toLowerCase()}:${address.electionPort}`;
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
