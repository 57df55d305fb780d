/**
 * The volumes of an ensemble. They must grow, first with a storage class that does not allow it,
 * then with one that does, under writes and without a restart. In the end two of three are lost
 * permanently, and the quorum with them. With the user's consent the third member continues alone.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { eventually } from "./support/eventually.ts";
import type { Writer } from "../integration/support/writer.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { connect } from "../support/strict-client.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { JOURNAL, startJournal } from "./support/journal.ts";
import { apply, kubectl, run } from "./support/kubectl.ts";
import { Resizer } from "./support/resizer.ts";
import { UnderLoad } from "./support/under-load.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const NAMESPACE = "volumes";
const CLASS = "volumes-test";
const ON_ONE_NODE = { "kubernetes.io/hostname": "node-1" };
/** Milliseconds for which the operator must do nothing without the user's consent. */
const RESTRAINT_MS = 3000;

const ensemble = new EnsembleOnCluster(NAMESPACE, "demo");

async function want(size: string, more: object = {}): Promise<void> {
  await ensemble.want({
    replicas: 3,
    storage: { size, storageClassName: CLASS },
    config: { tickTime: 500 },
    resources: { requests: { cpu: "10m", memory: "64Mi" } },
    // Kubernetes continues to delete a namespace only after half of its pods' grace period, so a
    // short period saves time.
    podTemplate: { terminationGracePeriodSeconds: 10, nodeSelector: ON_ONE_NODE },
    ...more,
  });
}

/** Applies the storage class, whose volumes may or may not grow. */
async function haveClass(allowVolumeExpansion: boolean): Promise<void> {
  await apply({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: CLASS },
    provisioner: "test-cluster/local",
    volumeBindingMode: "WaitForFirstConsumer",
    allowVolumeExpansion,
  });
}

async function podUids(): Promise<string[]> {
  return (await ensemble.pods()).map(({ metadata }) => metadata.uid);
}

async function volumeSizes(): Promise<(string | undefined)[]> {
  return (await ensemble.claims()).map(({ status }) => status.capacity?.storage);
}

/** Returns the StatefulSet's uid and volume size, both empty while the operator recreates it. */
async function statefulSet(): Promise<readonly [uid: string, size: string]> {
  const fields = "{.metadata.uid}/{..volumeClaimTemplates[0].spec.resources.requests.storage}";
  const flags = `-n ${NAMESPACE} --ignore-not-found -o jsonpath=${fields}`;
  const [uid = "", size = ""] = (await kubectl(`get statefulset demo ${flags}`)).split("/");
  return [uid, size];
}

