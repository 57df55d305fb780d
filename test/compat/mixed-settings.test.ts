/**
 * Two ZooKeeper servers and one Ensemble server with the same settings, which change what is
 * replicated. The leader may write transactions in another form, or longer ones. All members must
 * hold the same.
 */
import { readFile, writeFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { JuteWriter, OpCode, openAcl, writeCreateRequest } from "../../src/wire/index.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { connectTo, expectSameTrees, useAll } from "../support/checks/mixed-use.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { killAndCompareDisks } from "../support/checks/same-state.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { superUser } from "../support/checks/tree-dump.ts";

const APACHE = [1, 2];
const OURS = 3;

const install = (): Promise<unknown> => installApacheZooKeeper("3.9");
await describeWithPeers("Settings that change what is replicated", [install], () => {
  let group: TestEnsemble;

  beforeAll(async () => {
    group = await layOutSteady(3, {
      ...superUser.config,
      "closeSessionTxn.enabled": false,
      extendedTypesEnabled: true,
      emulate353TTLNodes: true,
      // ZooKeeper ignores this key in the file.
      "jute.maxbuffer": 4_000_000,
    });
  });

  afterAll(() => group.dispose());

  /** Closes sessions that own none, one, two and three ephemeral nodes. */
  async function closeSessions(root: string): Promise<void> {
    const keeper = await connectTo(group, OURS);
    await keeper.create(root);
    for (const count of [0, 1, 2, 3]) {
      const client = await connectTo(group, OURS);
      for (let at = 0; at < count; at++) {
        await client.create(`${root}/${count}-${at}`, "", { mode: "ephemeral" });
      }
      await client.close();
    }
    // A write, because a sync at a ZooKeeper leader may miss what its followers have applied.
    await keeper.setData(root, "");
    expect((await keeper.getChildren(root)).children).toEqual([]);
    await keeper.close();
    await expectSameTrees(group, group.ids);
  }

  /**
   * Sends a request that is too long for ZooKeeper servers. Only the client that sent it may
   * notice.
   */
  async function writeTooMuch(path: string): Promise<void> {
    const leader = await group.whenLed();
    const client = await connectTo(group, leader);
    const port = group.member(OURS).ports.client;
    const large = await RawClient.session({ port });
    const body = new JuteWriter();
    const data = Buffer.alloc(3_000_000);
    writeCreateRequest(body, { path, data, acl: openAcl, flags: 0, ttlMs: undefined });
    expect(await large.request(OpCode.create, body.takeCopy())).toBeNull();
    const again = await RawClient.session({ port, resume: large.granted });
    expect(again.granted.sessionId).toBe(large.granted.sessionId);
    await again.close();
    expect(await client.exists(path)).toBeNull();
    expect(client.state).toBe("connected");
    await client.close();
    expect(await group.whenLed()).toBe(leader);
  }

  async function createTtlNode(id: number, path: string): Promise<void> {
    const client = await connectTo(group, id);
    await client.create(path, "kept", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
    await client.close();
  }

  test("the Ensemble server follows a ZooKeeper leader", async () => {
    await group.start("apache", APACHE);
    await group.start("ensemble", [OURS]);
    expect(APACHE).toContain(await group.whenLed());
    await closeSessions("/followed");
    await writeTooMuch("/too-much-for-the-leader");
    await createTtlNode(OURS, "/ttl-of-apache");
    await useAll(group, group.ids, "/following");
  });

  test("the Ensemble server leads the ZooKeeper servers", async () => {
    const before = await group.whenLed();
    await group.kill([before]);
    expect(await group.whenLed()).toBe(OURS);
    await group.start("apache", [before]);
    await closeSessions("/led");
    await writeTooMuch("/too-much-for-the-followers");
    await createTtlNode(OURS, "/ttl-of-ours");
    await useAll(group, group.ids, "/leading");
  });

  test("TTL nodes survive a change of leader, and all disks hold the same state", async () => {
    await group.kill([OURS]);
    await group.whenServing(APACHE);
    await group.start("ensemble", [OURS]);
    const client = await connectTo(group, OURS);
    for (const path of ["/ttl-of-apache", "/ttl-of-ours"]) {
      expect((await client.getData(path)).data?.toString()).toBe("kept");
    }
    await client.close();
    await expectSameTrees(group, group.ids);
    await killAndCompareDisks(group);
    expect(complaintsOf(group)).toEqual([]);
  });

  test("a ZooKeeper server without TTL support shows TTL nodes as ephemeral, and is logged", async () => {
    const [one = 0] = APACHE;
    const { zooCfgPath } = group.member(one);
    const known = await readFile(zooCfgPath, "utf8");
    await writeFile(zooCfgPath, known.replace("extendedTypesEnabled=true", ""));
    await Promise.all([group.start("apache", [one]), group.start("ensemble", [OURS])]);
    expect(await group.whenLed()).toBe(OURS);
    await createTtlNode(OURS, "/ttl-in-doubt");
    const client = await connectTo(group, one);
    await client.sync("/");
    // docs/operate/migration.md describes this.
    expect((await client.exists("/ttl-in-doubt"))?.ephemeralOwner).toBeLessThan(0n);
    await client.close();
    await expect
      .poll(() => group.logText(OURS, "ensemble"))
      .toMatch(/TTL node created.*"member":"0x1"/u);
  });
});
