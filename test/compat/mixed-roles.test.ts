/**
 * Five servers of three programs: voters of ZooKeeper 3.9, ZooKeeper 3.8 and Ensemble, and
 * observers of ZooKeeper 3.9 and Ensemble, under leaders of each kind. Besides the view of clients,
 * the tests check the files and logs of the ZooKeeper servers: nothing may reach them that
 * ZooKeeper does not know. The tests share one ensemble and build on each other, in order.
 */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { inspectLogFile, noKeys } from "../../src/storage/index.ts";
import {
  JuteReader,
  OpCode,
  decodeTxn,
  effectiveParts,
  readTxnHeader,
} from "../../src/wire/index.ts";
import { unusualWarnings } from "./support/apache-warnings.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { connectTo, expectSameTrees, moveSession, useAll } from "../support/checks/mixed-use.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { killAndCompareDisks } from "../support/checks/same-state.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { busyTreeConfig, writeRound } from "./support/busy-tree.ts";

const kinds: readonly Program[] = ["apache", "apache-3.8", "ensemble", "apache", "ensemble"];
const [OURS, APACHE_OBSERVER, OUR_OBSERVER] = [3, 4, 5];
/** More writes than a leader keeps in memory. */
const MANY = 700;
/** Transaction types that a ZooKeeper log may hold; 3.8 and 3.9 know the same ones. */
const KNOWN_TYPES = new Set<number>([
  OpCode.create,
  OpCode.delete,
  OpCode.setData,
  OpCode.setACL,
  OpCode.multi,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.deleteContainer,
  OpCode.createTTL,
  OpCode.createSession,
  OpCode.closeSession,
  OpCode.error,
]);

/**
 * Returns a copy of a record in which all parts of a failed multi have the type `error`. ZooKeeper
 * makes this change when it applies the multi, which may be before or after it logs it.
 */
function asApplied(payload: Buffer): Buffer {
  const copy = Buffer.from(payload);
  const { txn } = decodeTxn(copy);
  if (txn.type !== OpCode.multi || effectiveParts(txn).length > 0) return copy;
  const reader = new JuteReader(copy);
  readTxnHeader(reader);
  for (let left = reader.readInt(); left > 0; left--) {
    copy.writeInt32BE(OpCode.error, reader.offset);
    reader.readInt();
    reader.readBuffer();
  }
  return copy;
}

const installers = (["3.9", "3.8"] as const).map((line) => () => installApacheZooKeeper(line));

