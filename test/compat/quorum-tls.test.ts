/**
 * A ZooKeeper server and an Ensemble server in the modes of TLS between servers. Two voters need
 * each other, so every write shows that their connections work. The other mixed tests cover two
 * plain servers.
 */
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { loadServerConfig } from "../../src/config/index.ts";
import { checkEnvironment } from "../../src/server/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { TestAuthority } from "../support/certificates.ts";
import { complaintsOf } from "../support/checks/complaints.ts";
import { connectTo } from "../support/checks/mixed-use.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { MountedSecret } from "../support/mounted-secret.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const MODES = {
  plain: "",
  "accepts TLS": "portUnification=true\n",
  "accepts plain": "portUnification=true\nsslQuorum=true\n",
  "TLS only": "sslQuorum=true\n",
  "TLS 1.2 only": "sslQuorum=true\nssl.quorum.protocol=TLSv1.2\nfips-mode=false\n",
};

await describeWithPeers(
  "TLS between servers",
  [installApacheZooKeeper, () => installApacheZooKeeper("3.8")],
  () => {
    const authority = new TestAuthority();
    const own = authority.issue({ subject: { CN: "member" }, addresses: ["127.0.0.1"] });

    // These are the pairs that meet during a change from plain to TLS.
    test.each([
      ["plain", "accepts TLS", "ensemble"],
      ["accepts TLS", "plain", "apache"],
      ["accepts TLS", "accepts plain", "apache"],
      ["accepts plain", "accepts TLS", "ensemble"],
      ["accepts plain", "TLS only", "ensemble"],
      ["TLS only", "accepts plain", "apache"],
      ["TLS 1.2 only", "TLS 1.2 only", "ensemble"],
    ] as const)("ZooKeeper: %s, Ensemble: %s, leader: %s", async (theirs, ours, leader) => {
      const stores = new MountedSecret({ own, trusted: [authority] }).lines();
      const group = await layOutSteady(2, { initLimit: 60, syncLimit: 60 });
      onTestFinished(() => group.dispose());
      for (const [kind, mode] of [
        ["apache", theirs],
        ["ensemble", ours],
      ] as const) {
        const id = kind === leader ? 2 : 1;
        appendFileSync(group.member(id).zooCfgPath, stores + MODES[mode]);
        await group.startServer(id, { program: kind });
      }
      await group.whenServing();
      expect(await group.whenLed()).toBe(2);
      const config = loadServerConfig(group.member(leader === "ensemble" ? 2 : 1).zooCfgPath);
      const warnings = theirs === "plain" ? [expect.stringContaining("not ready for TLS")] : [];
      await expect.poll(() => checkEnvironment(config, systemTimers)).toEqual(warnings);
      const writer = await connectTo(group, 1);
      await writer.create("/large", Buffer.alloc(300_000, 1));
      // A new session follows the write, which a sync at a ZooKeeper leader may miss.
      const reader = await connectTo(group, 2);
      expect((await reader.exists("/large"))?.dataLength).toBe(300_000);
      await Promise.all([writer.close(), reader.close()]);
      expect(complaintsOf(group, ["ensemble"])).toEqual([]);
    });

    test("ZooKeeper 3.8 forms a quorum with a server that has a key for each usage", async () => {
      const keys = (["serverAuth", "clientAuth"] as const).map((usage) =>
        authority.issue({ subject: { CN: usage }, addresses: ["127.0.0.1"], usage }),
      );
      const both = {
        key: keys.map(({ key }) => key).join(""),
        cert: keys[0]!.cert + keys[1]!.cert,
      };
      const group = await layOutSteady(2, { initLimit: 60, syncLimit: 60, sslQuorum: true });
      onTestFinished(() => group.dispose());
      // The greater id dials for votes, and the follower for data. So both keys are needed.
      for (const [id, program, shown] of [
        [1, "ensemble", both],
        [2, "apache-3.8", own],
      ] as const) {
        const stores = new MountedSecret({ own: shown, trusted: [authority] }).lines();
        appendFileSync(group.member(id).zooCfgPath, stores);
        await group.startServer(id, { program });
      }
      await group.whenServing();
      const writer = await connectTo(group, 1);
      expect(await writer.create("/a")).toBe("/a");
      await writer.close();
      expect(complaintsOf(group, ["ensemble"])).toEqual([]);
    });
  },
);
