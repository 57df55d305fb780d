/**
 * Checks that ZooKeeper serves folders that Ensemble wrote, and the other way round. Every path's
 * data, Stat and ACL must be the same, and so must the digests in the log.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { removeUnfinishedSnapshot } from "./support/apache-snapshots.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { busyTreeConfig, leaveSession, writeRound } from "./support/busy-tree.ts";
import { RawClient, type RawSession } from "../integration/support/raw-client.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { Program } from "../support/ensemble/programs.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { dumpFacts, type TreeFacts } from "../support/checks/tree-dump.ts";

/** Transactions per snapshot, so few that each round of writes takes several snapshots. */
const SNAPSHOT_EVERY = 60;

await describeWithPeers("One disk for Apache's server and ours", [installApacheZooKeeper], () => {
  let group: TestEnsemble;

  afterEach(async () => {
    await group.dispose();
  });

  const filesOf = async (id: number, prefix: string): Promise<string[]> => {
    const names = await readdir(join(group.member(id).dataFolder, "version-2"));
    return names.filter((name) => name.startsWith(prefix)).sort();
  };

  const dump = (id: number): Promise<TreeFacts> => dumpFacts(group.connectString(id));

  /** Writes a round and leaves a session open. Returns the resulting tree and the session. */
  async function write(
    round: number,
  ): Promise<{ tree: TreeFacts; session: RawSession["granted"] }> {
    const root = await writeRound(group.connectString(1), round);
    const session = await leaveSession(group.member(1).ports.client, `${root}/ephemeral`);
    return { tree: await dump(1), session };
  }

  test("standalone servers take turns on one folder and keep its tree and sessions", async () => {
    // A single server needs this setting for a rollback that keeps its sessions.
    const passwords = { "ensemble.session.passwords": "zookeeper" };
    group = await layOutSteady(1, { ...busyTreeConfig, ...passwords, snapCount: SNAPSHOT_EVERY });
    const turns: [Program, "stop" | "kill"][] = [
      ["ensemble", "stop"],
      ["ensemble", "kill"],
      ["apache", "stop"],
      ["ensemble", "kill"],
      ["apache", "kill"],
      ["ensemble", "stop"],
      ["apache", "stop"],
    ];
    let expected: Awaited<ReturnType<typeof write>> | undefined;
    for (const [turn, [kind, end]] of turns.entries()) {
      await group.start(kind);
      if (expected !== undefined) {
        const { tree, session } = expected;
        expect(await dump(1), `turn ${turn}, ${kind}`).toEqual(tree);
        const port = group.member(1).ports.client;
        const resumed = await RawClient.session({ port, resume: session, timeoutMs: 60_000 });
        expect(resumed.granted).toEqual(session);
        await resumed.close();
      }
      expected = await write(turn + 1);
      await group[end]();
      const [oldest, ...newer] = await filesOf(1, "snapshot.");
      expect(oldest).toBeDefined();
      expect(newer).not.toEqual([]);
    }
    expect(complaintsOf(group)).toEqual([]);
  });

  test.each(["gz", "snappy"])(
    "each server reads the other's snapshots with %s compression",
    async (method) => {
      const config = { ...busyTreeConfig, snapCount: SNAPSHOT_EVERY };
      group = await layOutSteady(1, { ...config, "snapshot.compression.method": method });
      let expected: TreeFacts | undefined;
      for (const [turn, kind] of (["ensemble", "apache", "ensemble"] as const).entries()) {
        await group.start(kind);
        if (expected !== undefined)
          expect(await dump(1), `turn ${turn}, ${kind}`).toEqual(expected);
        ({ tree: expected } = await write(turn + 1));
        await group.stop();
        await removeUnfinishedSnapshot(group, 1);
        const snapshots = await filesOf(1, "snapshot.");
        const [newest] = snapshots.slice(-1);
        expect(newest).toMatch(new RegExp(`\\.${method}$`, "u"));
        expect(group.logText(1, kind)).not.toMatch(/Problem reading snap file|Snapshot skipped/u);
      }
      await group.start("apache");
      expect(await dump(1)).toEqual(expected);
      expect(complaintsOf(group)).toEqual([]);
    },
  );

  test.each(["stop", "kill"] as const)(
    "ZooKeeper restores the tree from Ensemble's log alone, after %s",
    async (end) => {
      group = await layOutSteady(1, busyTreeConfig);
      await group.start("ensemble");
      const { tree } = await write(1);
      await group[end]();
      expect(await filesOf(1, "snapshot.")).toEqual(["snapshot.0"]);
      await group.start("apache");
      expect(await dump(1)).toEqual(tree);
      expect(complaintsOf(group)).toEqual([]);
    },
  );

  test("Ensemble restores the tree from ZooKeeper's log alone, after kill -9", async () => {
    group = await layOutSteady(1, busyTreeConfig);
    await group.start("apache");
    const { tree } = await write(1);
    await group.kill();
    expect(await filesOf(1, "snapshot.")).toEqual(["snapshot.0"]);
    await group.start("ensemble");
    expect(await dump(1)).toEqual(tree);
    expect(complaintsOf(group)).toEqual([]);
  });

  test("three ZooKeeper servers become Ensemble servers and back, and keep their data", async () => {
    group = await layOutSteady(3, { ...busyTreeConfig, snapCount: SNAPSHOT_EVERY });
    await group.start("apache");
    await write(1);
    await group.kill();
    await group.start("apache");
    let { tree } = await write(2);
    await group.kill();
    // ZooKeeper sometimes complains about its own snapshots if it took them during writes.
    const before = complaintsOf(group);
    for (const [index, kind] of (["ensemble", "apache"] as const).entries()) {
      await group.start(kind);
      for (const id of group.ids) expect(await dump(id), `${kind} ${id}`).toEqual(tree);
      ({ tree } = await write(3 + index));
      await group[index === 0 ? "kill" : "stop"]();
    }
    expect(complaintsOf(group)).toEqual(before);
  });
});
