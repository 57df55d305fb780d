/** Recipes together, and with many callers. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Barrier, Counter, DoubleBarrier, Election, Group, Lock } from "../../../src/index.ts";
import { Partitioner, Queue, ReadWriteLock, Semaphore, Services } from "../../../src/index.ts";
import { connect, type EnsembleClient } from "../../../src/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { eventually } from "../../support/eventually.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, shaky, loseSession, loseReply, servers } = await twoClients();
const CALLERS = 40;

async function crowd(): Promise<EnsembleClient[]> {
  const clients = await Promise.all(Array.from({ length: CALLERS }, () => connect(servers)));
  for (const client of clients) onTestFinished(() => client.close());
  return clients;
}

/** Returns the transactions that all clients cause during `work`, failed ones too. */
async function costOf(work: () => Promise<unknown>): Promise<number> {
  await steady.sync();
  const before = steady.lastZxidSeen;
  await work();
  await steady.sync();
  return Number(steady.lastZxidSeen - before);
}

const hasWaiters = (path: string, count: number) =>
  eventually("all wait", async () => {
    const found = await steady.getChildren(`${path}-claims`).catch(() => null);
    return found?.children.filter((name) => name.includes("-waiter-")).length === count;
  });

test.each(["one by one", "at once", "beforehand"])(
  "a job costs at most 8 transactions with 40 consumers, if jobs come %s",
  async (how) => {
    const [path, jobs, done] = [`/cost-${how}`, 200, [] as string[]];
    const [queue, clients] = [new Queue(steady, path), await crowd()];
    const consume = () =>
      clients.map(async (client) => {
        for await (const item of new Queue(client, path).items()) {
          await item.done();
          done.push(String(item.data));
        }
      });
    const names = Array.from({ length: jobs }, (_, at) => String(at));
    if (how !== "beforehand") await hasWaiters(path, consume().length);
    const cost = await costOf(async () => {
      for (const name of names) {
        await queue.put(name);
        if (how === "one by one")
          await eventually("it is done", () => done.includes(name), DEADLINE_MS, 1);
      }
      if (how === "beforehand") void Promise.all(consume());
      await eventually("all are done", () => done.length === jobs);
    });
    console.log(`queue, ${how}: ${cost / jobs} transactions for each job`);
    expect(done.toSorted()).toEqual(names.toSorted());
    expect(cost / jobs).toBeLessThanOrEqual(8);
  },
);

const pass = async (holding: Promise<{ release(): Promise<void> }>) => (await holding).release();

test.each<[string, number, (client: EnsembleClient, path: string) => Promise<unknown>]>([
  ["lock", 3, (client, path) => pass(new Lock(client, path).acquire())],
  ["read-write lock", 3, (client, path) => pass(new ReadWriteLock(client, path).write.acquire())],
  ["semaphore", 7, (client, path) => pass(new Semaphore(client, path, 3).acquire())],
  ["election", 3, (client, path) => new Election(client, path).run(() => undefined)],
  ["counter", 20, (client, path) => new Counter(client, path).add()],
  [
    "group",
    3,
    async (client, path) =>
      (await new Group(client, path).register(String(client.sessionId))).remove(),
  ],
  ["barrier", 1, (client, path) => new Barrier(client, `${path}/absent`).wait()],
  [
    "double barrier",
    5,
    async (client, path) => {
      const barrier = new DoubleBarrier(client, path, CALLERS);
      await barrier.enter();
      await barrier.leave();
    },
  ],
])("a use of a %s costs at most %d transactions with 40 callers", async (name, most, use) => {
  const [path, clients] = [`/uses/${name}`, await crowd()];
  await steady.ensurePath(path);
  const cost = await costOf(() => Promise.all(clients.map((client) => use(client, path))));
  console.log(`${name}: ${cost / CALLERS} transactions for each use`);
  expect(cost / CALLERS).toBeLessThanOrEqual(most);
});

test.each([1, 6])("%d stopped consumers at the front do not hold the line", async (count) => {
  const queue = new Queue(steady, `/stalled-${count}`);
  await queue.tryTake();
  for (let left = count; left > 0; left--) {
    await steady.create(`${queue.path}-claims/waiter-`, "", {
      mode: "ephemeralSequential",
      protected: true,
    });
  }
  await queue.put("job");
  await using item = await queue.take();
  expect(String(item.data)).toBe("job");
});

test("a consumer gets a new place after its session, and leaves none behind", async () => {
  const waiting = new Queue(shaky, "/renewed").take();
  await hasWaiters("/renewed", 1);
  await loseSession(() => new Queue(steady, "/renewed").put("job"));
  await (await waiting).done();
  const signal = AbortSignal.timeout(100);
  await expect(new Queue(shaky, "/renewed").take({ signal })).rejects.toThrow();
  await eventually(
    "nothing is left",
    async () => (await steady.countDescendants("/renewed-claims")) === 0,
  );
});

