/** How the restore pod and the members are told to transfer the data, on the fake API server. */
import { expect, test } from "vitest";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { SLOW } from "../../support/scale.ts";
import { BOOTSTRAP, openBackupWorld, type BackupWorld } from "./support/backup-world.ts";

const DOMAIN = "zk-members.default.svc.cluster.local";

function ordersOf({ server }: BackupWorld): Json {
  return server.get("configmaps", "zk-config")?.["data"] ?? {};
}

function transferOf(rig: BackupWorld, restore: string) {
  const pod = rig.backups.podOf(`${restore}-restored`)?.["spec"] as {
    containers: [{ args: string[] }];
    volumes: { name: string }[];
  };
  const [{ args }] = pod.containers;
  return {
    members: args[args.indexOf("--members") + 1],
    options: args.filter((arg) => arg.startsWith("--tls")),
    hasSecret: pod.volumes.some(({ name }) => name === "member-tls"),
    mutual: ordersOf(rig)["mutual"],
  };
}

const PLAIN = { members: DOMAIN, options: [], hasSecret: false, mutual: undefined };
const BOTH = { ...PLAIN, options: ["--tls-cert", "--tls-ca"], hasSecret: true, mutual: DOMAIN };
const ONLY = { ...BOTH, options: [...BOTH.options, "--tls-only"] };

test("a bootstrap gets its data with mutual TLS", async () => {
  const rig = await openBackupWorld();
  rig.backups.isCutOff = true;
  rig.want({ ...BOOTSTRAP, replicas: 1, tls: {} });
  rig.world.startOperator();
  await rig.world.until(() => "recovery" in ordersOf(rig));
  await rig.pass(2);
  expect(transferOf(rig, "zk-bootstrap")).toEqual(ONLY);
  rig.backups.isCutOff = false;
  await rig.whenReady();
  expect(ordersOf(rig)).not.toHaveProperty("mutual");
});

test.for<[string, Json, object]>([
  ["with TLS", { tls: {} }, ONLY],
  ["without TLS", {}, PLAIN],
  ["of the previous release", { tls: {}, version: "0.6.0" }, BOTH],
])("members %s stage a restore as they can", SLOW, async ([, spec, transfer]) => {
  const rig = await openBackupWorld();
  rig.want(spec);
  rig.world.startOperator();
  await rig.whenReady();
  rig.backups.isCutOff = true;
  rig.create("EnsembleRestore", "undo", { ensembleUid: rig.statusOf("").ensembleUid });
  await rig.world.until(() => "staging" in ordersOf(rig));
  expect(transferOf(rig, "undo")).toEqual(transfer);
  rig.backups.isCutOff = false;
  await rig.whenPhase("restore", "undo", "Complete");
});
