/**
 * Tests a server's disk with more than 10,000 power cuts of busy servers, and with
 * defects that must be caught. For more cuts: `npm run power-cuts -- --cuts 100000`.
 */
import { describe, expect, test } from "vitest";
import { defects } from "./defects.ts";
import { PowerCutFailure, cutPower } from "./power-cuts.ts";
import type { Defect } from "./server-life.ts";
import { workloads } from "./workloads.ts";

const cutsPerWorkload = 1700;

/** A start with keys takes longer. */
const cutsWithKeys = 400;

describe("A server whose power is cut", () => {
  test.each(workloads)("keeps its promises: $name (etcd#13766)", async (workload) => {
    const cuts = workload.shape.keys === undefined ? cutsPerWorkload : cutsWithKeys;
    const result = await cutPower({ workload, seed: 1, cuts });
    expect(result.cuts).toBeGreaterThanOrEqual(cuts);
    // A server whose disk never has pending writes would also keep its promises.
    expect(result.starts).toBeGreaterThan(3 * result.cuts);
  });
});

async function findDefect(defect: Defect): Promise<unknown> {
  for (const workload of workloads) {
    try {
      await cutPower({ workload, seed: 2, cuts: 1500, defect });
    } catch (error) {
      return error;
    }
  }
  return null;
}

describe("A defect is caught", () => {
  test.each(Object.entries(defects))("%s", async (_name, defect) => {
    expect(await findDefect(defect)).toBeInstanceOf(PowerCutFailure);
  });
});
