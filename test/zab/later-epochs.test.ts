/**
 * Tests of a leader in service that meets a server which has accepted a later epoch
 * (decision 0010), packet by packet.
 */
import { expect, test } from "vitest";
import { PeerState, encodeLeaderInfo } from "../../src/wire/index.ts";
import { ScriptedPeer, activeLeader, txnOf, int, join, learnerInfo, z } from "./scripted-peer.ts";

/** Returns a leader in service in epoch 5, with follower 1. One more transaction is proposed. */
function leaderIn5(options: { observers?: number[] } = {}): ScriptedPeer {
  const peer = activeLeader({ currentEpoch: 4, log: [z(4, 9)], ...options });
  return peer.step(({ leader }) => leader?.propose(txnOf(z(5, 1))));
}

interface Newcomer {
  readonly sid?: number;
  readonly acceptedEpoch?: number;
  readonly currentEpoch: number;
  readonly lastZxid: bigint;
}

function newcomer(peer: ScriptedPeer, link: number, has: Newcomer): ScriptedPeer {
  const { sid = 2, acceptedEpoch = 7, currentEpoch, lastZxid } = has;
  const info = learnerInfo(sid, 0n, { history: { currentEpoch, lastZxid } });
  return peer.accepted(link).receive(link, "followerInfo", z(acceptedEpoch, 0), info);
}

/** Whether the leader continues without the newcomer, after sending it the leader's epoch. */
function isKeptOut(peer: ScriptedPeer, link: number): boolean {
  const isServing = peer.peer.isServing && peer.peer.acceptedEpoch === 5;
  return isServing && peer.sent.includes(`LEADERINFO 0x500000000 on ${link}`);
}

test("a leader steps down for a voter with a later accepted epoch and no newer history", () => {
  for (const history of [
    { currentEpoch: 3, lastZxid: z(3, 100) },
    { currentEpoch: 4, lastZxid: z(4, 9) },
    { currentEpoch: 4, lastZxid: z(4, 10) },
    { currentEpoch: 5, lastZxid: z(5, 1) },
  ]) {
    const peer = newcomer(leaderIn5(), 4, history);
    expect(peer.events).toContain("looking not serving");
    expect(peer.disk).toEqual(["append 0x500000001", "accepted-epoch 7"]);
    // The promise is on disk before the server takes part in the election.
    expect(peer.votes).toEqual([]);
    expect(peer.persist().votes).not.toEqual([]);
  }
});

test("a leader that stepped down for a later epoch leads again in an epoch above it", () => {
  const peer = newcomer(leaderIn5(), 4, { currentEpoch: 3, lastZxid: z(3, 1) }).persist();
  const own = { leader: 3, zxid: z(5, 1), epoch: 5, round: 2 };
  peer.vote(1, own).wait(210);
  expect(peer.peer.role).toBe("leading");
  join(peer, 6, 1, { zxid: z(5, 1), currentEpoch: 5 });
  expect(peer.peer.currentEpoch).toBe(8);
});

test("a leader refuses a voter whose history is ahead, and continues to lead", () => {
  for (const history of [
    { currentEpoch: 6, lastZxid: z(3, 1) },
    { currentEpoch: 7, lastZxid: z(7, 1) },
    { currentEpoch: 5, lastZxid: z(5, 2) },
  ]) {
    const peer = newcomer(leaderIn5(), 4, history);
    expect(isKeptOut(peer, 4)).toBe(true);
    // The newcomer is not admitted even if it continues as if it had been.
    expect(peer.receive(4, "ackEpoch", z(5, 0), int(3)).closes).toEqual([4]);
  }
});

test("a leader refuses a voter that reports an impossible history", () => {
  const noZxid = newcomer(leaderIn5(), 4, { currentEpoch: 3, lastZxid: -1n });
  expect(isKeptOut(noZxid, 4)).toBe(true);
  const unlike = newcomer(leaderIn5(), 4, { currentEpoch: 3, lastZxid: z(4, 1) });
  expect(isKeptOut(unlike, 4)).toBe(true);
});

test("a leader refuses a ZooKeeper voter with a later epoch, which reports no history", () => {
  const peer = leaderIn5().accepted(4).receive(4, "followerInfo", z(7, 0), learnerInfo(2));
  expect(isKeptOut(peer, 4)).toBe(true);
});

test("a leader also steps down for an observer or an incomplete disk with a later epoch", () => {
  const info = learnerInfo(9, 0n, { history: { currentEpoch: 4, lastZxid: z(4, 9) } });
  const observer = leaderIn5({ observers: [9] }).accepted(4);
  observer.receive(4, "observerInfo", z(7, 0), info);
  expect(observer.peer.acceptedEpoch).toBe(7);
  const incomplete = leaderIn5().accepted(4);
  incomplete.receive(4, "observerInfo", z(7, 0), learnerInfo(~2));
  expect(incomplete.peer.acceptedEpoch).toBe(7);
});

