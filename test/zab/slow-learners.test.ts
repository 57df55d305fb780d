/**
 * Tests of learners that are slow or take nothing, packet by packet: how long each end waits, which
 * learners are dropped, which must wait for their turn, and what is looked up in the log. A tick is
 * 200 ms here, initLimit is 10 ticks and syncLimit is 5.
 */
import { describe, expect, test } from "vitest";
import { PacketType, encodeLeaderInfo } from "../../src/wire/index.ts";
import {
  ScriptedPeer,
  activeLeader,
  electedLeader,
  followerAt,
  int,
  join,
  txnOf,
  z,
} from "./scripted-peer.ts";

const initLimitMs = 2000;

/** Lets `ms` milliseconds pass, and calls `each` every 100 ms. */
function during(peer: ScriptedPeer, ms: number, each: (peer: ScriptedPeer) => void): void {
  for (let passed = 0; passed < ms; passed += 100) {
    each(peer);
    peer.wait(100);
  }
}

/**
 * Returns a leader in service with follower 1 on link 2. Its memory reaches back to transaction
 * 3.1.
 */
function leaderWithLog(options = {}): ScriptedPeer {
  const log = [z(3, 1), z(3, 2)];
  return activeLeader({ log, currentEpoch: 3, observers: [8, 9], ...options });
}

describe("A leader whose quorum waits for a snapshot", () => {
  /**
   * Returns a leader that sends a snapshot to follower 1. Nobody serves until the follower has it.
   */
  const streaming = (): ScriptedPeer => {
    const peer = electedLeader({ log: [z(3, 1)], currentEpoch: 3 });
    join(peer, 2, 1, { zxid: 0n, currentEpoch: 0 }).persist();
    peer.step((core) => core.logFound(2, undefined));
    expect(peer.sent[0]).toBe("SNAP 0x300000001 on 2");
    return peer;
  };

  test("waits longer than initLimit while the follower reads the snapshot", () => {
    const peer = streaming();
    during(peer, 5 * initLimitMs, () => peer.step((core) => core.linkProgress(2)));
    expect(peer.peer.role).toBe("leading");
    expect(peer.caughtUp(2).receive(2, "ack", z(4, 0)).events).toEqual(["leading serving in 4"]);
  });

  test("waits while the follower sends PROGRESS", () => {
    const peer = streaming();
    during(peer, 2 * initLimitMs, () => peer.receive(2, "progress", 0n));
    expect(peer.peer.role).toBe("leading");
  });

  test("gives up after initLimit without progress", () => {
    const peer = streaming();
    during(peer, initLimitMs, () => peer.step((core) => core.linkProgress(2)));
    during(peer, initLimitMs - 200, () => undefined);
    expect(peer.peer.role).toBe("leading");
    expect(peer.wait(300).peer.role).toBe("looking");
  });

  test("does not wait for the snapshot if too few voters are left for a quorum", () => {
    const peer = electedLeader({ voters: [1, 2, 3, 4, 5], log: [z(3, 1)], currentEpoch: 3 });
    peer.vote(4, { leader: 3, zxid: z(3, 1), epoch: 3 });
    join(peer, 2, 1, { zxid: 0n });
    join(peer, 4, 2).persist();
    peer.step((core) => core.logFound(2, undefined));
    peer.closed(4);
    during(peer, initLimitMs + 300, () => peer.step((core) => core.linkProgress(2)));
    expect(peer.peer.role).toBe("looking");
  });
});

describe("A follower that gets a snapshot", () => {
  const receiving = (info = encodeLeaderInfo({ takesProgress: true })): ScriptedPeer => {
    const peer = new ScriptedPeer({ log: [z(1, 1)], currentEpoch: 1 });
    const vote = { leader: 3, zxid: z(1000, 1), epoch: 1000 };
    peer.vote(3, vote).vote(2, vote).opened(1).receive(1, "leaderInfo", z(2, 0), info).persist();
    return peer.receive(1, "snap", z(1, 9));
  };

  test("starts to install it as soon as it begins to arrive", () => {
    expect(receiving().disk).toEqual(["install-snapshot 0x100000009"]);
  });

  test("waits longer than initLimit while it makes progress, and reports that to the leader", () => {
    const peer = receiving();
    const told: string[] = [];
    during(peer, 5 * initLimitMs, () => {
      peer.step((core) => core.linkProgress(1));
      peer.wait(10);
      told.push(...peer.sent);
    });
    expect(peer.peer.role).toBe("following");
    expect(new Set(told)).toEqual(new Set(["PROGRESS 0x100000001 on 1"]));
    // The leader is informed every half tick at most.
    expect(told.length).toBeLessThanOrEqual((5.5 * initLimitMs) / 100);
  });

  test("sends no PROGRESS to a ZooKeeper leader", () => {
    const peer = receiving(int(0x10000));
    during(peer, initLimitMs, () => {
      peer.step((core) => core.linkProgress(1));
      expect(peer.wait(10).sent).toEqual([]);
    });
  });

  test("leaves a leader that sends nothing more for initLimit", () => {
    const peer = receiving();
    during(peer, initLimitMs, () => undefined);
    expect(peer.peer.role).toBe("following");
    expect(peer.wait(100).peer.role).toBe("looking");
  });

  test("votes after a lost link only once its state matches its disk again", () => {
    const peer = receiving().closed(1);
    expect(peer.peer.role).toBe("looking");
    expect(peer.wait(1000).votes).toEqual([]);
    expect(peer.replaced(z(1, 1)).votes).not.toEqual([]);
    expect(peer.peer.lastZxid).toBe(z(1, 1));
  });

  test("reconnects to the same leader if the snapshot cannot be installed", () => {
    const peer = receiving().replaced(z(1, 1));
    expect(peer.closes).toEqual([1]);
    expect(peer.wait(100).dials).toEqual(["3 as 3"]);
  });
});

