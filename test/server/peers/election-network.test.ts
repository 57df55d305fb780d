/**
 * Tests of silent connections and of an election port that is in use, with real sockets on
 * loopback.
 */
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { RateLimitedLog } from "../../../src/server/limits/index.ts";
import { ServerMetrics } from "../../../src/server/metrics/index.ts";
import { ElectionNetwork } from "../../../src/server/peers/election-network.ts";
import type { ElectionNetworkOptions } from "../../../src/server/peers/election-network.ts";
import { PeerAnomalies } from "../../../src/server/peers/peer-anomalies.ts";
import { DISPLACED_VOTE, PeerState, encodeNotification } from "../../../src/wire/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";

const open: { close(): void }[] = [];

afterEach(() => {
  for (const each of open.splice(0)) each.close();
});

async function listen(accept: (socket: Socket) => void): Promise<{ server: Server; port: number }> {
  const server = createServer(accept);
  open.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
  return { server, port: (server.address() as AddressInfo).port };
}

function makeNetwork(peerPort: number, more: Partial<ElectionNetworkOptions>): ElectionNetwork {
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const network = new ElectionNetwork({
    sid: 2n,
    bind: { host: "127.0.0.1", port: 0 },
    address: "127.0.0.1:1",
    peers: new Map([[1n, { host: "127.0.0.1", port: peerPort }]]),
    takesJoiners: false,
    currentEpoch: () => 0,
    connectTimeoutMs: 5000,
    tcpKeepAlive: false,
    logger: nullLogger,
    anomalies: new PeerAnomalies(new RateLimitedLog(nullLogger, clock), new ServerMetrics(0)),
    received: () => undefined,
    listenTriesMax: 3,
    failed: () => undefined,
    ...more,
  });
  open.push(network);
  return network;
}

test("a peer that does not answer votes is dialled again, and the old connection is closed", async () => {
  const connections: { isOpen: boolean }[] = [];
  const { port } = await listen((socket) => {
    const connection = { isOpen: true };
    connections.push(connection);
    socket.resume().once("close", () => (connection.isOpen = false));
  });
  const network = makeNetwork(port, { connectTimeoutMs: 2 * DEADLINE_MS });
  const vote = { leader: 2n, zxid: 0n, electionEpoch: 1n, peerEpoch: 0n, config: null };
  const again = setInterval(() => network.send(1n, { state: PeerState.looking, ...vote }), 100);
  open.push({ close: () => clearInterval(again) });
  await expect.poll(() => connections.length).toBe(2);
  await expect.poll(() => connections[0]?.isOpen).toBe(false);
  expect(connections[1]?.isOpen).toBe(true);
});

test.for([
  ["begins with the last vote", 0, true],
  ["does not begin with a vote from an earlier epoch", 1, false],
] as const)("a new connection %s", async ([, laterEpoch, isRepeated]) => {
  const chunks: Buffer[] = [];
  const { port } = await listen((socket) => socket.on("data", (chunk) => chunks.push(chunk)));
  let epoch = 0;
  const network = makeNetwork(port, { currentEpoch: () => epoch });
  const vote = { leader: 2n, zxid: 0n, electionEpoch: 1n, peerEpoch: 0n };
  network.send(1n, { ...vote, state: PeerState.looking, config: "first" });
  epoch = laterEpoch;
  await expect.poll(() => chunks.length).toBeGreaterThan(0);
  network.send(1n, { ...vote, state: PeerState.leading, config: "second" });
  await expect.poll(() => Buffer.concat(chunks).includes("second")).toBe(true);
  expect(Buffer.concat(chunks).includes("first")).toBe(isRepeated);
});

test("a displaced machine's vote is no answer of the peer", async () => {
  const vote = {
    state: PeerState.looking,
    zxid: 0n,
    electionEpoch: 1n,
    peerEpoch: 0n,
    config: null,
  };
  const message = encodeNotification({ ...vote, leader: DISPLACED_VOTE });
  const frame = Buffer.concat([Buffer.of(0, 0, 0, message.length), message]);
  let dials = 0;
  const { port } = await listen((socket) => {
    dials += 1;
    socket.on("data", () => socket.write(frame)).on("error", () => undefined);
  });
  const network = makeNetwork(port, { connectTimeoutMs: 2 * DEADLINE_MS });
  const again = setInterval(() => network.send(1n, { ...vote, leader: 2n }), 100);
  open.push({ close: () => clearInterval(again) });
  await expect.poll(() => dials).toBeGreaterThan(1);
});

test("a peer with a higher id that reads the greeting and never closes is dialled again", async () => {
  let dials = 0;
  const { port } = await listen((socket) => {
    dials += 1;
    socket.resume().allowHalfOpen = true;
    open.push({ close: () => socket.destroy() });
  });
  const network = makeNetwork(port, { sid: 0n, connectTimeoutMs: 200 });
  const vote = { leader: 0n, zxid: 0n, electionEpoch: 1n, peerEpoch: 0n, config: null };
  const again = setInterval(() => network.send(1n, { state: PeerState.looking, ...vote }), 20);
  open.push({ close: () => clearInterval(again) });
  await expect.poll(() => dials).toBeGreaterThan(2);
});

test("a starting server fails after listenTriesMax attempts to listen on its election port", async () => {
  const { port } = await listen((socket) => socket.destroy());
  const { promise: failed, resolve } = Promise.withResolvers<Error>();
  const bind = { host: "127.0.0.1", port };
  await makeNetwork(port, { bind, listenTriesMax: 2, failed: resolve }).listen();
  expect((await failed).message).toContain(`Cannot listen for election connections at 127.0.0.1:`);
});
