/**
 * Checks for problems outside the configuration that would stop a server: stores that cannot be
 * opened, and addresses that this machine does not have. It writes nothing and serves no clients.
 */
import { createServer } from "node:net";
import { nullLogger, type Clock } from "../base/index.ts";
import type { ServerConfig } from "../config/index.ts";
import {
  checkDataFolders,
  peekEpochs,
  peekVolume,
  readServerKeys,
  refuseMissingLog,
} from "../storage/index.ts";
import { SessionKeys, checkTokenKeys, openKerberos, openPeerMechanism } from "./auth/index.ts";
import { RateLimitedLog } from "./limits/index.ts";
import { lostLogRule } from "./load-from-disk.ts";
import { listen } from "./net/endpoint.ts";
import { ListenError } from "./net/listen-error.ts";
import { refuseOtherWorkingDirectory } from "./relative-data-dir.ts";
import { hasOtherVoters } from "./replica/create-peer.ts";
import { refuseMemberFolders } from "./replica/refuse-alone.ts";
import { withId } from "./replica/volume.ts";
import { ServerTls, probeMembers } from "./tls/index.ts";
import { checkWorkers } from "./workers/index.ts";

/**
 * @returns warnings about certificates, Kerberos, the issuer of tokens, and members without TLS.
 * @throws StorageError when the data directories or their keys cannot be used.
 * @throws EnsembleError when the server would refuse its data.
 * @throws ConfigError when a key store, trust store or keytab cannot be used.
 * @throws ListenError when this machine cannot listen at a configured address.
 */
export async function checkEnvironment(config: ServerConfig, clock: Clock): Promise<string[]> {
  const { dataDir, dataLogDir, dataDirAutocreate: createFolders } = config;
  const keys = readServerKeys(config.diskEncryption);
  await refuseOtherWorkingDirectory(config);
  await refuseMemberFolders(config);
  await checkDataFolders({ dataDir, dataLogDir, createFolders, keys });
  if ((await lostLogRule(config)) === "refuse") await refuseMissingLog(config);
  await checkVolume(config);
  checkWorkers(config);
  new SessionKeys(config);
  const tls = new ServerTls(config, clock, nullLogger);
  const loginWarnings = await checkLogins(config, clock, tls);
  const { admin, metrics } = config;
  const { clientPort, clientPortAddress, secureClientPort, secureClientPortAddress } = config;
  await checkEndpoint("client", clientPortAddress, clientPort);
  await checkEndpoint("client", secureClientPortAddress, secureClientPort);
  if (admin.isEnabled) await checkEndpoint("admin", admin.address, admin.port);
  if (metrics.provider === "prometheus") {
    await checkEndpoint("metrics", metrics.host, metrics.port ?? metrics.httpsPort);
  }
  return [
    ...loginWarnings,
    ...(await checkTokenKeys(config.auth)),
    ...(await checkTls(tls, config)),
  ];
}

/**
 * Checks what a running server needs only when it starts again: the key file, keytabs, and a KDC.
 *
 * @throws StorageError, ConfigError or KerberosError.
 */
export async function checkRestart(config: ServerConfig, clock: Clock): Promise<void> {
  const { auth, quorumSasl, servers, myId } = config;
  const { dataDir, dataLogDir, diskEncryption } = config;
  new SessionKeys(config);
  if (diskEncryption !== null) {
    await checkDataFolders({
      dataDir,
      dataLogDir,
      createFolders: false,
      keys: readServerKeys(diskEncryption),
    });
  }
  const log = new RateLimitedLog(nullLogger, clock);
  await openKerberos(auth, clock, log);
  if (quorumSasl === null) return;
  const mechanism = await openPeerMechanism(quorumSasl, clock, log);
  const host = servers.get(myId ?? -1n)?.addresses[0]?.host;
  try {
    if (quorumSasl.logsIn && host !== undefined) await mechanism.initiate(host);
  } finally {
    mechanism.stop?.();
  }
}

async function checkVolume(config: ServerConfig): Promise<void> {
  const { dataDir, ensembleId } = config;
  const volume = await peekVolume(config);
  if (volume !== null && ensembleId !== null) withId(volume, ensembleId, dataDir);
  // A member would move corrupt files aside, and get the data from the others.
  if (!hasOtherVoters(config)) await peekEpochs(config);
}

async function checkLogins(config: ServerConfig, clock: Clock, tls: ServerTls): Promise<string[]> {
  const { auth, quorumSasl, myId } = config;
  const clients = await openKerberos(auth, clock, tls.log);
  const peers = quorumSasl && (await openPeerMechanism(quorumSasl, clock, tls.log));
  const ofPeers = (await peers?.check?.(tls.hostsOf(myId))) ?? [];
  return [...new Set([...(clients?.warnings ?? []), ...ofPeers])];
}

async function checkTls({ all, quorum }: ServerTls, config: ServerConfig): Promise<string[]> {
  const warnings = all.flatMap(({ use, problems }) =>
    problems.map(({ message }) => `in ${use} TLS, ${message}`),
  );
  const probes = quorum === null ? [] : await probeMembers(quorum, config.servers, config.myId);
  for (const { sid, host, port, problem } of probes) {
    if (problem === null) continue;
    warnings.push(`server ${sid} at ${host}:${port} is not ready for TLS: ${problem}`);
  }
  return warnings;
}

/** Listens at the address for a moment, on a random free port, so that no client connects. */
async function checkEndpoint(what: string, host: string | null, port: number | null) {
  if (port === null || host === null) return;
  const server = createServer();
  try {
    await listen(server, { host, port: 0 }, { what });
    server.close();
  } catch (error) {
    const cause = error instanceof ListenError ? error.cause : null;
    throw cause instanceof Error ? new ListenError(what, { host, port }, cause) : error;
  }
}
