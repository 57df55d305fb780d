/** Takes over ZooKeeper servers of several set-ups while clients write, and cancels such a move. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { DEADLINE_MS } from "../support/deadline.ts";
import { installOperator, removeOperator } from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { OldRelease } from "./support/old-release.ts";
import {
  OLD_IMAGE,
  bitnamiShape,
  buildOldImage,
  plainShape,
  pravegaShape,
} from "./support/old-shapes.ts";
import { eventually } from "./support/eventually.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const GROUP = "zookeeper.pravega.io";

/** Makes a `ZookeeperCluster` the owner of the release's objects, and starts its idle operator. */
async function addPravega(namespace: string): Promise<void> {
  const name = `zookeeperclusters.${GROUP}`;
  const schema = { openAPIV3Schema: { type: "object" } };
  await apply({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name },
    spec: {
      group: GROUP,
      scope: "Namespaced",
      names: { kind: "ZookeeperCluster", plural: "zookeeperclusters" },
      versions: [{ name: "v1beta1", served: true, storage: true, schema }],
    },
  });
  onTestFinished(async () => {
    await kubectl(`delete crd ${name}`);
  });
  const kind = { apiVersion: `${GROUP}/v1beta1`, kind: "ZookeeperCluster" };
  const create = () => apply({ ...kind, metadata: { name: "zk", namespace } });
  await eventually("the kind is known", () => create().then(Boolean, () => false));
  const { metadata } = await get<{ metadata: { uid: string } }>(`${name} zk -n ${namespace}`);
  const ownerReferences = [{ ...kind, name: "zk", uid: metadata.uid, controller: true }];
  const patch = JSON.stringify({ metadata: { ownerReferences } });
  await kubectl(
    `patch sts/zk svc/zk-client svc/zk-headless -n ${namespace} --type merge -p ${patch}`,
  );
  const containers = [{ name: "operator", image: OLD_IMAGE, command: ["zookeeper-operator"] }];
  const spec = { containers, schedulerName: "none" };
  await apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "pravega", namespace }, spec });
}

describe.skipIf(!HAS_PODS)("kubectl ensemble adopt", () => {
  beforeAll(() => Promise.all([buildOldImage(), installOperator()]));
  afterAll(removeOperator);

  test("takes over Bitnami's chart with its data, its sessions and its names", async () => {
    const old = new OldRelease("adopt", 3);
    await old.install(bitnamiShape(old.namespace, 3));
    const before = await old.describe("sts,svc,pods,ensembles");
    const { code, stdout, stderr } = await old.adopt();
    expect(code).toBe(0);
    expect(stdout).toContain("name: zk-ensemble");
    expect(stderr).toContain("The plan for Bitnami's chart");
    expect((await old.adopt("--apply")).stderr).toContain("add --yes");
    expect(await old.describe("sts,svc,pods,ensembles")).toEqual(before);
    await old.takeOver();
    expect(await old.finish()).toEqual([]);
  });

  test("takes over a standalone server of Bitnami's chart", async () => {
    const old = new OldRelease("adopt-single", 1);
    await old.install(bitnamiShape(old.namespace, 1));
    await old.takeOver();
    expect(await old.finish()).toEqual([]);
  });

  test("takes over from the pravega operator, once that has stopped", async () => {
    const old = new OldRelease("adopt-pravega", 3, "zk-client");
    await old.install(pravegaShape(old.namespace, 3));
    await addPravega(old.namespace);
    const before = await old.describe("sts,svc,pods,ensembles");
    const { code, stderr } = await old.adopt("--apply --yes");
    expect(stderr).toContain("The pravega operator runs as adopt-pravega/pravega");
    expect(code).toBe(1);
    expect(await old.describe("sts,svc,pods,ensembles")).toEqual(before);
    await kubectl(`delete pod pravega -n ${old.namespace}`);
    await old.takeOver();
    // Its deletion would take along all that it still owns.
    expect(await kubectl(`get svc -n ${old.namespace} -o json`)).not.toContain(GROUP);
    expect(await old.finish()).toEqual([]);
  });

  test(
    "cancels half-way, and then takes over a plain StatefulSet with two commands at once",
    async () => {
      const old = new OldRelease("adopt-plain", 3);
      await old.install(plainShape(old.namespace, 3));
      const all = "sts,svc,pvc,networkpolicies,ensembles";
      const before = await old.describe(all);
      await old.during("stop waiting", async () => {
        expect((await old.adopt("--apply --yes --timeout 2s")).code).toBe(7);
      });
      await old.during("continue", async () => {
        expect((await old.adopt("--apply --yes --join-only")).code).toBe(0);
      });
      await old.during("cancel", async () => {
        expect((await old.adopt("--cancel --yes")).code).toBe(0);
      });
      expect(await old.describe(all)).toEqual(before);
      await old.takeOver(2);
      expect(await old.finish()).toEqual([]);
    },
    4 * DEADLINE_MS,
  );
});
