/** The identity of a history: leaders give it, and learners adopt it. */
import { expect, test } from "vitest";
import { ScriptedPeer, electedLeader, learnerInfo, z } from "./scripted-peer.ts";
import {
  decodeLeaderInfo,
  encodeLeaderInfo,
  formatVolumeRecord,
  parseVolumeRecord,
  plainVolume,
} from "../../src/wire/index.ts";

const used = { currentEpoch: 1, log: [z(1, 1)] };

function learnerOf(historyId: string | undefined): ScriptedPeer {
  const peer = new ScriptedPeer({ volume: { historyId: "own" }, newHistoryId: "unused" });
  peer.vote(3, { leader: 3 }).vote(2, { leader: 3 }).opened(1);
  peer.receive(1, "leaderInfo", z(1, 0), encodeLeaderInfo({ historyId })).persist();
  return peer.receive(1, "diff", 0n).receive(1, "newLeader", z(1, 0));
}

test("a leader names a history that has no name, also an old one", () => {
  const peer = electedLeader({ newHistoryId: "new", ...used });
  peer.accepted(2).receive(2, "followerInfo", z(1, 0), learnerInfo(1));
  expect(peer.disk).toEqual(["volume whole, unsettled id none", "accepted-epoch 2"]);
  expect([peer.peer.historyId, peer.peer.ensembleId]).toEqual(["new", null]);
});

test("a leader keeps the name that its disk has", () => {
  const peer = electedLeader({ newHistoryId: "new", volume: { historyId: "old" }, ...used });
  peer.accepted(2).receive(2, "followerInfo", z(1, 0), learnerInfo(1));
  expect(peer.disk).toEqual(["accepted-epoch 2"]);
  expect(peer.peer.historyId).toBe("old");
});

test("a learner follows a leader with another name, and saves that before the epoch", () => {
  const peer = learnerOf("theirs");
  expect(peer.disk).toEqual(["volume whole, unsettled id none", "current-epoch 1"]);
  expect(peer.peer.historyId).toBe("theirs");
});

test("a learner keeps its name under a leader that sends none", () => {
  expect(learnerOf(undefined).peer.historyId).toBe("own");
});

test("the name comes after all that older versions read", () => {
  const known = { ensembleId: "e-1", frameBytesMax: 9 };
  const [old, now] = [encodeLeaderInfo(known), encodeLeaderInfo({ ...known, historyId: "h" })];
  expect(now.subarray(12, old.length)).toEqual(old.subarray(12));
  expect(decodeLeaderInfo(now)).toMatchObject({ ...known, historyId: "h" });
  const record = { ...plainVolume, historyId: "h" };
  expect(JSON.parse(formatVolumeRecord(record))).toEqual({ version: 1, ...record });
  expect(parseVolumeRecord(formatVolumeRecord(record))).toEqual(record);
});
