/** A refused request or a bad node costs only itself, and the program is told. */
import { expect, onTestFinished, test } from "vitest";
import { DoubleBarrier, Group, KeptNode, LiveConfig, Perms, Queue } from "../../../src/index.ts";
import {
  Counter,
  MultiError,
  Partitioner,
  Semaphore,
  Services,
  TreeCache,
  connect,
} from "../../../src/index.ts";
import type { EnsembleClient } from "../../../src/index.ts";
import { eventually } from "../../support/eventually.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, shaky, loseSession, servers } = await twoClients();

const HUGE = "x".repeat(1_100_000);
const allBut = (perms: number) => [
  { perms: Perms.all & ~perms, id: { scheme: "world", id: "anyone" } },
];

/** Returns the list to which the client's failures in the background are added. */
function reportsOf(client: EnsembleClient): string[] {
  const reports: string[] = [];
  onTestFinished(
    client.onError((error, { path }) =>
      reports.push(`${(error as { code?: string }).code} ${path}`),
    ),
  );
  return reports;
}

test("a refused update fails alone, among others that are under way", async () => {
  const services = new Services(steady, "/services");
  const own = await services.register("api", { address: "a" });
  const updates = [{ port: 1 }, { payload: HUGE }, { enabled: false }].map((one) =>
    own.update(one),
  );
  const statuses = (await Promise.allSettled(updates)).map(({ status }) => status);
  expect(statuses).toEqual(["fulfilled", "rejected", "fulfilled"]);
  expect(own.instance).toMatchObject({ port: 1, payload: null, enabled: false });
  expect(await services.list("api")).toEqual([own.instance]);
  await own.remove();
  expect(await services.list("api")).toEqual([]);
});

test("a kept node returns with the data before a refusal, or tells why it cannot", async () => {
  const reports = reportsOf(shaky);
  await steady.create("/closed");
  await using open = await KeptNode.create(shaky, "/open/node", "first");
  await using barred = await KeptNode.create(shaky, "/closed/node");
  const [second, huge] = await Promise.allSettled([open.update("second"), open.update(HUGE)]);
  expect([second.status, huge.status]).toEqual(["fulfilled", "rejected"]);
  await loseSession(() => steady.setAcl("/closed", allBut(Perms.create)));
  await eventually("it is back", async () => (await steady.exists(open.path)) !== null);
  expect(String((await steady.getData(open.path)).data)).toBe("second");
  await eventually("the program is told", () => reports.includes("noAuth /closed/node"));
  expect(barred.problem).toMatchObject({ code: "noAuth" });

  await steady.setAcl("/closed", allBut(Perms.delete));
  await barred.update("again");
  expect(barred.problem).toBeNull();
  reports.length = 0;
  await barred.remove();
  expect(reports).toEqual(["noAuth /closed/node"]);
});

test("a queue passes over nodes that are no items, until they are repaired", async () => {
  const reports = reportsOf(steady);
  const sequential = { mode: "persistentSequential", parents: "persistent" } as const;
  const foreign = await steady.create("/jobs/queue-", "by hand", sequential);
  const secret = await steady.create("/jobs/queue-", "", {
    ...sequential,
    acl: allBut(Perms.read),
  });
  await steady.create("/jobs/entry-100-0000000007");
  const queue = new Queue(steady, "/jobs");
  const waiting = queue.take();
  await queue.put("good");
  const item = await waiting;
  await item.done();
  expect([String(item.data), await queue.tryTake()]).toEqual(["good", null]);
  expect(reports.sort()).toEqual([
    "marshallingError /jobs/entry-100-0000000007",
    `marshallingError ${foreign}`,
    `noAuth ${secret}`,
  ]);
  expect(await steady.exists(foreign)).toMatchObject({ version: 0, cversion: 0 });
  await steady.setData(foreign, Buffer.from("0001000101000000016102", "hex"));
  await using repaired = await queue.take();
  expect(String(repaired.data)).toBe("a");
});

test("members and instances that cannot be read are left out", async () => {
  const reports = reportsOf(steady);
  const services = new Services(steady, "/mixed");
  await using good = await services.register("api", { id: "good", address: "a" });
  await steady.create("/mixed/api/secret", "", { acl: allBut(Perms.read) });
  await steady.create("/mixed/api/text", "no JSON");
  expect(await services.list("api")).toEqual([good.instance]);
  expect(reports).toEqual(["noAuth /mixed/api/secret", "marshallingError /mixed/api/text"]);
  const members = await new Group(steady, "/mixed/api").members();
  expect(members.map(({ id }) => id)).toEqual(["good", "text"]);
});

