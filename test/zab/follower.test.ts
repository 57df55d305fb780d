/**
 * Tests of the learner's side of ZAB, packet by packet, by the sections of
 * docs/internals/protocol.md.
 */
import { expect, test } from "vitest";
import { PacketType, PeerState } from "../../src/wire/index.ts";
import { ScriptedPeer, activeFollower, entryOf, followerAt, int, z } from "./scripted-peer.ts";

/** Returns a follower in synchronisation. It has accepted epoch 2 and received a DIFF. */
function synchronising(log: readonly bigint[] = [z(1, 1)]): ScriptedPeer {
  return followerAt(2, { log, currentEpoch: 1 }).persist().receive(1, "diff", z(1, 1));
}

test("handshake: FOLLOWERINFO carries the accepted epoch and the server id", () => {
  const peer = new ScriptedPeer({ acceptedEpoch: 4, currentEpoch: 2 });
  peer.vote(3, { leader: 3, epoch: 9 }).vote(2, { leader: 3, epoch: 9 }).opened(1);
  expect(peer.sent).toEqual(["FOLLOWERINFO 0x400000000 on 1"]);
  const says = "0000000000000001000100000000000000000000454e534d00000009000000020000000000000000";
  expect(peer.sentData).toEqual([says]);
});

test("handshake: an observer sends OBSERVERINFO", () => {
  const peer = new ScriptedPeer({ sid: 9, observers: [9] });
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 }).wait(210).opened(1);
  expect(peer.sent).toEqual(["OBSERVERINFO 0x0 on 1"]);
});

test("handshake: once the new epoch is durable, ACKEPOCH carries the last zxid and current epoch", () => {
  const peer = followerAt(5, { log: [z(2, 7)], currentEpoch: 2, acceptedEpoch: 3 });
  expect(peer.disk).toEqual(["accepted-epoch 5"]);
  expect(peer.sent).toEqual([]);
  peer.persist();
  expect(peer.sent).toEqual(["ACKEPOCH 0x200000007 on 1"]);
  expect(peer.sentData).toEqual(["00000002"]);
});

test("handshake: ACKEPOCH for an epoch that was already accepted carries -1", () => {
  const peer = followerAt(5, { log: [z(2, 7)], currentEpoch: 2, acceptedEpoch: 5 }).persist();
  expect(peer.sentData).toEqual(["ffffffff"]);
});

test("handshake: a follower leaves a leader whose epoch is below its accepted epoch", () => {
  const peer = followerAt(4, { acceptedEpoch: 5 });
  expect(peer.events).toEqual(["looking not serving"]);
  expect(peer.closes).toEqual([1]);
});

test("order on disk: NEWLEADER is acknowledged after the synced transactions and currentEpoch (ZOOKEEPER-3911, 4643, 4646, 4785)", () => {
  const peer = synchronising().propose(1, z(1, 2)).receive(1, "commit", z(1, 2));
  peer.receive(1, "newLeader", z(2, 0));
  expect(peer.disk).toEqual(["append 0x100000002", "current-epoch 2"]);
  expect(peer.sent).toEqual([]);
  expect(peer.persist(1).sent).toEqual([]);
  expect(peer.persist(1).sent).toEqual(["ACK 0x200000000 on 1"]);
});

test("order on disk: uncommitted proposals before NEWLEADER are logged and acknowledged after it (ZOOKEEPER-4685)", () => {
  const peer = synchronising().propose(1, z(2, 1));
  expect(peer.disk).toEqual([]);
  peer.receive(1, "newLeader", z(2, 0));
  expect(peer.disk).toEqual(["current-epoch 2", "append 0x200000001"]);
  expect(peer.persist(1).sent).toEqual(["ACK 0x200000000 on 1"]);
  expect(peer.persist(1).sent).toEqual(["ACK 0x200000001 on 1"]);
});

test("ZOOKEEPER-4394: a COMMIT between NEWLEADER and UPTODATE finds its earlier proposal", () => {
  const peer = synchronising().propose(1, z(2, 1)).receive(1, "newLeader", z(2, 0)).persist();
  peer.receive(1, "commit", z(2, 1));
  expect(peer.events).toEqual([]);
  expect(peer.delivered).toEqual(["0x200000001"]);
});

