/** Read/write locks, semaphores and several locks at once, of several clients. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, type EnsembleClient } from "../../../src/client/index.ts";
import {
  Lock,
  MultiLock,
  ReadWriteLock,
  ReentrantLock,
  Semaphore,
} from "../../../src/recipes/index.ts";
import type { Hold, LockLayoutName } from "../../../src/recipes/index.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";

let ensemble: TestEnsemble;
let clients: EnsembleClient[];

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1);
  const options = { sessionTimeoutMs: 10_000 };
  const all = Array.from({ length: 4 }, () => connect(ensemble.connectString(), options));
  clients = await Promise.all(all);
});

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await ensemble.dispose();
});

function childCount(path: string): Promise<number> {
  return clients[0]!.exists(path).then((stat) => stat?.numChildren ?? 0);
}

for (const layout of ["curator", "kazoo"] as const satisfies LockLayoutName[]) {
  test(`${layout}: readers share a lock, writers do not, and both keep their turn`, async () => {
    const [a, b, c, d] = clients.map(
      (client) => new ReadWriteLock(client, `/rw/${layout}`, { layout }),
    ) as [ReadWriteLock, ReadWriteLock, ReadWriteLock, ReadWriteLock];
    const order: string[] = [];
    const reading = [await a.read.acquire(), await b.read.acquire()];
    expect(await c.write.tryAcquire()).toBeNull();
    await eventually("it has gone", async () => (await childCount(`/rw/${layout}`)) === 2);
    const note = (name: string) => async (hold: Hold) => {
      order.push(name);
      await sleep(10);
      expect(hold.isHeld).toBe(true);
      order.push(`${name} ends`);
    };
    const writing = c.write.run(note("writer"));
    await eventually("the writer waits", async () => (await childCount(`/rw/${layout}`)) === 3);
    // A later reader does not overtake the writer.
    expect(await d.read.tryAcquire()).toBeNull();
    const late = d.read.run(note("late reader"));
    await reading[0]!.release();
    await eventually("four took part", async () => (await childCount(`/rw/${layout}`)) === 3);
    expect(order).toEqual([]);
    await reading[1]!.release();
    await Promise.all([writing, late]);
    expect(order).toEqual(["writer", "writer ends", "late reader", "late reader ends"]);
    await eventually("no node is left", async () => (await childCount(`/rw/${layout}`)) === 0);
  });

  test(`${layout}: a semaphore has as many holders as permits`, async () => {
    const path = `/semaphore-${layout}`;
    const semaphores = clients.map((client) => new Semaphore(client, path, 2, { layout }));
    let holders = 0;
    let most = 0;
    const work = async (semaphore: Semaphore): Promise<void> => {
      for (let turn = 0; turn < 10; turn++) {
        await semaphore.run(async (hold) => {
          holders += 1;
          most = Math.max(most, holders);
          await sleep(5);
          expect(hold.isHeld).toBe(true);
          holders -= 1;
        });
      }
    };
    await Promise.all(semaphores.map(work));
    expect(most).toBeLessThanOrEqual(2);
    // Both permits are given, even when all ask at once.
    const tried = await Promise.all(semaphores.map((semaphore) => semaphore.tryAcquire()));
    const permits = tried.filter((permit) => permit !== null);
    expect(permits).toHaveLength(2);
    const waiting = semaphores[0]!.acquire({ signal: AbortSignal.timeout(50) });
    await expect(waiting).rejects.toThrow(/timeout/u);
    await permits[0]!.release();
    const next = await semaphores[1]!.acquire();
    await Promise.all([next.release(), permits[1]!.release()]);
    const permitsPath = layout === "kazoo" ? path : `${path}/leases`;
    await eventually("no permit is left", async () => (await childCount(permitsPath)) === 0);
  });
}

test.for(["curator", "kazoo"] as const)(
  "%s: all can see who holds and who waits",
  async (layout) => {
    await using client = await connect(ensemble.connectString());
    const rw = (id: string) => new ReadWriteLock(client, `/who/rw-${layout}`, { id, layout });
    const permits = (id: string) =>
      new Semaphore(client, `/who/permits-${layout}`, 2, { id, layout });
    const shows = (recipe: Semaphore | ReadWriteLock, expected: string) =>
      expect
        .poll(async () => {
          const { holders, waiters } = await recipe.participants();
          const lists = [holders.toSorted((one, other) => one.id.localeCompare(other.id)), waiters];
          return lists
            .map((list) => list.map((one) => one.id + (one.isReader ? "r" : "")))
            .join("|");
        })
        .toBe(expected);
    await shows(rw(""), "|");
    const first = await rw("a").read.acquire();
    await Promise.all([rw("b").read.acquire(), permits("a").acquire(), permits("b").acquire()]);
    const waiting = Promise.allSettled([rw("c").write.acquire(), permits("c").acquire()]);
    await shows(rw(""), "ar,br|c");
    await shows(permits(""), "a,b|c");
    const { path, token } = first;
    expect((await rw("").read.participants()).holders[0]).toMatchObject({ path, token });
    await client.close();
    await waiting;
  },
);

test("a reentrant lock lets in the calls within its work, and no others", async () => {
  const lock = () => new ReentrantLock(clients[0]!, "/reentrant");
  const order: string[] = [];
  const outerEnded = Promise.withResolvers<null>();
  let afterwards!: Promise<bigint>;
  const outer = lock().run(async (hold) => {
    expect(await lock().run(() => lock().run((inner) => inner))).toBe(hold);
    await eventually("the other waits", async () => (await childCount("/reentrant")) === 2);
    void lock().run(() => sleep(50).then(() => order.push("inner")));
    afterwards = outerEnded.promise.then(() => lock().run(({ token }) => token));
    return hold.token;
  });
  await eventually("it is held", async () => (await childCount("/reentrant")) === 1);
  const [token] = await Promise.all([outer, lock().run(() => order.push("other"))]);
  outerEnded.resolve(null);
  expect(order).toEqual(["inner", "other"]);
  expect(await afterwards).toBeGreaterThan(token);
});

test("kazoo's semaphores refuse another limit", async () => {
  const [one, other] = clients as [EnsembleClient, EnsembleClient];
  const layout = "kazoo";
  const permit = await new Semaphore(one, "/limited", 3, { layout }).acquire();
  const wrong = new Semaphore(other, "/limited", 4, { layout });
  await expect(wrong.tryAcquire()).rejects.toMatchObject({ code: "badArguments" });
  await permit.release();
});

test("several locks are taken together, in any order, without deadlock", async () => {
  const paths = ["/multi/a", "/multi/b", "/multi/c"];
  const busy = new Set<string>();
  const work = async (client: EnsembleClient, index: number): Promise<void> => {
    for (let turn = 0; turn < 10; turn++) {
      const mine = [paths[(index + turn) % 3]!, paths[(index + turn + 1) % 3]!];
      await new MultiLock(client, mine).run(async (hold) => {
        for (const path of mine) {
          expect(busy).not.toContain(path);
          busy.add(path);
        }
        await hold.transaction().check("/multi").commit();
        for (const path of mine) busy.delete(path);
      });
    }
  };
  await Promise.all(clients.map(work));
});

test("several locks are all or none, and one that is lost ends the hold", async () => {
  const [one, other] = clients as [EnsembleClient, EnsembleClient];
  const single = await new Lock(one, "/all/b").acquire();
  const all = new MultiLock(other, ["/all/c", "/all/b", "/all/a"]);
  expect(await all.tryAcquire()).toBeNull();
  await expect(all.acquire({ signal: AbortSignal.timeout(50) })).rejects.toThrow(/timeout/u);
  const a = await new Lock(one, "/all/a").acquire({ signal: AbortSignal.timeout(DEADLINE_MS) });
  await Promise.all([a.release(), single.release()]);
  const hold = await all.acquire();
  await one.delete(hold.holds.get("/all/b")!.path);
  await eventually("the holder knows", () => hold.signal.aborted);
  expect(hold.isHeld).toBe(false);
  const late = hold.transaction().create("/all/late").commit();
  await expect(late).rejects.toMatchObject({ code: "noNode" });
  await eventually("the others are free", async () => (await childCount("/all/c")) === 0);
});

test("a lock refuses to share its path with another layout, which would not wait for it", async () => {
  const [one, other] = clients as [EnsembleClient, EnsembleClient];
  for (const [first, second] of [
    ["curator", "kazoo"],
    ["kazoo", "curator"],
  ] as const) {
    await using hold = await new Lock(one, `/mixed/${first}`, { layout: first }).acquire();
    const refused = new Lock(other, `/mixed/${first}`, { layout: second }).acquire();
    await expect(refused).rejects.toThrow(
      `${hold.path.slice(-20)}' belongs to another recipe or layout`,
    );
  }
});

test("a lock refuses sequence numbers that have wrapped around", async () => {
  await clients[0]!.create("/wrapped/lock--2147483648", "", { parents: "persistent" });
  await expect(new Lock(clients[0]!, "/wrapped").acquire()).rejects.toThrow("exhausted");
});

test("the nodes of recipes have the client's default ACL", async () => {
  const auth = [{ scheme: "digest", auth: "owner:password" }];
  const defaultAcl = [{ perms: 31, id: { scheme: "auth", id: "" } }];
  await using owner = await connect(ensemble.connectString(), { auth, defaultAcl });
  await using permit = await new Semaphore(owner, "/private", 1).acquire();
  for (const path of ["/private", permit.path]) {
    await expect(clients[0]!.getData(path)).rejects.toMatchObject({ code: "noAuth" });
  }
});
