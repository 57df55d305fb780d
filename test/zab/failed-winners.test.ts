/** A winner that no quorum joins gives way. `test/sim/servers/static-faults/` has whole servers. */
import { expect, test } from "vitest";
import { PeerState } from "../../src/wire/index.ts";
import { ScriptedPeer, electedLeader, join, z, type ScriptedOptions } from "./scripted-peer.ts";

const timing = { tickMs: 2000, electionTimeoutMs: 1000 };
const longest = { timing, log: [z(1, 5), z(1, 6)], currentEpoch: 1 };

/** The vote of a server for itself, with a log up to `counter`. */
function own(sid: number, counter: number, round = 2) {
  const standing = { currentEpoch: 1, lastZxid: z(1, counter) };
  return { leader: sid, zxid: z(1, counter), epoch: 1, round, standing };
}

/** Returns server 3, whose attempt to lead has just ended. */
function failed(options: ScriptedOptions = {}): ScriptedPeer {
  return electedLeader({ ...longest, ...options }).step((peer) => peer.stepDown("Any reason"));
}

const standsWithin = (peer: ScriptedPeer, ms: number): boolean =>
  peer.wait(ms).votes.some((vote) => vote.includes(": 3 ("));

test("it gives way however short its attempt was, and stands again if the others elect nobody", () => {
  const peer = failed().vote(1, own(1, 5)).vote(2, own(2, 5));
  expect([standsWithin(peer, 1900), peer.peer.restraint?.rule]).toEqual([false, "failed-winner"]);
  expect([standsWithin(peer, 200), peer.peer.restraint]).toEqual([true, undefined]);
});

test.each([
  ["are no quorum", (peer: ScriptedPeer) => peer.vote(1, own(1, 5))],
  [
    "need an incomplete disk",
    (peer: ScriptedPeer) => peer.vote(1, own(1, 5)).vote(2, { ...own(2, 5), zxid: -1n }),
  ],
])("it stands after a moment if the others %s", (_, hear) => {
  const peer = hear(failed());
  expect([standsWithin(peer, 350), standsWithin(peer, 100)]).toEqual([false, true]);
});

test.each([
  [6, false],
  [5, true],
])("one other voter must have its commits; with a log up to %i it stands: %s", (end, stands) => {
  const peer = failed({ volume: { committedZxid: z(1, 6) } });
  expect(standsWithin(peer.vote(1, own(1, end)).vote(2, own(2, 5)), 20)).toBe(stands);
});

test("a winner that was only slow stands again once it has served", () => {
  const peer = failed().wait(500);
  const vote = { ...own(3, 6), round: 3, standing: undefined };
  peer.vote(1, vote).vote(2, vote).wait(2000);
  join(peer, 2, 1, { currentEpoch: 1 }).persist().receive(2, "ack", z(2, 0));
  expect(peer.peer.isServing).toBe(true);
  expect(peer.step((core) => core.stepDown("Later")).votes[0]).toContain(": 3 (");
});

/** Returns server 1, which has failed to join server 3. */
function disappointed(): ScriptedPeer {
  const peer = new ScriptedPeer(longest).vote(3, own(3, 6, 1));
  return peer
    .vote(2, { ...own(3, 6, 1), standing: own(2, 6).standing })
    .opened(1)
    .closed(1);
}

test("a voter passes over a winner that it could not join, unless it needs that one", () => {
  const three = disappointed().vote(3, own(3, 6)).vote(2, own(2, 6));
  expect(three.wait(300).peer.leaderSid).toBe(2n);
  const two = disappointed().vote(3, own(3, 6));
  expect([two.wait(390).peer.leaderSid, two.wait(230).peer.leaderSid]).toEqual([undefined, 3n]);
});

test.each([
  [true, undefined],
  [false, 3n],
])("it returns only to a winner that serves; still joining: %s", (isJoining, leader) => {
  const peer = disappointed();
  const vote = { leader: 3n, zxid: z(1, 6), peerEpoch: 1n, electionEpoch: 1n, config: null };
  peer.step((core) => {
    core.receiveNotification(3n, { ...vote, isJoining, state: PeerState.leading });
    core.receiveNotification(2n, { ...vote, isJoining, state: PeerState.following });
  });
  expect(peer.peer.leaderSid).toBe(leader);
});