test("ZOOKEEPER-2355: a follower does not claim the end of a DIFF that broke off", () => {
  const peer = followerAt(2, { log: [z(1, 1)], currentEpoch: 1 }).persist();
  peer.receive(1, "diff", z(1, 3)).propose(1, z(1, 2)).receive(1, "commit", z(1, 2));
  peer.step((core) => core.linkClosed(1)).persist();
  expect(peer.peer.lastZxid).toBe(z(1, 2));
});

test("order on disk: a synced transaction gets no acknowledgement of its own", () => {
  const peer = synchronising().propose(1, z(1, 2)).receive(1, "commit", z(1, 2));
  peer.receive(1, "newLeader", z(2, 0)).persist();
  expect(peer.sent).toEqual(["ACK 0x200000000 on 1"]);
});

test("order on disk: packets after TRUNC wait until the log is truncated", () => {
  const log = [z(1, 1), z(1, 2), z(1, 3)];
  const peer = followerAt(3, { log, currentEpoch: 1 }).persist().receive(1, "trunc", z(1, 2));
  peer.propose(1, z(2, 1)).receive(1, "commit", z(2, 1)).receive(1, "newLeader", z(3, 0));
  expect(peer.disk).toEqual(["truncate 0x100000002"]);
  peer.replaced(z(1, 2));
  expect(peer.delivered).toEqual(["0x200000001"]);
  expect(peer.disk).toEqual(["append 0x200000001", "current-epoch 3"]);
});

test("order on disk: packets after SNAP wait until the snapshot is installed (ZOOKEEPER-3642)", () => {
  const peer = followerAt(3, { log: [z(1, 9)], currentEpoch: 1 }).persist();
  peer.receive(1, "snap", z(2, 5)).receive(1, "newLeader", z(3, 0));
  expect(peer.disk).toEqual(["install-snapshot 0x200000005"]);
  expect(peer.replaced(z(2, 5)).disk).toEqual(["current-epoch 3"]);
  expect(peer.peer.lastZxid).toBe(z(2, 5));
});

// A ZooKeeper leader begins to forward proposals before it reads the snapshot's zxid from its tree.
test("synchronisation: a follower skips proposals that the snapshot already contains (Zab in TLA+)", () => {
  const peer = followerAt(3, { log: [z(1, 9)], currentEpoch: 1 }).persist();
  peer.receive(1, "snap", z(2, 5));
  for (const counter of [4, 5, 6]) {
    peer.propose(1, z(2, counter)).receive(1, "commit", z(2, counter));
  }
  peer.receive(1, "newLeader", z(3, 0)).replaced(z(2, 5));
  expect(peer.events).toEqual([]);
  expect(peer.delivered).toEqual(["0x200000006"]);
  expect(peer.disk.at(-1)).toBe("current-epoch 3");
});

test("order on disk: after NEWLEADER, a proposal that the snapshot contains ends the role", () => {
  const peer = followerAt(3, { log: [z(1, 9)], currentEpoch: 1 }).persist();
  peer.receive(1, "snap", z(2, 5)).receive(1, "newLeader", z(3, 0)).replaced(z(2, 5));
  expect(peer.propose(1, z(2, 5)).events).toEqual(["looking not serving"]);
});

test("a follower whose log lacks the zxid of TRUNC joins the same leader again", () => {
  const log = [z(1, 1), z(2, 1)];
  const peer = followerAt(3, { log, currentEpoch: 2 }).persist().receive(1, "trunc", z(1, 2));
  peer.replaced(z(1, 1));
  expect(peer.closes).toEqual([1]);
  expect(peer.events).toEqual([]);
  expect(peer.wait(60).dials).toEqual(["3 as 3"]);
  peer.opened(3).receive(3, "leaderInfo", z(3, 0), int(0x10000)).persist();
  expect(peer.sent).toEqual(["ACKEPOCH 0x100000001 on 3"]);
  expect(peer.sentData).toEqual(["ffffffff"]);
});