test("a leader does not step down for a server outside the membership", () => {
  const peer = activeLeader({ takesJoiners: true, currentEpoch: 4 }).accepted(4);
  const info = learnerInfo(9, 0n, { history: { currentEpoch: 4, lastZxid: z(4, 9) } });
  expect(isKeptOut(peer.receive(4, "observerInfo", z(7, 0), info), 4)).toBe(true);
});

test("a leader does not step down for an accepted epoch that is implausibly far ahead", () => {
  const history = { currentEpoch: 3, lastZxid: z(3, 1) };
  const far = newcomer(leaderIn5(), 4, { ...history, acceptedEpoch: 6 + 2 ** 16 });
  expect(isKeptOut(far, 4)).toBe(true);
  const near = newcomer(leaderIn5(), 4, { ...history, acceptedEpoch: 5 + 2 ** 16 });
  expect(near.peer.acceptedEpoch).toBe(5 + 2 ** 16);
});

/** Elects the peer again in the next round, brings it into service, and returns its epoch. */
function serveAgain(peer: ScriptedPeer, round: number): number {
  const { currentEpoch, lastZxid } = peer.persist().peer;
  peer.vote(1, { leader: 3, zxid: lastZxid, epoch: currentEpoch, round }).wait(210);
  const link = round * 100;
  join(peer, link, 1, { zxid: lastZxid, currentEpoch }).persist();
  peer.receive(link, "ack", z(peer.peer.currentEpoch, 0));
  expect(peer.peer.isServing).toBe(true);
  return peer.peer.currentEpoch;
}

test("a server that keeps lying about its epochs can end only a few leaderships", () => {
  const peer = leaderIn5();
  let ended = 0;
  let epoch = 5;
  const lie = (): boolean => {
    newcomer(peer, 5000 + 2 * ended, { acceptedEpoch: epoch + 1, currentEpoch: 0, lastZxid: 0n });
    return !peer.peer.isServing;
  };
  while (lie()) {
    ended += 1;
    expect(ended).toBeLessThan(20);
    epoch = serveAgain(peer, ended + 1);
  }
  expect(ended).toBe(8);
  expect(epoch).toBe(5 + 2 * 8);
});

test("a joining server reports where its history ends", () => {
  const peer = new ScriptedPeer({ log: [z(4, 9)], currentEpoch: 5, acceptedEpoch: 7 });
  const settled = { leader: 3, zxid: z(5, 1), epoch: 5, round: 4 };
  peer.vote(3, { ...settled, state: PeerState.leading });
  peer.vote(2, { ...settled, state: PeerState.following }).opened(1);
  const history = { currentEpoch: 5, lastZxid: z(4, 9) };
  const info = learnerInfo(1, 0n, { knowsHandOver: true, history });
  expect(peer.sentData).toEqual([info.toString("hex")]);
});

test("a server reports when it cannot join because its history is of a later epoch", () => {
  const learner = (currentEpoch: number): ScriptedPeer => {
    const peer = new ScriptedPeer({ log: [z(4, 9)], currentEpoch, acceptedEpoch: 7 });
    const settled = { leader: 3, zxid: z(5, 1), epoch: 5, round: 4 };
    peer.vote(3, { ...settled, state: PeerState.leading });
    peer.vote(2, { ...settled, state: PeerState.following }).opened(1);
    return peer.receive(1, "leaderInfo", z(5, 0), encodeLeaderInfo({}));
  };
  expect(learner(5).peer.rejection).toBeUndefined();
  const later = learner(6);
  expect(later.peer.role).toBe("looking");
  expect(later.peer.rejection?.code).toBe("later-history");
});

test.each([
  { what: "a later history", currentEpoch: 6, quickTries: 4 },
  { what: "only a later accepted epoch", currentEpoch: 4, quickTries: 5 },
])("a server with $what pauses between its tries", ({ currentEpoch, quickTries }) => {
  const peer = new ScriptedPeer({ log: [z(4, 9)], currentEpoch, acceptedEpoch: 6 });
  const settled = { leader: 3, zxid: z(5, 1), epoch: 5, round: 4 };
  const hear = (): void => {
    peer.vote(3, { ...settled, state: PeerState.leading });
    peer.vote(2, { ...settled, state: PeerState.following });
  };
  let tries = 0;
  hear();
  while (tries < 20 && peer.peer.role !== "looking") {
    const link = 2 * tries++ + 1;
    peer.opened(link).receive(link, "leaderInfo", z(5, 0), encodeLeaderInfo({}));
    hear();
  }
  expect(tries).toBe(quickTries);
  peer.wait(2000);
  hear();
  expect(peer.peer.role).not.toBe("looking");
});
