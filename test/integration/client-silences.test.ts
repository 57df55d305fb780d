/** What a client or a recipe could get wrong without a word: lost watches, and reused buffers. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Group, KeptNode, LiveConfig, Lock, Perms, TreeCache } from "../../src/index.ts";
import { connect, openAcl, toJson } from "../../src/index.ts";
import type { ClientOptions, EnsembleClient } from "../../src/index.ts";
import { POLL_INTERVAL_MS } from "../../src/recipes/wake-up.ts";
import { startEnsemble, type TestEnsemble } from "../../src/testing/index.ts";
import { reportsOf } from "../client/support/fake-client.ts";
import { eventually } from "../support/eventually.ts";

const unreadable = [{ perms: Perms.all & ~Perms.read, id: { scheme: "world", id: "anyone" } }];

let ensemble: TestEnsemble;
let admin: EnsembleClient;

beforeAll(async () => {
  ensemble = await startEnsemble();
  admin = await ensemble.connect();
});

afterAll(() => ensemble.close());

async function open(options: ClientOptions = {}): Promise<EnsembleClient> {
  const client = await connect(ensemble.connectString, options);
  onTestFinished(() => client.close());
  return client;
}

/** Returns a function that lets the time pass after which recipes look again. */
function holdLooks(): () => void {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  return () => void vi.advanceTimersByTime(POLL_INTERVAL_MS);
}

/** Makes a lock's waiter, and resolves when it watches the holder's node. */
async function waitBehindHolder(client: EnsembleClient, path: string) {
  const hold = await new Lock(admin, path).acquire();
  const reads = vi.spyOn(client, "getData");
  const waiting = new Lock(client, path).acquire();
  await eventually("the waiter watches", () => reads.mock.calls.some(([at]) => at === hold.path));
  await client.sync();
  return { hold, waiting };
}

test("a root that may not be read is not taken for an empty one", async () => {
  await admin.create("/private", "", { acl: unreadable });
  await expect(TreeCache.open(admin, "/private")).rejects.toMatchObject({ code: "noAuth" });
  await expect(new Group(admin, "/private").watch().next()).rejects.toMatchObject({
    code: "noAuth",
  });
});

test.each<[string, (path: string, data: Buffer) => Promise<unknown>]>([
  ["createOrSet", (path, data) => admin.createOrSet(path, data, { parents: "persistent" })],
  ["create", (path, data) => admin.create(path, data, { parents: "persistent" })],
  [
    "protected",
    (path, data) => admin.create(path, data, { parents: "container", protected: true }),
  ],
  ["KeptNode", (path, data) => KeptNode.create(admin, path, data)],
])("%s takes the bytes at the call", async (name, write) => {
  const data = Buffer.from("first");
  const writing = write(`/${name}/node`, data);
  data.fill("x");
  await writing;
  const { children } = await admin.getChildren(`/${name}`);
  expect((await admin.getText(`/${name}/${children.join()}`)).text).toBe("first");
});

test("a cache survives removeWatches, and the program's own watcher does not", async () => {
  const client = await open();
  await admin.create("/swept", "1");
  using cache = await TreeCache.open(client, "/swept");
  const own = vi.fn<() => void>();
  await client.addWatch("/swept", own);
  await client.removeWatches("/swept");
  for (const text of ["2", "3"]) {
    await admin.setData("/swept", text);
    await cache.refresh();
    expect(cache.get("/swept")?.text()).toBe(text);
  }
  expect(own).not.toHaveBeenCalled();
});

test("a lock's waiter survives removeWatches", async () => {
  holdLooks();
  const client = await open();
  const { hold, waiting } = await waitBehindHolder(client, "/swept-lock");
  await client.removeWatches(hold.path);
  await hold.release();
  expect((await waiting).signal.aborted).toBe(false);
});

test("a loop over a watch ends with the client, whose state tells why", async () => {
  const [dying, closing] = [await open({ renewSession: false }), await open()];
  const [failing, ending] = [dying.watch("/"), closing.watch("/")];
  await Promise.all([failing.next(), ending.next()]);
  await closing.close();
  expect((await ending.next()).done).toBe(true);
  await ensemble.expireSession(dying);
  expect((await failing.next()).done).toBe(true);
  expect([closing.state, dying.state]).toEqual(["closed", "expired"]);
});

test("a configuration tells once of a lost permission, and follows again afterwards", async () => {
  const lookAgain = holdLooks();
  const client = await open();
  const reports = reportsOf(client);
  await admin.create("/limit", "1");
  using config = await LiveConfig.open(client, "/limit", Number);
  await admin.setAcl("/limit", unreadable);
  await admin.setData("/limit", "2");
  lookAgain();
  await eventually("the problem is known", () => config.problem !== null);
  lookAgain();
  await client.sync();
  await client.sync();
  expect(reports).toMatchObject([{ code: "noAuth" }]);
  await admin.setAcl("/limit", openAcl);
  lookAgain();
  await eventually("the value is new", () => config.value === 2);
  expect(config.problem).toBeNull();
});

test("a lock's waiter gets its turn when the event was withheld", async () => {
  const lookAgain = holdLooks();
  const { hold, waiting } = await waitBehindHolder(await open(), "/withheld");
  await admin.setAcl(hold.path, unreadable);
  await hold.release();
  lookAgain();
  expect((await waiting).signal.aborted).toBe(false);
});

test("a refresh reads the nodes that could not be read before", async () => {
  const client = await open();
  const reports = reportsOf(client);
  await admin.create("/mended/a/b", "1", { parents: "persistent" });
  await admin.setAcl("/mended/a", unreadable);
  using cache = await TreeCache.open(client, "/mended");
  await cache.refresh();
  expect([...cache.problems.keys()]).toEqual(["/mended/a"]);
  await admin.setAcl("/mended/a", openAcl);
  await cache.refresh();
  expect(cache.get("/mended/a/b")?.text()).toBe("1");
  expect([cache.problems.size, reports.length]).toEqual([0, 1]);
});

test("createOrSet names a missing parent, and toJson a Promise", async () => {
  await expect(admin.createOrSet("/a/b/c", "")).rejects.toThrow("its parent '/a/b' does not exist");
  expect(() => toJson({ size: Promise.resolve(4) })).toThrow("it has a Promise");
});