// A server must not start from nothing if its log cannot be truncated. It would lose acknowledged
// transactions if other copies were lost, too. It would also claim an empty history. That could let
// a leader win discovery although it is behind this server, and no leader would answer with a
// snapshot.
test("a follower that cannot truncate its log far enough keeps it and asks for a snapshot", () => {
  const peer = followerAt(3, { snapshot: z(1, 8), currentEpoch: 1 }).persist();
  peer.receive(1, "trunc", z(1, 5)).replaced(z(1, 8)).wait(60);
  peer.opened(3).receive(3, "leaderInfo", z(3, 0), int(0x10000)).persist();
  // The start of an epoch above all others. Only a snapshot can answer it.
  expect(peer.sent).toEqual(["ACKEPOCH 0x400000000 on 3"]);
  expect(peer.sentData).toEqual(["ffffffff"]);
  expect(peer.receive(3, "snap", z(1, 5)).disk).toEqual(["install-snapshot 0x100000005"]);
});

test("a server that wants a snapshot reports its real last zxid to a leader of another epoch", () => {
  const peer = followerAt(3, { snapshot: z(1, 8), currentEpoch: 1 }).persist();
  peer.receive(1, "trunc", z(1, 5)).replaced(z(1, 8)).wait(60);
  peer.opened(3).receive(3, "leaderInfo", z(4, 0), int(0x10000)).persist();
  expect(peer.sent).toEqual(["ACKEPOCH 0x100000008 on 3"]);
  expect(peer.sentData).toEqual(["00000001"]);
});

test("order on disk: UPTODATE is acknowledged and puts the follower in service", () => {
  const peer = synchronising().receive(1, "newLeader", z(2, 0)).persist();
  peer.receive(1, "upToDate", -1n);
  expect(peer.sent).toEqual(["ACK 0x200000000 on 1"]);
  expect(peer.events).toEqual(["following serving in 2"]);
  expect(peer.peer.isServing).toBe(true);
});

test("broadcast: a proposal is acknowledged when it is durable, delivered when it is committed", () => {
  const peer = activeFollower(1);
  expect(peer.propose(1, z(1, 1)).sent).toEqual([]);
  expect(peer.delivered).toEqual([]);
  expect(peer.receive(1, "commit", z(1, 1)).delivered).toEqual(["0x100000001"]);
  expect(peer.persist().sent).toEqual(["ACK 0x100000001 on 1"]);
});

test("broadcast: after a batch of writes, a follower acknowledges each proposal in order", () => {
  const peer = activeFollower(1).propose(1, z(1, 1)).propose(1, z(1, 2)).persist();
  expect(peer.sent).toEqual(["ACK 0x100000001 on 1", "ACK 0x100000002 on 1"]);
});

test("broadcast: an observer delivers INFORM at once and acknowledges nothing", () => {
  const peer = new ScriptedPeer({ sid: 9, observers: [9] });
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 }).wait(210).opened(1);
  peer.receive(1, "leaderInfo", z(1, 0), int(0x10000)).persist();
  peer.receive(1, "diff", 0n).receive(1, "newLeader", z(1, 0)).persist();
  expect(peer.receive(1, "upToDate", -1n).events).toEqual(["observing serving in 1"]);
  expect(peer.propose(1, z(1, 1), "inform").delivered).toEqual(["0x100000001"]);
  expect(peer.persist().sent).toEqual([]);
});

test("ZOOKEEPER-4925: a gap in the proposals drops the link, in service and during sync", () => {
  const active = activeFollower(1).propose(1, z(1, 1)).propose(1, z(1, 3));
  expect(active.closes).toEqual([1]);
  expect(active.peer.role).toBe("looking");
  expect(synchronising().propose(1, z(1, 3)).closes).toEqual([1]);
});

test("a proposal whose payload has another zxid drops the link", () => {
  const peer = activeFollower(1);
  peer.receive(1, "proposal", z(1, 1), entryOf(z(1, 2)).payload);
  expect(peer.closes).toEqual([1]);
});

test("a proposal with an incomplete header drops the link without a crash", () => {
  const peer = activeFollower(1).receive(1, "proposal", z(1, 1), Buffer.alloc(8));
  expect(peer.closes[0]).toBe(1);
  expect(peer.peer.role).toBe("looking");
});

test("a commit that is not for the oldest proposal drops the link", () => {
  const peer = activeFollower(1).propose(1, z(1, 1)).propose(1, z(1, 2));
  expect(peer.receive(1, "commit", z(1, 2)).closes).toEqual([1]);
  expect(activeFollower(1).receive(1, "commit", z(1, 1)).closes).toEqual([1]);
});

