/**
 * Tests the operator's checks of ZooKeeper servers before an import. They must not change anything.
 */
import { describe, expect, onTestFinished, test } from "vitest";
import { NetworkMemberAccess } from "../../src/operator/index.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { runAdopt } from "./support/run-adopt.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { superUser } from "../support/checks/tree-dump.ts";
import type { ZooCfg } from "../support/ensemble/member-layout.ts";

const never = new AbortController().signal;

async function startGroup(count: number, config: ZooCfg = {}): Promise<TestEnsemble> {
  const group = await layOutSteady(count, { ...superUser.config, ...config });
  onTestFinished(() => group.dispose());
  await group.start("apache");
  return group;
}

function read(group: TestEnsemble, ids = group.ids, credentials: string | null = superUser.auth) {
  const servers = ids.map((id) => group.connectString(id));
  return new NetworkMemberAccess().readImport({ servers, credentials }, never);
}

async function configOf(group: TestEnsemble): Promise<string> {
  const client = await connect(group.connectString(1));
  const { text } = await client.getConfig();
  await client.close();
  return text;
}

await describeWithPeers("Apache servers that are to be imported", [installApacheZooKeeper], () => {
  describe("an ensemble that allows reconfiguration", () => {
    test("can be imported only with valid credentials and with all of its servers", async () => {
      const group = await startGroup(3, { reconfigEnabled: true });
      const before = await configOf(group);
      expect(await read(group)).toEqual({
        kind: "servers",
        servers: group.members.map(({ id, ports: { quorum, election } }) => ({
          sid: id,
          address: group.connectString(id),
          line: expect.stringContaining(
            `server.${id}=127.0.0.1:${quorum}:${election}:participant`,
          ) as string,
        })),
      });
      for (const credentials of [null, "super:guessed"]) {
        expect(await read(group, [1, 2, 3], credentials)).toMatchObject({ reason: "NotAllowed" });
      }
      expect(await read(group, [1, 2])).toMatchObject({ reason: "ServersUnlisted" });
      // The lines of these servers have no client ports, so the others cannot be found.
      const { blockers, stdout, stderr } = await runAdopt(group.connectString(1));
      expect(blockers).toEqual(["ServersUnlisted", "ServersUnlisted", "Loopback"]);
      expect(stdout).toContain("tickTime: '500'");
      expect(stdout).not.toContain("extendedTypesEnabled");
      expect(stderr).toContain("kubectl create secret generic zookeeper-import");
      expect(stderr).toContain("Settings may be missing");
      expect(await configOf(group)).toBe(before);
      await group.kill([3]);
      // If it has led, the others are not sure to serve before one of them leads.
      await group.whenLed([1, 2]);
      await group.whenServing([1, 2]);
      expect(await read(group)).toMatchObject({ reason: "ServersUnreachable" });
      expect((await runAdopt(group.connectString())).blockers).toEqual([
        "ServersUnreachable",
        "Loopback",
      ]);
    });
  });

  test("an ensemble that does not allow reconfiguration is refused as ReconfigDisabled", async () => {
    const group = await startGroup(2, { extendedTypesEnabled: true });
    expect(await read(group)).toMatchObject({ reason: "ReconfigDisabled" });
    const { blockers, stdout, stderr } = await runAdopt(group.connectString());
    expect(blockers).toEqual(["ReconfigDisabled", "Loopback"]);
    expect(stderr).toContain("reconfigEnabled=true: set it and restart them");
    expect(stdout).toContain("replicas: 3");
    expect(stdout).toContain("extendedTypesEnabled: 'true'");
  });

  test("a standalone server is refused as NotAnEnsemble", async () => {
    const group = await startGroup(1, { reconfigEnabled: true });
    expect(await read(group)).toMatchObject({ reason: "NotAnEnsemble" });
    expect(await runAdopt(group.connectString())).toMatchObject({
      status: 1,
      blockers: ["NotAnEnsemble"],
    });
  });
});