await describeWithPeers("Voters and observers of Apache 3.8, 3.9 and ours", installers, () => {
  let group: TestEnsemble;
  let round = 0;

  beforeAll(async () => {
    const look = "znode.container.checkIntervalMs";
    group = await layOutSteady(
      5,
      {
        ...busyTreeConfig,
        commitLogCount: 500,
        snapshotSizeFactor: -1,
        snapCount: 400,
        enforceQuota: true,
        "autopurge.snapRetainCount": 1000,
      },
      { observers: [APACHE_OBSERVER, OUR_OBSERVER], jvmFlags: [`-D${look}=500`] },
    );
  });

  afterAll(async () => {
    await group.dispose();
  });

  const kindOf = (id: number): Program => kinds[id - 1] ?? "apache";

  const start = async (...ids: readonly number[]): Promise<void> => {
    for (const id of ids) await group.startServer(id, { program: kindOf(id) });
    await group.whenServing(ids);
  };

  /** Runs all kinds of client work through every server, under a leader of `kind`. */
  async function liveUnder(kind: RegExp): Promise<void> {
    expect(kindOf(await group.whenLed())).toMatch(kind);
    round += 1;
    await useAll(group, group.ids, `/use-${round}`);
    await writeRound(group.connectString(OURS), 2 * round - 1);
    await writeRound(group.connectString(APACHE_OBSERVER), 2 * round);
    await keepQuota(round);
    await reap(round);
    await moveSession(group, OUR_OBSERVER, APACHE_OBSERVER);
    await moveSession(group, APACHE_OBSERVER, OUR_OBSERVER);
    await expectSameTrees(group, group.ids);
  }

  /**
   * A ZooKeeper leader checks quotas against its tree, which may lag behind an observer's. A new
   * session is a write, so the leader grants it only after it has applied all earlier ones.
   */
  async function whenLeaderHasApplied(): Promise<void> {
    await (await connectTo(group, await group.whenLed())).close();
  }

  /** Checks a quota that each server counts for itself, and that the leader enforces. */
  async function keepQuota(number: number): Promise<void> {
    const client = await connectTo(group, OUR_OBSERVER);
    const [path, quota] = [`/quota-${number}`, `/zookeeper/quota/quota-${number}`];
    await client.create(path, "12345");
    await client.create(quota);
    // ZooKeeper warns when it loads a snapshot that has only the limits.
    await client.create(`${quota}/zookeeper_stats`, "count=1,bytes=5");
    await client.create(`${quota}/zookeeper_limits`, "count=-1,bytes=-1=;countHardLimit=3");
    await whenLeaderHasApplied();
    await client.create(`${path}/kid`, "123");
    await client.create(`${path}/other`, "");
    await whenLeaderHasApplied();
    const tooMany = client.create(`${path}/more`);
    await expect(tooMany).rejects.toMatchObject({ code: "quotaExceeded" });
    await client.delete(`${path}/other`);
    const { data } = await client.getData(`${quota}/zookeeper_stats`);
    expect(data?.toString()).toBe("count=2,bytes=8");
    await client.close();
  }

  /**
   * Checks that containers and TTL nodes are deleted by themselves, and that a client of another
   * server is notified.
   */
  async function reap(number: number): Promise<void> {
    const watcher = await connectTo(group, OUR_OBSERVER);
    const client = await connectTo(group, APACHE_OBSERVER);
    const [container, ttl] = [`/container-${number}`, `/ttl-${number}`];
    await client.create(container, "", { mode: "container" });
    await client.create(`${container}/kid`);
    const gone: string[] = [];
    // The watches come first, because the TTL node may be gone at any time after its creation.
    for (const path of [container, ttl]) {
      await watcher.addWatch(
        path,
        ({ type }) => type === "nodeDeleted" && gone.push(`${type} ${path}`),
      );
    }
    await client.create(ttl, "", { mode: "persistentWithTtl", ttlMs: 300 });
    await client.delete(`${container}/kid`);
    await expect.poll(() => gone.length).toBe(2);
    expect(gone.sort()).toEqual([container, ttl].map((path) => `nodeDeleted ${path}`));
    await Promise.all([client.close(), watcher.close()]);
  }

  /** Starts a member that was killed. Its log must show that it caught up by `how`. */
  async function catchUp(id: number, how: "diff" | "snapshot"): Promise<void> {
    const before = group.logText(id, kindOf(id));
    await start(id);
    const log = group.logText(id, kindOf(id)).slice(before.length);
    if (kindOf(id) === "apache") expect(log).toContain(`Getting a ${how} from`);
    else expect(log.includes("Truncating or replacing history")).toBe(how === "snapshot");
  }

  async function createOne(path: string): Promise<void> {
    const client = await connectTo(group, OURS);
    await client.create(path);
    await client.close();
  }

  /** Returns the transactions in the log files of a member, by zxid. */
  async function recordsOf(id: number): Promise<Map<bigint, Buffer>> {
    const folder = join(group.member(id).dataFolder, "version-2");
    const records = new Map<bigint, Buffer>();
    for (const name of await readdir(folder)) {
      if (!name.startsWith("log.")) continue;
      await inspectLogFile(join(folder, name), noKeys, ({ payload, isProven }) => {
        expect(isProven).toBe(true);
        records.set(decodeTxn(payload).header.zxid, asApplied(payload));
      });
    }
    return records;
  }

  async function writeMany(id: number, parent: string): Promise<void> {
    const client = await connectTo(group, id);
    await client.create(parent);
    const all = Array.from({ length: MANY }, (_, index) => `${parent}/${index}`);
    await Promise.all(all.map((path) => client.create(path, "x")));
    await client.close();
  }

  test("all servers serve clients under a ZooKeeper leader", async () => {
    await start(1, 2);
    await start(OURS, APACHE_OBSERVER, OUR_OBSERVER);
    await liveUnder(/apache/u);
  });

  test("observers catch up from the ZooKeeper leader, by a diff and by a snapshot", async () => {
    await group.kill([APACHE_OBSERVER, OUR_OBSERVER]);
    await createOne("/missed-by-observers");
    await catchUp(OUR_OBSERVER, "diff");
    await group.kill([OUR_OBSERVER]);
    await writeMany(1, "/missed");
    await catchUp(OUR_OBSERVER, "snapshot");
    await catchUp(APACHE_OBSERVER, "snapshot");
    await expectSameTrees(group, group.ids);
  });

  test("all servers serve clients under an Ensemble leader", async () => {
    const leader = await group.whenLed();
    await group.stop([leader]);
    expect(await group.whenLed()).toBe(OURS);
    await start(leader);
    await group.whenServing();
    await liveUnder(/ensemble/u);
  });

  test("observers catch up from the Ensemble leader, by a diff and by a snapshot", async () => {
    await group.kill([APACHE_OBSERVER, OUR_OBSERVER]);
    await createOne("/missed-by-observers-again");
    await catchUp(APACHE_OBSERVER, "diff");
    await group.kill([APACHE_OBSERVER]);
    await writeMany(1, "/missed-again");
    await catchUp(APACHE_OBSERVER, "snapshot");
    await catchUp(OUR_OBSERVER, "snapshot");
    await group.kill([APACHE_OBSERVER, OUR_OBSERVER]);
    for (const id of [APACHE_OBSERVER, OUR_OBSERVER]) {
      await rm(join(group.member(id).dataFolder, "version-2"), { recursive: true });
    }
    await start(APACHE_OBSERVER, OUR_OBSERVER);
    await expectSameTrees(group, group.ids);
  });

  test("all disks hold the same state, with only transaction types that ZooKeeper knows", async () => {
    await killAndCompareDisks(group);
    const logs = await Promise.all(group.ids.map((id) => recordsOf(id)));
    const types = new Set<number>();
    const all = new Map<bigint, string>();
    for (const records of logs) {
      for (const [zxid, payload] of records) {
        // A ZooKeeper server logs only what it understood, so unknown extra bytes would be missing
        // there.
        expect(payload.toString("hex")).toBe(all.get(zxid) ?? payload.toString("hex"));
        all.set(zxid, payload.toString("hex"));
        const { header, txn, digest } = decodeTxn(payload);
        types.add(header.type);
        // An error txn changes no tree, so it needs no digest.
        expect(digest === null, `digest of ${zxid}`).toBe(txn.type === OpCode.error);
      }
    }
    expect([...types].filter((type) => !KNOWN_TYPES.has(type))).toEqual([]);
    expect(types.size).toBeGreaterThan(10);
  });

  test("no server has logged an error, and no ZooKeeper server an unusual warning", async () => {
    expect(complaintsOf(group)).toEqual([]);
    expect(await unusualWarnings(group)).toEqual([]);
  });
});
