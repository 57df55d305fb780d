/** Watches and sessions cannot exhaust a server. Its heap is small, so a wrong estimate kills it. */
import { expect, onTestFinished, test } from "vitest";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { RawClient, body } from "./support/raw-client.ts";
import { connect, type EnsembleClient } from "../../src/index.ts";
import { OpCode, Xid, type ConnectResponse } from "../../src/wire/index.ts";

const refusal = { code: "quotaExceeded" };
const heapOf = (mib: number) => ({
  NODE_OPTIONS: `--max-old-space-size=${mib} --max-semi-space-size=8`,
});

/** Starts a server for each heap size. The first one does not lead an ensemble. */
async function start(heapsMiB: number[], settings = {}): Promise<TestEnsemble> {
  const config = { forceSync: "no", maxClientCnxns: 0, ...settings };
  const envOf = (id: number) => heapOf(heapsMiB[id - 1]!);
  const ensemble = await TestEnsemble.layOut(heapsMiB.length, config, { envOf });
  onTestFinished(() => ensemble.dispose());
  if (heapsMiB.length > 1) await ensemble.start("ensemble", ensemble.ids.slice(1));
  await ensemble.start("ensemble", 1);
  return ensemble;
}

const pathOf = (name: string, count: number, length: number): string =>
  `/${name}${count}`.padEnd(length, "x");

/** Repeats a request, several at a time, until the guard refuses. Returns how often it succeeded. */
async function fill(request: (count: number) => Promise<unknown>): Promise<number> {
  let count = 0;
  for (let batch = 0; batch < 2000; batch++) {
    const batchOf = Array.from({ length: 50 }, (_, at) => request(50 * batch + at));
    const results = await Promise.allSettled(batchOf);
    const errors = results.filter((one) => one.status === "rejected");
    count += results.length - errors.length;
    for (const { reason } of errors) expect(reason).toMatchObject(refusal);
    if (errors.length > 0) return count;
  }
  throw new Error("Nothing was refused");
}

const fillWithWatches = (client: EnsembleClient, name: string) =>
  fill((count) => client.exists(pathOf(name, count, 10_000), { watch: () => undefined }));

const fillWithContainers = (client: EnsembleClient) =>
  fill((count) => client.create(pathOf("c", count, 3900), "", { mode: "container" }));

const countLogged = (ensemble: TestEnsemble, id: number, text: string): number =>
  ensemble.log(id).filter(({ message }) => message.includes(text)).length;

async function metricOf(ensemble: TestEnsemble, id: number, name: string): Promise<number> {
  const text = await askFourLetterWord("127.0.0.1", ensemble.clientPort(id), "mntr");
  return Number(new RegExp(`^zk_${name}\\t(\\d+)`, "mu").exec(text)?.[1]);
}

test("small changes end before they and a follower's watches exhaust its heap", async () => {
  const ensemble = await start([128, 512, 512]);
  const leader = await ensemble.whenLed();
  const watcher = await ensemble.client(1);
  const watches = await fillWithWatches(watcher, "w");
  const usedBytes = () => metricOf(ensemble, leader, "ensemble_data_memory_bytes");
  await expect.poll(usedBytes).toBeGreaterThan(watches * 10_000);
  const writer = await ensemble.client(leader);
  const containers = await fillWithContainers(writer);
  expect(containers).toBeGreaterThan(1000);
  await fill((count) => writer.create(`/e${count}`, "", { mode: "ephemeral" }));
  await (await ensemble.client(1)).sync("/");
  expect(await metricOf(ensemble, 1, "watch_count")).toBe(watches);
  expect(countLogged(ensemble, 1, "Closing client connection")).toBe(0);

  // The watches of a voter that is down take no room.
  await ensemble.kill(1);
  const lock = () => writer.create("/lock", "", { mode: "ephemeral" }).catch(() => "refused");
  await expect.poll(lock).toBe("/lock");
});

test("a server whose memory the data needs sends its watchers elsewhere", async () => {
  const ensemble = await TestEnsemble.layOut(
    3,
    { forceSync: "no" },
    { envOf: (id) => heapOf(id === 1 ? 128 : 512) },
  );
  onTestFinished(() => ensemble.dispose());
  // Like ZooKeeper, this leader limits nothing.
  const unguarded = { env: { SERVER_JVMFLAGS: "-Densemble.memoryGuard=false" } };
  for (const id of [2, 3]) await ensemble.startServer(id, unguarded);
  await ensemble.whenServing([2, 3]);
  await ensemble.start("ensemble", 1);
  const bystander = await ensemble.client(1);
  await bystander.exists("/small", { watch: () => undefined });
  const watcher = await ensemble.client(1);
  await fillWithWatches(watcher, "w");
  // It knows no other server. If it came back, it could be evicted again while it restores.
  watcher.onState((state) => {
    if (state === "disconnected") void watcher.close();
  });
  const writer = await ensemble.client(2);
  for (let batch = 0; batch < 300; batch++) {
    const paths = Array.from({ length: 50 }, (_, at) => pathOf("c", 50 * batch + at, 3900));
    await Promise.all(paths.map((path) => writer.create(path, "", { mode: "container" })));
  }
  await bystander.sync("/");
  expect(countLogged(ensemble, 1, "the data needs the memory of its watches")).toBe(1);
});

