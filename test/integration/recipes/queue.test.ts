/** Queues while replies and sessions are lost. */
import { expect, test } from "vitest";
import { Group, Perms, Queue, TreeCache, type QueueItem } from "../../../src/index.ts";
import { eventually } from "../../support/eventually.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, shaky, loseSession, loseReply } = await twoClients();

async function drain(queue: Queue): Promise<string> {
  const item = await queue.tryTake();
  await item?.done();
  return item === null ? "" : String(item.data) + (await drain(queue));
}

const noClaims = (path: string): Promise<void> =>
  eventually(
    "no claim is left",
    async () => (await steady.countDescendants(`${path}-claims`)) === 0,
  );

test.each(["curator", "curator-simple", "kazoo", "kazoo-simple"] as const)(
  "%s: items come in order, and one that is not done returns to its place",
  async (layout) => {
    const queue = new Queue(steady, `/fifo/${layout}`, { layout });
    const waiting = queue.take();
    for (const text of "abc") await queue.put(text);
    const first = await waiting;
    for await (const item of queue.items()) {
      expect(String(item.data)).toBe("b");
      break;
    }
    await first.release();
    expect([await queue.size(), await drain(queue), await queue.size()]).toEqual([3, "abc", 0]);
  },
);

test.each([
  ["curator", [2 ** 31 - 1, 0, -1, 0, -(2 ** 31)]],
  ["kazoo", [999, 10, 9, 10, 0]],
] as const)("%s: lower priorities come first", async (layout, priorities) => {
  const queue = new Queue(steady, `/priority/${layout}`, { layout, order: "priority" });
  for (const [at, priority] of priorities.entries()) await queue.put(`${at}`, { priority });
  expect(await drain(queue)).toBe("42130");
});

test("a delayed item comes when it is due, also to a consumer that waits for a later one", async () => {
  const queue = new Queue(steady, "/delayed", { order: "delay" });
  await queue.put("later", { delayMs: 30 * 86_400_000 });
  const waiting = queue.take();
  const beganMs = Date.now();
  await queue.put("soon", { delayMs: 300 });
  await using item = await waiting;
  expect(Date.now() - beganMs).toBeGreaterThanOrEqual(300);
  expect([String(item.data), await queue.tryTake()]).toEqual(["soon", null]);
});

test.each(["fifo", "priority"] as const)("a consumer of order %s honours delays", async (order) => {
  const producer = new Queue(steady, `/early-${order}`, { order: "delay" });
  await producer.put("later", { delayMs: 86_400_000 });
  expect(await new Queue(steady, producer.path, { order }).tryTake()).toBeNull();
});

test("only a delay queue takes a long id of Curator's id queue for a due time", async () => {
  const queue = new Queue(steady, "/ids");
  await queue.put("order");
  const item = `/ids/${(await steady.getChildren("/ids")).children[0]!}`;
  await steady.create("/ids/queue-|202601010001|0000000001", (await steady.getData(item)).data);
  await steady.delete(item);
  expect(await new Queue(steady, "/ids", { order: "delay" }).tryTake()).toBeNull();
  expect(String((await queue.tryTake())?.data)).toBe("order");
});

test("put, take and done each count once when their replies are lost", async () => {
  const queue = new Queue(shaky, "/lost");
  expect(await queue.tryTake()).toBeNull();
  await loseReply("payload", () => queue.put("payload"));
  const item = await loseReply("ticket-", () => queue.take());
  expect(item.deliveries).toBe(1);
  const ops = [{ type: "create", path: "/result" }] as const;
  await loseReply("/result", () => item.done({ ops }));
  expect(await queue.size()).toBe(0);
  expect(await steady.exists("/result")).not.toBeNull();
  await noClaims("/lost");
});

test("a release that is repeated leaves the next consumer's claim alone", async () => {
  const queue = new Queue(steady, "/released");
  await queue.put("a");
  const item = await new Queue(shaky, "/released").take();
  const next = queue.take();
  await loseReply(
    "claims/queue-",
    () => item.release(),
    () => next,
  );
  const signal = AbortSignal.timeout(1000);
  await expect(new Queue(shaky, "/released").take({ signal })).rejects.toThrow(/timeout/u);
  await (await next).done();
});

test("the item of a lost session goes to another consumer, and only that one finishes it", async () => {
  const queue = new Queue(steady, "/expired");
  await queue.put("a");
  const first = await new Queue(shaky, "/expired").take();
  let second!: QueueItem;
  await loseSession(async () => {
    second = await queue.take();
    expect(first.signal.aborted).toBe(true);
  });
  expect([second.id, second.token > first.token, second.deliveries]).toEqual([first.id, true, 2]);
  await expect(first.done()).rejects.toThrow("no longer holds the item");
  await first.release();
  await second.done();
  await noClaims("/expired");
});

test("each message of a node with several is an item, with a count of its own", async () => {
  const queue = new Queue(steady, "/frames");
  const add = (hex: string) =>
    steady.create("/frames/queue-", Buffer.from(hex, "hex"), {
      mode: "persistentSequential",
      parents: "persistent",
    });
  await add("0001000102");
  await add("0001000101000000016101000000016202");
  const seen: string[] = [];
  for await (const item of queue.items()) {
    seen.push(`${String(item.data)}${item.deliveries}`);
    if (item.deliveries === 2) await item.done();
    if (seen.length === 4) break;
  }
  expect([seen.join(), await queue.size()]).toEqual(["a1,a2,b1,b2", 0]);
  await noClaims("/frames");
});

test("an item below which this client may create nothing is delivered without a count", async () => {
  const acl = [{ perms: Perms.read, id: { scheme: "world", id: "anyone" } }];
  await steady.create("/fixed");
  await steady.create("/fixed/qn-", "a", { mode: "persistentSequential", acl });
  const item = await new Queue(steady, "/fixed", { layout: "curator-simple" }).take();
  expect([String(item.data), item.deliveries]).toEqual(["a", 0]);
  await item.done();
});

test("items, members and cached nodes can be read as text and as JSON", async () => {
  const queue = new Queue(steady, "/values");
  await queue.putJson({ token: 7n, name: "é" });
  await using item = await queue.take();
  expect(item.json()).toEqual({ token: "7", name: "é" });
  const group = new Group(steady, "/valued");
  await using member = await group.register("a", "[1");
  const members = await group.members();
  expect(members).toStrictEqual([{ id: "a", data: Buffer.from("[1") }]);
  expect(members[0]?.text()).toBe("[1");
  expect(() => members[0]?.json()).toThrow("not JSON");
  await member.update("[1]");
  using cache = await TreeCache.open(steady, "/valued");
  expect(cache.get(member.path)?.json()).toEqual([1]);
});

test("a queue refuses what does not fit it", async () => {
  const queue = new Queue(steady, "/full", { layout: "kazoo", order: "priority", sizeMax: 1 });
  await expect(queue.put("a", { priority: 1000 })).rejects.toThrow("from 0 to 999");
  await expect(queue.put("a", { delayMs: 1 })).rejects.toThrow('needs the order "delay"');
  await queue.put("a");
  await expect(queue.put("b")).rejects.toMatchObject({ code: "quotaExceeded" });
  expect(() => new Queue(steady, "/q", { layout: "kazoo", order: "delay" })).toThrow(
    "does not support the order",
  );
});
