/**
 * Our recipes on the same paths as Curator's and kazoo's, on Ensemble and on ZooKeeper servers. A
 * token is valid while its node exists; the checker asks the servers for that at each new holder.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Group,
  Lock,
  Partitioner,
  Perms,
  Queue,
  Semaphore,
  Services,
  TreeCache,
  connect,
  type EnsembleClient,
} from "../../src/index.ts";
import { inAnySession } from "../../src/recipes/retry.ts";
import { ScriptSite, UNTIL_FINISHED, whenQueued } from "../integration/support/script-site.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { freezeProcess } from "../support/freeze-process.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { recipePrograms, startRecipePeer, type RecipePeer } from "./support/recipe-peer.ts";

const LIBRARIES = ["curator", "kazoo"] as const;
/** What we hold, and what the other library holds. One of a semaphore's two permits is taken. */
const RIVALS = [
  ["lock", "lock"],
  ["read", "write"],
  ["write", "read"],
  ["semaphore", "semaphore"],
  ["election", "election"],
] as const;
const TURNS = 10;

let group: TestEnsemble;
let client: EnsembleClient;
const peers = {} as Record<keyof typeof recipePrograms, RecipePeer>;

/** A write, because a sync at a ZooKeeper leader may miss what its followers have applied. */
const catchUp = () => inAnySession(client, undefined, () => client.setData("/ours", ""));

async function repeat<T>(count: number, step: (at: number) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  for (let at = 0; at < count; at++) results.push(await step(at));
  return results;
}

/** Returns our side and the other side of each contest. `acquire` fails when two hold at once. */
async function contests(name: string) {
  const all = LIBRARIES.flatMap((layout) =>
    RIVALS.map(async ([ourKind, otherKind]) => {
      const path = `/${layout}/${name}-${ourKind}`;
      if (ourKind === "semaphore") await new Semaphore(client, path, 2, { layout }).acquire();
      let last = { node: "/nobody", token: 0n };
      const side = (peer: RecipePeer, kind: string) => ({
        ask: (verb: string) => peer.ask(path, verb),
        async acquire() {
          const node = await peer.ask(path, "acquire", kind);
          const former = last;
          const own = (last = { node, token: 0n });
          await catchUp();
          expect(await client.exists(former.node), `${former.node} beside ${node}`).toBeNull();
          own.token = (await client.exists(node))!.czxid;
          expect(own.token, node).toBeGreaterThan(former.token);
        },
      });
      return { ours: side(peers.ours, ourKind), other: side(peers[layout], otherKind) };
    }),
  );
  return Promise.all(all);
}

async function drain(queue: Queue): Promise<string[]> {
  await catchUp();
  const item = await queue.tryTake();
  await item?.done();
  return item === null ? [] : [String(item.data), ...(await drain(queue))];
}

