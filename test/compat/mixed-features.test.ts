/** Changes, linearizable reads and inherited ACLs in a quorum with ZooKeeper servers. */
import { expect, onTestFinished, test } from "vitest";
import { connect, digestAcl, openAcl } from "../../src/index.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const SHOP = { auth: [{ scheme: "digest", auth: "shop:secret" }], followMembers: false };
const shop = [digestAcl("shop", "secret")];

const install = (): Promise<unknown> => installApacheZooKeeper("3.9");
await describeWithPeers("Ensemble's own features beside ZooKeeper", [install], () => {
  test.each([
    ["Ensemble", 2, 1],
    ["ZooKeeper", 1, 2],
  ])("under a leader of %s", async (_, ours, apache) => {
    const settings = { "ensemble.reads": "linearizable", "ensemble.acl.inherit": "/shop" };
    const group = await layOutSteady(3, settings);
    onTestFinished(() => group.dispose());
    await group.startServer(ours);
    await group.startServer(apache, { program: "apache" });
    expect(await group.whenLed([1, 2])).toBe(2);
    await group.start("ensemble", 3);
    await using writer = await connect(group.connectString(apache), SHOP);
    await using reader = await connect(group.connectString(3), SHOP);
    await writer.create("/shop", "", { acl: shop });
    const changes = reader.changes("/shop");
    expect((await changes.next()).value?.changes).toMatchObject([{ path: "/shop", acl: shop }]);

    await writer.transaction().create("/shop/a").create("/shop/a/b").commit();
    const acl = ours === 2 ? shop : openAcl;
    expect((await writer.getAcl("/shop/a/b")).acl).toEqual(acl);
    expect((await changes.next()).value?.changes).toMatchObject([{ acl }, { acl }]);
    for (let version = 1; version <= 200; version++) {
      await writer.setData("/shop/a", "");
      // A ZooKeeper leader answers a sync after what it has committed, as long as it leads.
      expect((await reader.exists("/shop/a"))?.version).toBe(version);
      expect((await changes.next()).value?.changes).toMatchObject([{ version }]);
    }

    const states: string[] = [];
    writer.onState((state) => states.push(state));
    await expect(writer.changes("/shop").next()).rejects.toMatchObject({ code: "unimplemented" });
    await writer.sync();
    expect(states).toEqual([]);
  });
});
