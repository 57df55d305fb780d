/** Rolls three members to another image under load, and checks that the leader goes last. */
import { expect } from "vitest";
import type { EnsembleOnCluster } from "./ensemble-on-cluster.ts";
import { eventually } from "./eventually.ts";
import type { UnderLoad } from "./under-load.ts";

/** The event's name in the table of pauses. */
export const ROLL = "roll to another image";

export async function rollImage(
  ensemble: EnsembleOnCluster,
  load: UnderLoad,
  wanted: { readonly version: string; readonly replicas: 3 },
): Promise<void> {
  const podNamed = async (name: string) =>
    (await ensemble.pods()).find(({ metadata }) => metadata.name === name)!;
  const leader = await ensemble.leader();
  const before = await podNamed(leader);
  const order: string[] = [];
  await load.during(ROLL, async () => {
    await ensemble.want(wanted);
    await eventually("all pods are replaced", async () => {
      for (const { metadata, spec } of await ensemble.pods()) {
        const isNew = spec.containers[0]?.image.endsWith(`:${wanted.version}`) === true;
        if (isNew && !order.includes(metadata.name)) order.push(metadata.name);
      }
      return order.length === 3;
    });
    await ensemble.whenReady();
  });
  expect(order.at(-1)).toBe(leader);
  expect((await podNamed(leader)).metadata.uid).not.toBe(before.metadata.uid);
}
