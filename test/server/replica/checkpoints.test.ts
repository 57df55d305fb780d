import { expect, test, vi } from "vitest";
import { Checkpoints } from "../../../src/server/replica/checkpoints.ts";
import { ScriptedPeer, activeFollower, z } from "../../zab/scripted-peer.ts";

/** Returns a follower that has committed one transaction, and what is saved for it. */
function serving() {
  const follower = activeFollower(1);
  const commit = (counter: number): void => {
    follower.propose(1, z(1, counter)).persist().receive(1, "commit", z(1, counter));
    disk.durableZxid = z(1, counter);
  };
  const disk = { durableZxid: undefined as bigint | undefined };
  const state = { mismatchSince: undefined as bigint | null | undefined };
  const saveVolume = vi.fn((_: object) => Promise.resolve());
  const parts = { peer: follower.peer, disk, state, storage: { saveVolume } };
  const checkpoints = new Checkpoints(parts as never);
  commit(1);
  checkpoints.tick(0);
  const saved = () => saveVolume.mock.calls.map(([record]) => record);
  return { follower, commit, disk, state, checkpoints, saveVolume, saved };
}

test("the commit is saved at once in a new epoch, then every 10 s, after a snapshot and at a stop", async () => {
  const { commit, checkpoints, saved } = serving();
  for (const [counter, nowMs, snapshots] of [
    [2, 9_000, 0],
    [3, 10_000, 0],
    [4, 10_001, 1],
    [5, 10_002, 1],
  ] as const) {
    commit(counter);
    checkpoints.tick(nowMs, snapshots);
  }
  await checkpoints.finish();
  expect(saved()).toMatchObject([1, 3, 4, 5].map((counter) => ({ committedZxid: z(1, counter) })));
});

test("an idle server saves nothing", async () => {
  const { checkpoints, saved } = serving();
  checkpoints.tick(60_000);
  await checkpoints.finish();
  expect(saved()).toHaveLength(1);
});

test.each([
  ["not during an election", undefined, 500, 1],
  ["during an outage", undefined, 10_000, 2],
  ["at once after a refusal", { code: "later-history" }, 500, 2],
])("the last commits are saved %s", (_, rejection, nowMs, count) => {
  const { follower, commit, checkpoints, saved } = serving();
  commit(2);
  vi.spyOn(follower.closed(1).peer, "rejection", "get").mockReturnValue(rejection as never);
  checkpoints.tick(nowMs);
  expect(saved()).toHaveLength(count);
});

test("a save of the core loses neither the wrong digest nor the commit", () => {
  const { follower, state, checkpoints, saved } = serving();
  state.mismatchSince = 7n;
  checkpoints.tick(1);
  const record = { wrongDigestZxid: 7n, committedZxid: z(1, 1), fenced: ["pod-1"] };
  expect(follower.step((peer) => peer.fence("pod-1")).diskOps).toMatchObject([{ record }]);
  state.mismatchSince = null;
  checkpoints.tick(2);
  // It would overtake the fence.
  expect(saved()).toHaveLength(2);
  follower.persist();
  checkpoints.tick(3);
  expect(saved()[2]).toMatchObject({ ...record, wrongDigestZxid: undefined });
});

test("a save that has to wait for a replacement of the state stays due", () => {
  const { commit, disk, checkpoints, saved } = serving();
  commit(2);
  disk.durableZxid = undefined;
  checkpoints.tick(10_000);
  disk.durableZxid = z(1, 2);
  checkpoints.tick(10_001);
  expect(saved()).toMatchObject([{}, { committedZxid: z(1, 2) }]);
});

test.each([true, false])("a probe shows whether the disk is writable: %s", async (isWritable) => {
  const { checkpoints, saveVolume } = serving();
  if (!isWritable) saveVolume.mockRejectedValue(new Error("ENOSPC"));
  expect(checkpoints.isWritable()).toBe(false);
  await new Promise(setImmediate);
  expect([checkpoints.isWritable(), saveVolume.mock.calls.length]).toEqual([isWritable, 2]);
});

test("a sole voter saves its commit, and nothing while it is idle", () => {
  const volume = { branch: { isSettled: true, isAlone: true } };
  const alone = new ScriptedPeer({ voters: [1], log: [z(1, 1)], currentEpoch: 1, volume });
  const { peer } = alone.persist().persist();
  const saveVolume = vi.fn((_: object) => Promise.resolve());
  const parts = { peer, disk: { durableZxid: z(1, 1) }, state: {}, storage: { saveVolume } };
  const checkpoints = new Checkpoints(parts as never);
  for (const nowMs of [0, 20_000]) checkpoints.tick(nowMs);
  expect(saveVolume.mock.calls).toMatchObject([[{ committedZxid: z(1, 1) }]]);
});
