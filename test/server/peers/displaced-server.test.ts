/** A machine that cannot listen at the address of its id, and what the other voters make of it. */
import dns from "node:dns/promises";
import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger as logger } from "../../../src/base/index.ts";
import { ElectionNetwork } from "../../../src/server/peers/election-network.ts";
import {
  decodeElectionGreeting,
  decodeNotification,
  makeZxid,
  PeerState,
  plainVolume,
} from "../../../src/wire/index.ts";
import { Peer } from "../../../src/zab/index.ts";
import { parseMembership } from "../../../src/zab/membership.ts";

/** Lets all attempts to listen at a name fail, until the result is called. */
function failLookups(code: string): () => void {
  const error = Object.assign(new Error("lookup"), { code });
  const lookup = vi.spyOn(dns, "lookup").mockRejectedValue(error);
  syncBuiltinESMExports();
  onTestFinished(() => {
    lookup.mockRestore();
    syncBuiltinESMExports();
  });
  return () => lookup.mockResolvedValue([{ address: "127.0.0.1", family: 4 }] as never);
}

function networkOfThree(peers = new Map()): ElectionNetwork {
  const own = { sid: 3n, bind: { host: "successor", port: 0 }, address: "successor:1" };
  const limits = { listenTriesMax: Infinity, connectTimeoutMs: 0, currentEpoch: () => 0 };
  const network = new ElectionNetwork({ ...own, ...limits, peers, logger } as never);
  onTestFinished(() => network.close());
  return network;
}

const short = { isIncomplete: true, isShort: true, committedZxid: makeZxid(1, 9) };

function voter(
  sid: bigint,
  counter: number,
  more = {},
  { disk = {}, ...options }: Record<string, unknown> = {},
) {
  const volume = { ...plainVolume, historyId: "h", branch: { isSettled: true }, ...more };
  const peer = new Peer({
    sid,
    logger,
    newHistoryId: "abcdef0123456789",
    timing: {
      tickMs: 2000,
      syncLimitTicks: 5,
      finalizeWaitMs: 200,
      rebroadcastMaxMs: 60_000,
      initLimitTicks: 10,
      rebroadcastMinMs: 200,
      electionTimeoutMs: 1000,
    },
    membership: { voters: [1n, 2n, 3n], observers: [], version: 0n, text: "" },
    historyLimits: {},
    disk: {
      lastZxid: makeZxid(1, counter),
      currentEpoch: 1,
      acceptedEpoch: 1,
      recent: [],
      volume,
      ...(disk as object),
    },
    ...options,
  } as never);
  peer.tick(1);
  return { peer, vote: peer.ready().notifications[0]!.notification };
}

/** Returns what server 3 sends to server 1. */
async function displacedVote() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const peers = new Map([
    [1n, { host: "127.0.0.1", port: (server.address() as AddressInfo).port }],
  ]);
  onTestFinished(() => void server.close());
  const network = networkOfThree(peers);
  failLookups("EADDRNOTAVAIL");
  await network.listen();
  network.send(1n, voter(3n, 2).vote);
  const [socket] = (await once(server, "connection")) as [Socket];
  let bytes = Buffer.of();
  socket.on("data", (chunk: Buffer) => (bytes = Buffer.concat([bytes, chunk])));
  const message = () => bytes.subarray((decodeElectionGreeting(bytes)?.bytes ?? Infinity) + 4);
  await expect.poll(() => message().length).toBeGreaterThan(0);
  return decodeNotification(message());
}

test.each(["EADDRNOTAVAIL", "ENOTFOUND", "EAI_AGAIN", "EAFNOSUPPORT"])(
  "it is displaced from its first %s until it can listen",
  async (code) => {
    const [network, resolve] = [networkOfThree(), failLookups(code)];
    await network.listen();
    expect(network.isDisplaced).toBe(true);
    resolve();
    await expect.poll(() => network.isDisplaced).toBe(false);
  },
);

test("a port that is in use displaces nobody", async () => {
  const network = networkOfThree();
  failLookups("EADDRINUSE");
  await network.listen();
  expect(network.isDisplaced).toBe(false);
});

/** Returns the state of its disk once the others have had time to answer its vote. */
function settledState(peer: Peer, nowMs = 300) {
  peer.tick(nowMs);
  return peer.volumeState;
}

test("its vote is ignored, and does not tell short disks that their writes are lost", async () => {
  const vote = await displacedVote();
  const { peer: whole } = voter(1n, 9);
  whole.receiveNotification(3n, vote);
  // It would answer an answer, without end. Any other zxid would make it a pre-vote.
  expect(whole.ready()).toMatchObject({ events: [], notifications: [] });
  expect(vote.zxid).toBe(-1n);

  const { peer } = voter(1n, 5, short);
  peer.receiveNotification(2n, voter(2n, 5, short).vote);
  peer.receiveNotification(3n, vote);
  expect(settledState(peer)).toBe("short");
  peer.receiveNotification(3n, voter(3n, 2).vote);
  expect(settledState(peer, 600)).toBe("complete");
});

