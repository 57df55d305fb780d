/**
 * The operator imports a live ZooKeeper ensemble under load. Its own reconcile logic runs on a fake
 * API server, with real `ensemble member` processes as pods. Members and old servers form one
 * ensemble for a while. Then the old servers leave, and stop. No acknowledged write is lost, and no
 * session ends. The Ensemble is the one that `ensemble adopt` prints.
 */
import { appendFile, writeFile } from "node:fs/promises";
import path from "node:path";
import { load as loadYaml } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseEnsemble } from "../../src/operator/index.ts";
import { dumpTree, superUser } from "../support/checks/tree-dump.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { Workload } from "../integration/support/workload.ts";
import { findViolations } from "../integration/support/write-history.ts";
import { findSecrets } from "../support/secrets/find-secrets.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installKazoo } from "./support/kazoo.ts";
import { LoopbackOperator } from "../support/operator/loopback-operator.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { Resident, untouched } from "./support/resident.ts";
import { runAdopt } from "./support/run-adopt.ts";

const OLD = [1, 2, 3];
const NEW = [4, 5, 6];

await describeWithPeers("An import by the operator", [installApacheZooKeeper, installKazoo], () => {
  let group: TestEnsemble;
  let operator: LoopbackOperator;
  let load: Workload;
  let resident: Resident;
  let adminPorts: number[];
  let adopted: { readonly bootstrap: { readonly import: object } };

  beforeAll(async () => {
    const config = { reconfigEnabled: true, snapCount: 77_000, ...superUser.config };
    const jvmFlags = ["-Djute.maxbuffer=2000000", "-Dzookeeper.extendedTypesEnabled=true"];
    group = await layOutSteady(3, config, { jvmFlags });
    adminPorts = await findFreePorts(3);
    for (const [index, { zooCfgPath }] of group.members.entries()) {
      const place = `admin.serverAddress=127.0.0.1\nadmin.serverPort=${adminPorts[index]!}\n`;
      await appendFile(zooCfgPath, `admin.enableServer=true\n${place}`);
    }
    await group.start("apache");
    operator = await LoopbackOperator.start();
    const all = [group.connectString(), ...NEW.map((sid) => operator.pods.addressOf(sid))].join(
      ",",
    );
    load = await Workload.start(all, "/load");
    resident = await Resident.start(all);
  });

  afterAll(async () => {
    resident.kill();
    await operator.close();
    await group.dispose();
  });

  const want = (takeOver: boolean): void => {
    const [user = "", password = ""] = superUser.auth.split(":");
    const encode = (text: string): string => Buffer.from(text).toString("base64");
    const data = { username: encode(user), password: encode(password) };
    operator.server.put("secrets", "zk-import", { data });
    operator.want({ ...adopted, bootstrap: { import: { ...adopted.bootstrap.import, takeOver } } });
  };

  test("adopt prints a valid Ensemble with the settings of the old servers", async () => {
    const authFile = path.join(group.member(1).folder, "login");
    await writeFile(authFile, `digest:${superUser.auth}\n`);
    const flags = ["--name", "zk", "--auth-file", authFile, "--admin-port", adminPorts.join(",")];
    const { status, stdout, stderr, blockers } = await runAdopt(group.connectString(), ...flags);
    // Real pods could not reach these servers. The processes of this test can.
    expect({ status, blockers }).toEqual({ status: 1, blockers: ["Loopback"] });
    const { spec } = parseEnsemble(stdout, "the output");
    expect(spec.replicas).toBe(3);
    expect(spec.bootstrap.import).toEqual({
      servers: OLD.map((id) => group.connectString(id)),
      authSecretName: "zk-import",
      takeOver: false,
    });
    expect(spec.config).toMatchObject({
      tickTime: "500",
      snapCount: "77000",
      extendedTypesEnabled: "true",
      "jute.maxbuffer": "2000000",
    });
    expect(stderr).toContain("superDigest: Omitted because it is a secret");
    expect(findSecrets(stdout + stderr)).toEqual([]);
    adopted = (loadYaml(stdout) as { spec: typeof adopted }).spec;
  });

  test("new members join the old ensemble without a vote", async () => {
    want(false);
    await operator.until("Imported", "False/Joined");
    expect(await votersOf(group.connectString(1))).toEqual(OLD);
    for (const sid of NEW) expect(await votersOf(operator.pods.addressOf(sid))).toEqual(OLD);
    await load.progress(50);
    expect(operator.status).toMatchObject({
      phase: "Importing",
      founders: [],
      firstId: 4,
      readyReplicas: 3,
      members: NEW.map((id) => ({ id, name: `zk-${id - 1}`, role: "follower", ready: true })),
    });
  });

  test("new members replace the old voters, and the old servers can stop", async () => {
    want(true);
    await operator.until("Imported", "True/OldServersMayGo");
    await operator.until("Ready", "True/AsWanted");
    expect(await votersOf(operator.pods.addressOf(4))).toEqual(NEW);
    await group.stop();
    await load.progress(50);
    const reasons = operator.server.all("events").map((event) => event["reason"]);
    expect(reasons).toEqual(expect.arrayContaining(["Importing", "OldServersMayGo", "Ready"]));
  });

  test("no client has lost a write, its session, a lock or a watch", async () => {
    expect(await resident.finish()).toMatchObject(untouched);
    const history = await load.finish();
    const trees = await Promise.all(NEW.map((sid) => dumpTree(operator.pods.addressOf(sid))));
    expect(findViolations(history, trees[0]!)).toEqual([]);
    for (const tree of trees) expect(tree).toEqual(trees[0]);
    for (const pod of NEW.map((sid) => `zk-${sid - 1}`)) {
      expect(await operator.pods.log(pod)).not.toContain('"level":"error"');
    }
  });
});

/** Returns the ids of the voters, from the configuration that a client reads. */
async function votersOf(address: string): Promise<number[]> {
  const client = await connect(address, { sessionTimeoutMs: 10_000 });
  try {
    await client.sync("/");
    const { text } = await client.getConfig();
    const lines = text.matchAll(/^server\.(\d+)=[^;\n]*:participant/gmu);
    return [...lines].map(([, sid]) => Number(sid)).sort((left, right) => left - right);
  } finally {
    await client.close();
  }
}
