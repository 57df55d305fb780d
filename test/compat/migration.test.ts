/**
 * Follows docs/operate/migration.md, in place. Its commands replace three ZooKeeper servers under
 * load with Ensemble servers, and then go back to ZooKeeper. No acknowledged write is lost, no
 * session ends, and no lock changes hands. All members find the same digests throughout.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { complaintsOf } from "../support/checks/complaints.ts";
import { dumpTree, superUser } from "../support/checks/tree-dump.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { untilPasswords, wantPasswords } from "../support/ensemble/session-passwords.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { Workload } from "../integration/support/workload.ts";
import { findViolations } from "../integration/support/write-history.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installKazoo } from "./support/kazoo.ts";
import { MigrationPage } from "./support/migration-page.ts";
import { expectSameTrees } from "../support/checks/mixed-use.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { Resident, untouched } from "./support/resident.ts";
import { killAndCompareDisks } from "../support/checks/same-state.ts";

await describeWithPeers("Migration in place", [installApacheZooKeeper, installKazoo], () => {
  let group: TestEnsemble;
  let page: MigrationPage;
  let load: Workload;
  let resident: Resident;

  beforeAll(async () => {
    const config = { ...superUser.config, reconfigEnabled: true, maxSessionTimeout: 20_000 };
    group = await layOutSteady(3, config, { jvmFlags: ["-Djute.maxbuffer=2000000"] });
    await group.start("apache");
    page = await MigrationPage.open(group);
    load = await Workload.start(group.connectString(), "/load", { perBatch: 1 });
    resident = await Resident.start(group.connectString());
  });

  afterAll(async () => {
    resident.kill();
    page.close();
    await group.dispose();
  });

  test("the documented checks report no trouble", async () => {
    const output = await page.run("check");
    expect(output).not.toMatch(/trouble/u);
    // The flag is on the command line of these servers, and not in their files.
    const told = /running ZooKeeper \(process \d+\): it runs with -Djute.maxbuffer=2000000/gu;
    expect(output.match(told)).toHaveLength(3);
  });

  test("an Ensemble server replaces each ZooKeeper server under load", async () => {
    await page.run("in-place");
    await untilPasswords(group, "keyed");
    await load.progress(20);
    expect(group.ids.map((id) => group.process(id).name)).toEqual(
      group.ids.map((id) => `ensemble-${id}`),
    );
  });

  test("the documented verification finds the same digest on all servers", async () => {
    const client = await group.client(1);
    for (let count = 0; count < 128; count++) await client.setData("/load", "");
    await client.close();
    expect(await page.run("verify")).toMatch(/^Servers 1 2 3 .* trees match at \w+$/mu);
  });

  test("a ZooKeeper server replaces each Ensemble server under load", async () => {
    await wantPasswords(group, "zookeeper");
    await page.run("in-place-back");
    await load.progress(20);
    expect(group.ids.map((id) => group.process(id).name)).toEqual(
      group.ids.map((id) => `apache-${id}`),
    );
  });

  test("no client has lost a write, its session, a lock or a watch", async () => {
    expect(await resident.finish()).toMatchObject(untouched);
    const history = await load.finish();
    expect(findViolations(history, await dumpTree(group.connectString(1)))).toEqual([]);
    await expectSameTrees(group, group.ids);
  });

  test("all disks hold the same state, and no Ensemble server has logged an error", async () => {
    await killAndCompareDisks(group);
    expect(complaintsOf(group, ["ensemble"])).toEqual([]);
  });
});
