import { expect, test } from "vitest";
import { DataTree, TreeRecovery } from "../../src/tree/index.ts";
import { OpCode, lendSnapshotBody } from "../../src/wire/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { openStorage } from "./support/storage-world.ts";

test.each([null, "gz", "snappy"] as const)(
  "a snapshot's chunks may overwrite each other; compression: %s",
  async (snapshotCompression) => {
    const tree = new DataTree();
    const header = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
    for (let at = 0; at < 100; at++) {
      const node = { path: `/${at}`, data: Buffer.alloc(3000, at), acl: null, ephemeral: false };
      tree.apply(header, { type: OpCode.create, parentCVersion: -1, ...node });
    }
    const storage = await openStorage(temporaryFolder(), { snapshotCompression });
    await storage.recover(new TreeRecovery(), 0);
    await storage.writeSnapshot(
      lendSnapshotBody(tree, () => 5000),
      { lastProcessedZxid: 1n, isBesideLog: true },
    );
    const recovery = new TreeRecovery();
    await storage.recover(recovery, 0);
    expect(recovery.tree.digest).toBe(tree.digest);
  },
);
