/** Branches: whose votes count, who gives way, and what a learner never gives up. */
import { describe, expect, test } from "vitest";
import {
  mayFollow,
  mayVoteTogether,
  PeerState,
  encodeLeaderInfo,
  formatStanding,
  formatVolumeRecord,
  parseStanding,
  parseVolumeRecord,
  plainVolume,
  type BranchOrigin,
  type Standing,
} from "../../src/wire/index.ts";
import {
  ScriptedPeer,
  activeFollower,
  activeLeader,
  configText,
  followerAt,
  join,
  z,
} from "./scripted-peer.ts";

const origin = (more: Partial<BranchOrigin> = {}): BranchOrigin => {
  const from = { history: "old", zxid: z(1, 5), replaces: ["old"] };
  return { cause: "restore", epoch: 1024, key: "moment", ...from, ...more };
};
const at = (epoch: number, counter: number) => ({
  currentEpoch: epoch,
  lastZxid: z(epoch, counter),
});
const restoredTo = (more: Partial<BranchOrigin>): Standing => {
  return { ...at(1024, 7), branch: { isSettled: false, origin: origin(more) } };
};
const old: Standing = { ...at(2, 9), historyId: "old", branch: { isSettled: true } };
const restored = restoredTo({});
const begun = { ...at(1025, 1), historyId: "new", branch: { isSettled: true, origin: origin() } };
const alone = { ...at(3, 1), historyId: "own", branch: { isSettled: true, isAlone: true } };

function peerWith({ historyId, branch, currentEpoch, lastZxid }: Standing): ScriptedPeer {
  const volume = { historyId, branch };
  return new ScriptedPeer({ volume, currentEpoch, snapshot: lastZxid, newHistoryId: "unused" });
}

/** Lets server 1 hear that server 3 leads with this history, and that `followers` follow it. */
function hearLeader(peer: ScriptedPeer, standing: Standing, ...followers: number[]): ScriptedPeer {
  const vote = { leader: 3, zxid: standing.lastZxid, epoch: standing.currentEpoch, standing };
  for (const sid of followers) peer.vote(sid, { ...vote, state: PeerState.following });
  return peer.vote(3, { ...vote, state: PeerState.leading });
}

test.each<[string, Standing, Standing, boolean]>([
  ["one name", old, { ...old, ...at(7, 1) }, true],
  ["two settled names", old, { ...old, historyId: "staging" }, false],
  [
    "a name that no quorum has",
    old,
    { ...old, historyId: "x", branch: { isSettled: false } },
    true,
  ],
  ["a restore and the former history", restored, old, false],
  ["two restores to one moment", restored, { ...restored, ...at(2048, 1) }, true],
  ["restores to two moments", restored, restoredTo({ key: "other" }), false],
  ["a restore and the branch that has begun with its moment", restored, begun, false],
  ["a restore and an empty disk", restored, at(0, 0), true],
  [
    "an empty disk that would win",
    old,
    { ...old, historyId: "x", ...at(9, 0), lastZxid: 0n },
    false,
  ],
  ["a restore and ZooKeeper before it", restored, at(2, 9), false],
  ["a restore and a restored ZooKeeper", restored, at(1024, 3), true],
  ["a single server and ZooKeeper", alone, at(4, 1), false],
  ["a single server and its copy on ZooKeeper", alone, at(3, 1), true],
])("votes count between %s, or do not", (_, a, b, expected) => {
  expect([mayVoteTogether(a, b), mayVoteTogether(b, a)]).toEqual([expected, expected]);
});

test("an only voter keeps an observer that comes from ZooKeeper", () => {
  expect(mayFollow(at(2, 1), alone)).toBe(true);
});

