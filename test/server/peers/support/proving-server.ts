/** The peer ports of a server, without a core, on loopback. */
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { onTestFinished, vi } from "vitest";
import { nullLogger as logger } from "../../../../src/base/index.ts";
import { ElectionNetwork } from "../../../../src/server/peers/election-network.ts";
import { MemberProof } from "../../../../src/server/peers/member-proof.ts";
import type { MemberProofOptions } from "../../../../src/server/peers/member-proof.ts";
import { plainTransport } from "../../../../src/server/peers/peer-transport.ts";
import { QuorumLinks } from "../../../../src/server/peers/quorum-links.ts";
import { EnsembleView } from "../../../../src/server/reconfig/index.ts";
import { systemTimers as clock } from "../../../../src/system/index.ts";
import { PeerState, type QuorumConfig } from "../../../../src/wire/index.ts";
import { parseMembership } from "../../../../src/zab/membership.ts";

export const VOTE = {
  state: PeerState.looking,
  leader: 1n,
  zxid: 0n,
  electionEpoch: 1n,
  peerEpoch: 0n,
  config: null,
};

/** @param ports the election port, or `host:port`, by id. */
export function configOf(ports: Record<number, number | string>): QuorumConfig {
  const lines = Object.entries(ports).map(([sid, at]) => {
    const [host, port] = typeof at === "number" ? ["127.0.0.1", at] : at.split(":");
    return `server.${sid}=${host}:1:${port}:participant`;
  });
  return parseMembership(`${lines.join("\n")}\nversion=0`).config!;
}

/** Listens until the end of the test, and returns the port. */
export async function listen(accept: (socket: Socket) => void, port = 0): Promise<number> {
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => undefined));
    accept(socket);
  });
  const sockets: Socket[] = [];
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Closes a connection when it has read the invalid length of a greeting, like ZooKeeper. */
export function actOlder(socket: Socket): void {
  socket.on("data", () => socket.bytesRead >= 20 && socket.destroy());
}

export async function startProving(
  sid: bigint,
  config: QuorumConfig,
  more: Partial<MemberProofOptions> & { takesJoiners?: boolean } = {},
) {
  const view = new EnsembleView(sid, config, undefined);
  const anomalies = { note: vi.fn() };
  const proof = new MemberProof({
    ...{ sid, view, clock, anomalies, gate: plainTransport },
    ...{ isOpen: false, greetingTimeoutMs: 5000, ...more },
  });
  const own = view.electionEndpoints.get(sid)!;
  const received = vi.fn();
  const receivedUnproven = vi.fn((from: bigint) => election.send(from, VOTE));
  const election: ElectionNetwork = new ElectionNetwork({
    ...{ sid, proof, logger, received, receivedUnproven, anomalies: anomalies as never },
    ...{ bind: own, address: `${own.host}:${own.port}`, peers: view.electionEndpoints },
    ...{ connectTimeoutMs: 5000, tcpKeepAlive: false, listenTriesMax: 1, failed: vi.fn() },
    takesJoiners: more.takesJoiners ?? false,
    currentEpoch: () => 0,
    needsVote: (to) => election.send(to, VOTE),
  });
  const ignore = vi.fn();
  const packet = vi.fn((link: number) => {
    links.send([link], { type: 17, zxid: 0n, data: null, authInfo: null });
    links.flush();
  });
  const handlers = { accepted: ignore, opened: ignore, closed: ignore, progress: ignore };
  const links: QuorumLinks = new QuorumLinks(
    { ...handlers, snapshot: ignore, packet },
    { dataBytesMax: 1024, logger, proof },
  );
  const stop = (): void => {
    proof.stop();
    election.close();
  };
  onTestFinished(stop);
  await election.listen();
  const quorumPort = await listen((socket) => links.accept(socket));
  const parts = { view, proof, election, anomalies, received, receivedUnproven, packet };
  return { ...parts, stop, quorumPort, electionPort: own.port };
}
