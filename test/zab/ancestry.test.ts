/** What two ancestry records prove, and what a server does about it. */
import { expect, test } from "vitest";
import { absorbs, descendsFrom, forkPoint, losesWrites, outranks } from "../../src/wire/index.ts";
import { formatStanding, mayVoteTogether, parseStanding } from "../../src/wire/index.ts";
import { EPOCHS_MAX, PeerState, zxidEpoch, type Standing } from "../../src/wire/index.ts";
import { encodeLeaderInfo } from "../../src/wire/index.ts";
import { ScriptedPeer, activeLeader, electedLeader, join, z } from "./scripted-peer.ts";

/** @param ends the last zxid of each epoch, by its tag. */
function history(ends: Record<string, bigint>, writeZxid?: bigint): Standing {
  const zxids = Object.values(ends);
  const epochs = Object.entries(ends).map(([tag, end], index) => {
    return { epoch: zxidEpoch(end), tag, after: zxids[index - 1] ?? 0n };
  });
  const lastZxid = zxids.at(-1)!;
  return {
    ...{ historyId: "one", branch: { isSettled: true }, currentEpoch: zxidEpoch(lastZxid) },
    ...{
      lastZxid,
      committedZxid: lastZxid,
      ancestry: { epochs, writeZxid: writeZxid ?? lastZxid },
    },
  };
}

const leader = history({ a: z(1, 5), b: z(2, 9), c: z(4, 1) });

test.each<[string, Standing, bigint, string]>([
  ["lags", history({ a: z(1, 5), b: z(2, 3) }), z(2, 3), "follows"],
  ["has a proposal", { ...history({ a: z(1, 6) }), committedZxid: z(1, 5) }, z(1, 5), "follows"],
  ["has a lost commit", history({ a: z(1, 6) }), z(1, 5), "stays out"],
  ["has a lost epoch", history({ a: z(1, 5), b: z(2, 9), x: z(3, 1) }), z(2, 9), "stays out"],
  ["has reused zxids", history({ a: z(1, 5), x: z(2, 3) }), z(1, 5), "stays out"],
  ["has only its own sessions", history({ a: z(1, 5), x: z(7, 3) }, z(1, 4)), z(1, 5), "yields"],
])("a server that %s", (_, own, fork, outcome) => {
  expect([forkPoint(own, leader), forkPoint(leader, own)]).toEqual([fork, fork]);
  expect(losesWrites(own, leader)).toBe(outcome === "stays out");
  expect(outranks(leader, own)).toBe(outcome === "yields");
});

test.each([
  ["alone", true],
  ["restore", false],
  ["recovery", false],
] as const)("a branch by %s takes idle voters along: %s", (cause, expected) => {
  const origin = { cause, history: "one", zxid: z(1, 5), epoch: 2, key: "two", replaces: [] };
  const other = { ...leader, historyId: "two", branch: { isSettled: true, origin } };
  expect(absorbs(other, history({ a: z(1, 5) }))).toBe(expected);
  // Under 0.3.0, both sides used epoch 2 without a tag.
  const untagged = { lastZxid: z(2, 3), ancestry: { epochs: [], writeZxid: z(2, 3) } };
  expect(absorbs({ ...other, ...untagged }, { ...leader, ...untagged })).toBe(false);
});

test("a ZooKeeper leader proves its ancestry only within one epoch", () => {
  const proves = (lastZxid: bigint) => descendsFrom({ currentEpoch: 5, lastZxid }, leader);
  expect([proves(z(4, 900)), proves(z(5, 1))]).toEqual([true, false]);
});

test("an unnamed disk does not beat a settled history by its epoch", () => {
  const unnamed = (currentEpoch: number) => ({
    currentEpoch,
    lastZxid: z(4, 1),
    ancestry: { epochs: [] },
  });
  expect([4, 31].map((epoch) => mayVoteTogether(unnamed(epoch), leader))).toEqual([true, false]);
});