describe("a restored voter", () => {
  test("stands only when a quorum fits it", () => {
    const peer = peerWith(restored)
      .vote(2, { leader: 2, zxid: z(2, 9), epoch: 2 })
      .wait(1000);
    expect(peer.votes.filter((vote) => vote.includes(": 1 ("))).toEqual([]);
    peer.vote(3, { leader: 3, zxid: z(1024, 3), epoch: 1024 }).wait(10);
    expect(peer.votes.filter((vote) => vote.includes(": 1 (1024, 0x40000000007)"))).not.toEqual([]);
  });

  test("stays out while the former history is served", () => {
    const peer = hearLeader(peerWith(restored), old, 2).wait(1000);
    expect([peer.peer.rejection?.code, peer.dials, peer.disk]).toEqual(["other-branch", [], []]);
  });

  test("joins its branch late, without a vote, and keeps its files", () => {
    const peer = hearLeader(peerWith(restored), begun, 2);
    expect([peer.disk, peer.peer.historyId]).toEqual([
      ["volume incomplete, unsettled id none"],
      "new",
    ]);
  });

  test("joins late if a ZooKeeper server completes the quorum", () => {
    const vote = { leader: 3, zxid: begun.lastZxid, epoch: 1025, state: PeerState.following };
    expect(hearLeader(peerWith(restored).vote(2, vote), begun).peer.historyId).toBe("new");
  });

  test.each([origin({ key: "unrecorded" }), undefined])("joins a restore by 0.2.0", (from) => {
    const leader = { ...begun, branch: { isSettled: true, origin: from } };
    expect(hearLeader(peerWith(restored), leader, 2).peer.historyId).toBe("new");
  });

  test("stays out of a branch of its moment that it was restored from", () => {
    const peer = hearLeader(peerWith(restoredTo({ replaces: ["old", "new"] })), begun, 2);
    expect([peer.peer.rejection?.code, peer.disk]).toEqual(["other-branch", []]);
  });

  test("votes for one that has brought more into an undo, whatever its own zxid", () => {
    const later = { ...restoredTo({ zxid: z(1, 6) }), ...at(1024, 1) };
    const peer = peerWith(restored);
    const vote = { leader: 2, zxid: later.lastZxid, epoch: 1024, standing: later };
    peer.vote(2, { ...vote, round: 5 }).wait(300);
    expect(peer.peer.leaderSid).toBe(2n);
  });
});

describe("a server of the former history", () => {
  test("gives way to a restore only when a quorum serves it", () => {
    const peer = hearLeader(peerWith(old), begun);
    expect(peer.disk).toEqual([]);
    expect(hearLeader(peer, begun, 2).disk).toContainEqual(expect.stringMatching(/^discard/u));
  });

  test("does not give way if it was an only voter, which may have taken writes since", () => {
    const peer = hearLeader(peerWith({ ...alone, historyId: "old" }), begun, 2);
    expect([peer.peer.rejection?.code, peer.disk]).toEqual(["other-branch", []]);
  });

  test("does not give way to a recovery whose survivor formed a quorum of the old voters", () => {
    const branch = { isSettled: true, origin: origin({ cause: "recovery" }) };
    const peer = hearLeader(peerWith(old), { ...begun, branch }, 2);
    expect([peer.peer.rejection?.code, peer.disk]).toEqual(["other-branch", []]);
  });

  test("does not give way to a restore that has not named it", () => {
    const peer = hearLeader(peerWith({ ...old, historyId: "other" }), begun, 2);
    expect([peer.peer.rejection?.code, peer.disk]).toEqual(["other-branch", []]);
  });
});

test("the consent of a restore ends when all members have joined", () => {
  const leader = activeLeader({ volume: begun, currentEpoch: 1025, log: [begun.lastZxid] });
  expect(leader.peer.standing.branch?.origin?.replaces).toEqual(["old"]);
  join(leader, 4, 2, { currentEpoch: 1025 }).receive(4, "ack", z(1026, 0));
  expect(leader.peer.standing.branch?.origin?.replaces).toEqual([]);
});

test("a learner settles the name before it logs a proposal", () => {
  const standing = { ...begun, branch: { isSettled: false, origin: origin() } };
  const peer = peerWith(restored);
  const vote = { leader: 3, zxid: z(1024, 7), epoch: 1024, standing: restored, round: 5 };
  peer.vote(3, vote).vote(2, vote).wait(300).opened(1);
  peer.receive(1, "leaderInfo", z(1025, 0), encodeLeaderInfo({ historyId: "new", standing }));
  peer.persist().receive(1, "diff", z(1024, 7)).receive(1, "newLeader", z(1025, 0)).persist();
  expect(peer.peer.standing.branch?.isSettled).toBe(false);
  expect(peer.propose(1, z(1025, 1)).disk).toEqual([
    "volume whole, unsettled id none",
    "append 0x40100000001",
  ]);
  expect(peer.peer.standing.branch?.isSettled).toBe(true);
});

