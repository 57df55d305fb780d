/** How long an ensemble takes to form, to grow and to roll. This needs an idle machine. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import { ROLL, rollImage } from "./support/roll-image.ts";
import { UnderLoad } from "./support/under-load.ts";
import { NEXT_VERSION, VERSION } from "./support/versions.ts";

const NAMESPACE = "pauses";
const ROLLS = [NEXT_VERSION, VERSION, NEXT_VERSION, VERSION, NEXT_VERSION];
const FORMING_MS_MAX = 30_000;
const STEP_MS_MAX = 40_000;
const ROLL_GAP_MS_MAX = 1000;
/** Milliseconds without any event, to measure the write gaps that the machine itself causes. */
const REST_MS = 15_000;

const BASE = {
  version: VERSION,
  storage: { size: "100Mi", retention: { whenScaled: "Delete", whenDeleted: "Delete" } },
  config: { tickTime: 500 },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "demo");
let load: UnderLoad;

async function scale(replicas: number, version = VERSION): Promise<void> {
  await ensemble.want({ ...BASE, replicas, version });
  await ensemble.whenReady();
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
});

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

test("an ensemble forms within 30 s", async () => {
  const fromMs = performance.now();
  await scale(3);
  const formingMs = performance.now() - fromMs;
  load = await UnderLoad.start(ensemble.connectString);
  expect(formingMs).toBeLessThan(FORMING_MS_MAX);
});

test("it pauses writes for less than a second in the median image update", async () => {
  for (const version of ROLLS) await rollImage(ensemble, load, { ...BASE, replicas: 3, version });
  const rest = await load.during("nothing, for comparison", () => sleep(REST_MS));
  const gaps = load.rows
    .filter(({ event }) => event === ROLL)
    .map(({ totalMs, tookMs }) => totalMs - (rest.totalMs * tookMs) / rest.tookMs)
    .sort((one, other) => one - other);
  expect(gaps).toHaveLength(ROLLS.length);
  expect(gaps[Math.floor(gaps.length / 2)]).toBeLessThan(ROLL_GAP_MS_MAX);
});

test("it scales to 5 members within 40 s", async () => {
  const { tookMs } = await load.during("scale to 5", () => scale(5, NEXT_VERSION));
  expect(tookMs).toBeLessThanOrEqual(STEP_MS_MAX);
});

test("it has lost no session and no acknowledged write", async () => {
  console.log(load.format());
  expect(await load.finish()).toEqual([]);
});
