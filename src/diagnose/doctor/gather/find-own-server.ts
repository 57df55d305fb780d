/** Finds out who listens on the ports of a configuration: its own server, or another program. */
import { existsSync, realpathSync } from "node:fs";
import path from "node:path";
import { askServer, askWord, parseConf, type Member } from "../../../admin/index.ts";
import { formatAddress, isWildcard } from "../../../base/index.ts";
import type { ServerAddress } from "../../../client/index.ts";
import type { ServerConfig } from "../../../config/index.ts";
import { probePort, resolveHost } from "../../../server/index.ts";
import { VERSION_FOLDER } from "../../../storage/index.ts";
import { isOwnAddress } from "../addresses.ts";
import type { GatherOptions } from "./gather-options.ts";

/** @param interfaces - the addresses of this machine. Ports elsewhere are not tried. */
export async function findOwnServer(
  config: ServerConfig,
  interfaces: readonly string[],
  options: GatherOptions,
): Promise<{ running: Member | null; takenPorts: number[] }> {
  const { admin, metrics, myId } = config;
  const plain = addressOf(config.clientPortAddress, config.clientPort);
  const secure = addressOf(config.secureClientPortAddress, config.secureClientPort);
  const line = myId === null ? undefined : config.servers.get(myId)?.addresses[0];
  const all = [
    plain,
    secure,
    line && addressOf(line.host, line.quorumPort),
    line && addressOf(line.host, line.electionPort),
    metrics.provider === "prometheus" && addressOf(metrics.host, metrics.port ?? metrics.httpsPort),
  ];
  const open: ServerAddress[] = [];
  for (const address of all) {
    if (!address) continue;
    const isHere = (await resolveHost(address.host)).some((ip) => isOwnAddress(ip, interfaces));
    if (isHere && (await probePort(address.host, address.port)) === "open") open.push(address);
  }
  const address = options.access.tls === undefined ? (plain ?? secure) : (secure ?? plain);
  if (address === null || !open.includes(address) || !(await isOwn(address, config, options))) {
    return { running: null, takenPorts: open.map(({ port }) => port) };
  }
  const needsTls = address === secure || config.isClientTlsRequired;
  if (needsTls && options.access.tls === undefined) return { running: null, takenPorts: [] };
  const adminAddress = admin.isEnabled ? addressOf(admin.address, admin.port) : null;
  const tls =
    admin.https === null || admin.https.takesPlain ? undefined : (options.access.tls ?? {});
  const running = {
    name: formatAddress(address),
    id: config.replicated ? Number(myId) : null,
    address,
    ...(adminAddress !== null && { admin: { ...adminAddress, tls } }),
  };
  return { running, takenPorts: [] };
}

function addressOf(host: string | null, port: number | null): ServerAddress | null {
  if (port === null || port === 0) return null;
  return { host: host === null || isWildcard(host) ? "127.0.0.1" : host, port };
}

async function isOwn(address: ServerAddress, config: ServerConfig, { access }: GatherOptions) {
  const folder = path.join(config.dataDir, VERSION_FOLDER);
  // A server that has ever started has made this directory.
  if (!existsSync(folder)) return false;
  const report = await askServer(address, access);
  // A server that is frozen, or wants TLS, gives no answer either.
  if (!report.ok) return report.code !== "badAnswer";
  const conf = await askWord(address, "conf", access);
  if (!conf.ok) return true;
  const { settings } = parseConf(conf.value);
  // ZooKeeper has swapped the two in some releases, and reports relative paths as they are.
  const folders = ["dataDir", "dataLogDir"].map((key) => settings.get(key) ?? "");
  return folders.some((one) => existsSync(one) && realpathSync(one) === realpathSync(folder));
}
