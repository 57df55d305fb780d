/** Members find their container's limit by themselves, and too much data kills none of them. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { fillMemory } from "../integration/support/fill-memory.ts";
import { connect } from "../support/strict-client.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
  type PodSeen,
} from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const NAMESPACE = "memory";
const SPEC = {
  replicas: 3,
  storage: { size: "1Gi" },
  resources: { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  podTemplate: { terminationGracePeriodSeconds: 5 },
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "three");

describe.skipIf(!HAS_PODS)("Members with 256Mi", () => {
  beforeAll(async () => {
    await installOperator();
    await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
    await ensemble.want(SPEC);
    await ensemble.whenReady();
  });

  afterAll(async () => {
    await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
    await removeOperator();
  });

  test("refuse too much data, name it, and take more once it is deleted", async () => {
    const client = await connect(ensemble.connectString, { transport: clusterTransport });
    const data = Buffer.alloc(1_000_000);
    await client.create("/uploads");
    const paths = await fillMemory([client], "/uploads", { data, window: 4 });
    expect(paths).toHaveLength(99);
    await expect
      .poll(() => ensemble.whenReason("MemorySufficient", "WritesRefused"))
      .toMatch(/has 256Mi.*subtrees: \/uploads/u);
    for (const path of paths.slice(50)) await client.delete(path);
    await client.create("/more", data);
    await client.close();
    const { items } = await get<{ items: PodSeen[] }>(`pods -n ${NAMESPACE}`);
    const restarts = items.map(({ status }) => status.containerStatuses?.[0]?.restartCount);
    expect(restarts).toEqual([0, 0, 0]);
  });
});
