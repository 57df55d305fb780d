/** A program that uses the library of a version, and observes the result of each call. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type * as Library from "../../../src/index.ts";
import type * as Testing from "../../../src/testing/index.ts";
import { THERE, valuesOf, type Facts } from "../support/facts.ts";
import { load, loadLibrary } from "../support/version.ts";
import type { Site } from "./site.ts";

interface Program {
  readonly library: typeof Library;
  readonly client: Library.EnsembleClient;
  /** Observes the result of a call, or its error. */
  readonly see: (name: string, call: () => unknown) => Promise<void>;
}

export async function observeLibraryCalls({ version, server }: Site): Promise<Facts> {
  const library = await loadLibrary(version);
  const facts: Facts = {};
  const see: Program["see"] = async (name, call) => {
    try {
      valuesOf(name, await call(), facts);
    } catch (error) {
      const { name: kind, code, path } = error as Library.ZkError;
      const isZkError = error instanceof library.ZkError;
      valuesOf(`${name} throws`, { kind, code, isZkError, ...(path && { path }) }, facts);
    }
  };
  const root = new library.EnsembleClient(server.address);
  await root.create("/library");
  await root.close();
  const address = `${server.address}/library`;
  const client = new library.EnsembleClient(address, { sessionTimeoutMs: 30_000 });
  try {
    const program = { library, client, see };
    await useNodes(program);
    await useAccess(program);
    await useSubtreeCalls(program);
    await useRecipes(program);
    await see("connect", async () => (await library.connect(address)).close());
    await useRefusedRecipes(program);
    await useHelpers(program);
    await useTestServers(await load<typeof Testing>(version, "src/testing/index.ts"), see);
    await useChanges(program);
    await useQueueOptions(program);
    await useExactlyOnce(program, address);
  } finally {
    await see("close", () => client.close());
  }
  await see("state after close", () => client.state);
  await see("getData after close", () => client.getData("/a"));
  return facts;
}

async function useNodes({ client, see }: Program): Promise<void> {
  await see("create", () => client.create("/a", "one"));
  await see("state", () => [client.state, client.sessionTimeoutMs, client.serverIsReadOnly]);
  await see("ids", () => ({ sessionId: client.sessionId, lastZxid: client.lastZxidSeen }));
  await see("create twice", () => client.create("/a"));
  await see("create without a parent", () => client.create("/none/a"));
  await see("create with a wrong path", () => client.create("a"));
  await see("createWithStat", () => client.createWithStat("/a/b", Uint8Array.of(0, 255)));
  for (const mode of ["ephemeral", "persistentSequential", "container"] as const) {
    await see(`create ${mode}`, () => client.create(`/a/${mode}`, null, { mode }));
  }
  const withTtl = { mode: "persistentWithTtl", ttlMs: 3_600_000 } as const;
  await see("create with a TTL", () => client.create("/a/ttl", "", withTtl));
  await see("getData", () => client.getData("/a/b"));
  await see("getData of null", async () => (await client.getData("/a/ephemeral")).data);
  await see("getData of no node", () => client.getData("/none"));
  await see("exists", () => client.exists("/a"));
  await see("exists of no node", () => client.exists("/none"));
  await see("getChildren", async () => (await client.getChildren("/a")).children.toSorted());
  await see("setData", () => client.setData("/a", "two", 0));
  await see("setData with a wrong version", () => client.setData("/a", "three", 0));
  await see("delete with children", () => client.delete("/a"));
  await see("delete", () => client.delete("/a/b", 0));
  await see("sync", () => client.sync("/a"));
  await see("watch of getData", async () => {
    const { promise, resolve } = Promise.withResolvers<Library.WatchEvent>();
    await client.getData("/a", { watch: resolve });
    await client.setData("/a", "three");
    return promise;
  });
  await see("multi", () =>
    client.multi([
      { type: "check", path: "/a", version: 2 },
      { type: "create", path: "/m", data: "x" },
      { type: "setData", path: "/m", data: "y" },
      { type: "delete", path: "/m" },
    ]),
  );
  await see("multi that fails", () => client.multi([{ type: "delete", path: "/none" }]));
  await see("aborted call", async () => {
    const failure = client.getData("/a", { signal: AbortSignal.abort("the reason") });
    return failure.catch((reason: unknown) => reason);
  });
  await see("getConfig", async () => Object.keys(await client.getConfig()).includes("text"));
}

