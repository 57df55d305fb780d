/**
 * Tests of when the server takes snapshots of its tree: after a number of transactions, or of
 * bytes.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import type { SnapshotInterval } from "../../../src/server/replica/snapshot-interval.ts";
import { IncomingSnapshot } from "../../../src/server/replica/incoming-snapshot.ts";
import { SnapshotWriter } from "../../../src/server/replica/snapshot-writer.ts";
import { DataTree } from "../../../src/tree/index.ts";
import { OpCode, SnapshotBodyDecoder, encodeSnapshotBody } from "../../../src/wire/index.ts";
import { openStorage } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

async function startWriter(interval: SnapshotInterval) {
  const folder = temporaryFolder();
  const rolls: number[] = [];
  const storage = await openStorage(folder);
  const writer = new SnapshotWriter({
    storage,
    logger: nullLogger,
    every: () => interval,
    rollLog: () => rolls.push(1),
    purges: true,
    failed: () => undefined,
    diskFailed: () => undefined,
  });
  const snapshots = (): string[] => readdirSync(join(folder, "version-2"));
  return { writer, storage, rolls, snapshots, tree: new DataTree() };
}

describe("SnapshotWriter", () => {
  test("writes more in a turn while the log grows faster than the snapshot", async () => {
    const { writer, storage, tree } = await startWriter({ transactions: 1000, bytes: Infinity });
    const header = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
    const node = { data: Buffer.alloc(100_000), acl: null, ephemeral: false, parentCVersion: -1 };
    for (let at = 0; at < 14; at++)
      tree.apply(header, { type: OpCode.create, path: `/${at}`, ...node });
    const written: Buffer[] = [];
    vi.spyOn(storage, "writeSnapshot").mockImplementation(async (chunks) => {
      await Promise.resolve();
      for (const chunk of chunks)
        if (written.push(Buffer.from(chunk)) % 4 === 1) writer.applied(tree, 500_000);
    });
    await writer.take(tree);
    expect(written.map(({ length }) => Math.round(length / 100_000))).toEqual([1, 6, 3, 1, 1, 2]);
    expect(Buffer.concat(written).equals(Buffer.concat([...encodeSnapshotBody(tree)]))).toBe(true);
  });

  test("takes a snapshot after the number of transactions", async () => {
    const { writer, rolls, snapshots, tree } = await startWriter({ transactions: 3, bytes: 1000 });
    for (const bytes of [1, 1]) writer.applied(tree, bytes);
    expect(rolls).toHaveLength(0);
    writer.applied(tree, 1);
    expect(rolls).toHaveLength(1);
    await writer.drain();
    expect(snapshots()).toEqual(["snapshot.0"]);
  });

  test("takes a snapshot after the number of bytes, then restarts the count", async () => {
    const { writer, rolls, tree } = await startWriter({ transactions: 1000, bytes: 100 });
    writer.applied(tree, 60);
    expect(rolls).toHaveLength(0);
    writer.applied(tree, 60);
    expect(rolls).toHaveLength(1);
    await writer.drain();
    writer.applied(tree, 60);
    expect(rolls).toHaveLength(1);
    writer.applied(tree, 60);
    expect(rolls).toHaveLength(2);
    await writer.drain();
  });

  test("cancels a snapshot that waits for another one, because its tree may be truncated", async () => {
    const { writer, snapshots, tree } = await startWriter({ transactions: 1, bytes: Infinity });
    writer.applied(tree, 1);
    const waiting = writer.take(tree);
    writer.cancel();
    await expect(waiting).rejects.toMatchObject({ code: "cancelled" });
    expect(snapshots()).toEqual([]);
  });

  test("purges after snapshots from a leader too", async () => {
    const { writer, storage, snapshots, tree } = await startWriter({ transactions: 9, bytes: 9 });
    const link = { hold: vi.fn(), release: vi.fn(), progress: vi.fn(), close: vi.fn() };
    for (const zxid of [1n, 2n, 3n, 4n, 5n]) {
      const receipt = new IncomingSnapshot(zxid, link);
      const body = Buffer.concat([...encodeSnapshotBody(tree)]);
      new SnapshotBodyDecoder(receipt.sink).push(body);
      receipt.bytes(body);
      receipt.end();
      await writer.install(receipt);
    }
    await storage.close();
    expect(snapshots()).toEqual(["snapshot.3", "snapshot.4", "snapshot.5"]);
  });

  test("does not begin a snapshot while another one is being written", async () => {
    const { writer, rolls, tree } = await startWriter({ transactions: 1, bytes: Infinity });
    writer.applied(tree, 1);
    writer.applied(tree, 1);
    expect(rolls).toHaveLength(1);
    await writer.drain();
    writer.applied(tree, 1);
    expect(rolls).toHaveLength(2);
    await writer.drain();
  });
});
