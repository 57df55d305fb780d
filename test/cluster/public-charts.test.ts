/** New ensembles in the layouts of public charts, with Ensemble's image and no further setting. */
import { describe, expect, test } from "vitest";
import { kubectl } from "./support/kubectl.ts";
import { OldRelease } from "./support/old-release.ts";
import { OLD_IMAGE, bitnamiShape, plainShape } from "./support/old-shapes.ts";
import { IMAGE } from "./support/versions.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

describe.skipIf(!HAS_PODS)("A new StatefulSet begins by itself, and refills a new disk", () => {
  test.each([
    { name: "plain", shape: plainShape, policy: "OrderedReady" },
    { name: "bitnami", shape: bitnamiShape, policy: "Parallel" },
  ])("in the shape $name, with $policy", async ({ name, shape, policy }) => {
    const release = new OldRelease(`new-${name}`, 3);
    const { namespace } = release;
    const objects = JSON.stringify(shape(namespace, 3))
      .replace(OLD_IMAGE, IMAGE)
      .replace("Parallel", policy);
    await release.install(JSON.parse(objects) as object[]);

    await release.during("a new disk", async () => {
      const claims = (await kubectl(`get pvc -n ${namespace} -o name`)).split("\n");
      const lost = claims.filter((claim) => claim.endsWith("zk-2")).join(" ");
      await kubectl(`scale statefulset/zk -n ${namespace} --replicas=2`);
      await kubectl(`delete ${lost} -n ${namespace} --timeout=100s`);
      await kubectl(`scale statefulset/zk -n ${namespace} --replicas=3`);
      await release.whenServing();
    });
    expect(await kubectl(`logs zk-2 -n ${namespace}`)).toContain("Resynchronisation complete");
    expect(await release.finish()).toEqual([]);
  });
});
