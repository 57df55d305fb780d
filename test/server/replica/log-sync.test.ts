/** A leader's lookups in its log for learners that lack more than is in memory. */
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { LogSync } from "../../../src/server/replica/log-sync.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { makeZxid, runOf } from "../../../src/wire/index.ts";
import { appendAll, freshStorage, memoryFolder } from "../../storage/support/storage-world.ts";
import { payloadOf, range } from "../../storage/support/storage-world.ts";

test("a log that is too long to send still shows that a learner's commits are missing", async () => {
  const storage = await freshStorage(memoryFolder());
  await appendAll(storage, [makeZxid(1, 1)]);
  for (const zxid of range(makeZxid(3, 1), makeZxid(3, 40))) {
    storage.append(runOf(payloadOf(zxid, 50_000)));
  }
  await storage.sync();
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: 0.33 });
  const lookUp = (committed: bigint) =>
    sync.lookUp({ link: 2, zxid: makeZxid(2, 5), isAnySize: false, committed }, new DataTree());
  expect(await lookUp(makeZxid(1, 1))).toBeUndefined();
  expect(await lookUp(makeZxid(2, 5))).toMatchObject({ position: makeZxid(1, 1) });
  sync.release(2);
});