describe.skipIf(!HAS_PODS)("The volumes of an ensemble", () => {
  beforeAll(async () => {
    await installOperator();
    await haveClass(false);
    await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
    await want("100Mi");
    await ensemble.whenReady();
  });

  afterAll(async () => {
    await kubectl(`delete namespace ${NAMESPACE} --wait=true --timeout=110s`);
    await kubectl(`delete storageclass ${CLASS}`);
    await removeOperator();
  });

  test("on one node are a risk that the doctor names", async () => {
    const { stdout } = await run(
      "kubectl",
      `ensemble doctor --only voters -n ${NAMESPACE}`.split(" "),
    );
    expect(stdout).toContain("The loss of node node-1 stops the service");
  });

  describe("that must grow", () => {
    let load: UnderLoad;

    beforeAll(async () => {
      load = await UnderLoad.start(ensemble.connectString);
    });

    test("keep their size if the storage class does not allow growth", async () => {
      const before = await podUids();
      await load.during("volumes may not grow", async () => {
        await want("200Mi");
        await ensemble.whenReason("Degraded", "VolumeGrowthRefused");
        await ensemble.whenReason("Ready", "VolumesDiffer");
      });
      expect(await ensemble.events("ActionFailed")).toContainEqual(
        expect.stringContaining("the storageclass that provisions the pvc must support resize"),
      );
      expect(await volumeSizes()).toEqual(["100Mi", "100Mi", "100Mi"]);
      const areNewOnesLarger = async (): Promise<boolean> => (await statefulSet())[1] === "200Mi";
      await eventually("new ones must be larger", areNewOnesLarger);
      expect(await podUids()).toEqual(before);
    });

    test("grow without a member's restart if the storage class allows it", async () => {
      const before = { pods: await podUids(), set: await statefulSet() };
      await haveClass(true);
      const resizer = new Resizer(ensemble);
      const { unanswered } = await load.during("volumes grow", async () => {
        // The operator repeats a refused request only after 10 minutes, but sends others at once.
        await want("300Mi");
        await ensemble.whenReady();
      });
      await resizer.stop();
      expect(await volumeSizes()).toEqual(["300Mi", "300Mi", "300Mi"]);
      expect(await ensemble.events("VolumeGrowing")).toHaveLength(3);
      const [owner, size] = await statefulSet();
      expect(owner).not.toBe(before.set[0]);
      expect(size).toBe("300Mi");
      const pods = (await ensemble.pods()).map(({ metadata }) => metadata);
      expect(pods.map(({ uid }) => uid)).toEqual(before.pods);
      expect(pods.map(({ ownerReferences }) => ownerReferences?.map(({ uid }) => uid))).toEqual(
        pods.map(() => [owner]),
      );
      expect(unanswered).toBe(0);
    });

    test("have lost no session and no acknowledged write", async () => {
      console.log(load.format());
      expect(await load.finish()).toEqual([]);
    });
  });

  describe("of which two are lost permanently", () => {
    let journal: Writer;
    /** The pod that has kept its volume, and the pods that have lost theirs. */
    let survivor: string;
    let others: string[];
    /** Nodes that the survivor had at some moment before the loss. */
    let had: readonly string[];
    let lostEnsembleUid: string | undefined;

    async function addressOf(name: string): Promise<string> {
      const pod = (await ensemble.pods()).find(({ metadata }) => metadata.name === name);
      return `${pod?.status.podIP ?? ""}:2181`;
    }

    async function consent(acceptDataLoss: boolean): Promise<void> {
      const { status } = await ensemble.observe();
      const id = idOf(survivor);
      const zxid = status?.members?.find((member) => member.id === id)?.zxid;
      const recovery = { survivor: id, ensembleUid: status?.ensembleUid, zxid, acceptDataLoss };
      await want("300Mi", { recovery });
    }

    test("leave the ensemble without a quorum", async () => {
      journal = await startJournal(ensemble.connectString);
      await eventually("there are writes", () => journal.acknowledged.length > 100);
      const leader = await ensemble.leader();
      const pods = (await ensemble.pods()).map(({ metadata }) => metadata.name);
      survivor = pods.find((name) => name !== leader) ?? "";
      others = pods.filter((name) => name !== survivor);
      had = await childrenOf(await addressOf(survivor), JOURNAL);
      const claims = others.map((name) => `data-${name}`);
      await kubectl(`delete pvc ${claims.join(" ")} -n ${NAMESPACE} --wait=false`);
      await ensemble.deletePods(others, " --force");
      await ensemble.whenReason("Degraded", "QuorumLost");
    });

    test("are not abandoned without the user's consent", async () => {
      const areEmpty = async (): Promise<boolean> => {
        const { status } = await ensemble.observe();
        const empty = status?.members?.filter(({ reason }) => reason === "VolumeIncomplete");
        return empty?.map(({ id }) => id).join() === others.map(idOf).join();
      };
      await eventually("the others say that they have nothing", areEmpty);
      const before = { pods: await podUids(), status: (await ensemble.observe()).status };
      lostEnsembleUid = before.status?.ensembleUid;
      await consent(false);
      const message = await ensemble.whenReason("Recovered", "NotAccepted");
      expect(message).toMatch(/^Recovery from member \d at 0x[0-9a-f]+\. .* may be lost .*accept/u);
      await sleep(RESTRAINT_MS);
      const { status } = await ensemble.observe();
      expect(status).toMatchObject({ phase: "Running", ensembleUid: lostEnsembleUid });
      expect(await podUids()).toEqual(before.pods);
    });

    test("are abandoned with the user's consent, and three members serve again", async () => {
      const startedMs = performance.now();
      await consent(true);
      await ensemble.whenReason("Recovered", "Recovered");
      const aloneMs = performance.now() - startedMs;
      const { status } = await ensemble.whenReady();
      const tookMs = performance.now() - startedMs;
      console.log(
        `Recovery: one served after ${Math.round(aloneMs)} ms, three after ${Math.round(tookMs)} ms`,
      );
      expect(status?.ensembleUid).not.toBe(lostEnsembleUid);
      const zxid = expect.stringMatching(/^0x[0-9a-f]+$/u) as string;
      expect(status?.recovery).toEqual({
        survivor: idOf(survivor),
        lostEnsembleUid,
        zxid,
        others: others.map((name) => ({ id: idOf(name), zxid })),
      });
      const said = `Recovery from member ${status?.recovery?.survivor ?? "none"} at ${status?.recovery?.zxid ?? "nothing"}. `;
      expect(await ensemble.events("Recovering")).toEqual([expect.stringContaining(said)]);
      expect(await ensemble.events("Recovered")).toHaveLength(1);
    });

    test("are replaced at the same size, with all data of the survivor", async () => {
      const size = journal.acknowledged.length;
      await eventually("writes go on", () => journal.acknowledged.length > size + 20);
      await journal.stop();
      expect(await volumeSizes()).toEqual(["300Mi", "300Mi", "300Mi"]);
      const addresses = await Promise.all([survivor, ...others].map(addressOf));
      const [tree, ...copies] = await Promise.all(addresses.map((address) => dumpTree(address)));
      if (tree === undefined) throw new Error("The survivor has no tree");
      for (const copy of copies) expect(formatDump(copy)).toEqual(formatDump(tree));
      expect(had.filter((name) => !tree.has(`${JOURNAL}/${name}`))).toEqual([]);
      // No writes may be missing except those that the operator reported as possibly lost.
      const { status } = await ensemble.observe();
      const lastZxid = BigInt(status?.recovery?.zxid ?? 0);
      const lost = journal.acknowledged.filter(({ path }) => !tree.has(path));
      expect(lost.filter(({ zxid }) => zxid <= lastZxid)).toEqual([]);
    });
  });
});

/** Returns the server id of the member in a pod. */
function idOf(pod: string): number {
  return Number(pod.slice(pod.lastIndexOf("-") + 1)) + 1;
}

/** Returns the children of a node as one server has them, without a sync. */
async function childrenOf(address: string, path: string): Promise<readonly string[]> {
  const client = await connect(address);
  const { children } = await client.getChildren(path);
  await client.close();
  return children;
}