test("the record is bounded, and an unknown format counts as none", () => {
  const epochs = Array.from({ length: EPOCHS_MAX }, (_, at) => ({
    epoch: at + 1,
    tag: "a",
    after: z(at, 1),
  }));
  const disk = {
    currentEpoch: EPOCHS_MAX,
    log: [z(EPOCHS_MAX, 1)],
    volume: { ancestry: { epochs } },
  };
  const { standing } = activeLeader({ ...disk, newHistoryId: "new" }).peer;
  expect(standing.ancestry?.epochs.map(({ epoch }) => epoch - 1)).toEqual(
    epochs.map(({ epoch }) => epoch),
  );
  const text = formatStanding(leader);
  expect(parseStanding(text)).toEqual(leader);
  expect(parseStanding(text.replace('1,"epochs"', '2,"epochs"')).ancestry).toBeUndefined();
});

test("a short disk votes only when all voters are present, and no leader is", () => {
  const volume = { isIncomplete: true, isShort: true, committedZxid: z(1, 9) };
  const peer = new ScriptedPeer({ volume, currentEpoch: 1, log: [z(1, 1)] });
  const hear = (sid: number, state: PeerState) =>
    peer.vote(sid, { leader: sid, zxid: 0n, epoch: 0, state }).wait(300).peer.volumeState !==
    "complete";
  const { looking, leading } = PeerState;
  expect([hear(2, looking), hear(3, leading), hear(3, looking)]).toEqual([true, true, false]);
  expect(peer.peer.shortLog).toBe("after 0x100000001 up to 0x100000009");
});

test("a short disk gives up no commit for a repeated old vote, because the answer follows", () => {
  const volume = { isIncomplete: true, isShort: true, committedZxid: z(2, 9) };
  const peer = new ScriptedPeer({ volume, currentEpoch: 2, log: [z(2, 1)] });
  for (const sid of [2, 3]) peer.vote(sid, { leader: sid, zxid: z(1, 4), epoch: 1 });
  peer
    .wait(50)
    .vote(3, { leader: 3, zxid: z(2, 9), epoch: 2, round: 2 })
    .wait(300);
  expect(peer.peer.shortLog).toBeUndefined();
});

test("a foreign disk proves nothing by an equal epoch number", () => {
  const foreign = { currentEpoch: 4, lastZxid: z(4, 9000), ancestry: { epochs: [] } };
  expect(descendsFrom(foreign, leader)).toBe(false);
  expect(mayVoteTogether(foreign, leader)).toBe(false);
});

test("a standalone ZooKeeper's data leads new servers that have begun an empty epoch", () => {
  const old = {
    currentEpoch: 0,
    lastZxid: 50n,
    committedZxid: 50n,
    ancestry: { epochs: [], writeZxid: 50n },
  };
  expect(outranks(old, { ...history({ a: z(1, 0) }, 0n), lastZxid: 0n })).toBe(true);
  const peer = join(electedLeader({ log: [50n] }), 2, 1, { acceptedEpoch: 1, zxid: z(3, 0) });
  expect(peer.sent).toContain("SNAP 0x32 on 2");
});

/** Returns a stale voter that is installing the snapshot of a server that has run alone. */
function absorbed(isTagged: boolean): ScriptedPeer {
  const from = { history: "one", zxid: z(1, 5), epoch: 2, key: "two", replaces: [] };
  const branch = { isSettled: true, isAlone: true, origin: { cause: "alone" as const, ...from } };
  const survivor = history({ a: z(1, 5), b: z(2, 9) });
  const ancestry = {
    writeZxid: z(2, 9),
    epochs: survivor.ancestry!.epochs.slice(isTagged ? 0 : 1),
  };
  const standing = { ...survivor, historyId: "two", branch, ancestry };
  const volume = { historyId: "one", branch: { isSettled: true }, ancestry };
  const peer = new ScriptedPeer({ volume, currentEpoch: 1, log: [z(1, 5)], newHistoryId: "x" });
  const vote = { leader: 3, zxid: z(2, 9), epoch: 2, round: 9, standing };
  peer.vote(3, vote).vote(3, vote).vote(2, vote).opened(1);
  peer.receive(1, "leaderInfo", z(3, 0), encodeLeaderInfo({ historyId: "two", standing }));
  return peer.persist().receive(1, "snap", z(2, 9));
}

