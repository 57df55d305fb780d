/**
 * Follows docs/operate/migration.md, by reconfiguration. Three ZooKeeper servers under load are
 * replaced one by one by new Ensemble servers, which join before the old servers leave. Then new
 * ZooKeeper servers replace the Ensemble servers. No acknowledged write is lost, and no session
 * ends.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { complaintsOf } from "../support/checks/complaints.ts";
import { dumpTree, superUser } from "../support/checks/tree-dump.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { Workload } from "../integration/support/workload.ts";
import { findViolations } from "../integration/support/write-history.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installKazoo } from "./support/kazoo.ts";
import { formatZooCfg, type ZooCfg } from "../support/ensemble/member-layout.ts";
import { MigrationPage } from "./support/migration-page.ts";
import { expectSameTrees } from "../support/checks/mixed-use.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { Resident, untouched } from "./support/resident.ts";

const [OLD, NEW, NEXT] = [
  [1, 2, 3],
  [4, 5, 6],
  [7, 8, 9],
];

await describeWithPeers(
  "Migration by reconfiguration",
  [installApacheZooKeeper, installKazoo],
  () => {
    let group: TestEnsemble;
    let page: MigrationPage;
    let load: Workload;
    let resident: Resident;

    beforeAll(async () => {
      group = await layOutSteady(9);
      for (const { id } of group.members) await writeConfig(group, id);
      await group.start("apache", OLD);
      page = await MigrationPage.open(group, OLD);
      load = await Workload.start(group.connectString(), "/load", { perBatch: 1 });
      resident = await Resident.start(group.connectString());
    });

    afterAll(async () => {
      resident.kill();
      page.close();
      await group.dispose();
    });

    const expectServers = async (ids: readonly number[]): Promise<void> => {
      await load.progress(20);
      for (const id of group.ids) {
        const isRunning = group.isRunning(id);
        expect(isRunning, `server ${id}`).toBe(ids.includes(id));
      }
    };

    test("new Ensemble servers replace the ZooKeeper servers under load", async () => {
      expect(await page.run("by-reconfig")).toContain('Set servers="4 5 6" in site.sh');
      await expectServers(NEW);
    });

    test("new ZooKeeper servers replace the Ensemble servers under load", async () => {
      page.servers = NEW;
      await page.run("by-reconfig-back");
      await expectServers(NEXT);
    });

    test("no client has lost a write, its session, a lock or a watch", async () => {
      expect(await resident.finish()).toMatchObject(untouched);
      const history = await load.finish();
      expect(findViolations(history, await dumpTree(group.connectString(NEXT[0])))).toEqual([]);
      await expectSameTrees(group, NEXT);
      expect(complaintsOf(group, ["ensemble"])).toEqual([]);
    });
  },
);

/**
 * Writes a server's `zoo.cfg`. The first servers know each other from this file. A server that
 * joins later gets the members from the commands of the page.
 */
async function writeConfig(group: TestEnsemble, id: number): Promise<void> {
  const { folder, dataFolder, ports, zooCfgPath } = group.member(id);
  const config: ZooCfg = {
    tickTime: 500,
    initLimit: 20,
    syncLimit: 10,
    dataDir: dataFolder,
    clientPort: ports.client,
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": false,
    "4lw.commands.whitelist": "*",
    reconfigEnabled: true,
    ...superUser.config,
  };
  const lines = OLD.map((other): [string, string] => {
    const { quorum, election } = group.member(other).ports;
    return [`server.${other}`, `127.0.0.1:${quorum}:${election}`];
  });
  const members = OLD.includes(id)
    ? Object.fromEntries(lines)
    : { dynamicConfigFile: join(folder, "members") };
  await writeFile(zooCfgPath, formatZooCfg({ ...config, ...members }));
}