describe("Bytes queued for a learner", () => {
  const limits = { queuedBytesMax: 1000, snapshotsMax: 1, diffsMax: 1 };

  test("make the leader drop it when they exceed the limit", () => {
    const peer = activeLeader({ voters: [1, 2, 3], learnerLimits: limits });
    join(peer, 4, 2).receive(4, "ack", z(1, 0));
    expect(peer.step((core) => core.linkOverfull(4, 1000)).closes).toEqual([]);
    peer.step((core) => core.linkOverfull(4, 1001));
    expect(peer.closes).toEqual([4]);
    expect(peer.events).toEqual(["learner-lost: overfull"]);
    expect(peer.peer.isServing).toBe(true);
  });

  test("may reach four times the limit when the quorum depends on that learner", () => {
    const peer = activeLeader({ learnerLimits: limits });
    expect(peer.step((core) => core.linkOverfull(2, 4000)).closes).toEqual([]);
    expect(peer.step((core) => core.linkOverfull(2, 4001)).closes).toEqual([2]);
  });

  test("delay its next synchronisation when they exceed the limit, for longer each time", () => {
    const peer = activeLeader({ learnerLimits: limits });
    for (const pauseMs of [200, 400, 800, 1000, 1000]) {
      join(peer, 4, 2).step((core) => core.linkOverfull(4, 1001));
      join(peer, 4, 2);
      during(peer, pauseMs - 100, () => {
        expect(peer.sent).not.toContain("DIFF 0x0 on 4");
        peer.receive(2, "ack", z(1, 0));
      });
      expect(peer.sent).not.toContain("DIFF 0x0 on 4");
      expect(peer.wait(100).sent).toContain("DIFF 0x0 on 4");
    }
  });

  test("show that it is alive while it reads them", () => {
    const peer = activeLeader();
    join(peer, 4, 2).receive(4, "ack", z(1, 0));
    during(peer, 3000, () => {
      peer.receive(2, "ack", z(1, 0));
      peer.step((core) => core.linkProgress(4));
    });
    expect([...(peer.peer.leader?.learners() ?? [])].map(({ sid }) => sid)).toEqual([1n, 2n]);
    during(peer, 1100, () => peer.receive(2, "ack", z(1, 0)));
    expect([...(peer.peer.leader?.learners() ?? [])].map(({ sid }) => sid)).toEqual([1n]);
  });
});

describe("A learner that is behind the leader's memory", () => {
  const lookUp = (zxid: bigint, options = {}): ScriptedPeer =>
    join(leaderWithLog(options), 4, 8, { zxid, currentEpoch: 3, observes: true });

  const fromLog = {
    diff: "DIFF 0x300000002 on 4, then the log",
    trunc: "TRUNC 0x200000007 on 4, then the log",
  };

  test("gets nothing until the leader has searched its log", () => {
    const peer = lookUp(z(2, 5));
    expect(peer.lookups).toEqual(["0x200000005 for 4"]);
    expect(peer.sent).toEqual([]);
    expect(peer.wait(50).lookups).toEqual([]);
  });

  test.each<[string, { has: bigint; position?: bigint; next?: bigint }, string]>([
    ["it has the transaction", { has: z(2, 5), position: z(2, 5), next: z(2, 6) }, fromLog.diff],
    ["nothing", { has: z(2, 5) }, "SNAP 0x300000002 on 4"],
    [
      "its tail is not there, in one epoch",
      { has: z(2, 9), position: z(2, 7), next: z(3, 1) },
      fromLog.trunc,
    ],
    // ZooKeeper sends a DIFF here (ZOOKEEPER-2846), but the leader cannot know what precedes the
    // tail.
    [
      "its tail is of an epoch of its own (ZOOKEEPER-2846, 4352)",
      { has: z(2, 9), position: z(1, 7), next: z(3, 1) },
      "SNAP 0x300000002 on 4",
    ],
    [
      "the start of an epoch that went on",
      { has: z(2, 0), position: z(1, 7), next: z(2, 1) },
      fromLog.diff,
    ],
    [
      "the start of another epoch",
      { has: z(2, 0), position: z(1, 7), next: z(3, 1) },
      "SNAP 0x300000002 on 4",
    ],
  ])("is synchronised by what the log holds: %s", (_, { has, position, next }, first) => {
    const peer = lookUp(has);
    const place = position === undefined ? undefined : { position, next };
    peer.step((core) => core.logFound(4, place));
    expect(peer.sent).toEqual([first]);
    expect(peer.caughtUp(4).sent).toEqual(["NEWLEADER 0x400000000 on 4"]);
  });

  test("gets a snapshot without a search of the log if only a snapshot will do", () => {
    for (const zxid of [z(9, 0), -1n]) {
      const peer = lookUp(zxid);
      expect(peer.lookups).toEqual([]);
      expect(peer.sent[0]).toBe("SNAP 0x300000002 on 4");
    }
  });

  test("gets nothing if it disconnects during the search of the log", () => {
    const peer = lookUp(z(2, 5)).closed(4);
    expect(peer.step((core) => core.logFound(4, undefined)).sent).toEqual([]);
  });
});

