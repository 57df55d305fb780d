/**
 * Tests that peers are dialled by name each time, in both networks. The answers of the lookup
 * change. Real sockets listen on several addresses of loopback, and nobody listens at the old
 * addresses.
 */
import { createServer, isIP } from "node:net";
import type { AddressInfo, LookupFunction, Server, Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { RateLimitedLog } from "../../../src/server/limits/index.ts";
import { ServerMetrics } from "../../../src/server/metrics/index.ts";
import { ElectionNetwork } from "../../../src/server/peers/election-network.ts";
import { PeerAnomalies } from "../../../src/server/peers/peer-anomalies.ts";
import { QuorumLinks } from "../../../src/server/peers/quorum-links.ts";
import { PeerState } from "../../../src/wire/index.ts";
import { SECOND_LOOPBACK } from "../../support/network/second-loopback.ts";

const open: { close(): void }[] = [];

afterEach(() => {
  for (const each of open.splice(0)) each.close();
});

/** The address that the names of peers resolve to at the moment. */
let addressNow = "";
const lookup: LookupFunction = (_name, options, callback) => {
  if (options.all === true) callback(null, [{ address: addressNow, family: isIP(addressNow) }]);
  else callback(null, addressNow, isIP(addressNow));
};

/** Starts a server on an address of loopback. `connected` resolves at its first connection. */
async function listenAt(address: string, port = 0) {
  const { promise: connected, resolve } = Promise.withResolvers<undefined>();
  const sockets: Socket[] = [];
  const server: Server = createServer((socket) => {
    sockets.push(socket);
    resolve(undefined);
  });
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  await new Promise<void>((listening) => server.listen(port, address, () => listening()));
  open.push({ close });
  return { connected, close, port: (server.address() as AddressInfo).port };
}

function linksThatReport(closed: () => void): QuorumLinks {
  const ignore = (): void => undefined;
  const handlers = { accepted: ignore, opened: ignore, packet: ignore };
  const snapshot = (): never => {
    throw new Error("No snapshot is sent");
  };
  const options = { dataBytesMax: 1024, lookup, logger: nullLogger };
  const links = new QuorumLinks({ ...handlers, closed, snapshot, progress: ignore }, options);
  open.push({ close: () => links.closeAll() });
  return links;
}

test("ZOOKEEPER-4736: a thousand failed dials leave no socket open", async () => {
  const countSockets = (): number =>
    process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
  const before = countSockets();
  let failed = (): void => undefined;
  const links = linksThatReport(() => failed());
  const { port } = await listenAt("127.0.0.1");
  addressNow = SECOND_LOOPBACK;
  for (let link = 1; link < 2000; link += 2) {
    links.dial(link, { host: "leader.test", port });
    expect(countSockets()).toBeGreaterThan(0);
    await new Promise<void>((resolve) => (failed = resolve));
  }
  await expect.poll(countSockets).toBeLessThanOrEqual(before);
});

test("QuorumLinks dials a leader at the address that its name resolves to now", async () => {
  const { promise: failed, resolve } = Promise.withResolvers<undefined>();
  const links = linksThatReport(() => resolve(undefined));
  const leader = await listenAt("127.0.0.1");
  addressNow = SECOND_LOOPBACK;
  links.dial(1, { host: "leader.test", port: leader.port });
  await failed;
  addressNow = "127.0.0.1";
  links.dial(3, { host: "leader.test", port: leader.port });
  await leader.connected;
});

test("ElectionNetwork dials a peer at the address that its name resolves to now", async () => {
  const before = await listenAt("127.0.0.1");
  const anomalies = new PeerAnomalies(
    new RateLimitedLog(nullLogger, { monotonicMs: () => 0, wallMs: () => 0 }),
    new ServerMetrics(0),
  );
  const network = new ElectionNetwork({
    sid: 2n,
    currentEpoch: () => 0,
    bind: { host: "127.0.0.1", port: 0 },
    address: "127.0.0.1:1",
    peers: new Map([[1n, { host: "one.test", port: before.port }]]),
    takesJoiners: false,
    connectTimeoutMs: 5000,
    tcpKeepAlive: false,
    lookup,
    logger: nullLogger,
    anomalies,
    received: () => undefined,
    listenTriesMax: 3,
    failed: () => undefined,
  });
  open.push(network);
  const vote = {
    state: PeerState.looking,
    leader: 2n,
    zxid: 0n,
    electionEpoch: 1n,
    peerEpoch: 0n,
    config: null,
  };
  addressNow = "127.0.0.1";
  network.send(1n, vote);
  await before.connected;
  before.close();
  const after = await listenAt(SECOND_LOOPBACK, before.port);
  addressNow = SECOND_LOOPBACK;
  const again = setInterval(() => network.send(1n, vote), 20);
  open.push({ close: () => clearInterval(again) });
  await after.connected;
});