test.each(["curator", "kazoo"] as const)(
  "%s: an item that is put off lets others pass",
  async (layout) => {
    const queue = new Queue(shaky, `/later-${layout}`, { layout });
    for (const text of ["bad", "good"]) await queue.put(text);
    const first = await queue.take();
    await expect(first.release({ delayMs: -1 })).rejects.toMatchObject({ code: "badArguments" });
    const dueMs = Date.now() + 1500;
    await loseReply("/later-1", () => first.release({ delayMs: 1500 }));
    const other = new Queue(steady, queue.path, { layout });
    const items = [await other.take(), await other.take()];
    expect(Date.now()).toBeGreaterThanOrEqual(dueMs);
    expect(items.map(({ data, deliveries }) => `${String(data)} ${deliveries}`).sort()).toEqual([
      "bad 2",
      "good 1",
    ]);
    for (const item of items) await item.done();
    const claims = layout === "kazoo" ? `${queue.path}/taken` : `${queue.path}-claims`;
    await eventually("nothing is left", async () => (await steady.countDescendants(claims)) === 0);
  },
);

test("a put is a part of a transaction, or of the end of another item", async () => {
  const [jobs, dead] = [new Queue(steady, "/jobs"), new Queue(steady, "/dead", { sizeMax: 1 })];
  const put = await jobs.putOp("job");
  await expect(steady.transaction().add(put).check("/no-fence").commit()).rejects.toThrow();
  expect(await jobs.size()).toBe(0);
  await steady.transaction().add(put).create("/cursor").commit();
  const item = await jobs.take();
  await item.done({ ops: [await dead.putOp(item.data)] });
  expect([await jobs.size(), String((await dead.tryTake())?.data)]).toEqual([0, "job"]);
  await expect(dead.putOp("more")).rejects.toMatchObject({ code: "quotaExceeded" });
});

test("a loop that drains finishes its item, and takes no other", async () => {
  const [queue, drain] = [new Queue(steady, "/drained"), new AbortController()];
  for (const text of "ab") await queue.put(text);
  for await (const item of queue.items({ drain: drain.signal })) {
    drain.abort();
    expect(item.signal.aborted).toBe(false);
    await item.done();
  }
  expect(await queue.size()).toBe(1);
  const idle = new Queue(steady, "/idle").items({ drain: AbortSignal.timeout(100) });
  expect((await idle.next()).done).toBe(true);
});

/** Takes part until the end of the test; `shares` has the present items. */
function takePart(client: EnsembleClient, path: string, id: string, items: string) {
  const [stop, member] = [new AbortController(), { items: "" }];
  const partitioner = new Partitioner(client, path, items, { id, settleMs: 50 });
  const running = (async () => {
    for await (const share of partitioner.shares({ signal: stop.signal })) {
      member.items = share.items.join("");
      while (!share.signal.aborted) await sleep(10);
    }
  })();
  onTestFinished(() => (stop.abort(), running.catch(() => undefined)));
  return member;
}

test("members that name different items leave none without an owner", async () => {
  const old = takePart(steady, "/shards", "old", "bcdef");
  await eventually("it has all", () => old.items === "bcdef");
  const young = takePart(shaky, "/shards", "new", "abcde");
  await expect.poll(() => `${young.items} ${old.items}`).toBe("ace bdf");
});

test("items that a member without a list leaves over are reported", async () => {
  await using client = await connect(servers);
  const errors: string[] = [];
  client.onError((error) => errors.push(String(error)));
  await steady.create(`/mixed/party/${"0".repeat(32)}-kazoo`, "", {
    mode: "ephemeral",
    parents: "persistent",
  });
  const member = takePart(client, "/mixed", "ours", "abcd");
  await eventually("it is told", () => errors.length > 0);
  expect([member.items, errors]).toEqual([
    "bd",
    [expect.stringContaining("no member owns 2 of them (a, c)")],
  ]);
});

test("an update leaves an instance disabled that somebody else has disabled", async () => {
  const services = new Services(steady, "/services");
  await using own = await services.register("api", { id: "a", address: "here" });
  const { value } = await shaky.getJson<object>("/services/api/a");
  await shaky.setJson("/services/api/a", { ...value, enabled: false });
  await own.update({ port: 1 });
  expect(await services.list("api")).toMatchObject([{ port: 1, enabled: false }]);
  await own.update({ enabled: true });
  expect(await services.list("api")).toMatchObject([{ enabled: true }]);
});

test("children are read with their values", async () => {
  const names = Array.from({ length: 600 }, (_, at) => String(at)).sort();
  await steady.create("/values");
  await steady.multi(
    names.map((name) => ({ type: "create", path: `/values/${name}`, data: name })),
  );
  const children = await steady.getChildrenWithData("/values");
  expect([...children].map(([name, { data }]) => name + String(data))).toEqual(
    names.map((name) => name + name),
  );
});