function sharedWith(layout: (typeof LIBRARIES)[number]): void {
  const ask: RecipePeer["ask"] = (...words) => peers[layout].ask(...words);

  test("shell scripts wait for its holders, and make them wait", async () => {
    const site = new ScriptSite(group.connectString());
    const contests = [
      ["lock", "lock", ""],
      ["election", "elect", ""],
      ["semaphore", "lock --holders 2", layout === "curator" ? "/locks" : "-__lock__"],
    ] as const;
    const started = contests.map(async ([kind, command, queueSuffix]) => {
      const path = `/${layout}/script-${kind}`;
      if (kind === "semaphore") await new Semaphore(client, path, 2, { layout }).acquire();
      // Holders of a semaphore have left its queue.
      const whenOneWaits = () => whenQueued(client, path + queueSuffix, queueSuffix === "" ? 2 : 1);
      await ask(path, "acquire", kind);
      const script = `${UNTIL_FINISHED}; touch ${kind}`;
      const run = site.start(`${command} ${path} --layout ${layout}`, script);
      await whenOneWaits();
      expect(run.output).toBe("");
      await ask(path, "release");
      await run.match(/started/u);
      const next = ask(path, "acquire", kind).then(() => existsSync(join(site.folder, kind)));
      await whenOneWaits();
      return () => Promise.all([run.exit, next, next.then(() => ask(path, "release"))]);
    });
    const ends = await Promise.all(started);
    site.finish();
    for (const end of ends) expect(await end()).toEqual([0, true, expect.any(String)]);
  });

  test("its semaphore keeps out our lock, and its lock our semaphore", async () => {
    const ours = {
      semaphore: (path: string) => new Lock(client, path, { layout }),
      lock: (path: string) => new Semaphore(client, path, 2, { layout }),
    };
    for (const [kind, recipeAt] of Object.entries(ours)) {
      const path = `/${layout}/mixed-${kind}`;
      await ask(path, "acquire", kind);
      await catchUp();
      await expect(recipeAt(path).acquire()).rejects.toThrow("belongs to another recipe");
      await ask(path, "release");
    }
  });

  test("each item of a queue goes to one consumer", async () => {
    const queue = new Queue(client, `/${layout}/work`, { layout });
    await repeat(20, (at) =>
      Promise.all([queue.put(`a${at}`), ask(queue.path, "put", "fifo", `b${at}`, 0)]),
    );
    const held = await queue.take();
    await ask(queue.path, "consume");
    await eventually("the other has begun", async () => (await queue.size()) < 38);
    const ours = [String(held.data), ...(await drain(queue))];
    await held.done();
    await eventually("the queue is empty", async () => (await queue.size()) === 0);
    const all = [...ours, ...(await ask(queue.path, "consumed")).split(",")];
    expect([all.length, new Set(all).size]).toEqual([40, 40]);
  });

  test("priorities and simple queues mean the same", async () => {
    const queue = new Queue(client, `/${layout}/ranked`, { layout, order: "priority" });
    const ranks = layout === "curator" ? [-11, -1, 0, 171] : [0, 9, 10, 171];
    for (const priority of ranks.toReversed()) {
      await queue.put(`a${priority}`, { priority });
      await ask(queue.path, "put", "priority", `b${priority}`, priority);
    }
    expect(await drain(queue)).toEqual(ranks.flatMap((rank) => [`a${rank}`, `b${rank}`]));
    const simple = new Queue(client, `/${layout}/simple`, { layout: `${layout}-simple` });
    await simple.put("a");
    await ask(simple.path, "put", "simple", "b", 0);
    expect([await ask(simple.path, "poll"), await drain(simple)]).toEqual(["a", ["b"]]);
  });

  test.each(["int32", layout === "curator" ? "int64" : "text"] as const)(
    "a counter of %s gives out each value once",
    async (format) => {
      const counter = new Counter(client, `/${layout}/${format}`, { format });
      await counter.add(0n);
      // Kazoo gives up when another client was faster.
      const add = (): Promise<bigint> =>
        ask(counter.path, "add", format).then(BigInt, (error: unknown) => {
          expect(String(error)).toContain("RetryFailedError");
          return add();
        });
      const values = await Promise.all([repeat(20, () => counter.add()), repeat(20, add)]);
      await catchUp();
      expect([new Set(values.flat()).size, await counter.get()]).toEqual([40, 40n]);
    },
  );

  test("barriers hold both back", async () => {
    const barrier = new Barrier(client, `/${layout}/barrier`);
    await ask(barrier.path, "set-barrier");
    await catchUp();
    const passing = ask(barrier.path, "pass-barrier");
    const waiting = barrier.wait({ signal: AbortSignal.timeout(200) });
    await expect(Promise.race([passing, waiting])).rejects.toThrow(/timeout/u);
    await Promise.all([passing, barrier.wait(), barrier.remove()]);
    // Which member leaves last depends on their random names.
    await repeat(TURNS, async (at) => {
      const round = new DoubleBarrier(client, `/${layout}/round-${at}`, 2);
      await Promise.all([round.enter(), ask(round.path, "enter")]);
      await Promise.all([round.leave(), ask(round.path, "release")]);
    });
  });

  test.each(layout === "curator" ? [layout] : ([layout, "kazoo-shallow"] as const))(
    "members of the layout %s see each other",
    async (name) => {
      const members = new Group(client, `/${layout}/group-${name}`, { layout: name });
      await members.register("ours");
      expect(await ask(members.path, "join", name)).toBe("other,ours");
      await eventually(
        "both are listed",
        async () => (await members.members()).map(({ id }) => id).join() === "other,ours",
      );
    },
  );
}