test("a node that is too large costs a cache or a configuration only itself", async () => {
  await using client = await connect(servers, { replyBytesMax: 100_000 });
  const reports = reportsOf(client);
  for (const name of ["a", "b", "c"]) {
    await steady.create(`/cached/${name}`, "1", { parents: "persistent" });
  }
  using cache = await TreeCache.open(client, "/cached", { bytesMax: 20_000 });
  using config = await LiveConfig.open(client, "/cached/a", Number);
  await steady.setData("/cached/a", "2".repeat(200_000));
  await steady.setData("/cached/b", "2".repeat(30_000));
  await cache.refresh();
  expect(cache.getChildren("/cached")).toEqual(["c"]);
  expect([...cache.problems.keys()].sort()).toEqual(["/cached/a", "/cached/b"]);
  await eventually("both have told", () => reports.length === 3);
  expect(config.value).toBe(1);

  await steady.setData("/cached/a", "3");
  await steady.delete("/cached/b");
  await cache.refresh();
  expect([String(cache.get("/cached/a")?.data), cache.problems.size]).toEqual(["3", 0]);
  await eventually("it follows again", () => config.value === 3 && config.problem === null);

  for (const name of ["d", "e"]) await steady.create(`/cached/${name}`, "4".repeat(15_000));
  await eventually("the cache fails", () => reports.includes("quotaExceeded /cached"));
});

test("a semaphore keeps the lowest limit of its holders, until that holder leaves", async () => {
  const [low, high] = [new Semaphore(steady, "/limits", 2), new Semaphore(steady, "/limits", 3)];
  const careful = await low.acquire();
  await using second = await high.acquire();
  expect([await high.tryAcquire(), await low.tryAcquire()]).toEqual([null, null]);
  const waiting = high.acquire();
  await careful.release();
  await using third = await waiting;
  expect(await low.tryAcquire()).toBeNull();
  await using fourth = await high.tryAcquire();
  expect([second.isHeld, third.isHeld, fourth?.isHeld]).toEqual([true, true, true]);
});

test.for([
  ["curator", "kazoo"],
  ["kazoo", "curator"],
] as const)("a semaphore of %s refuses one of %s on its path", async ([first, second]) => {
  const path = `/semaphore-${first}`;
  await using permit = await new Semaphore(steady, path, 3, { layout: first }).acquire();
  const other = new Semaphore(steady, path, 3, { layout: second });
  await expect(other.acquire()).rejects.toThrow("to another recipe or layout");
  await expect(other.tryAcquire()).rejects.toThrow("to another recipe or layout");
  expect(permit.isHeld).toBe(true);
});

test("semaphores of two layouts that begin together do not both give a permit", async () => {
  const attempts = (["curator", "kazoo"] as const).map((layout) =>
    new Semaphore(steady, "/together", 1, { layout }).acquire(),
  );
  const statuses = (await Promise.allSettled(attempts)).map(({ status }) => status);
  expect(statuses).toContain("rejected");
});

test("an item is done once, and the operations of a second done are refused", async () => {
  const queue = new Queue(steady, "/twice");
  await queue.put("a");
  const item = await queue.take();
  const done = (path: string) => item.done({ ops: [{ type: "create", path }] });
  const first = done("/first");
  await expect(done("/second")).rejects.toThrow("already done");
  await first;
  await expect(item.done()).rejects.toThrow("already done");
  expect(await steady.exists("/second")).toBeNull();
});

test("one DoubleBarrier is one member, and its disposal ends its wait", async () => {
  const barrier = new DoubleBarrier(steady, "/round", 2);
  const entering = barrier.enter().catch((error: unknown) => error);
  await expect(barrier.enter()).rejects.toThrow("one DoubleBarrier per member");
  await barrier[Symbol.asyncDispose]();
  expect(await entering).toMatchObject({ code: "clientClosed" });
  await eventually("it has left", async () => (await steady.getEphemerals("/round")).length === 0);
});

test("the done of a deleted item leaves its namesake alone, even in a race", async () => {
  const queue = new Queue(steady, "/raced");
  await queue.put("old");
  const item = await queue.take();
  const path = `/raced/${item.id}`;
  const { data } = await steady.getData(path);
  // The transaction of `done` follows this one before any event has arrived.
  const replacing = steady.multi([
    { type: "delete", path },
    { type: "create", path, data },
  ]);
  await expect(item.done()).rejects.toThrow("no longer holds the item");
  await replacing;
  const next = await queue.take();
  expect([next.id, next.deliveries]).toEqual([item.id, 1]);
  await next.done();
});

