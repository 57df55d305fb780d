/** The record on a kept volume, on a real API server. */
import { expect, onTestFinished, test } from "vitest";
import { VOLUME, type KubeObject } from "../../src/kube/index.ts";
import type { Ensemble } from "../../src/operator/api/index.ts";
import {
  KeptVolumes,
  outdateVolume,
  recallVolume,
  releaseVolume,
} from "../../src/operator/reconcile/children/kept-volumes.ts";
import { openKubeClient } from "./support/kube-client.ts";
import { apply, kubectl } from "./support/kubectl.ts";

const name = "kept-test";
const ensemble = { metadata: { namespace: name, name: "three" } } as Ensemble;
const claimRef = { namespace: name, name: "data-three-0", uid: "gone" };
const claim = { metadata: claimRef, spec: { volumeName: name } } as unknown as KubeObject;

test("an outdated volume stays kept until its release, and no claim gets it", async () => {
  const client = openKubeClient();
  const read = async () => (await new KeptVolumes().read(client, ensemble, true))!;
  /** The controller of volumes writes the phase, which would conflict with the next change. */
  const settle = (phase: string) =>
    kubectl(`wait pv/${name} --for=jsonpath={.status.phase}=${phase}`);
  const spec = {
    capacity: { storage: "1Mi" },
    accessModes: ["ReadWriteOnce"],
    csi: { driver: "absent.ensemble.dev", volumeHandle: name },
    persistentVolumeReclaimPolicy: "Delete",
    claimRef,
  };
  await apply({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec });
  onTestFinished(async () => {
    await kubectl(`delete pv ${name} --wait=false`);
  });
  await settle("Released");
  await new KeptVolumes().keep(client, ensemble, claim, { sid: 1, node: "a" });
  await recallVolume(client, (await read())[0]!);
  await settle("Available");

  await outdateVolume(client, (await read())[0]!);
  await settle("Released");
  const [outdated] = await read();
  expect(outdated).toMatchObject({ sid: 1, node: "a", isOutdated: true, isRecalled: false });
  expect(outdated!.object["spec"]).toMatchObject({ persistentVolumeReclaimPolicy: "Retain" });

  await releaseVolume(client, outdated!);
  expect(await read()).toEqual([]);
  expect((await client.get(VOLUME, { name }))["spec"]).toMatchObject(spec);
});
