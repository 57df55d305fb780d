/**
 * Folders of ZooKeeper releases that are no longer maintained. Ensemble serves every path's data,
 * Stat and ACL unchanged, and the old release continues with the files that Ensemble wrote. The
 * releases in between write the same files.
 */
import { afterEach, expect, test } from "vitest";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { leaveSession } from "./support/busy-tree.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { dumpFacts, superUser } from "../support/checks/tree-dump.ts";

const lines = ["3.4", "3.5"] as const;
const peers = lines.map((line) => () => installApacheZooKeeper(line));

/** Writes changes of the kinds that ZooKeeper 3.4 knows, enough for several snapshots. */
async function write(address: string, root: string): Promise<void> {
  const client = await connect(address, {
    auth: [{ scheme: "digest", auth: "me:secret" }],
  });
  await client.create(root, "root");
  await client.create(`${root}/null`, null);
  await client.create(`${root}/big`, Buffer.alloc(300_000, "big "));
  await client.create(`${root}/s-`, "", { mode: "persistentSequential" });
  await client.create(`${root}/gone`, "", { mode: "ephemeral" });
  const acl = [{ perms: 31, id: { scheme: "auth", id: "" } }];
  await client.create(`${root}/mine`, "été", { acl });
  await client.setAcl(`${root}/null`, [{ perms: 1, id: { scheme: "ip", id: "127.0.0.1" } }]);
  await expect(client.create(root)).rejects.toThrow("already exists");
  const many = Array.from({ length: 60 }, (_, index) => `${root}/many-${index}`);
  await Promise.all(many.map((path) => client.create(path, "once")));
  await Promise.all(many.map((path) => client.setData(path, "again")));
  await Promise.all(many.slice(20).map((path) => client.delete(path)));
  await client.close();
}

await describeWithPeers("Folders of old releases", peers, () => {
  let group: TestEnsemble;

  afterEach(async () => {
    await group.dispose();
  });

  test.each(lines)(
    "of ZooKeeper %s work with Ensemble, and then with the old release again",
    async (line) => {
      const config = { ...superUser.config, snapCount: 60, maxSessionTimeout: 60_000 };
      group = await layOutSteady(1, config);
      const address = group.connectString(1);
      const old = `apache-${line}` as const;
      await group.start(old);
      await write(address, "/old");
      await leaveSession(group.member(1).ports.client, "/old/ephemeral");
      let expected = await dumpFacts(address);
      for (const next of ["ensemble", old] as const) {
        await group.kill();
        await group.start(next);
        expect(await dumpFacts(address), next).toEqual(expected);
        await write(address, `/${next}`);
        expected = await dumpFacts(address);
      }
      expect(complaintsOf(group, ["ensemble"])).toEqual([]);
    },
  );
});