test.for([0, Perms.create])("the claim of a deleted item ends (denied: %i)", async (denied) => {
  const queue = new Queue(steady, `/anew-${denied}`);
  await queue.put("old");
  await steady.setAcl(`${queue.path}/queue-0000000000`, allBut(denied));
  const old = await queue.take();
  await steady.deleteSubtree(queue.path);
  await queue.put("new");
  const item = await queue.take();
  expect([item.id, item.text(), old.signal.aborted]).toEqual([old.id, "new", true]);
  await expect(old.done()).rejects.toMatchObject({ code: "noNode" });
  await item.done();
  expect(await queue.size()).toBe(0);
});

test("kept nodes of one client and name share the node until the last is removed", async () => {
  const group = new Group(steady, "/namesakes");
  const old = await group.register("w", "old");
  const { czxid } = (await steady.getData(old.path)).stat;
  const [kept, newest] = [await group.register("w", "kept"), await group.register("w", "newest")];
  await old.remove();
  expect(await steady.getText(old.path)).toMatchObject({ text: "newest", stat: { czxid } });
  await steady.delete(old.path);
  await eventually("it is back", async () => (await steady.exists(old.path)) !== null);
  expect((await steady.getText(old.path)).text).toBe("newest");
  await newest.remove();
  await eventually(
    "the other has it",
    async () => (await steady.getText(old.path)).text === "kept",
  );
  await kept.remove();
  expect(await steady.exists(old.path)).toBeNull();
});

test("a foreign node that takes up a permit or a share is told of once by each recipe", async () => {
  const reports = reportsOf(steady);
  const [lease, member] = ["/strange/leases/README", "/shards/party/README"];
  for (const path of [lease, member]) await steady.create(path, "", { parents: "persistent" });
  const semaphore = new Semaphore(steady, "/strange", 1);
  const waiting = semaphore.acquire();
  await eventually("the program is told", () => reports.length === 1);
  expect(await semaphore.tryAcquire()).toBeNull();
  expect((await new Semaphore(steady, "/strange", 1).participants()).holders).toEqual([]);
  await steady.delete(lease);
  await (await waiting).release();

  const sizes: number[] = [];
  for await (const share of new Partitioner(steady, "/shards", ["a", "b"], {
    settleMs: 20,
  }).shares()) {
    if (sizes.push(share.items.length) === 2) break;
    await steady.delete(member);
  }
  expect(sizes).toEqual([1, 2]);
  expect(reports).toEqual([lease, lease, member].map((path) => `badArguments ${path}`));
});

test("a DoubleBarrier refuses a child that is no member", async () => {
  const inside = new DoubleBarrier(steady, "/noted", 1);
  await inside.enter();
  await steady.create("/noted/README");
  await expect(inside.leave()).rejects.toThrow("'/noted': its child 'README' is not a member");
  await steady.delete("/noted/ready");
  await expect(new DoubleBarrier(steady, "/noted", 2).enter()).rejects.toThrow("'README'");
  await eventually(
    "both have left",
    async () => (await steady.getEphemerals("/noted")).length === 0,
  );
});

test("a string is no list of items, and claims are not kept among the items", () => {
  expect(() => new Partitioner(steady, "/p", "s1,s2")).toThrow("not a delimited string");
  for (const claimsPath of ["/q", "/q/claims"]) {
    expect(() => new Queue(steady, "/q", { claimsPath })).toThrow("outside '/q'");
  }
  expect(new Queue(steady, "/q", { layout: "kazoo", claimsPath: "/q/taken" }).path).toBe("/q");
});

test("errors of a put and of a counter name the call and the path", async () => {
  for (const path of ["/barred", "/barred-claims"]) {
    await steady.create(path, "", { acl: allBut(Perms.create) });
  }
  const reason = "'/barred': permission denied";
  await expect(new Queue(steady, "/barred").put("a")).rejects.toMatchObject({
    code: "noAuth",
    message: `Cannot add to the queue ${reason}`,
  });
  await expect(new Counter(steady, "/barred").add()).rejects.toThrow(
    `Cannot change the counter ${reason}`,
  );
  await expect(new Queue(steady, "/barred").put("a")).rejects.toBeInstanceOf(MultiError);
  await expect(new Counter(steady, "/barred").add()).rejects.toBeInstanceOf(MultiError);
  await expect(new Counter(steady, "/barred").add()).rejects.toHaveProperty("name", "MultiError");
  await expect(new Queue(steady, "/large").put(HUGE)).rejects.toThrow(
    /^Cannot add to the queue '\/large': (?!Cannot)/u,
  );
});