test.each([
  ["has arrived", z(2, 9), "two", ["a", "b"]],
  ["broke off", z(1, 5), "one", ["a"]],
])("the record fits the data if the link is lost and the snapshot %s", (_, end, name, tags) => {
  const { standing } = absorbed(true).persist(1).closed(1).replaced(end).peer;
  expect([standing.historyId, standing.ancestry?.epochs.map(({ tag }) => tag)]).toEqual([
    name,
    tags,
  ]);
});

test.each([true, false])("only a tagged fork point spares the copy: %s", (isTagged) => {
  expect(absorbed(isTagged).diskOps.at(-1)).toMatchObject({ isUnproven: !isTagged });
});

test("after a recovery, a voter waits a while for all others before it stands", () => {
  const from = { history: "old", zxid: z(1, 5), epoch: 2, key: "one", replaces: [] };
  const branch = { isSettled: true, origin: { cause: "recovery" as const, ...from } };
  const peer = new ScriptedPeer({ volume: { branch }, currentEpoch: 2, log: [z(2, 1)] });
  const standsWithin = (ms: number) => peer.wait(ms).votes.some((it) => it.startsWith("to 2: 1 "));
  expect([standsWithin(2900), standsWithin(200)]).toEqual([false, true]);
});

test.each([1, 30])("a ZooKeeper directory in epoch %i seeds a new ensemble", (currentEpoch) => {
  const lastZxid = z(currentEpoch, 50);
  const seed = { currentEpoch, lastZxid, ancestry: { epochs: [], writeZxid: lastZxid } };
  for (const probed of [history({ a: z(1, 2) }, 0n), history({ a: z(1, 2), b: z(2, 2) }, 0n)]) {
    for (const rule of [mayVoteTogether, outranks, losesWrites])
      expect(rule(seed, probed)).toBe(true);
  }
});

test("a foreign disk does not win in an equal epoch that has no transaction yet", () => {
  const foreign = { currentEpoch: 5, lastZxid: z(5, 9000), ancestry: { epochs: [] } };
  expect(mayVoteTogether(foreign, { ...leader, currentEpoch: 5 })).toBe(false);
});

test("an outdated record, or a leader that was just upgraded, needs no copy", () => {
  const migrated = { ...leader, lastZxid: z(9, 100) };
  expect(descendsFrom({ currentEpoch: 9, lastZxid: z(9, 900) }, migrated)).toBe(true);
  const upgraded = { ...leader, ancestry: { epochs: leader.ancestry!.epochs.slice(2) } };
  expect(descendsFrom(upgraded, history({ a: z(1, 5), b: z(2, 3) }))).toBe(true);
});

test("a short disk that has seen its commits on a voter elects nobody without them", () => {
  const volume = { isIncomplete: true, isShort: true, committedZxid: z(1, 9) };
  const peer = new ScriptedPeer({ volume, currentEpoch: 1, log: [z(1, 5)] });
  const standing = { currentEpoch: 1, lastZxid: z(1, 5) };
  peer.vote(3, { leader: 3, zxid: z(1, 9), epoch: 1 });
  peer.vote(2, { leader: 2, zxid: -1n, epoch: 0, standing }).wait(300);
  expect(peer.diskOps.at(-1)).toMatchObject({
    record: { isIncomplete: false, committedZxid: z(1, 9) },
  });
  const vote = { leader: 2, zxid: z(1, 5), epoch: 1, round: 9, standing };
  expect(peer.persist().vote(2, vote).vote(2, vote).wait(1000).peer.role).toBe("looking");
  const holder = { leader: 3, zxid: z(1, 9), epoch: 1, round: 10 };
  expect(peer.vote(3, holder).wait(300).peer.role).toBe("following");
});
