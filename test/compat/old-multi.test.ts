/**
 * ZooKeeper 3.6 stops applying a multi at a create2 (ZOOKEEPER-4026). These tests give it the
 * transactions of an Ensemble leader, as a follower and from the disk. ZooKeeper 3.9 applies a
 * create2, and answers with a stat only for that record.
 */
import { expect, onTestFinished, test } from "vitest";
import { createInMulti } from "../support/clients/create-in-multi.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";

await describeWithPeers("A multi with create2", [() => installApacheZooKeeper("3.6")], () => {
  test.each([1, 3])("to server %i reaches 3.6 as server 3", async (server) => {
    const group = await layOutSteady(3);
    onTestFinished(() => group.dispose());
    await group.start("ensemble", [1, 2]);
    await group.start("apache-3.6", 3);
    await createInMulti(group.clientPort(server), "/new");
    const client = await group.client(3);
    await client.sync("/");
    expect((await client.getChildren("/new")).children.toSorted()).toEqual(["last", "plain"]);
  });

  test.each([
    { settings: {}, names: ["new", "zookeeper"] },
    { settings: { "ensemble.multiCreate2": true }, names: ["zookeeper"] },
  ])("leaves $names on the way back to 3.6, with $settings", async ({ settings, names }) => {
    const group = await layOutSteady(1, settings);
    onTestFinished(() => group.dispose());
    await group.start("ensemble");
    await createInMulti(group.clientPort(1), "/new");
    await group.kill();
    await group.start("apache-3.6");
    expect((await (await group.client()).getChildren("/")).children.toSorted()).toEqual(names);
  });
});

await describeWithPeers("A client's multi at ZooKeeper 3.9", [installApacheZooKeeper], () => {
  test.each([
    { settings: {}, hasStat: false },
    { settings: { "ensemble.multiCreate2": true }, hasStat: true },
  ])("has a stat: $hasStat, with $settings", async ({ settings, hasStat }) => {
    const group = await layOutSteady(3, settings);
    onTestFinished(() => group.dispose());
    await group.start("ensemble", [1, 2]);
    await group.start("apache", 3);
    const client = await group.client(3);
    const results = await client.multi([
      { type: "create", path: "/n-", mode: "persistentSequential" },
      { type: "setData", path: "/", data: "changed" },
    ]);
    const path = "/n-0000000000";
    expect(results).toEqual([
      { type: "create", path, stat: hasStat ? await client.exists(path) : null },
      { type: "setData", stat: await client.exists("/") },
    ]);
  });
});
