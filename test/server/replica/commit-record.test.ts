import { expect, test, vi } from "vitest";
import { CommitRecord } from "../../../src/server/replica/commit-record.ts";
import { plainVolume } from "../../../src/wire/index.ts";
import { openStorage } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

test("a save of the peer loses neither the wrong digest nor the committed zxid", async () => {
  const storage = await openStorage(temporaryFolder());
  const peer = { standing: { committedZxid: 9n } };
  const record = new CommitRecord(peer as never, { durableZxid: 9n } as never, storage);
  const ofPeer = { ...plainVolume, fenced: ["pod-1"], wrongDigestZxid: 3n };
  expect(record.merge(ofPeer)).toEqual(ofPeer);

  record.noteDigests(7n);
  await record.save();
  await storage.saveVolume(record.merge(ofPeer));
  await record.save();
  expect(await storage.readVolume()).toEqual({ ...ofPeer, wrongDigestZxid: 7n, committedZxid: 9n });

  record.noteDigests(null);
  await storage.saveVolume(record.merge(ofPeer));
  expect(await storage.readVolume()).not.toHaveProperty("wrongDigestZxid");
  await storage.close();
});

test("the committed zxid is saved as soon as a new epoch serves", () => {
  const peer = { currentEpoch: 1, isServing: true, lastZxid: 9n };
  const record = new CommitRecord(peer as never, {} as never, {} as never);
  const save = vi.spyOn(record, "save").mockResolvedValue();
  record.tick(0);
  record.tick(1);
  expect(save).toHaveBeenCalledTimes(1);
  peer.currentEpoch = 2;
  record.tick(2);
  expect(save).toHaveBeenCalledTimes(2);
});

test.each([
  ["not during an election", undefined, 500, 1],
  ["during an outage", undefined, 10_000, 2],
  ["at once after a refusal", { code: "later-history" }, 500, 2],
])("the last commits are saved %s", (_, rejection, nowMs, count) => {
  const peer = { currentEpoch: 1, isServing: true, lastZxid: 9n, rejection };
  const record = new CommitRecord(peer as never, {} as never, {} as never);
  const save = vi.spyOn(record, "save").mockResolvedValue();
  record.tick(0);
  peer.isServing = false;
  record.tick(nowMs);
  expect(save).toHaveBeenCalledTimes(count);
});

test("a new epoch is saved even if the log has not reached the disk yet", async () => {
  const peer = { standing: { committedZxid: 9n, currentEpoch: 1 } };
  const amendVolume = vi.fn(() => Promise.resolve());
  const record = new CommitRecord(
    peer as never,
    { durableZxid: 9n } as never,
    { amendVolume } as never,
  );
  for (peer.standing.currentEpoch of [1, 1, 2]) await record.save();
  expect(amendVolume).toHaveBeenCalledTimes(2);
});