test("a packet that does not belong to the current phase drops the link", () => {
  expect(followerAt(2).receive(1, "leaderInfo", z(2, 0), int(0)).closes).toEqual([1]);
  expect(followerAt(2).persist().propose(1, z(1, 1)).closes).toEqual([1]);
  expect(followerAt(2).persist().receive(1, "newLeader", z(2, 0)).closes).toEqual([1]);
  expect(synchronising().receive(1, "newLeader", z(3, 0)).closes).toEqual([1]);
  expect(synchronising().receive(1, "upToDate", -1n).closes).toEqual([1]);
  expect(activeFollower(1).receive(1, "diff", z(1, 1)).closes).toEqual([1]);
  expect(activeFollower(1).receive(1, "followerInfo", 0n).closes).toEqual([1]);
});

test("uncommitted proposals in the log become part of the history when the role ends (ZOOKEEPER-2678, 2845)", () => {
  const peer = activeFollower(1).propose(1, z(1, 1)).propose(1, z(1, 2)).persist();
  peer.receive(1, "commit", z(1, 1)).closed(1);
  expect(peer.delivered).toEqual(["0x100000002"]);
  expect(peer.peer.isServing).toBe(false);
});

test("a follower dials its leader again after a failure, until its attempts are used up", () => {
  const peer = new ScriptedPeer();
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 });
  for (let link = 1; link < 39; link += 2) {
    expect(peer.closed(link).dials).toEqual([]);
    expect(peer.wait(60).dials).toEqual([`3 as ${link + 2}`]);
  }
  expect(peer.closed(39).events).toEqual(["looking not serving"]);
});

test("a follower leaves at once if the server that claimed the lead is looking again", () => {
  const peer = new ScriptedPeer();
  peer.vote(3, { leader: 3, state: PeerState.leading });
  expect(peer.vote(2, { leader: 3, state: PeerState.following }).peer.role).toBe("following");
  expect(peer.vote(3, { leader: 3, round: 2 }).events).toContain("looking not serving");
});

test("a follower waits for an elected server that has not ended its election yet", () => {
  const peer = new ScriptedPeer();
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 });
  expect(peer.vote(3, { leader: 3 }).peer.role).toBe("following");
});

test("a link that opens after it was given up is closed", () => {
  const peer = activeFollower(1);
  expect(peer.opened(77).closes).toEqual([77]);
});

test("a follower leaves a leader that sends no packet for syncLimit", () => {
  const peer = activeFollower(1).wait(900);
  expect(peer.receive(1, "ping", z(1, 0)).events).toEqual(["ping"]);
  expect(peer.wait(990).peer.isServing).toBe(true);
  expect(peer.wait(30).events).toEqual(["looking not serving"]);
});

test("a follower gives up if joining takes longer than initLimit", () => {
  const peer = followerAt(2).persist();
  expect(peer.wait(1990).peer.role).toBe("following");
  expect(peer.wait(30).peer.role).toBe("looking");
});

test("broadcast: a sync is answered after the commits that arrived before SYNC", () => {
  const peer = activeFollower(1).propose(1, z(1, 1));
  peer.step((core) => {
    core.syncSent({ token: "a" });
    core.receivePacket(1, { type: PacketType.commit, zxid: z(1, 1), data: null, authInfo: null });
    core.receivePacket(1, { type: PacketType.sync, zxid: 0n, data: null, authInfo: null });
  });
  expect(peer.syncs).toEqual(["a after 1"]);
});

test("a follower passes REVALIDATE to the layer above", () => {
  const peer = activeFollower(1);
  expect(peer.receive(1, "revalidate", 0n).events).toEqual(["revalidated"]);
});

test("a follower refuses learners", () => {
  expect(activeFollower(1).accepted(2).closes).toEqual([2]);
});

test("a server refuses to start when its log and epochs contradict each other", () => {
  expect(() => new ScriptedPeer({ log: [z(2, 1)], currentEpoch: 1 })).toThrow("run ahead");
  expect(() => new ScriptedPeer({ currentEpoch: 2, acceptedEpoch: 1 })).toThrow("accepted before");
});
