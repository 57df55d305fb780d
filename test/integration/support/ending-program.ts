/**
 * Uses all recipes at once, ends them in one way, and prints how each has ended and what is left.
 * It never calls `process.exit`. Arguments: the server's port, and the way to end.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as library from "../../../src/index.ts";
import type { EnsembleClient, Timers } from "../../../src/index.ts";
import { whenAborted } from "../../../src/recipes/lifetime.ts";
import { systemTimers } from "../../../src/system/index.ts";
import { askFourLetterWord } from "../../support/clients/four-letter-word.ts";
import { eventually } from "../../support/eventually.ts";
import { Cable } from "./cable.ts";

const { Barrier, DoubleBarrier, Election, Group, KeptNode, LiveConfig, Lock, MultiLock } = library;
const { Partitioner, Queue, ReadWriteLock, ReentrantLock, Semaphore, Services, TreeCache } =
  library;
const HOUR_MS = 3_600_000;

interface Scene {
  readonly c: EnsembleClient;
  readonly p: string;
  readonly o: { readonly signal: AbortSignal };
  /** Works until the signal aborts. */
  readonly work: (held: { readonly signal: AbortSignal }) => Promise<unknown>;
}

/** The first word of a name is its kind. `before` is what another client has done. */
type Row = readonly [
  name: string,
  use: (scene: Scene) => Promise<unknown>,
  before?: (c: EnsembleClient, p: string) => Promise<unknown>,
];

async function each<T>(loop: AsyncIterable<T>, body?: (value: T) => unknown): Promise<void> {
  for await (const value of loop) await body?.(value);
}

const lock: Row[2] = (c, p) => new Lock(c, p).acquire();
const lead: Row[2] = (c, p) => new Election(c, p).lead();
const member: Row[2] = (c, p) => new Group(c, p).register("a");

const ROWS: readonly Row[] = [
  ["call Lock.acquire", ({ c, p, o }) => new Lock(c, p).acquire(o), lock],
  [
    "call ReadWriteLock.acquire",
    ({ c, p, o }) => new ReadWriteLock(c, p).read.acquire(o),
    (c, p) => new ReadWriteLock(c, p).write.acquire(),
  ],
  ["call MultiLock.acquire", ({ c, p, o }) => new MultiLock(c, [`/0${p}`, p]).acquire(o), lock],
  [
    "call Semaphore.acquire",
    ({ c, p, o }) => new Semaphore(c, p, 1).acquire(o),
    (c, p) => new Semaphore(c, p, 1).acquire(),
  ],
  ["call Election.lead", ({ c, p, o }) => new Election(c, p).lead(o), lead],
  ["call LeaderLatch", async ({ c, p, o }) => new Election(c, p).latch(o).whenLeading(), lead],
  ["call Barrier.wait", ({ c, p, o }) => new Barrier(c, p).wait(o), (c, p) => c.create(p)],
  ["call DoubleBarrier.enter", ({ c, p, o }) => new DoubleBarrier(c, p, 2).enter(o)],
  ["call Queue.take", ({ c, p, o }) => new Queue(c, p).take(o)],
  [
    "call Queue.take of a delayed item",
    ({ c, p, o }) => new Queue(c, p, { order: "delay" }).take(o),
    (c, p) => new Queue(c, p, { order: "delay" }).put("", { delayMs: HOUR_MS }),
  ],
  ["call Group.register", ({ c, p, o }) => new Group(c, p).register("a", "", o), member],
  ["call KeptNode.create", ({ c, p, o }) => KeptNode.create(c, `${p}/a`, "", o), member],
  ["run Lock", ({ c, p, o, work }) => new Lock(c, p).run(work, o)],
  ["run ReentrantLock", ({ c, p, o, work }) => new ReentrantLock(c, p).run(work, o)],
  ["run ReadWriteLock", ({ c, p, o, work }) => new ReadWriteLock(c, p).write.run(work, o)],
  ["run MultiLock", ({ c, p, o, work }) => new MultiLock(c, [`${p}/a`, `${p}/b`]).run(work, o)],
  ["run Semaphore", ({ c, p, o, work }) => new Semaphore(c, p, 2).run(work, o)],
  ["term Election", ({ c, p, o, work }) => new Election(c, p).run(work, o)],
  ["pass Election.terms", ({ c, p, o, work }) => each(new Election(c, p).terms(o), work)],
  [
    "pass Queue.items",
    ({ c, p, o, work }) => each(new Queue(c, p).items(o), work),
    (c, p) => new Queue(c, p).put("job"),
  ],
  [
    "pass Partitioner.shares",
    ({ c, p, o, work }) => each(new Partitioner(c, p, ["a"], { settleMs: 0 }).shares(o), work),
  ],
  ["loop Election.terms", ({ c, p, o }) => each(new Election(c, p).terms(o)), lead],
  ["loop Election.leaders", ({ c, p, o }) => each(new Election(c, p).leaders(o))],
  ["loop Queue.items", ({ c, p, o }) => each(new Queue(c, p).items(o))],
  [
    "loop Partitioner.shares",
    ({ c, p, o }) => each(new Partitioner(c, p, ["a"], { settleMs: HOUR_MS }).shares(o)),
  ],
  ["loop Group.watch", ({ c, p, o }) => each(new Group(c, p).watch(o))],
  ["loop Services.watch", ({ c, p, o }) => each(new Services(c, p).watch("api", o))],
  [
    "pass TreeCache.changes",
    async ({ c, p, o, work }) => {
      using cache = await TreeCache.open(c, p, { ...o, checkMs: HOUR_MS });
      await Promise.all([work({ signal: AbortSignal.abort() }), each(cache.changes(o))]);
    },
  ],
  [
    "pass LiveConfig.values",
    async ({ c, p, o, work }) => {
      using config = await LiveConfig.open(c, p, String, { ...o, fallback: "" });
      await each(config.values(o), () => work({ signal: AbortSignal.abort() }));
    },
  ],
];