async function useAccess({ library, client, see }: Program): Promise<void> {
  const acl = [{ perms: library.Perms.all, id: { scheme: "auth", id: "" } }];
  await see("create for nobody", () => client.create("/mine", "", { acl }));
  await see("addAuth", () => client.addAuth("digest", "alice:secret"));
  await see("whoAmI", () => client.whoAmI());
  await see("create with an ACL", () => client.create("/mine", "", { acl }));
  await see("getAcl", () => client.getAcl("/mine"));
  const readOnly = [{ perms: library.Perms.read, id: { scheme: "world", id: "anyone" } }];
  await see("setAcl", () => client.setAcl("/mine", readOnly, 0));
  await see("setData without the right", () => client.setData("/mine", "x"));
  await see("reconfigure that is refused", () => client.reconfigure({ remove: [1] }));
}

async function useSubtreeCalls({ client, see }: Program): Promise<void> {
  await see("chroot", () => client.chroot);
  await see("countDescendants", () => client.countDescendants("/a"));
  await see("getEphemerals", () => client.getEphemerals());
  await see("transaction", () => client.transaction().create("/t", "x").check("/t", 0).commit());
  await see("addWatch", async () => {
    const { promise, resolve } = Promise.withResolvers<Library.WatchEvent>();
    await client.addWatch("/t", resolve, { recursive: true });
    await client.create("/t/below");
    return promise;
  });
  await see("removeWatches", () => client.removeWatches("/t"));
}

async function useRecipes({ library, client, see }: Program): Promise<void> {
  /** Other libraries and other versions must understand the names of these nodes. */
  const namesBelow = async (path: string): Promise<string[]> => {
    const { children } = await client.getChildren(path);
    return children.map((name) => name.replace(/[\da-f]{8}[-\da-f]{24,28}/u, "ID")).sort();
  };
  for (const layout of ["curator", "kazoo"] as const) {
    const path = `/lock-${layout}`;
    const lock = () => new library.Lock(client, path, { layout });
    await see(`Lock of ${layout}`, () =>
      lock().run(async () => [await lock().tryAcquire(), await namesBelow(path)]),
    );
  }
  await see("ReadWriteLock", async () => {
    const { read, write } = new library.ReadWriteLock(client, "/read-write");
    return read.run(async () => [await write.tryAcquire(), await namesBelow("/read-write")]);
  });
  await see("MultiLock", () => new library.MultiLock(client, ["/x", "/y"]).run(async () => "ran"));
  await see("Semaphore", () => {
    const semaphore = new library.Semaphore(client, "/semaphore", 1);
    return semaphore.run(async () => [
      await semaphore.tryAcquire(),
      await namesBelow("/semaphore"),
    ]);
  });
  await see("Election", () => {
    const election = new library.Election(client, "/election", { id: "me" });
    return election.run(async () => [(await election.leader())?.id, await namesBelow("/election")]);
  });
  await see("Counter", async () => {
    const counter = new library.Counter(client, "/counter");
    return [await counter.add(5n), await counter.get(), (await client.getData("/counter")).data];
  });
  await see("Barrier", async () => {
    const barrier = new library.Barrier(client, "/barrier");
    await barrier.set();
    const isSet = (await client.exists("/barrier")) !== null;
    await barrier.remove();
    await barrier.wait();
    return isSet;
  });
  await see("Queue", async () => {
    const queue = new library.Queue(client, "/queue");
    await queue.put("job");
    const names = await namesBelow("/queue");
    const item = await queue.take();
    await item.done();
    return [names, item.data, await queue.size()];
  });
  await see("Group", async () => {
    const group = new library.Group(client, "/group");
    await group.register("me", "data");
    return group.members();
  });
  await see("Services", async () => {
    const services = new library.Services(client, "/services");
    await services.register("web", { id: "one", address: "web-1", port: 80 });
    return [await services.names(), await services.list("web")];
  });
  await see("TreeCache", async () => {
    using cache = await library.TreeCache.open(client, "/t");
    return [cache.size, cache.getChildren("/t"), cache.get("/t")];
  });
  await see("LiveConfig", async () => {
    using config = await library.LiveConfig.open(client, "/t", (text) => `parsed ${text}`);
    return config.value;
  });
}

