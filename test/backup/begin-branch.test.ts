/** What a restore writes: the same on each voter, and another zxid for each other tree. */
import { expect, test } from "vitest";
import { beginBranch, type BranchSource } from "../../src/backup/restore/begin-branch.ts";
import type { BranchTarget } from "../../src/backup/restore/begin-branch.ts";
import { CONFIG_PATH, DataTree } from "../../src/tree/index.ts";
import { OpCode, clockEpoch, encodeSnapshotBody, makeZxid } from "../../src/wire/index.ts";
import { openAcl, plainVolume, zxidEpoch } from "../../src/wire/index.ts";

const NOW_MS = Date.UTC(2026, 5, 1);
const CLOCK = clockEpoch(NOW_MS)!;
const EMPTY = { servedEpoch: 0, acceptedEpoch: 0, hasData: false };

interface Given {
  readonly zxid?: bigint;
  readonly path?: string;
  readonly counter?: number;
  readonly config?: string;
  readonly source?: Partial<BranchSource>;
  readonly target?: Partial<BranchTarget>;
  readonly nowMs?: number;
}

function begin(given: Given = {}) {
  const { zxid = makeZxid(5, 10), path = "/q", counter = 0, config = "server.1=a:1:2" } = given;
  const tree = new DataTree();
  const node = { path, data: null, acl: openAcl, ephemeral: false, parentCVersion: 1 };
  const type = OpCode.create;
  tree.apply({ clientId: 1n, cxid: 0, zxid, timeMs: 77, type }, { type, ...node });
  tree.setConfig(Buffer.from(config), { zxid: 1n, timeMs: config.length });
  const epochs = { servedEpoch: 5, acceptedEpoch: 5 };
  const counters = new Map([[path, counter]]);
  const start = beginBranch(
    { tree, zxid, counters, historyId: "h", isUndo: false, ...epochs, ...given.source },
    { role: "voter", hasData: true, volume: null, ...epochs, ...given.target },
    given.nowMs ?? NOW_MS,
  );
  const bytes = Buffer.concat(Array.from(encodeSnapshotBody(tree), (each) => Buffer.from(each)));
  return { ...start, tree, bytes, ...start.volume.branch!.origin!, at: tree.lastProcessedZxid };
}

test("one moment gives one tree and branch, at any time and place, without the source's members", () => {
  const first = begin();
  expect(first.tree.getNode(CONFIG_PATH)?.data).toHaveLength(0);
  expect(first).toMatchObject({ currentEpoch: 1024, acceptedEpoch: 1024, epoch: 1024 });
  for (const role of ["voter", "observer", "unknown"] as const) {
    const other = begin({ target: { role, ...EMPTY }, config: "other", nowMs: NOW_MS + 9000 });
    expect([other.at, other.bytes, other.volume]).toEqual([first.at, first.bytes, first.volume]);
    expect(other.acceptedEpoch).toBe(role === "observer" ? 1024 : CLOCK + 9);
  }
});

test("other trees have other zxids and keys, and higher counters win within one key", () => {
  const others = [begin(), begin({ zxid: makeZxid(5, 11) }), begin({ path: "/r" })];
  expect(new Set(others.map(({ key }) => key)).size).toBe(3);
  expect(new Set(others.map(({ at }) => at)).size).toBe(3);
  const raised = [0, 1, 2, 70_000].map((counter) => begin({ counter }));
  expect(new Set(raised.map(({ key }) => key)).size).toBe(1);
  expect(raised.slice(1).every(({ at }, index) => at > raised[index]!.at)).toBe(true);
});

test("an undo has one key and epoch, and its zxid grows with the moment and the counters", () => {
  const undo = (zxid: bigint, counter: number, servedEpoch: number) =>
    begin({ zxid, counter, source: { isUndo: true }, target: { servedEpoch } });
  const all = [
    undo(makeZxid(4, 9000), 50, 1027),
    undo(makeZxid(5, 10), 0, 1026),
    undo(makeZxid(5, 10), 50, 1025),
    // This voter has never served from the restore that it undoes.
    undo(makeZxid(5, 11), 0, 5),
  ];
  expect(new Set(all.map(({ at, key, cause }) => `${zxidEpoch(at)} ${key} ${cause}`))).toEqual(
    new Set([`2048 ${all[0]!.key} undo`]),
  );
  expect(all.slice(1).every(({ at }, index) => at > all[index]!.at)).toBe(true);
  expect(begin({ source: { isUndo: true, historyId: "other" } }).key).not.toBe(all[0]!.key);
  expect(undo(makeZxid(63, 0xffffffff), 508, 31_000_001).epoch).toBe(31_000_008);
});

test("the branch replaces the source, the former data, and what that has replaced", () => {
  const earlier = begin({ source: { historyId: "first" } }).volume;
  const volume = { ...earlier, historyId: "second", ensembleId: "e", fenced: ["pod"] };
  const replaced = [{ ...plainVolume, historyId: "named" }];
  const start = begin({ target: { volume, replaced } });
  expect(start.replaces).toEqual(["first", "h", "named", "second"]);
  expect(start.volume).toMatchObject({ ensembleId: "e", fenced: ["pod"], historyId: undefined });
});

test("the clock is in the zxid only where a standalone ZooKeeper may need it", () => {
  const ofApache = { source: { historyId: null }, config: "" };
  expect(begin({ target: { role: "standalone" } }).epoch).toBe(1024);
  expect(begin({ target: { role: "standalone", ...EMPTY } }).epoch).toBe(CLOCK);
  expect(begin({ ...ofApache, target: { role: "unknown", ...EMPTY } }).epoch).toBe(CLOCK);
  expect(begin({ ...ofApache, target: { role: "voter", ...EMPTY } }).epoch).toBe(1024);
});