test("a survivor without room for restored watches keeps their sessions, and no event is lost", async () => {
  const ensemble = await start([96, 96, 96]);
  const fired: unknown[] = [];
  const watch = ({ type, path }: { type: string; path: string }): void => {
    if (type === "nodeCreated") fired.push(path);
  };
  const clients: EnsembleClient[] = [];
  // Each client fills one server, and can then use all of them.
  for (const id of [1, 2, 3]) {
    const others = ensemble.ids.filter((other) => other !== id);
    let client = await ensemble.client([id, ...others]);
    while ((await metricOf(ensemble, id, "watch_count")) === 0) {
      await client.close();
      client = await ensemble.client([id, ...others]);
      // It may have chosen a server that is already full.
      await client.exists(`/event${id}`, { watch }).catch((error: unknown) => {
        expect(error).toMatchObject(refusal);
      });
    }
    await client.create(`/lock${id}`, "", { mode: "ephemeral" });
    await fillWithWatches(client, `w${id}-`);
    clients.push(client);
  }
  const witness = await ensemble.client(2);
  await ensemble.kill(1);
  const refusals = () => [2, 3].map((id) => countLogged(ensemble, id, "no memory for its watches"));
  await expect.poll(() => Math.min(...refusals())).toBeGreaterThan(0);

  // A session with the same timeout and no client expires meanwhile.
  const { client: silent } = await RawClient.open(ensemble.clientPort(2), { timeoutMs: 10_000 });
  await silent.call(1, OpCode.create, body.create("/silent", "", 1));
  await silent.destroy();
  await witness.create("/event1", "", { mode: "ephemeral" });
  await expect.poll(() => witness.exists("/silent")).toBeFalsy();
  expect(await witness.exists("/lock1")).toBeTruthy();

  await ensemble.start("ensemble", 1);
  await expect.poll(() => clients[0]!.exists("/lock1").catch(() => null)).toBeTruthy();
  expect(fired).toEqual(["/event1"]);
  expect(ensemble.ids.filter((id) => ensemble.isRunning(id))).toEqual([1, 2, 3]);
});

test.each([1, 2])(
  "short paths with %i watchers each fit as estimated, and no chunk skips events",
  async (count) => {
    const ensemble = await start([96]);
    const port = ensemble.clientPort(1);
    const open = async () => (await RawClient.open(port)).client;
    const clients = await Promise.all(Array.from({ length: count }, open));
    const restore = async (): Promise<void> => {
      for (let chunk = 0; chunk < 200; chunk++) {
        const existWatches = Array.from({ length: 10_000 }, (_, at) => `/${chunk}-${at}`);
        const watches = body.setWatches({ existWatches, relativeZxid: 0n });
        for (const client of clients) {
          const { zxid } = await client.call(Xid.setWatches, OpCode.setWatches, watches);
          expect(zxid).toBe(0n);
        }
      }
    };
    await expect(restore()).rejects.toThrow("The server closed the connection");
    await (await ensemble.client()).create("/alive");
    expect(countLogged(ensemble, 1, "no memory for its watches")).toBe(1);
    expect(await metricOf(ensemble, 1, "connection_rejected")).toBe(1);
  },
);

test("a resumed session without room is renewed and disconnected, until there is room", async () => {
  // With 1 MiB for the data and reserves of 2 MiB, 3,925 connections fit.
  const ensemble = await start([512], {
    "ensemble.memoryLimitInMb": 4,
    maxSessionTimeout: 600_000,
  });
  const port = ensemble.clientPort(1);
  const sessions: ConnectResponse[] = [];
  for (let batch = 0; batch < 40; batch++) {
    const open = () => RawClient.session({ port, timeoutMs: 600_000 });
    const clients = await Promise.all(Array.from({ length: 100 }, open));
    sessions.push(...clients.map(({ granted }) => granted));
    await Promise.all(clients.map((client) => client.destroy()));
  }
  const served: RawClient[] = [];
  onTestFinished(() => served.forEach((client) => client.reset()));
  const resume = async (session: ConnectResponse): Promise<boolean> => {
    const client = await RawClient.session({ port, timeoutMs: 600_000, resume: session });
    expect(client.granted.sessionId).toBe(session.sessionId);
    const isServed = (await client.request(OpCode.ping, Buffer.alloc(0), Xid.ping)) !== null;
    if (isServed) served.push(client);
    return isServed;
  };
  for (const session of sessions) if (!(await resume(session))) break;
  expect(served.length).toBeGreaterThan(3700);
  expect(served.length).toBeLessThan(3925);
  await served[0]!.destroy();
  await expect.poll(() => resume(sessions.at(-1)!)).toBe(true);
});

test("the results of exactly-once writes take little of a small heap", async () => {
  const countWith = async (exactlyOnce: boolean): Promise<number> => {
    const ensemble = await start([96]);
    await using client = await connect(ensemble.connectString(), { exactlyOnce });
    return await fillWithContainers(client);
  };
  expect(await countWith(true)).toBeGreaterThan(0.85 * (await countWith(false)));
});
