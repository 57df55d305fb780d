/** The order and the cost of queues that are long enough for a kept listing, on any server. */
import { expect, onTestFinished, test } from "vitest";
import { randomInt, seededRandom } from "../../../src/base/index.ts";
import { Perms, Queue, connect } from "../../../src/index.ts";
import type { PutOptions, QueueItem, QueueOptions, WatchEvent } from "../../../src/index.ts";
import { POLL_INTERVAL_MS } from "../../../src/recipes/wake-up.ts";
import { CountingTransport } from "../../support/clients/counting-transport.ts";
import { fillQueue } from "../../support/clients/fill-queue.ts";
import { collectGarbage } from "../../support/collect-garbage.ts";
import { eventually } from "../../support/eventually.ts";
import { Cable } from "./cable.ts";

const KEPT = 300;
const DAY_MS = 86_400_000;
const PRIORITY = { order: "priority" } as const;

type Side = Awaited<ReturnType<typeof openSide>>;

async function openSide(servers: string, path: string, options: QueueOptions) {
  const cable = new Cable();
  const traffic = new CountingTransport(cable);
  const client = await connect(servers, { transport: traffic, exactlyOnce: false });
  onTestFinished(() => client.close());
  const queue = new Queue(client, path, { sizeMax: Infinity, ...options });
  return { client, cable, traffic, queue };
}

async function finishOne({ queue }: Side): Promise<string> {
  await using item = await queue.take();
  await item.done();
  return item.text();
}

/** Returns the requests and the received bytes of one `step`, on average. */
async function costOf({ traffic }: Side, steps: number, step: (at: number) => Promise<unknown>) {
  const { requests, receivedBytes } = traffic;
  for (let at = 0; at < steps; at++) await step(at);
  return {
    requests: (traffic.requests - requests) / steps,
    bytes: (traffic.receivedBytes - receivedBytes) / steps,
  };
}

/** Repeats `step` until it no longer lists a queue of `size` items. */
function untilUnlisted(side: Side, size: number, step: (at: number) => Promise<unknown>) {
  const isCheap = async () => (await costOf(side, 1, step)).bytes < Math.max(10 * size, 3000);
  return eventually("a take needs no listing", isCheap);
}