/** A refused write of a recipe is a `MultiError` that names the recipe's path. */
async function useRefusedRecipes({ library, client, see }: Program): Promise<void> {
  const counter = new library.Counter(client, "/refusing-counter");
  const queue = new library.Queue(client, "/refusing-queue");
  const calls = { "Counter#add": () => counter.add(1n), "Queue#put": () => queue.put("job") };
  for (const call of Object.values(calls)) await call();
  const readOnly = [{ perms: library.Perms.read, id: { scheme: "world", id: "anyone" } }];
  const folders = (await client.getChildren(queue.path)).children.map((n) => `${queue.path}/${n}`);
  for (const path of [counter.path, queue.path, ...folders]) await client.setAcl(path, readOnly);
  for (const [name, call] of Object.entries(calls)) {
    await see(`${name} without the right`, async () => {
      const error: unknown = await call().catch((failure: unknown) => failure);
      if (!(error instanceof library.ZkError)) return error;
      const path = error.path?.replace(/receipt-.*/u, "receipt-ID");
      const seen = { name: error.name, code: error.code, path };
      if (!(error instanceof library.MultiError)) return seen;
      return { ...seen, MultiError: { failedIndex: error.failedIndex, codes: error.codes } };
    });
  }
}

async function useHelpers({ library, client, see }: Program): Promise<void> {
  await see("ensurePath", () => client.ensurePath("/h/a/b"));
  await see("createOrSet of no node", () => client.createOrSet("/h/text", "one"));
  await see("createOrSet", () => client.createOrSet("/h/text", "two"));
  await see("getText", () => client.getText("/h/text"));
  await see("setJson", () => client.setJson("/h/a", { list: [1] }));
  await see("getJson", () => client.getJson("/h/a"));
  await see("getJson of other text", () => client.getJson("/h/text"));
  await see("deleteSubtree", () => client.deleteSubtree("/h").then(() => client.exists("/h")));
  await see("digestAcl", () => library.digestAcl("alice", "secret"));
  await see("toJson", () => library.toJson({ list: [1] }));
  await see("ReentrantLock", () => {
    const lock = new library.ReentrantLock(client, "/reentrant", { id: "me" });
    return lock.run(() => lock.run(async () => (await client.exists("/reentrant"))?.numChildren));
  });
  await see("Election#latch", async () => {
    const election = new library.Election(client, "/latch", { id: "me" });
    const latch = election.latch();
    const seen = [(await latch.whenLeading()).isHeld, (await election.leader())?.id];
    await latch.close();
    return [...seen, await election.leader()];
  });
  await see("KeptNode", async () => {
    const node = await library.KeptNode.create(client, "/kept", "one");
    const { text } = await client.getText("/kept");
    await node.remove();
    return [text, await client.exists("/kept")];
  });
  await see("Queue#putJson", async () => {
    const queue = new library.Queue(client, "/json-queue");
    await queue.putJson({ job: 1 });
    const item = await queue.take();
    await item.done();
    return item.json();
  });
  for (const channel of ["tracing:ensemble:client:request:start", "ensemble:client:watch"]) {
    await see(`channel ${channel}`, async () => {
      const fields: Facts = {};
      const note = (message: unknown): void => {
        for (const field of Object.keys(message as object)) fields[field] = THERE;
      };
      subscribe(channel, note);
      await client.getData("/a", { watch: () => undefined });
      await client.setData("/a", "traced");
      await client.sync("/a");
      unsubscribe(channel, note);
      return fields;
    });
  }
}

