/**
 * Random changes and troubles of one ensemble, under clients whose history is checked. The operator
 * may be killed during each of them. `ENSEMBLE_SEED` repeats the choices of an earlier run, and
 * `ENSEMBLE_SOAK_MINUTES` sets the length.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { seededRandom } from "../../src/base/index.ts";
import { dumpTree } from "../support/checks/tree-dump.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  OPERATOR,
  OPERATOR_NAMESPACE,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import {
  NODES,
  cutOffNode,
  drainNode,
  killNode,
  repairNode,
  whenNodeIsReady,
} from "./support/nodes.ts";
import { Restoring } from "./support/restoring.ts";
import { UnderLoad } from "./support/under-load.ts";
import { NEXT_VERSION, VERSION } from "./support/versions.ts";

const SEED = Number(process.env["ENSEMBLE_SEED"] ?? Math.floor(Date.now() / 1000));
const LENGTH_MS = Number(process.env["ENSEMBLE_SOAK_MINUTES"] ?? 30) * 60_000;
const NAMESPACE = "soak";
const VERSIONS = [VERSION, NEXT_VERSION];
/** The chance that the operator is killed during an event, and the latest time for it. */
const KILL_CHANCE = 0.4;
const KILL_MS_MAX = 15_000;
const HEALING_MS_MAX = 40_000;

const random = seededRandom(SEED);
const ensemble = new EnsembleOnCluster(NAMESPACE, "soak");
const restoring = new Restoring(ensemble);

let spec = {
  replicas: 3,
  version: VERSION,
  config: { tickTime: 500, snapCount: 5000 },
  storage: { size: "100Mi" },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
  podTemplate: { terminationGracePeriodSeconds: 10 },
  placement: { replaceAfterSeconds: 10, allowMajorityInOnePlace: true },
};
let load: UnderLoad;
/** The newest backup, and the nodes that it must bring back. */
let saved: { name: string; nodes: Map<string, unknown> };
let count = 0;

function pick<T>(items: readonly T[]): T {
  return items[Math.floor(random.next() * items.length)]!;
}

async function change(fields: Partial<typeof spec>): Promise<void> {
  spec = { ...spec, ...fields };
  await ensemble.want(spec);
  await ensemble.whenReady();
}

/** Returns all nodes of the clients, with what a restore keeps of them. */
async function readNodes(): Promise<Map<string, unknown>> {
  const tree = await dumpTree(ensemble.connectString, { transport: clusterTransport });
  const own = [...tree].filter(([path]) => path.startsWith("/load"));
  return new Map(own.map(([path, { data, stat }]) => [path, [data, stat.version, stat.mzxid]]));
}

/** Ends the clients, checks their history, and starts others after `between`. */
async function withoutLoad(between: () => Promise<void>): Promise<void> {
  console.log(load.format());
  expect(await load.finish()).toEqual([]);
  await between();
  load = await UnderLoad.start(ensemble.connectString, { root: `/load-${count}` });
}

async function backUp(): Promise<void> {
  saved = { name: `backup-${count}`, nodes: await readNodes() };
  await restoring.backUp(saved.name);
}

/** Gives a node a trouble for a while. The node has no majority, or the service would stop. */
async function troubleNode(trouble: (node: string) => Promise<void>): Promise<void> {
  const pods = await ensemble.pods();
  const countOn = (node: string) => pods.filter(({ spec }) => spec.nodeName === node).length;
  // The budget lets one member go at a time, and its volume keeps it from any other node.
  const fits = (node: string): boolean =>
    trouble === drainNode ? countOn(node) <= 1 : countOn(node) * 2 < pods.length;
  const node = pick(NODES.filter(fits));
  await trouble(node);
  if (trouble !== drainNode) await whenNodeIsReady(node, "Unknown");
  // The node returns before, during or after the replacement of its members.
  if (trouble !== drainNode) await sleep(random.next() * HEALING_MS_MAX);
  await load.progress();
  await repairNode(node);
  await ensemble.whenReady();
}

const UNDER_LOAD: Record<string, () => Promise<void>> = {
  scale: () => change({ replicas: pick([3, 4, 5].filter((size) => size !== spec.replicas)) }),
  roll: () => change({ config: { ...spec.config, snapCount: spec.config.snapCount + 1 } }),
  upgrade: () => change({ version: VERSIONS.find((one) => one !== spec.version)! }),
  "cancelled restore": () => restoring.beginAndCancel(`cancelled-${count}`, saved.name),
  drain: () => troubleNode(drainNode),
  "dead node": () => troubleNode(killNode),
  "node cut off": () => troubleNode(cutOffNode),
};

const WITHOUT_LOAD: Record<string, () => Promise<void>> = {
  backup: backUp,
  restore: async () => {
    const name = `restore-${count}`;
    const outageMs = await restoring.measureOutage(async () => {
      await restoring.begin(name, saved.name);
      await restoring.backups.whenPhase(`ensemblerestore ${name}`, "Complete");
    });
    console.log(`Without service for ${outageMs} ms`);
    await ensemble.whenReady();
    expect(await readNodes()).toEqual(saved.nodes);
  },
};

async function killOperator(afterMs: number): Promise<void> {
  await sleep(afterMs);
  await kubectl(`delete pod -l ${OPERATOR} -n ${OPERATOR_NAMESPACE} --force --wait=false`);
}

beforeAll(async () => {
  await installOperator();
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  await restoring.backups.storeOnVolume("store");
  await change({});
  load = await UnderLoad.start(ensemble.connectString, { root: "/load" });
  await withoutLoad(backUp);
});

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --timeout=110s`);
  await removeOperator();
});

const timeout = LENGTH_MS + 3 * DEADLINE_MS;

test(`no session and no acknowledged write is lost, with seed ${SEED}`, { timeout }, async () => {
  const endMs = performance.now() + LENGTH_MS;
  let deck: string[] = [];
  while (performance.now() < endMs) {
    // Each event comes once before any comes again.
    if (deck.length === 0) deck = Object.keys({ ...UNDER_LOAD, ...WITHOUT_LOAD });
    const event = pick(deck);
    deck = deck.filter((one) => one !== event);
    count += 1;
    const killMs = random.next() < KILL_CHANCE ? random.next() * KILL_MS_MAX : null;
    const name = `${count} ${event}${killMs === null ? "" : ", operator killed"}`;
    console.log(name);
    const [loaded, unloaded] = [UNDER_LOAD[event], WITHOUT_LOAD[event]];
    await Promise.all([
      loaded ? load.during(name, loaded) : withoutLoad(unloaded!),
      killMs === null ? null : killOperator(killMs),
    ]);
    await ensemble.whenReady();
  }
  console.log(load.format());
  for (const reason of ["PodAbandoned", "Fenced", "MemberMoving"]) {
    console.log(`${reason}: ${(await ensemble.events(reason)).length}`);
  }
  expect(await load.finish()).toEqual([]);
});
