/** Tests of a server's state when the leader's snapshot breaks off. */
import { expect, test, vi } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { SnapshotWriter } from "../../../src/server/replica/snapshot-writer.ts";
import { StateReplacement } from "../../../src/server/replica/state-replacement.ts";
import { TreeRecovery } from "../../../src/tree/tree-recovery.ts";
import { openStorage } from "../../storage/support/storage-world.ts";
import { collectGarbage } from "../../support/collect-garbage.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const ignore = (): void => undefined;

/** Begins to install a snapshot, and closes its link before any data has arrived. */
async function giveUp(isStopped: boolean): Promise<{ lastZxid: bigint; trees: number }> {
  const storage = await openStorage(temporaryFolder());
  await storage.recover(new TreeRecovery(), 0);
  let trees = 0;
  const replacement = new StateReplacement({
    storage,
    load: {
      recentCount: 0,
      activeConfig: () => null,
      mayBeginEmpty: true,
      logger: nullLogger,
    },
    snapshots: new SnapshotWriter({
      storage,
      logger: nullLogger,
      every: () => ({ transactions: Infinity, bytes: Infinity }),
      rollLog: ignore,
      purges: false,
      failed: ignore,
      diskFailed: ignore,
    }),
    untilSpace: (operation) => operation(),
    lastZxid: () => 7n,
    replaced: () => {
      trees += 1;
    },
    isStopped: () => isStopped,
  });
  const link = { hold: ignore, release: ignore, progress: ignore, close: ignore };
  const partialTree = new WeakRef(replacement.receive(1, 9n, link).sink);
  const recover = storage.recover.bind(storage);
  vi.spyOn(storage, "recover").mockImplementation(async (...args) => {
    await new Promise(setImmediate);
    collectGarbage();
    expect(partialTree.deref() === undefined, "the partial tree is gone").toBe(true);
    return recover(...args);
  });
  const replaced = replacement.replace({ seq: 1, kind: "install-snapshot", link: 1, zxid: 9n });
  replacement.linkClosed(1);
  return { lastZxid: await replaced, trees };
}

test("the server reloads its state from disk when the leader's snapshot breaks off", async () => {
  expect(await giveUp(false)).toEqual({ lastZxid: 0n, trees: 2 });
});

test("a server that stops during a leader's snapshot neither fails nor reloads its state", async () => {
  expect(await giveUp(true)).toEqual({ lastZxid: 7n, trees: 1 });
});