async function useChanges({ client, see }: Program): Promise<void> {
  await client.transaction().create("/c", "one").create("/c/a", "two").commit();
  await see("getChildrenWithData", async () => [...(await client.getChildrenWithData("/c"))]);
  await see("linearizable getData", () => client.getData("/c", { linearizable: true }));
  const first = async (options?: Parameters<typeof client.changes>[1]) => {
    const sets = client.changes("/c", options);
    const next = await sets.next();
    await sets.return();
    if (next.done === true) throw new Error("The change stream has ended");
    return next.value;
  };
  const { history, ...snapshot } = await first();
  await see("changes: snapshot", () => ({ ...snapshot, history: typeof history }));
  await client.transaction().setData("/c", "three").delete("/c/a").create("/c/b").commit();
  await see("changes: resumed", async () => {
    const set = await first({ after: snapshot.zxid, history });
    return { ...set, history: set.history === history };
  });
  await see("changes of another history", () => first({ after: snapshot.zxid, history: "other" }));
}

async function useQueueOptions({ library, client, see }: Program): Promise<void> {
  const queue = new library.Queue(client, "/delaying-queue");
  await see("Queue#putOp", async () => {
    const [one, two] = [await queue.putOp("one"), await queue.putOp("two")];
    await client.transaction().add(one).add(two).commit();
    return queue.size();
  });
  await see("Queue#items with a delay and drain", async () => {
    await (await queue.take()).release({ delayMs: 3_600_000 });
    const drain = new AbortController();
    const texts = [];
    for await (const item of queue.items({ drain: drain.signal })) {
      drain.abort();
      texts.push(item.text());
      await item.done();
    }
    return [texts, await queue.size()];
  });
}

async function useExactlyOnce(program: Program, address: string): Promise<void> {
  const { library, client: plain, see } = program;
  const options = { exactlyOnce: true, sessionTimeoutMs: 30_000 };
  await using client = await library.connect(address, options);
  await see("exactlyOnce: create", () => client.create("/once", "one"));
  await see("exactlyOnce: create twice", () => client.create("/once"));
  await see("exactlyOnce: transaction", () =>
    client.transaction().setData("/once", "two").create("/once/a").commit(),
  );
  await see("ZkError#reason", () =>
    client.getData("/none").catch((error: unknown) => typeof (error as Library.ZkError).reason),
  );
  await see("concurrent Counter#add", () => {
    const counter = new library.Counter(client, "/once/counter");
    return Promise.all([1n, 2n, 3n].map((amount) => counter.add(amount)));
  });
  await see("isExactlyOnce", () => client.isExactlyOnce);
  await see("isExactlyOnce without the option", () => plain.isExactlyOnce);
}

async function useTestServers(testing: typeof Testing, see: Program["see"]): Promise<void> {
  await using ensemble = await testing.startEnsemble({ servers: 1, timeoutMs: 120_000 });
  const options = { sessionTimeoutMs: 120_000 };
  const [anna, ben] = [await ensemble.connect(options), await ensemble.connect(options)];
  const masked = (address: string): string => address.replace(/\d+$/u, "PORT");
  await see("testing: connectString", () => masked(ensemble.connectString));
  await see("testing: servers", () => ensemble.servers.map(({ id }) => id));
  await see("testing: leader", () => ensemble.leader());
  await see("testing: log", async () => typeof (await ensemble.log(1)));
  await see("testing: expireSession", async () => {
    await anna.create("/anna", "", { mode: "ephemeral" });
    await ensemble.expireSession(anna);
    return ben.exists("/anna");
  });
  await ben.create("/kept", "data");
  await see("testing: cutOff", () => ensemble.cutOff(ben));
  await see("testing: restore", () => ensemble.restore(ben));
  await see("testing: openRoute", async () => {
    const route = await ensemble.openRoute();
    await route.cut();
    await route.restore();
    return masked(route.connectString);
  });
  await see("testing: killLeader", () => ensemble.killLeader());
  await see("testing: restart", async () => {
    await ensemble.restart(1);
    return (await (await ensemble.connect(options)).getText("/kept")).text;
  });
  await see("testing: kill", () => ensemble.kill(1));
}
