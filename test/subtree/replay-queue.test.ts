import { setImmediate as pause } from "node:timers/promises";
import { expect, test } from "vitest";
import type { ChangeSet } from "../../src/client/index.ts";
import type { Copier, CopierParts } from "../../src/subtree/mirror/copier.ts";
import { Replay } from "../../src/subtree/mirror/replay.ts";

test("a mirror stops reading large transactions while its target does not respond", async () => {
  const reader = { covers: () => true, readCopy: () => Promise.withResolvers().promise };
  const parts = { reader, options: { source: { root: "/" } } } as unknown as CopierParts;
  const replay = new Replay(parts, { replaying: () => undefined } as unknown as Copier);
  const changes = [{ type: "setData", path: "/a", data: Buffer.alloc(900_000), acl: [] }];
  let zxid = 0n;
  const next = () => Promise.resolve({ value: { zxid: ++zxid, changes } as unknown as ChangeSet });
  replay.beginAfter(zxid);
  void replay.follow({ [Symbol.asyncIterator]: () => ({ next }) });
  await pause();
  expect(zxid).toBe(20n);
});