describe("A follower that is catching up", () => {
  const propose = (peer: ScriptedPeer, zxid: bigint): ScriptedPeer =>
    peer.step((core) => core.leader?.propose(txnOf(zxid)));
  const askForSnapshot = (peer: ScriptedPeer): ScriptedPeer =>
    join(peer, 4, 2, { zxid: z(9, 0), currentEpoch: 3 });

  test("gets nothing from the core until the end, and then all that the driver has not seen", () => {
    const peer = askForSnapshot(leaderWithLog());
    expect(propose(peer, z(4, 1)).sent).toEqual(["PROPOSAL 0x400000001 on 2"]);
    expect(peer.receive(4, "ack", z(4, 0)).sent).toEqual([]);
    propose(peer, z(4, 2)).persist();
    peer.step((core) => {
      core.receivePacket(2, { type: PacketType.ack, zxid: z(4, 1), data: null, authInfo: null });
      core.learnerCaughtUp(4);
    });
    expect(peer.sent).toEqual([
      "COMMIT 0x400000001 on 2",
      "PROPOSAL 0x400000001 on 4",
      "COMMIT 0x400000001 on 4",
      "PROPOSAL 0x400000002 on 4",
      "NEWLEADER 0x400000000 on 4",
    ]);
  });

  test("gets a DIFF from memory as a stream if it would fill the queue", () => {
    const peer = leaderWithLog({
      learnerLimits: { queuedBytesMax: 100, snapshotsMax: 1, diffsMax: 1 },
    });
    join(peer, 4, 2, { zxid: z(3, 1), currentEpoch: 3 });
    expect(peer.sends).toMatchObject([{ streamAfter: z(3, 1) }]);
  });

  test("no longer counts for the proposals that it had acknowledged", () => {
    const peer = join(leaderWithLog(), 6, 2, { zxid: z(3, 2), currentEpoch: 3 });
    propose(peer.receive(6, "ack", z(4, 0)), z(4, 1))
      .receive(6, "ack", z(4, 1))
      .closed(6);
    expect(askForSnapshot(peer).persist().delivered).toEqual([]);
  });
});

describe("Observers", () => {
  const limits = { queuedBytesMax: Infinity, snapshotsMax: 1, diffsMax: 1 };

  test("wait for their turn to get a snapshot; voters do not", () => {
    const peer = leaderWithLog({ learnerLimits: limits });
    const snapshotFor = (link: number, sid: number, observes: boolean): ScriptedPeer =>
      join(peer, link, sid, { zxid: z(9, 0), currentEpoch: 3, observes });
    expect(snapshotFor(4, 8, true).sent[0]).toBe("SNAP 0x300000002 on 4");
    expect(snapshotFor(6, 9, true).sent).toEqual([]);
    expect(snapshotFor(8, 2, false).sent[0]).toBe("SNAP 0x300000002 on 8");
    peer.caughtUp(8).caughtUp(4).receive(8, "ack", z(4, 0)).receive(4, "ack", z(4, 0));
    expect(peer.wait(10).sent).toContain("SNAP 0x300000002 on 6");
  });
});

test("a gap in a leader's proposals ends the learner's role (ZOOKEEPER-4925)", () => {
  const peer = followerAt(2, { log: [z(1, 1)], currentEpoch: 1 }).persist();
  peer.receive(1, "diff", z(1, 4)).propose(1, z(1, 2)).receive(1, "commit", z(1, 2));
  expect(peer.propose(1, z(1, 4)).events).toEqual(["looking not serving"]);
});

test("a learner that loses its link during TRUNC votes with its truncated log (ZOOKEEPER-5094)", () => {
  const log = [z(1, 1), z(1, 2), z(1, 3)];
  const peer = followerAt(3, { log, currentEpoch: 1 }).persist().receive(1, "trunc", z(1, 1));
  peer.closed(1);
  expect(peer.wait(500).votes).toEqual([]);
  peer.replaced(z(1, 1));
  expect(peer.peer.lastZxid).toBe(z(1, 1));
  expect(peer.votes[0]).toContain("(1, 0x100000001)");
});
