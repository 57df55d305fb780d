/** Changes running ZooKeeper servers to Ensemble by their image alone, and back. */
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import { kubectl } from "./support/kubectl.ts";
import { OldRelease } from "./support/old-release.ts";
import { OLD_IMAGE, bitnamiShape, buildOldImage, plainShape } from "./support/old-shapes.ts";
import { HAS_PODS } from "./support/which-cluster.ts";
import { IMAGE } from "./support/versions.ts";

/** How long Java remembers an address. Until then ZooKeeper dials a replaced pod in vain. */
const JAVA_ADDRESS_CACHE_MS = 30_000;

describe.skipIf(!HAS_PODS)("The image line", () => {
  beforeAll(buildOldImage);

  test.each([
    { name: "plain", shape: plainShape },
    { name: "bitnami", shape: bitnamiShape },
  ])("changes a StatefulSet of the shape $name, forth and back", async ({ name, shape }) => {
    const old = new OldRelease(`image-${name}`, 3);
    await old.install(shape(old.namespace, 3));
    const set = `statefulset/zk -n ${old.namespace}`;
    // The probe passes before a server has joined the others, so the pods are released by hand.
    const release = (partition: number) =>
      kubectl(
        `patch ${set} -p ${JSON.stringify({ spec: { updateStrategy: { rollingUpdate: { partition } } } })}`,
      );
    for (const image of [IMAGE, OLD_IMAGE]) {
      await old.during(image, async () => {
        await release(3);
        await kubectl(`set image ${set} zookeeper=${image}`);
        for (const partition of [2, 1, 0]) {
          await release(partition);
          await kubectl(`rollout status ${set} --timeout=200s`);
          await old.whenServing();
          if (image === OLD_IMAGE && partition > 0) await sleep(JAVA_ADDRESS_CACHE_MS);
        }
      });
      const images = await kubectl(`get pods -n ${old.namespace} -o jsonpath={..spec..image}`);
      expect(images.split(" ")).toEqual([image, image, image]);
    }
    expect(await old.finish()).toEqual([]);
  });
});