describe("the last guard", () => {
  const log = [z(1, 1), z(1, 2), z(2, 1), z(2, 2)];

  test.each(["trunc", "snap"] as const)("refuses a %s below an earlier epoch's end", (type) => {
    const peer = followerAt(3, { log, currentEpoch: 2 }).persist().receive(1, type, z(1, 1));
    expect([peer.peer.rejection?.code, peer.disk, peer.closes]).toEqual(["lost-writes", [], [1]]);
  });

  test("cuts what it does not know to be committed", () => {
    const volume = { committedZxid: z(2, 1) };
    const cutAt = (zxid: bigint) =>
      followerAt(3, { log, currentEpoch: 2, volume }).persist().receive(1, "trunc", zxid).disk;
    expect([cutAt(z(2, 1)), cutAt(z(1, 2))]).toEqual([["truncate 0x200000001"], []]);
  });

  test("knows what it has applied in service, but not what it has only logged", () => {
    const peer = activeFollower(1).propose(1, z(1, 1)).receive(1, "commit", z(1, 1));
    peer.propose(1, z(1, 2)).persist().closed(1);
    expect(peer.peer.standing).toMatchObject({ lastZxid: z(1, 2), committedZxid: z(1, 1) });
  });

  test("gets a cut from a leader that would otherwise hide the loss in a snapshot", () => {
    const sentTo = (committedZxid: bigint): string | undefined => {
      const leader = activeLeader({ log: [z(1, 1), z(1, 2), z(3, 1)], currentEpoch: 3 });
      const standing = { ...at(2, 2), committedZxid };
      return join(leader, 4, 2, { zxid: z(2, 2), currentEpoch: 2, standing }).sent[0];
    };
    expect(sentTo(z(1, 1))).toBe("SNAP 0x300000001 on 4");
    expect(sentTo(z(2, 1))).toBe("TRUNC 0x100000002 on 4");
  });
});

test("records of format 1 are read as they were written, and others are refused", () => {
  const branch = { ...begun.branch, isAlone: true, before: old };
  const record = { ...plainVolume, historyId: "new", branch, committedZxid: 7n, givesWay: true };
  const text = formatVolumeRecord(record);
  expect(parseVolumeRecord(text)).toEqual(record);
  // The previous release reads only records of this version.
  expect(JSON.parse(text)).toMatchObject({ version: 1, branch: { format: 1 } });
  expect(() => parseVolumeRecord(text.replace('"format":1', '"format":2'))).toThrow("format 1");
  const empty = { currentEpoch: 0, lastZxid: -1n };
  expect([begun, empty].map(formatStanding).map(parseStanding)).toEqual([begun, empty]);
});

test.for([
  ["a newer membership", z(2, 20), {}, true],
  ["an older membership", 4n, {}, false],
  ["another ensemble", z(2, 20), { ensembleId: "other" }, false],
  ["another branch", z(2, 20), { standing: { ...old, historyId: "staging" } }, false],
] as const)("a sealed vote of %s", ([, version, more, isAdopted]) => {
  const volume = { historyId: "old", branch: old.branch, ensembleId: "own", isIdSettled: true };
  const disk = { volume, currentEpoch: 2, snapshot: old.lastZxid, newHistoryId: "unused" };
  const { peer } = new ScriptedPeer({ ...disk, config: configText(5n, [1, 2, 3]) });
  const config = configText(version, [1, 4, 5]);
  const vote = { state: PeerState.looking, leader: 4n, zxid: 0n, electionEpoch: 1n, peerEpoch: 2n };
  peer.learnMembers({ ...vote, config, ensembleId: "own", standing: old, ...more });
  expect(peer.membership.text === config).toBe(isAdopted);
});
