/**
 * An Ensemble leader hands over in a quorum with ZooKeeper servers. It sends them nothing that
 * ZooKeeper does not know. They see a leader that resigns after it has answered all requests, with
 * all writes on their disks.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect } from "../support/strict-client.ts";
import { askAdminJson, enableAdminServers } from "../support/clients/admin-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { expectSameTrees } from "../support/checks/mixed-use.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { superUser } from "../support/checks/tree-dump.ts";

const APACHE = [1, 2];
const OURS = 3;

await describeWithPeers("A leader of ours among Apache's", [installApacheZooKeeper], () => {
  let group: TestEnsemble;
  let adminPort: number;

  beforeAll(async () => {
    group = await layOutSteady(3, superUser.config);
    adminPort = (await enableAdminServers(group))[OURS - 1] ?? 0;
    await Promise.all([group.start("ensemble", [OURS]), group.start("apache", APACHE)]);
  });

  afterAll(async () => {
    await group.dispose();
  });

  const transfer = (query = ""): Promise<Record<string, unknown>> =>
    askAdminJson(adminPort, `/commands/transfer_leadership${query}`, {
      method: "POST",
      headers: { Authorization: "ip" },
    });

  /** Makes the Ensemble server the leader. Restarts the ZooKeeper leader if there is one. */
  async function lead(): Promise<void> {
    const leader = await group.whenLed();
    if (leader === OURS) return;
    // The highest id wins only among servers with the same history.
    await expectSameTrees(group, group.ids);
    await group.stop([leader]);
    await group.whenServing(group.ids.filter((id) => id !== leader));
    await group.start("apache", [leader]);
    expect(await group.whenLed()).toBe(OURS);
  }

  async function expectHealth(): Promise<void> {
    await group.whenServing(group.ids);
    await expectSameTrees(group, group.ids);
    for (const id of APACHE) {
      expect(group.logText(id, "apache")).not.toMatch(/unknown packet|unexpected packet/iu);
    }
  }

  test("hands over to a ZooKeeper server under load without losing an acknowledged write", async () => {
    await lead();
    const client = await connect(group.connectString(), { sessionTimeoutMs: 10_000 });
    await client.create("/resigning");
    let isOver = false;
    const acknowledged: string[] = [];
    const writing = (async () => {
      for (let n = 0; !isOver; n++) {
        const made = await client.create(`/resigning/${n}`).catch(() => undefined);
        if (made !== undefined) acknowledged.push(made);
      }
    })();
    await expect.poll(() => acknowledged.length).toBeGreaterThan(20);
    const answer = await transfer();
    // ZooKeeper servers elect by themselves, and do not wait long for a slow one.
    expect(answer).toMatchObject({ error: null, leader_id: expect.toBeOneOf(APACHE) });
    expect(await group.whenLed()).toBe(answer["leader_id"]);
    const before = acknowledged.length;
    await expect.poll(() => acknowledged.length).toBeGreaterThan(before + 20);
    isOver = true;
    await writing;
    await client.sync("/");
    const { children } = await client.getChildren("/resigning");
    for (const path of acknowledged) expect(children).toContain(path.slice("/resigning/".length));
    await client.close();
    await expectHealth();
  });

  test("leaves the leadership to a ZooKeeper server when it stops", async () => {
    await lead();
    await group.stop([OURS]);
    expect(APACHE).toContain(await group.whenLed());
    await group.start("ensemble", [OURS]);
    await expectHealth();
  });
});