for (const kind of ["ensemble", "apache"] as const) {
  await describeWithPeers(`Recipes on ${kind} servers`, Object.values(recipePrograms), () => {
    beforeAll(async () => {
      group = await layOutSteady(3, { maxSessionTimeout: 120_000, syncLimit: 20 });
      await group.start(kind);
      client = await connect(group.connectString(), { sessionTimeoutMs: 120_000 });
      for (const library of [...LIBRARIES, "ours"] as const) {
        await client.create(`/${library}`);
        peers[library] = await startRecipePeer(library, group.connectString());
      }
    });

    afterAll(async () => {
      for (const peer of Object.values(peers)) peer.kill();
      await client.close();
      await group.dispose();
    });

    describe.each(LIBRARIES)("with %s", sharedWith);

    test("delays and services are Curator's", async () => {
      const queue = new Queue(client, "/curator/delayed", { order: "delay" });
      await peers.curator.ask(queue.path, "put", "delay", "later", 3_600_000);
      await queue.put("now");
      await peers.curator.ask(queue.path, "put", "delay", "overdue", -3_600_000);
      expect(await drain(queue)).toEqual(["overdue", "now"]);
      const services = new Services(client, "/curator/services");
      await services.register("api", { id: "ours", address: "a", port: 1, payload: "blue" });
      expect(await peers.curator.ask(services.path, "discover")).toBe("a,1,blue");
      await catchUp();
      expect((await services.list("api"))[0]).toMatchObject({
        address: "b",
        port: 2,
        payload: "green",
      });
    });

    test("items are divided as by kazoo", async () => {
      const shares = new Partitioner(client, "/kazoo/parts", "abcde", {
        id: "ours",
        settleMs: 100,
      }).shares();
      expect((await shares.next()).value?.items).toHaveLength(5);
      const [other, ours] = await Promise.all([
        peers.kazoo.ask("/kazoo/parts", "partition"),
        shares.next(),
      ]);
      expect([other, ours.value?.items]).toEqual(["a,c,e", ["b", "d"]]);
      await shares.return();
    });

    test("a cache notices that it has lost access", async () => {
      onTestFinished(client.onError(() => undefined));
      const path = await client.create("/cached/flag", "on", { parents: "persistent" });
      using cache = await TreeCache.open(client, "/cached", { checkMs: 50 });
      const perms = Perms.all & ~Perms.read;
      await client.setAcl(path, [{ perms, id: { scheme: "world", id: "anyone" } }]);
      await client.setData(path, "off");
      await eventually("it says so", () => cache.problems.has(path) && cache.get(path) === null);
    });

    test("rivals take turns", async () => {
      const sides = (await contests("turns")).flatMap(({ ours, other }) => [ours, other]);
      await Promise.all(
        sides.map((side) => repeat(TURNS, () => side.acquire().then(() => side.ask("release")))),
      );
    });

    test("holds and items pass on when their holders freeze and the leader dies", async () => {
      const all = await contests("faults");
      const queues = LIBRARIES.map((layout) => new Queue(client, `/${layout}/faults`, { layout }));
      const takeAll = (side: "ours" | "other") =>
        Promise.all([
          ...all.map((contest) => contest[side].acquire()),
          ...LIBRARIES.map(async (layout) => {
            const peer = peers[side === "ours" ? side : layout];
            expect(await peer.ask(`/${layout}/faults`, "claim")).toBe("item");
          }),
        ]);
      for (const queue of queues) await queue.put("item");
      await takeAll("ours");

      await freezeProcess(peers.ours.pid);
      const passing = takeAll("other");
      // Curator looks at the claims only when the items change.
      await eventually("the frozen consumer's claim ends", async () => {
        const { children } = await client.getChildren("/curator/faults-claims");
        return !children.some((name) => name.startsWith("ticket-"));
      });
      await queues[0]!.put("next");
      await passing;
      const beliefs = Promise.all(all.map(({ ours }) => ours.ask("is-held")));
      process.kill(peers.ours.pid, "SIGCONT");
      expect(new Set(await beliefs)).toEqual(new Set(["false"]));
      for (const { ours } of all) await expect(ours.ask("write")).rejects.toThrow("Cannot commit");
      for (const { path } of queues)
        await expect(peers.ours.ask(path, "done")).rejects.toThrow("no longer holds the item");
      expect(await drain(queues[0]!)).toEqual(["next"]);

      const busy = new Queue(client, "/ours/busy");
      const counter = new Counter(client, "/ours/count");
      const leader = await group.whenLed();
      const work = repeat(40, (at) =>
        Promise.all([busy.put(`${at}`), counter.add(), at === 20 && group.kill([leader])]),
      );
      const freeze = () =>
        Promise.all(LIBRARIES.map((library) => freezeProcess(peers[library].pid)));
      await Promise.all([takeAll("ours"), work.then(freeze)]);
      for (const { path } of queues) await peers.ours.ask(path, "done");
      expect(await drain(busy)).toEqual(Array.from({ length: 40 }, (_, at) => `${at}`));
      expect([await counter.get(), await client.exists("/stale")]).toEqual([40n, null]);
      for (const queue of queues) expect(await queue.size()).toBe(0);
    });
  });
}

await describeWithPeers("Recipes on ZooKeeper 3.5", [() => installApacheZooKeeper("3.5")], () => {
  test("work although transactions return no stat for what they create", async () => {
    const old = await layOutSteady(1);
    onTestFinished(() => old.dispose());
    await old.start("apache-3.5");
    await using own = await connect(old.connectString());
    expect(await own.transaction().create("/a").commit()).toEqual([
      { type: "create", path: "/a", stat: null },
    ]);
    expect(await new Semaphore(own, "/permits", 1).run(() => new Counter(own, "/n").add())).toBe(
      1n,
    );
    const queue = new Queue(own, "/queue");
    await queue.put("a");
    await (await queue.take()).done();
    expect(await queue.size()).toBe(0);
  });
});