/** @param long the size of the longest queue. */
export function testBacklogs(servers: () => string, long: number): void {
  let queues = 0;

  /** Returns a consumer, and another client of the same queue. */
  async function open(size: number, options: QueueOptions = {}, put: PutOptions = {}) {
    const path = `/backlog-${queues++}`;
    const [own, other] = [
      await openSide(servers(), path, options),
      await openSide(servers(), path, options),
    ];
    await fillQueue(other.client, other.queue, size, put);
    return { own, other, path };
  }

  /** A priority queue whose consumer learns new items from its extra session. */
  async function openFollowed() {
    const { own, other, path } = await open(KEPT, PRIORITY);
    const urgent = async (): Promise<void> => {
      await other.queue.put("urgent", { priority: -1 });
      expect(await finishOne(own)).toBe("urgent");
    };
    return { own, other, path, urgent };
  }

  test.each<[string, QueueOptions, PutOptions, (at: number) => PutOptions, string]>([
    ["fifo", {}, {}, () => ({}), "job"],
    ["priority", PRIORITY, {}, (at) => ({ priority: -1 - at }), "new"],
    ["kazoo", { layout: "kazoo" }, {}, () => ({}), "job"],
    ["delay", { order: "delay" }, { delayMs: DAY_MS }, () => ({ delayMs: 20 }), "new"],
  ])("%s: a take beside a producer costs the same with any backlog", async (...row) => {
    const [, options, put, putOf, expected] = row;
    const measure = async (size: number) => {
      const { own, other } = await open(size, options, put);
      const step = async (at: number): Promise<void> => {
        await other.queue.put("new", putOf(at));
        expect(await finishOne(own)).toBe(expected);
      };
      await untilUnlisted(own, size, step);
      return costOf(own, 30, step);
    };
    for (const { requests, bytes } of [await measure(KEPT), await measure(long)]) {
      expect(requests).toBeLessThan(30);
      expect(bytes).toBeLessThan(3500);
    }
  });

  test.each([{}, PRIORITY])("a consumer alone needs no extra session (%j)", async (options) => {
    const { own } = await open(KEPT, options);
    const { bytes, requests } = await costOf(own, KEPT, () => finishOne(own));
    expect([own.traffic.connections, await own.queue.tryTake()]).toEqual([1, null]);
    expect(bytes).toBeLessThan(2500);
    expect(requests).toBeLessThan(11);
  });

  test("a queue whose items are all claimed needs no extra session", async () => {
    const { own, other } = await open(60, PRIORITY);
    for (let left = 60; left > 0; left--) await other.queue.take();
    for (let left = 5; left > 0; left--) {
      await other.queue.put("new");
      await finishOne(own);
    }
    expect(own.traffic.connections).toBe(1);
  });

  test("a consumer that gets no extra session keeps the order", async () => {
    const { other, path } = await open(KEPT, PRIORITY);
    const [first, later] = [new Cable(), new Cable()];
    later.pullOut();
    const transport: CountingTransport = new CountingTransport({
      connect: (...given) => (transport.connections === 1 ? first : later).connect(...given),
    });
    await using client = await connect(servers(), { transport });
    const queue = new Queue(client, path, PRIORITY);
    for (let round = 1; round <= 6; round++) {
      await other.queue.put(`${round}`, { priority: -round });
      expect((await queue.take()).text()).toBe(`${round}`);
    }
    expect(transport.connections).toBeGreaterThan(1);
  });

  test("items that are newer than the listing follow when it is used up", async () => {
    const { own, other } = await open(60);
    await own.queue.take();
    for (let left = 59; left > 0; left--) await other.queue.take();
    await other.queue.put("new");
    expect((await own.queue.tryTake())?.text()).toBe("new");
  });

  test.each(["release", "session"])("an item returns to its place by its %s", async (how) => {
    const { own, other } = await open(KEPT);
    const held = await other.queue.take();
    await finishOne(own);
    await finishOne(own);
    await (how === "release" ? held.release() : other.client.close());
    expect((await own.queue.take()).id).toBe(held.id);
  });

  test("a waiting consumer is woken by a requeued item, and by a new one", async () => {
    const { own, other, path } = await open(KEPT, { order: "delay" }, { delayMs: DAY_MS });
    await untilUnlisted(own, KEPT, async () => {
      await other.queue.put("soon", { delayMs: 20 });
      await finishOne(own);
    });
    await other.queue.put("held");
    const held = await other.queue.take();
    for (const cause of [() => held.release(), () => other.queue.put("new")]) {
      // A poll would find the item too.
      const waiting = own.queue.take({ signal: AbortSignal.timeout(POLL_INTERVAL_MS - 1000) });
      await eventually("it waits", async () => {
        const { children } = await other.client.getChildren(`${path}-claims`);
        return children.some((name) => name.includes("-waiter-"));
      });
      for (let left = 10; left > 0; left--) await own.client.sync();
      await cause();
      await (await waiting).done();
    }
    expect(await own.queue.size()).toBe(KEPT);
  });

  test("a postponed item lets others pass, and then returns to its place", async () => {
    const { own, other } = await open(KEPT);
    await finishOne(own);
    const [far, near] = [await other.queue.take(), await other.queue.take()];
    await far.release({ delayMs: DAY_MS });
    await near.release({ delayMs: 50 });
    const dueMs = Date.now() + 50;
    await eventually("it is due", () => Date.now() > dueMs);
    expect((await own.queue.take()).id).toBe(near.id);
    expect((await own.queue.take()).id > near.id).toBe(true);
  });

  test.each([{}, PRIORITY])("three consumers keep the order of a model (%j)", async (options) => {
    const { own, other, path } = await open(KEPT, options);
    const sides = [own, other, await openSide(servers(), path, options)];
    const random = seededRandom(1);
    const held: QueueItem[] = [];
    const free = async (): Promise<string[]> => {
      const { children } = await other.client.getChildren(path);
      return children.filter((name) => !held.some(({ id }) => id === name)).sort();
    };
    for (let step = 0; step < 400; step++) {
      const { queue, client } = sides[randomInt(random, 0, sides.length)]!;
      const choice = random.next();
      if (choice < 0.2) {
        await queue.put("new", options === PRIORITY ? { priority: randomInt(random, -9, 3) } : {});
      } else if (choice < 0.25) {
        await client.delete(`${path}/${(await free())[randomInt(random, 0, 20)]!}`);
      } else if (choice < 0.6) {
        const [first] = await free();
        held.push(await queue.take());
        expect(held.at(-1)?.id, `step ${step}`).toBe(first);
      } else {
        const [item] = held.splice(randomInt(random, 0, held.length), 1);
        await (choice < 0.9 ? item?.done() : item?.release());
      }
    }
  });

  test("many consumers with the same listing neither list again nor fight", async () => {
    const [consumers, each] = [10, 30];
    const { other, path } = await open(long);
    const opening = Array.from({ length: consumers }, () => openSide(servers(), path, {}));
    const sides = await Promise.all(opening);
    for (const { queue } of sides) await (await queue.take()).release();
    const before = (await other.client.setData(path, "")).mzxid;
    const costs = await Promise.all(sides.map((side) => costOf(side, each, () => finishOne(side))));
    const { mzxid, numChildren } = await other.client.setData(path, "");
    expect(numChildren).toBe(long - consumers * each);
    expect(Number(mzxid - before) / (consumers * each)).toBeLessThanOrEqual(6);
    expect(Math.max(...costs.map(({ bytes }) => bytes))).toBeLessThan(10_000);
  });

  test("a consumer that is far behind lists once instead of asking for each item", async () => {
    const { own, other, path } = await open(KEPT);
    await finishOne(own);
    const names = (await other.client.getChildren(path)).children.sort();
    const gone = names.slice(0, 200).map((name) => `${path}/${name}`);
    await other.client.multi(gone.map((one) => ({ type: "delete", path: one })));
    const take = async () => expect((await own.queue.take()).id).toBe(names[200]);
    expect((await costOf(own, 1, take)).requests).toBeLessThan(20);
  });

  test("a queue that is created anew is listed anew", async () => {
    const { own, other, path } = await open(KEPT);
    await finishOne(own);
    await other.client.deleteSubtree(path);
    await fillQueue(other.client, other.queue, KEPT + 1);
    await other.client.delete(`${path}/queue-0000000100`);
    expect((await own.queue.take()).id).toBe("queue-0000000000");
  });

  test("an unreadable item does not block the search for deleted ones", async () => {
    const { own, other, path } = await open(KEPT);
    own.client.onError(() => undefined);
    await finishOne(own);
    const acl = [{ perms: Perms.admin, id: { scheme: "world", id: "anyone" } }];
    await other.client.setAcl(`${path}/queue-0000000001`, acl);
    await other.client.delete(`${path}/queue-0000000002`);
    expect((await own.queue.take()).id).toBe("queue-0000000003");
  });

  test("an item that came during an outage keeps its priority", async () => {
    const { own, other, urgent } = await openFollowed();
    await untilUnlisted(own, KEPT, urgent);
    own.cable.pullOut();
    await other.queue.put("missed", { priority: -1 });
    const taking = finishOne(own);
    own.cable.plugIn();
    expect(await taking).toBe("missed");
    await urgent();
  });

  test("the extra session has the client's chroot, and ends with the client", async () => {
    const options = { layout: "kazoo", ...PRIORITY } as const;
    const { other, path } = await open(KEPT, options);
    const own = await openSide(servers() + path, "/", options);
    await untilUnlisted(own, KEPT, async () => {
      await other.queue.put("urgent", { priority: 0 });
      expect(await finishOne(own)).toBe("urgent");
    });
    expect(own.traffic.open.size).toBe(2);
    await own.client.close();
    await eventually("no connection is left", () => own.traffic.open.size === 0);
  });

  test("the extra session follows a late login", async () => {
    const { own, other, urgent } = await openFollowed();
    await untilUnlisted(own, KEPT, urgent);
    expect(own.traffic.connections).toBe(2);
    for (const { client } of [own, other]) await client.addAuth("digest", "late:password");
    const acl = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];
    const secret = async (): Promise<void> => {
      await other.client.multi([{ ...(await other.queue.putOp("secret", { priority: -1 })), acl }]);
      expect(await finishOne(own)).toBe("secret");
    };
    await untilUnlisted(own, KEPT, secret);
    expect(own.traffic.open.size).toBe(2);
  });

  test("a dropped Queue is freed at once, while one in use keeps its watch", async () => {
    const { own, other, path, urgent } = await openFollowed();
    const useOnce = async (): Promise<WeakRef<Queue>> => {
      const side = { ...own, queue: new Queue(own.client, path, PRIORITY) };
      await untilUnlisted(side, KEPT, async () => {
        await other.queue.put("urgent", { priority: -1 });
        await finishOne(side);
      });
      return new WeakRef(side.queue);
    };
    const dropped = await useOnce();
    await untilUnlisted(own, KEPT, urgent);
    const isFreed = (): boolean => {
      collectGarbage();
      return dropped.deref() === undefined;
    };
    // The end of the idle watch would free it too.
    await eventually("it is freed", isFreed, POLL_INTERVAL_MS);
    expect((await costOf(own, 5, urgent)).bytes).toBeLessThan(3500);
  });

  test("the application's watches of the queue's path stay as they are", async () => {
    const { own, other, path, urgent } = await openFollowed();
    const events: WatchEvent[] = [];
    await own.client.addWatch(path, (event) => events.push(event));
    await untilUnlisted(own, KEPT, urgent);
    await own.client.getData(path, { watch: () => undefined });
    expect((await costOf(own, 5, urgent)).bytes).toBeLessThan(3500);
    events.length = 0;
    await other.queue.put("seen");
    await other.queue.put("seen");
    await own.client.sync();
    const event = { type: "nodeChildrenChanged", path };
    expect([own.traffic.connections, events]).toEqual([2, [event, event]]);
  });
}