test("it does not give way to a quorum with an empty disk, which may lack any of its writes", () => {
  const peer = failed({ volume: { committedZxid: z(1, 5) } });
  const empty = { leader: 1, round: 2, standing: { currentEpoch: 0, lastZxid: 0n } };
  expect(standsWithin(peer.vote(1, empty).vote(2, own(2, 5)), 20)).toBe(true);
});

test("with the longest log, it joins its successor only when that serves, however long that takes", () => {
  const peer = failed();
  const hear = (isJoining: boolean) =>
    peer.step((core) => {
      const vote = { leader: 2n, zxid: z(1, 5), peerEpoch: 1n, electionEpoch: 2n, config: null };
      core.receiveNotification(2n, { ...vote, isJoining, state: PeerState.leading });
      core.receiveNotification(1n, { ...vote, isJoining, state: PeerState.following });
    });
  for (let second = 0; second < 5; second++) {
    expect([standsWithin(hear(true), 1000), peer.peer.role]).toEqual([false, "looking"]);
  }
  expect(hear(false).peer.leaderSid).toBe(2n);
});

/** Lets `from` report that it tries to form a quorum under server 2. */
function hearAttempt(peer: ScriptedPeer, from: bigint, isJoining = true): ScriptedPeer {
  const vote = { leader: 2n, zxid: z(1, 5), peerEpoch: 1n, electionEpoch: 2n, config: null };
  const state = from === 2n ? PeerState.leading : PeerState.following;
  return peer.step((core) => core.receiveNotification(from, { ...vote, isJoining, state }));
}

test("it stops giving way when its successor's only voter falls silent", () => {
  const peer = hearAttempt(failed(), 1n);
  const stands = [1000, 900, 200].map((ms) => standsWithin(hearAttempt(peer, 2n), ms));
  expect(stands).toEqual([false, false, true]);
});

test("a voter joins a waiting winner whose quorum it completes", () => {
  const peer = new ScriptedPeer({ timing, voters: [1, 2, 3, 4, 5] });
  expect(hearAttempt(peer, 2n).peer.leaderSid).toBeUndefined();
  expect(hearAttempt(hearAttempt(peer, 3n), 2n).peer.leaderSid).toBe(2n);
});

test("it does not count itself without a vote, or for a leader that may have been deposed", () => {
  const displaced = new ScriptedPeer({ timing });
  displaced.peer.isDisplaced = () => true;
  const peers = [
    hearAttempt(displaced, 2n),
    hearAttempt(new ScriptedPeer({ timing, volume: { isIncomplete: true } }), 2n),
    hearAttempt(new ScriptedPeer({ timing }), 2n, false),
  ];
  expect(peers.map(({ peer }) => peer.role)).toEqual(["looking", "looking", "looking"]);
});

test("a voter passes over a winner that it could not join for as long as that attempt lasts", () => {
  const peer = disappointed();
  const vote = { leader: 3n, zxid: z(1, 6), peerEpoch: 1n, electionEpoch: 1n, config: null };
  for (let second = 0; second < 5; second++) {
    peer.step((core) => {
      core.receiveNotification(2n, { ...vote, isJoining: true, state: PeerState.following });
      core.receiveNotification(3n, { ...vote, isJoining: true, state: PeerState.leading });
    });
    expect(peer.wait(1000).peer.role).toBe("looking");
  }
  expect(peer.vote(3, own(3, 6)).vote(2, own(2, 6)).wait(300).peer.leaderSid).toBe(2n);
});

test("a voter gives each later win of a failed winner one try", () => {
  const peer = disappointed();
  const vote = { leader: 3n, zxid: z(1, 6), peerEpoch: 1n, config: null, isJoining: true };
  const joins = (electionEpoch: bigint) =>
    peer.step((core) =>
      core.receiveNotification(3n, { ...vote, electionEpoch, state: PeerState.leading }),
    ).peer.leaderSid;
  expect([joins(1n), joins(2n)]).toEqual([undefined, 3n]);
  peer.opened(3).closed(3);
  expect([joins(2n), joins(3n)]).toEqual([undefined, 3n]);
});
