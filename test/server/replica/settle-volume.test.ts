/** What a voter concludes from its log and its volume record at startup. */
import { chmodSync, globSync, rmSync, statSync } from "node:fs";
import { expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { lostLogRule } from "../../../src/server/load-from-disk.ts";
import { withStoppedMember } from "../../../src/server/offline/stopped-member.ts";
import { loadState } from "../../../src/server/replica/load-state.ts";
import { settleVolume, type FoundDisk } from "../../../src/server/replica/volume.ts";
import { OpCode, encodeSnapshotBody, plainVolume, runOf } from "../../../src/wire/index.ts";
import { writeTxn, type VolumeRecord } from "../../../src/wire/index.ts";
import { recoveredVolume } from "../../../src/zab/index.ts";
import { ArchivedHistory } from "../../backup/support/archived-history.ts";
import { openStorage } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { bodyOf } from "../../tree/support/leader-rig.ts";

const servers = [1, 2, 3].map((id) => `server.${id}=127.0.0.${id}:2888:3888;2181\n`).join("");
const text = `dataDir=/data\ninitLimit=5\nsyncLimit=2\n${servers}`;
const ALONE = "dataDir=/data\nclientPort=2181\n";
const OWN_LINE = "server.1=127.0.0.1:2888:3888;2181\n";
const SOLE_VOTER = "dataDir=/data\ninitLimit=5\nsyncLimit=2\nstandaloneEnabled=false\n";
const CONSENT = "ensemble.runAlone=true\n";
const REFUSAL = "belongs to a member of a quorum";
const load = { recentCount: 0, activeConfig: () => null, mayBeginEmpty: true, logger: nullLogger };

/** Returns a disk with one transaction in epoch 1. The next transaction begins epoch 2. */
async function diskInEpoch2(startZxid?: bigint) {
  const folder = temporaryFolder();
  let storage = await openStorage(folder, { keepsFiles: true });
  await loadState(storage, load);
  const history = new ArchivedHistory();
  history.zxid = startZxid ?? history.zxid;
  storage.append(runOf(history.create("/a", 1)));
  await storage.saveAcceptedEpoch(2);
  await storage.saveCurrentEpoch(2);
  history.zxid = 0x200000000n;
  const restartWith = async (
    record: Partial<VolumeRecord> | null,
    more: Partial<FoundDisk> = {},
    settings = "",
    base = text,
  ) => {
    await storage.sync();
    if (record !== null) await storage.saveVolume({ ...plainVolume, ...record });
    await storage.close();
    storage = await openStorage(folder, { keepsFiles: true });
    const found = {
      loaded: await loadState(storage, load),
      mayBeginEmpty: false,
      isInitial: false,
      ...more,
    };
    return settleVolume(
      storage,
      parseServerConfig(base + settings, "zoo.cfg", (path) =>
        path.includes("dynamic") ? OWN_LINE : "1",
      ),
      found,
      nullLogger,
    );
  };
  return { folder, storage, history, restartWith };
}

test.each([
  ["means a lost log", true, undefined, true],
  ["keeps the vote if the leader sent it that way", true, 0x200000001n, false],
  ["keeps the vote inside a file", false, undefined, false],
])("a wrong first digest of an epoch %s", async (_, rolls, wrongDigestZxid, isIncomplete) => {
  const { storage, history, restartWith } = await diskInEpoch2();
  if (rolls) storage.rollLog();
  const payload = history.create("/b", 2);
  storage.append(runOf(payload.fill(1, payload.length - 8)));
  expect((await restartWith({ wrongDigestZxid })).volume).toMatchObject({ isIncomplete });
});

/** Epoch 2 follows a lost write. In `kinds`, `w` is a write and `e` a failed request. */
async function diskWithGap(kinds: string) {
  const disk = await diskInEpoch2();
  const { storage, history } = disk;
  history.create("/lost", 2);
  history.zxid -= 1n;
  storage.rollLog();
  const fail = () => {
    const header = { clientId: 1n, cxid: 0, zxid: ++history.zxid, timeMs: 0, type: OpCode.error };
    return bodyOf((out) => writeTxn(out, header, { type: OpCode.error, err: -101 }, null));
  };
  for (const [at, kind] of kinds.split("").entries())
    storage.append(runOf(kind === "e" ? fail() : history.create(`/n${at}`, 3 + at)));
  return disk;
}

test.each(["we", "wew", "ew", "eewe"])("failed requests hide no lost log: %s", async (kinds) => {
  const { restartWith } = await diskWithGap(kinds);
  expect((await restartWith({})).volume.cause).toBe("lost");
});

test("a gap that the file initialize has accepted stays accepted at the next start", async () => {
  const { restartWith } = await diskWithGap("w");
  await restartWith({}, { isInitial: true });
  expect((await restartWith(null)).volume.isIncomplete).toBe(false);
});

test("a standalone run without client writes is rolled back, also after a snapshot", async () => {
  const { storage, history, restartWith } = await diskInEpoch2();
  storage.append(runOf(history.commit({ type: OpCode.createSession, timeoutMs: 1000 })));
  await storage.sync();
  await storage.writeSnapshot(encodeSnapshotBody(history.tree), {
    lastProcessedZxid: history.zxid,
  });
  const before = { historyId: "shared", currentEpoch: 1, lastZxid: 0x100000001n };
  const branch = { isSettled: true, isAlone: true, before };
  expect(await restartWith({ historyId: "own", branch })).toMatchObject({
    isTruncated: true,
    volume: { historyId: "shared" },
  });
});

test("a disk that lost its volume record may have run alone, so its history is unknown", async () => {
  const { restartWith } = await diskInEpoch2();
  expect((await restartWith(null)).volume.historyId).toBe("unknown");
});

test("a standalone ZooKeeper has committed all that it has logged", async () => {
  const { restartWith } = await diskInEpoch2(0n);
  expect((await restartWith({})).volume.committedZxid).toBe(1n);
});

test.each([
  [0x100000001n, "leader"],
  [0x200000009n, "own"],
])("a crash while adopting snapshot %s leaves the name '%s'", async (lastZxid, name) => {
  const { restartWith } = await diskInEpoch2();
  const adopting = { historyId: "leader", currentEpoch: 2, lastZxid };
  const { volume } = await restartWith({ historyId: "own", adopting });
  expect([volume.historyId, volume.adopting]).toEqual([name, undefined]);
});

test.each([
  [5n, "leader"],
  [4n, "own"],
])("a recovery at %s during an adoption continues the history '%s'", (zxid, history) => {
  const adopting = { historyId: "leader", currentEpoch: 2, lastZxid: 5n };
  const record = { ...plainVolume, historyId: "own", adopting };
  const volume = recoveredVolume(record, { name: "new", zxid, epoch: 3 });
  expect([volume.branch?.origin?.history, volume.adopting]).toEqual([history, undefined]);
});

test("a start that lowers the known commit for no reason is a bug", async () => {
  const { restartWith } = await diskInEpoch2();
  const memberRecord = { committedZxid: 1n } as never;
  await expect(restartWith({ committedZxid: 0x100000001n }, { memberRecord })).rejects.toThrow(
    "decreases only",
  );
});

const alone = {
  isSettled: true,
  isAlone: true,
  before: { currentEpoch: 1, lastZxid: 0x100000001n },
};

test.each<[string, Partial<VolumeRecord>, Partial<FoundDisk>, string]>([
  ["the file initialize", {}, { isInitial: true }, ""],
  ["forceSync=no", {}, {}, "forceSync=no\n"],
  ["an adopted snapshot", { adopting: { currentEpoch: 2, lastZxid: 0x100000001n } }, {}, ""],
  ["a rollback", { branch: alone }, {}, ""],
])("%s gives up the known commit", async (_, record, found, settings) => {
  const { restartWith } = await diskInEpoch2();
  const { volume } = await restartWith({ ...record, committedZxid: 0x100000009n }, found, settings);
  expect([volume.isIncomplete, volume.committedZxid]).toEqual([false, undefined]);
});

test("an offline command lowers the known commit only if it gives up the history", async () => {
  const { folder, storage } = await diskInEpoch2();
  await storage.saveVolume({ ...plainVolume, committedZxid: 0x100000001n });
  await storage.close();
  const config = parseServerConfig(text.replace("/data", folder), "zoo.cfg", () => "1");
  const erase = (options?: { givesUp: boolean }) =>
    withStoppedMember(config, "recover", nullLogger, ({ volume, saveVolume }) => {
      saveVolume(plainVolume, options);
      return Promise.resolve(volume.committedZxid);
    });
  await expect(erase()).rejects.toThrow("decreases only");
  expect([await erase({ givesUp: true }), await erase()]).toEqual([0x100000001n, undefined]);
});

test("an offline command closes the record that it replaces to others", async () => {
  const { folder, storage } = await diskInEpoch2();
  await storage.saveVolume(plainVolume);
  await storage.close();
  const file = `${folder}/version-2/volume.json`;
  chmodSync(file, 0o644);
  const config = parseServerConfig(text.replace("/data", folder), "zoo.cfg", () => "1");
  await withStoppedMember(config, "recover", nullLogger, async ({ saveVolume }) => {
    saveVolume(plainVolume);
  });
  expect(statSync(file).mode & 0o777).toBe(0o640);
});

test("a short member that is accepted as a single server begins a branch", async () => {
  const { restartWith } = await diskInEpoch2();
  const branch = { isSettled: true };
  const record = { historyId: "h", branch, isIncomplete: true, committedZxid: 0x100000009n };
  await expect(restartWith(record, {}, "", ALONE)).rejects.toThrow("up to 0x100000009");
  await expect(restartWith(record, { isInitial: true }, "", ALONE)).rejects.toThrow(REFUSAL);
  const { volume } = await restartWith(record, { isInitial: true }, CONSENT, ALONE);
  expect(volume).toMatchObject({ isIncomplete: false, branch: { origin: { cause: "alone" } } });
});

test("a single server refuses a gap only on a disk that has recorded a commit", async () => {
  const { restartWith } = await diskWithGap("w");
  const { volume } = await restartWith({}, {}, "", ALONE);
  expect(volume).toMatchObject({ isIncomplete: false, wrongDigestZxid: 0x200000001n });
  await expect(restartWith({ committedZxid: 0x100000001n }, {}, "", ALONE)).rejects.toThrow(
    "lacks acknowledged transactions before 0x200000001",
  );
});

const member = { historyId: "h", branch: { isSettled: true } };

test.each<[string, Partial<VolumeRecord>, string]>([
  ["without lines", member, ALONE],
  ["with only its own line", member, SOLE_VOTER + OWN_LINE],
  ["that has followed ZooKeeper", { memberLines: `${servers}version=0` }, ALONE],
])("a member %s needs consent for one start", async (_, record, base) => {
  const { restartWith } = await diskInEpoch2();
  await expect(restartWith(record, {}, "", base)).rejects.toThrow(REFUSAL);
  await expect(restartWith(null, { isInitial: true }, "", base)).rejects.toThrow(REFUSAL);
  const { volume } = await restartWith(null, {}, CONSENT, base);
  expect(volume.branch).toMatchObject({ isAlone: true, origin: { cause: "alone" } });
  expect((await restartWith(null, {}, "", base)).volume.historyId).toBe(volume.historyId);
  // The rollback ends the consent.
  await restartWith(null);
  await expect(restartWith(null, {}, "", base)).rejects.toThrow(REFUSAL);
});

const restored = { cause: "restore", history: "h", zxid: 1n, epoch: 2, key: "k" } as const;

test.each<[string, Partial<VolumeRecord> | null, string]>([
  ["of ZooKeeper, with epoch files", null, ALONE],
  ["that has run alone", { ...member, branch: alone }, ALONE],
  [
    "that was restored",
    { ...member, branch: { isSettled: false, origin: { ...restored, replaces: [] } } },
    ALONE,
  ],
  [
    "that was recovered",
    recoveredVolume({ ...plainVolume, ...member }, { name: "new", zxid: 0x100000001n, epoch: 3 }),
    ALONE,
  ],
  [
    "whose file was reconfigured",
    member,
    `${SOLE_VOTER}dynamicConfigFile=zoo.cfg.dynamic.100000001\n`,
  ],
])("a disk %s runs alone without consent", async (_, record, base) => {
  const { restartWith } = await diskInEpoch2();
  expect((await restartWith(record, {}, "", base)).volume.branch?.isAlone).toBe(true);
});

/** Returns a disk of ZooKeeper on which these servers have opened sessions since its snapshot. */
async function diskWithSessionsOf(...sids: bigint[]) {
  const disk = await diskInEpoch2();
  for (const sid of sids) {
    const txn = { type: OpCode.createSession, timeoutMs: 1000 };
    disk.storage.append(runOf(disk.history.commit(txn, BigInt.asIntN(64, (sid << 56n) + 7n))));
  }
  return disk;
}

test.for([2n, 200n])(
  "a ZooKeeper disk with a new session of server %s needs consent",
  async (sid) => {
    const { restartWith } = await diskWithSessionsOf(sid, 1n);
    for (const base of [ALONE, SOLE_VOTER + OWN_LINE])
      await expect(restartWith(null, {}, "", base)).rejects.toThrow(REFUSAL);
    const { volume } = await restartWith(null, {}, CONSENT, ALONE);
    expect(volume.branch).toMatchObject({ isAlone: true, origin: { cause: "alone" } });
    expect((await restartWith(null, {}, "", ALONE)).volume.historyId).toBe(volume.historyId);
  },
);

test.for([
  ["a standalone server", [0n, 1n], ALONE],
  ["its observer", [2n], `${SOLE_VOTER}${OWN_LINE}server.2=127.0.0.2:2888:3888:observer\n`],
] as const)("a ZooKeeper disk with new sessions of %s needs no consent", async ([, sids, base]) => {
  const { restartWith } = await diskWithSessionsOf(...sids);
  expect((await restartWith(null, {}, "", base)).volume.branch?.isAlone).toBe(true);
});

test("a disk that has stored its reconfiguration to one voter needs no consent", async () => {
  const { storage, restartWith } = await diskInEpoch2();
  await storage.saveActiveConfig(`${OWN_LINE}version=100000001`);
  const { volume } = await restartWith(member, {}, OWN_LINE, SOLE_VOTER);
  expect(volume).toMatchObject({ historyId: "h", branch: { isAlone: true } });
});

test("a blank disk keeps the vote that `initialize` gave it, until its files are lost", async () => {
  const folder = temporaryFolder();
  const config = parseServerConfig(text, "zoo.cfg", () => "1");
  const votesAfterStart = async (isInitial: boolean) => {
    const storage = await openStorage(folder, { keepsFiles: true });
    const found = { loaded: await loadState(storage, load), mayBeginEmpty: isInitial, isInitial };
    const { volume } = await settleVolume(storage, config, found, nullLogger);
    await storage.close();
    return !volume.isIncomplete;
  };
  expect(await votesAfterStart(false)).toBe(false);
  expect(await votesAfterStart(false)).toBe(false);
  expect(await votesAfterStart(true)).toBe(true);
  expect(await votesAfterStart(false)).toBe(true);
  for (const snapshot of globSync(`${folder}/**/snapshot.*`)) rmSync(snapshot);
  expect(await votesAfterStart(false)).toBe(false);
});

test.each([
  ["names other voters", servers, "incomplete"],
  ["names no other voter", OWN_LINE, "refuse"],
])("the saved membership that %s decides on a lost log", async (_, lines, rule) => {
  const { folder, storage } = await diskInEpoch2();
  await storage.saveActiveConfig(`${lines}version=100000001`);
  await storage.close();
  for (const stated of [OWN_LINE, servers]) {
    const file = SOLE_VOTER.replace("/data", folder) + stated;
    expect(await lostLogRule(parseServerConfig(file, "zoo.cfg", () => "1"))).toBe(rule);
  }
});
