/** An ensemble of the oldest release meets today's operator, and is upgraded by hibernation. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { FIRST } from "../promises/support/recordings.ts";
import { connect } from "../support/strict-client.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { helmUpgrade, prepareRelease } from "./support/helm.ts";
import { apply, kubectl, must, run } from "./support/kubectl.ts";
import { IMAGE } from "./support/versions.ts";

const NAMESPACE = "stopped";
const NAMES = Array.from({ length: 20 }, (_, index) => `n${index}`);

const zk = new EnsembleOnCluster(NAMESPACE, "zk");
const open = () => connect(zk.connectString, { transport: clusterTransport });
const inNamespace = (line: string) => kubectl(`${line} -n ${NAMESPACE}`);
const patch = (spec: object) =>
  inNamespace(`patch ensemble zk --type=merge -p ${JSON.stringify({ spec })}`);

/** Returns what members depend on. It changes if one restarts, or gets other settings. */
const describeMembers = () =>
  inNamespace(
    "get pods,statefulsets,configmaps,pvc -l app.kubernetes.io/instance=zk -o " +
      "jsonpath={..metadata.uid}{..metadata.generation}{..restartCount}{..data}",
  );

beforeAll(async () => {
  const old = await prepareRelease("0.1.0", FIRST);
  await removeDefinitions();
  await helmUpgrade(old);
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  await zk.want({
    storage: { size: "100Mi" },
    resources: { requests: { cpu: "10m", memory: "64Mi" } },
  });
  await zk.whenReady();
  const client = await open();
  for (const name of NAMES) await client.create(`/${name}`, Buffer.from(name));
  await client.close();
}, 20 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
  await must("helm", ["uninstall", "ensemble-operator", "-n", OPERATOR_NAMESPACE]);
  await removeOperator();
});

test("the operator names the old members, and leaves them alone", async () => {
  const before = await describeMembers();
  await helmUpgrade(".");
  const message = await zk.whenReason("Stalled", "ReleaseUnsupported");
  expect(message).toContain("Members zk-0, zk-1 and zk-2 run 0.2.0 or earlier");
  const { stdout } = await run("kubectl", ["ensemble", "status", "zk", "-n", NAMESPACE]);
  expect(stdout).toContain("spec.hibernated");
  const client = await open();
  await client.create("/held", Buffer.from("held")).finally(() => client.close());
  expect(await describeMembers()).toBe(before);
});

test("after a hibernation, today's members serve all data from the same claims", async () => {
  const claims = () => inNamespace("get pvc -o jsonpath={..metadata.uid}");
  const identity = async () => (await zk.observe()).status?.ensembleUid;
  const before = [await claims(), await identity()];
  await patch({ hibernated: true, version: null });
  await zk.whenReason("Progressing", "Hibernated");
  await patch({ hibernated: false });
  await zk.whenReady();
  const images = (await zk.pods()).map(({ spec }) => spec.containers[0]?.image);
  expect(images).toEqual([IMAGE, IMAGE, IMAGE]);
  expect([await claims(), await identity()]).toEqual(before);
  const client = await open();
  for (const name of [...NAMES, "held"])
    expect(String((await client.getData(`/${name}`)).data)).toBe(name);
  await client.create("/upgraded").finally(() => client.close());
});