/** The timers of the two clients themselves. */
const own = new Set<NodeJS.Timeout>();
const timers: Timers = {
  ...systemTimers,
  start(delayMs, callback) {
    const timer = setTimeout(() => {
      own.delete(timer);
      callback();
    }, delayMs);
    own.add(timer);
    return () => {
      own.delete(timer);
      clearTimeout(timer);
    };
  },
};

const [port = "", end = ""] = process.argv.slice(2);
const server = `127.0.0.1:${port}`;
const options = { followMembers: false, timers, firstConnectTimeoutMs: 60_000 };
const other = await library.connect(server, options);
const cable = new Cable();
const client = await library.connect(server, {
  ...options,
  transport: cable,
  ...(end === "expiry" && { renewSession: false, sessionTimeoutMs: 4000 }),
});
const reported = new Set<string>();
client.onError((error) => reported.add(String((error as { code?: string }).code)));
const pathOf = (at: number): string => `/${end}-${at}`;
await Promise.all(ROWS.map(async ([, , before], at) => before?.(other, pathOf(at))));
await other.sync();
const watchesBefore = await watchCount();

async function watchCount(): Promise<number> {
  const answer = await askFourLetterWord("127.0.0.1", Number(port), "mntr");
  return Number(/^zk_watch_count\s(\d+)/mu.exec(answer)?.[1]);
}

/** Starts all rows. `working` resolves when those with work have begun it. */
function start(signal: AbortSignal) {
  const working: Promise<unknown>[] = [];
  const outcomes = ROWS.map(async ([name, use], at) => {
    const { promise, resolve } = Promise.withResolvers<null>();
    if (/^(?:run|pass) /u.test(name)) working.push(promise);
    const work: Scene["work"] = (held) => (resolve(null), whenAborted(held.signal));
    const outcome = await use({ c: client, p: pathOf(at), o: { signal }, work }).then(
      () => "ends",
      (error: unknown) => (error as { code?: string }).code ?? String(error),
    );
    resolve(null);
    return [name, outcome] as const;
  });
  return { working: Promise.all(working), outcomes: Promise.all(outcomes) };
}

async function roundTrips(count: number): Promise<void> {
  for (let trip = 0; trip < count; trip++) await client.sync();
}

if (end === "abort") {
  // First at each step of their beginning, while requests are under way.
  for (let trips = 0; trips < 8; trips++) {
    const early = new AbortController();
    const { outcomes } = start(early.signal);
    await roundTrips(trips);
    early.abort("stopped");
    await outcomes;
  }
}
const stop = new AbortController();
const { working, outcomes } = start(stop.signal);
await working;
await roundTrips(10);
if (end === "abort") stop.abort("stopped");
if (end === "close") await client.close();
if (end === "expiry") {
  await client.create("/session", "", { mode: "ephemeral" });
  cable.pullOut();
  await eventually("it has expired", async () => (await other.exists("/session")) === null);
  cable.plugIn();
}
const ended = Object.fromEntries(await outcomes);

async function leftovers() {
  const nodes = client.hasEnded ? [] : await client.getEphemerals();
  const watches = (await watchCount()) - watchesBefore;
  const timerCount = process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
  return { nodes, watches, timers: timerCount - own.size };
}
let left = await leftovers();
for (let look = 0; look < 300 && (left.nodes.length || left.watches || left.timers); look++) {
  await sleep(50);
  await new Promise((resolve) => setImmediate(resolve));
  left = await leftovers();
}
console.log(JSON.stringify({ ended, left, reported: [...reported] }));
await Promise.all([client.close(), other.close()]);
