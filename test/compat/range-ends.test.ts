/**
 * A quorum of ZooKeeper and Ensemble at the ends of ranges: a parent uses up its counter, in an
 * epoch so high that no zxid fits into a double. The tests build on each other.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { verifyFolders } from "../../src/storage/index.ts";
import { TreeRecovery } from "../../src/tree/index.ts";
import { CHILD_COUNTER_MAX, decodeTxn, makeZxid } from "../../src/wire/index.ts";
import { runDoctor } from "../integration/support/run-doctor.ts";
import { writeBusyParent } from "../support/busy-parent.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const [APACHE, OURS] = [2, 1];

await describeWithPeers("A parent at its counter's end", [() => installApacheZooKeeper()], () => {
  let group: TestEnsemble;

  beforeAll(async () => {
    group = await layOutSteady(2, { snapCount: 300 });
    for (const { dataFolder } of group.members) {
      await writeBusyParent(dataFolder, CHILD_COUNTER_MAX - 3, makeZxid(31_000_000, 2 ** 31));
    }
    await Promise.all([group.start("apache", [APACHE]), group.start("ensemble", [OURS])]);
  });

  afterAll(() => group.dispose());

  /** Changes `/log` and other nodes in many ways at once, and compares the servers' answers. */
  async function work(name: string): Promise<void> {
    const [ours, apache] = [await group.client([OURS]), await group.client([APACHE])];
    const runs = [ours, apache, ours, apache].map(async (client, run) => {
      for (let count = 0; count < 40; count++) {
        const path = `/log/${name}-${run}-${count}`;
        await client.create(path);
        await client.setData(run < 2 ? "/log" : "/log/old", name);
        await client.transaction().create(`${path}+`).delete(path).commit();
        if (count > 0) await client.delete(`${path}+`);
      }
    });
    await Promise.all(runs);
    await Promise.all([ours.sync("/"), apache.sync("/")]);
    expect(await ours.exists("/log")).toEqual(await apache.exists("/log"));
    await Promise.all([ours.close(), apache.close()]);
  }

  test("is named by doctor, also from ZooKeeper's stat", async () => {
    const doctor = await runDoctor("--only", "counters", "-s", group.connectString([APACHE]));
    expect(doctor.findings("counters")).toEqual([expect.stringMatching(/\/log .*After 3 more/u)]);
  });

  test("gives no mismatch on our follower, and its wrong digests pass in both logs", async () => {
    expect(await group.whenLed()).toBe(APACHE);
    await work("first");
    expect(group.logText(OURS)).not.toContain("digest is not");
    await group.stop();
    for (const { dataFolder: dataDir } of group.members) {
      // The oldest snapshot, and the newest, which was written among wrong digests.
      for (const limit of [{ snapshotZxidMax: makeZxid(31_000_001, 0) }, {}]) {
        const recovery = new TreeRecovery();
        let [wrongCount, mismatchesMax] = [0, 0];
        const folders = { dataDir, dataLogDir: dataDir, logger: nullLogger, ...limit };
        await verifyFolders(folders, {
          beginSnapshot: () => recovery.beginSnapshot(),
          replay: (payload) => {
            recovery.replay(payload);
            wrongCount += Number(!recovery.tree.matchesDigest(decodeTxn(payload).digest));
            mismatchesMax = Math.max(mismatchesMax, recovery.mismatchCount);
          },
        });
        expect(mismatchesMax).toBe(0);
        if ("snapshotZxidMax" in limit) expect(wrongCount).toBeGreaterThan(100);
      }
    }
  });

  test("gives no mismatch on ZooKeeper's follower while our server leads", async () => {
    await group.wipe([APACHE]);
    await Promise.all([group.start("apache", [APACHE]), group.start("ensemble", [OURS])]);
    expect(await group.whenLed()).toBe(OURS);
    const before = group.logText(APACHE).length;
    await work("second");
    expect(group.logText(APACHE).slice(before)).not.toMatch(/digests? (?:are not|mismatch)/iu);
    expect(group.logText(OURS)).not.toContain("digest is not");
  });
});
