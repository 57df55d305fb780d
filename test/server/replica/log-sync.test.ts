/** A leader's lookups in its log for learners that lack more than is in memory. */
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { CatchUp } from "../../../src/server/replica/catch-up.ts";
import { LogSync } from "../../../src/server/replica/log-sync.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { PacketStream, PacketType, makeZxid, runOf } from "../../../src/wire/index.ts";
import { LinkDialect, OpCode, encodeLeaderInfo } from "../../../src/wire/index.ts";
import { TYPE_OFFSET } from "../../../src/wire/reconfig-txn.ts";
import { History } from "../../../src/zab/history.ts";
import { appendAll, freshStorage, memoryFolder } from "../../storage/support/storage-world.ts";
import { bodyOf, payloadOf, range } from "../../storage/support/storage-world.ts";
import { TrackedFiles } from "../../support/failing-files.ts";
import { MemoryFiles } from "../../support/memory-files.ts";

const endingAt = (zxid: bigint): History => new History({ entriesMax: 0, bytesMax: 0 }, zxid);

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

test("a log that lags behind a learner does not tell it to truncate", async () => {
  const storage = await freshStorage(memoryFolder());
  await appendAll(storage, [1n]);
  for (const zxid of [2n, 3n]) storage.append(runOf(payloadOf(zxid)));
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: 0 });
  const lookup = { link: 2, zxid: 2n, isAnySize: false, committed: 2n };
  expect(await sync.lookUp(lookup, new DataTree())).toBeUndefined();
});

test("after a failed transfer, learners get snapshots for as long as the fault lasts", async () => {
  const files = new TrackedFiles(new MemoryFiles());
  const storage = await freshStorage("/data", { files, txnLogSizeLimitBytes: 1 });
  await appendAll(storage, range(1n, 5n));
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: 0 });
  const lookUp = () => sync.lookUp({ link: 2, zxid: 1n, isAnySize: false }, new DataTree());
  files.intercept = (call, file) => (call === "read" && file.endsWith("log.4") ? "EIO" : undefined);
  await lookUp();
  const pieces = sync.stream(2, endingAt(5n), { zxid: 1n }, () => undefined);
  await expect(Array.fromAsync(pieces)).rejects.toMatchObject({ code: "io" });
  expect(await lookUp()).toBeUndefined();
  files.intercept = () => undefined;
  expect(await lookUp()).toEqual({ position: 1n, next: 2n });
  sync.release(2);
});

test("a backlog survives purges and bursts, and has each committed transaction once", async () => {
  const storage = await freshStorage(memoryFolder(), {
    txnLogSizeLimitBytes: 300,
    snapRetainCount: 1,
  });
  await appendAll(storage, [1n, 2n]);
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: -1 }, 2000);
  let committed = 1n;
  const commit = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n++) {
      sync.applied(runOf(payloadOf(++committed)));
      // The log always has one more proposal.
      await appendAll(storage, [committed + 1n]);
    }
    await storage.writeSnapshot(bodyOf(1), { lastProcessedZxid: committed });
    await storage.purge();
  };
  const received: bigint[] = [];
  const ignore = (): void => undefined;
  const packets = new PacketStream(1000, {
    packet: ({ type, zxid }) => {
      if (type === PacketType.commit) received.push(zxid);
    },
    snapshot: () => expect.unreachable(),
  });
  const tree = new DataTree();
  const pieces = sync.stream(2, endingAt(1n), { zxid: 1n, tree }, ignore);
  // The snapshot's body and signature.
  for (const count of [5, 60]) await pieces.next().then(() => commit(count));
  expect(sync.catchUps.get(2)?.deficitBytes).toBeGreaterThan(2000);
  for await (const piece of pieces) {
    packets.push(piece);
    // A burst overflows the buffer again after the receiver has reached it.
    if (committed !== 66n || received.length < 62) continue;
    await commit(20);
    expect(await storage.openHistory(1n)).toBeNull();
  }
  expect(received).toEqual(range(2n, 86n));
  expect(sync.catchUps.size).toBe(0);
});

test("the log is sent in runs, which end at epochs, reconfigs and the size limit", async () => {
  const storage = await freshStorage(memoryFolder());
  const last = makeZxid(1, 9);
  for (const zxid of [...range(1n, 9n), ...range(makeZxid(1, 1), last)]) {
    const payload = payloadOf(zxid, 10_000);
    payload.writeInt32BE(zxid === 5n ? OpCode.reconfig : OpCode.setData, TYPE_OFFSET);
    storage.append(runOf(payload));
  }
  await storage.sync();
  const dialect = new LinkDialect();
  const data = encodeLeaderInfo({ takesRuns: true });
  dialect.read({ type: PacketType.leaderInfo, zxid: 0n, data, authInfo: null });
  const counts: unknown[] = [];
  const packets = new PacketStream(100_000, {
    packet: (packet) => void counts.push(dialect.read(packet).run?.count),
    snapshot: () => expect.unreachable(),
  });
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: 0 });
  const pieces = sync.stream(2, endingAt(last), { zxid: 1n, dialect }, () => undefined);
  for await (const piece of pieces) packets.push(piece);
  expect(counts).toEqual([3, 1, 4, 6, 1, 2]);
});

test("a receiver of a small tree may lag by a burst, but not without limit", async () => {
  const storage = await freshStorage(memoryFolder());
  const sync = new LogSync({ storage, logger: nullLogger, snapshotSizeFactor: 0 });
  const tree = new DataTree();
  await sync.stream(2, endingAt(0n), { zxid: 0n, tree }, () => undefined).next();
  const run = runOf(payloadOf(1n, 1e6));
  for (let n = 0; n < 100; n++) sync.applied(run);
  expect(sync.excessBytes(2, tree)).toBeLessThan(0);
  for (let n = 0; n < 200; n++) sync.applied(run);
  expect(sync.excessBytes(2, tree)).toBeGreaterThan(0);
  sync.release(2);
});

test("a snapshot keeps pace with a megabyte of writes per turn", async () => {
  const storage = await freshStorage(memoryFolder());
  const start = { history: endingAt(0n), zxid: 0n, log: undefined, dialect: new LinkDialect() };
  const catchUp = new CatchUp({ ...start, storage, bufferBytesMax: Infinity });
  const nodes = [...new DataTree().nodes()].map((node) => ({ ...node, data: Buffer.alloc(1e4) }));
  const pieces = catchUp.snapshot({
    sessions: () => [],
    acls: () => [],
    nodes: () => Array.from({ length: 300 }, () => nodes).flat(),
  });
  const run = runOf(payloadOf(1n, 1e6));
  while (pieces.next().done !== true) catchUp.applied(run);
  expect(catchUp.deficitBytes).toBeLessThan(4e6);
  catchUp.close();
});
