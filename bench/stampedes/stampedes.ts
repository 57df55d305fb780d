/** The stampedes: work that comes all at once. */
import { setTimeout as sleep } from "node:timers/promises";
import type { DataTree } from "../../src/tree/index.ts";
import { askFourLetterWord } from "../../test/support/clients/four-letter-word.ts";
import type { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import { openSessions, syncAll, type Address } from "../loads/sessions.ts";
import type { RawConnection } from "../raw-connection.ts";
import { EPHEMERAL_SEQUENTIAL } from "../raw-frames.ts";
import { encodeAddWatch, encodeCreate, encodeGetData, encodeMulti } from "../raw-frames.ts";
import { encodeSetData, encodeSetWatches } from "../raw-frames.ts";
import { HERD, treeWithContainers, treeWithSessions } from "./first-tree.ts";

/** Running servers. */
export interface Scene {
  readonly ensemble: TestEnsemble;
  readonly addresses: readonly Address[];
  readonly size: number;
}

export interface Stampede {
  /** The usual size. */
  readonly size: number;
  readonly unit: string;
  /** System properties of the servers. */
  readonly properties?: Readonly<Record<string, number>>;
  /** If so, no requests are sent beside the stampede, because they would fail. */
  readonly killsLeader?: boolean;
  /** @default only `HERD` */
  firstTree?(size: number): DataTree;
  /** Prepares the stampede. Returns a function that starts it, and resolves when it is over. */
  prepare(scene: Scene): Promise<() => Promise<unknown>>;
}

/** The stampedes that the servers begin themselves come so long after the election. */
const DUE_MS = 10_000;
const POLL_MS = 100;
const NODES_EACH = 1000;
const WATCHES_EACH = 1000;
const HERD_WATCHERS = 300;
const nothing = Buffer.alloc(0);

function many<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

async function countHerd(session: RawConnection): Promise<number> {
  const { body } = await session.request(encodeGetData(1, HERD));
  // The stat ends with the number of children and the pzxid.
  return body.readInt32BE(body.length - 12);
}

/** Returns the wait until no server has a node below `HERD`. It outlasts elections. */
async function herdGone({ addresses, ensemble }: Scene, nodes: number) {
  const sessions = await openSessions(addresses, addresses.length);
  await syncAll(sessions);
  const countAt = (at: number): Promise<number> =>
    countHerd(sessions[at]!).catch(async () => {
      await ensemble.whenServing();
      sessions[at] = (await openSessions([addresses[at]!], 1))[0]!;
      return nodes;
    });
  return async () => {
    if ((await countAt(0)) < nodes) throw new Error("The stampede began too early");
    for (const at of sessions.keys()) while ((await countAt(at)) > 0) await sleep(POLL_MS);
  };
}

function expiry(size: number, nodesEach: number, watcherCount = 0): Stampede {
  return {
    size,
    unit: "sessions",
    firstTree: (count) => treeWithSessions(count, nodesEach, DUE_MS),
    prepare: async (scene) => {
      const watchers = await openSessions(scene.addresses, watcherCount);
      await Promise.all(watchers.map((one) => one.succeedAll(1, () => encodeAddWatch(1, HERD))));
      return herdGone(scene, scene.size * nodesEach);
    },
  };
}

/** Opens sessions with ephemeral nodes, and returns the stampede in which all of them close. */
async function closing(scene: Scene, count: number, nodesEach: number) {
  const sessions = await openSessions(scene.addresses, count);
  const create = encodeCreate(1, `${HERD}/`, nothing, EPHEMERAL_SEQUENTIAL);
  const hundred = encodeMulti(1, new Array<Buffer>(100).fill(create));
  for (const session of sessions) await session.succeedAll(nodesEach / 100, () => hundred);
  const gone = await herdGone(scene, count * nodesEach);
  return () => Promise.all([gone(), sleep(POLL_MS).then(() => closeAll(sessions))]);
}

function closeAll(sessions: readonly RawConnection[]): Promise<unknown> {
  return Promise.all(sessions.map((session) => session.close()));
}

/** Opens sessions at the first server. Returns them, and the step in which all set their watches. */
async function restoring({ addresses, size }: Scene) {
  const sessions = await openSessions(addresses.slice(0, 1), size / WATCHES_EACH);
  const pathsOf = (client: number) => many(WATCHES_EACH, (index) => `${HERD}/${client}-${index}`);
  const frames = sessions.map((_, client) => encodeSetWatches(1, pathsOf(client)));
  const restore = () =>
    Promise.all(sessions.map((session, at) => session.succeedAll(1, () => frames[at]!)));
  return { sessions, restore };
}

async function hasWatches({ host, port }: Address): Promise<boolean> {
  return !(await askFourLetterWord(host, port, "mntr", 60_000)).includes("zk_watch_count\t0\n");
}

async function prepareDisconnect(scene: Scene) {
  const { sessions, restore } = await restoring(scene);
  await restore();
  return async () => {
    for (const session of sessions) session.destroy();
    while (await hasWatches(scene.addresses[0]!)) await sleep(POLL_MS);
  };
}

async function prepareEvent({ addresses, size }: Scene) {
  const watchers = await openSessions(addresses.slice(0, 1), size);
  await Promise.all(watchers.map((one) => one.succeedAll(1, () => encodeGetData(1, HERD, true))));
  const told = watchers.map((one) => new Promise((resolve) => (one.onNotification = resolve)));
  const change = () => watchers[0]!.succeedAll(1, () => encodeSetData(1, HERD, nothing));
  return () => Promise.all([change(), ...told]);
}

async function prepareTakeOver({ ensemble }: Scene) {
  const leader = await ensemble.whenLed();
  const others = ensemble.ids.filter((id) => id !== leader);
  return async () => {
    await ensemble.kill(leader);
    await ensemble.whenLed(others);
    await ensemble.whenServing(others);
    // A new leader may put work off until it serves.
    await sleep(3000);
  };
}

/** docs/internals/benchmarks.md describes each of them. */
export const STAMPEDES: Readonly<Record<string, Stampede>> = {
  expiry: expiry(10_000, 3),
  "expiry-large": expiry(100, NODES_EACH),
  "expiry-watched": expiry(1000, 1, HERD_WATCHERS),
  containers: {
    size: 10_000,
    unit: "nodes",
    properties: {
      "znode.container.checkIntervalMs": DUE_MS,
      "znode.container.maxNeverUsedIntervalMs": 1,
      "znode.container.maxPerMinute": 1e9,
    },
    firstTree: treeWithContainers,
    prepare: (scene) => herdGone(scene, scene.size),
  },
  close: {
    size: 100,
    unit: "sessions",
    prepare: (scene) => closing(scene, scene.size, NODES_EACH),
  },
  "close-one": { size: 5000, unit: "nodes", prepare: (scene) => closing(scene, 1, scene.size) },
  restore: {
    size: 100_000,
    unit: "watches",
    prepare: async (scene) => (await restoring(scene)).restore,
  },
  disconnect: { size: 100_000, unit: "watches", prepare: prepareDisconnect },
  event: { size: 1000, unit: "watchers", prepare: prepareEvent },
  "take-over": {
    size: 100_000,
    unit: "sessions",
    killsLeader: true,
    firstTree: (count) => treeWithSessions(count, 0, 3_600_000),
    prepare: prepareTakeOver,
  },
};