test("an earlier vote with its id no longer completes the voters", async () => {
  const { peer } = voter(1n, 5, short);
  peer.receiveNotification(3n, voter(3n, 2).vote);
  peer.receiveNotification(3n, await displacedVote());
  peer.receiveNotification(2n, voter(2n, 5, short).vote);
  expect(settledState(peer)).toBe("short");
});

test("empty disks keep waiting for the member that has data", async () => {
  const empty = { lastZxid: 0n, currentEpoch: 0, acceptedEpoch: 0, volume: plainVolume };
  const { peer, vote } = voter(1n, 0, {}, { disk: empty });
  peer.receiveNotification(3n, voter(3n, 5, short).vote);
  peer.receiveNotification(3n, await displacedVote());
  peer.receiveNotification(2n, { ...vote, leader: 2n, electionEpoch: 9n });
  peer.tick(300);
  expect(peer.role).toBe("looking");
});

test("a server that is joining the leader with its id answers, and goes on", async () => {
  const [{ peer }, { vote }] = [voter(1n, 9), voter(3n, 9)];
  peer.receiveNotification(2n, { ...vote, state: PeerState.following });
  peer.receiveNotification(3n, { ...vote, state: PeerState.leading });
  peer.ready();
  peer.receiveNotification(3n, await displacedVote());
  expect(peer.leaderSid).toBe(3n);
  expect(peer.ready()).toMatchObject({ events: [], notifications: [{ to: 3n }] });
});

test("a winner does not take it for a defector", async () => {
  const { peer, vote } = voter(1n, 9);
  peer.receiveNotification(2n, vote);
  for (const nowMs of [300, 2500]) peer.tick(nowMs);
  peer.receiveNotification(3n, { ...(await displacedVote()), electionEpoch: 50n });
  expect(peer.leaderSid).toBe(1n);
});

test("a vote with its id is not kept for the next election", async () => {
  const [{ peer }, { vote }] = [voter(1n, 5, short), voter(2n, 9)];
  peer.receiveNotification(3n, { ...vote, state: PeerState.following });
  peer.receiveNotification(2n, { ...vote, state: PeerState.leading });
  peer.receiveNotification(3n, voter(3n, 2).vote);
  peer.receiveNotification(3n, await displacedVote());
  peer.stepDown("The leader is gone");
  peer.tick(50);
  peer.receiveNotification(2n, voter(2n, 5, short).vote);
  expect(settledState(peer)).toBe("short");
});

/** The options of a server whose membership has server 3 at `host`. */
function withThreeAt(host: string, version: string) {
  const text = `server.1=a:1:2\nserver.2=b:1:2\nserver.3=${host}:1:2\nversion=${version}`;
  return { membership: parseMembership(text), reconfigEnabled: true };
}

/** Returns a short disk that waits only for server 3, which a reconfiguration has put at "new". */
function waitingForThree(): Peer {
  const now = withThreeAt("new", "100000003");
  const { peer } = voter(1n, 5, short, now);
  peer.receiveNotification(2n, voter(2n, 5, short, now).vote);
  return peer;
}

test("its first vote, from the old membership, does not complete the voters", () => {
  const peer = waitingForThree();
  peer.receiveNotification(3n, voter(3n, 2, {}, withThreeAt("old", "100000000")).vote);
  expect(settledState(peer)).toBe("short");
});

test("a member that has missed a reconfiguration completes them, if it has not moved", () => {
  const peer = waitingForThree();
  peer.receiveNotification(3n, voter(3n, 2, {}, withThreeAt("new", "100000000")).vote);
  expect(settledState(peer)).toBe("complete");
});

test("a member whose address was respelt completes them when it has learnt that", () => {
  const peer = waitingForThree();
  const { peer: member, vote } = voter(3n, 2, {}, withThreeAt("old", "100000000"));
  peer.receiveNotification(3n, vote);
  peer.tick(2000);
  member.receiveNotification(1n, peer.ready().notifications.at(-1)!.notification);
  member.persisted(member.ready().disk.at(-1)!.seq);
  member.tick(2);
  peer.receiveNotification(3n, member.ready().notifications.at(-1)!.notification);
  expect(settledState(peer, 2300)).toBe("complete");
});

test("a member that has the reconfiguration completes them, whatever its vote says", () => {
  const peer = waitingForThree();
  const options = { ...withThreeAt("0.0.0.0", "0"), reconfigEnabled: false };
  peer.receiveNotification(3n, voter(3n, 4, {}, options).vote);
  expect(settledState(peer)).toBe("complete");
});
