/** Caches and watches notice changes of permissions, which have no events in ZooKeeper. */
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { Group, Perms, Services, TreeCache, type WatchEvent } from "../../../src/index.ts";
import { CacheAudit } from "../../../src/recipes/cache/cache-audit.ts";
import { CachedTree } from "../../../src/recipes/cache/cached-tree.ts";
import { eventually } from "../../support/eventually.ts";
import { connect } from "../../support/strict-client.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady: told, servers } = await twoClients();
/** Like a client of ZooKeeper, it hears nothing of ACLs. */
const steady = await connect(servers, { exactlyOnce: false });
afterAll(() => steady.close());

const aclOf = (perms: number) => [{ perms, id: { scheme: "world", id: "anyone" } }];
const [OPEN, CLOSED] = [aclOf(Perms.all), aclOf(Perms.all & ~Perms.read)];
const NEVER = { checkMs: 3_600_000 };
const parents = "persistent";

const textOf = (cache: TreeCache, path: string) => cache.get(path)?.data?.toString();

function collectReports(): string[] {
  const reports: string[] = [];
  onTestFinished(steady.onError((_, { path }) => reports.push(String(path))));
  return reports;
}

test("an idle cache is told of a lost permission, and reads only that node", async () => {
  for (const name of ["a", "b"]) await steady.create(`/app/told/${name}`, "on", { parents });
  await using client = await connect(`${servers}/app`, { exactlyOnce: "ifAvailable" });
  const reports: unknown[] = [];
  client.onError((_, { path }) => reports.push(path));
  using cache = await TreeCache.open(client, "/told", NEVER);
  const reads = vi.spyOn(client, "getData");
  await steady.setAcl("/app/told/b", aclOf(Perms.read | Perms.admin));
  await steady.setAcl("/app/told/a", CLOSED);
  await steady.setData("/app/told/a", "off");
  await eventually("it has noticed", () => cache.get("/told/a") === null);
  expect(cache.problems.get("/told/a")).toMatchObject({ code: "noAuth" });
  await steady.setAcl("/app/told/a", OPEN);
  await eventually("it is back", () => textOf(cache, "/told/a") === "off");
  expect(cache.problems.size).toBe(0);
  expect(reads.mock.calls.map(([path]) => path)).toEqual(["/told/a", "/told/a"]);

  await steady.setAcl("/app/told", CLOSED);
  await eventually("the cache has failed", () => reports.includes("/told"));
  expect(() => cache.revision).toThrow("permission denied");
});

test("a persistent watch gets watchSet only if its client's read permission changes", async () => {
  const path = await steady.create("/watched/a", "", { parents });
  await steady.create("/watched/secret", "", { acl: CLOSED });
  const events: string[] = [];
  const record = (name: string) => (event: WatchEvent) =>
    events.push(`${name} ${event.type} ${event.path}`);
  await told.addWatch("/watched", record("recursive"), { recursive: true });
  await told.addWatch("/watched", record("parent"));
  await told.addWatch(path, record("node"));
  await told.getData(path, { watch: record("once") });
  await steady.addWatch("/watched", record("plain"), { recursive: true });
  const eventsOf = async (write: Promise<unknown>): Promise<string[]> => {
    await write;
    await told.sync();
    return events.splice(0).sort();
  };
  const both = ["node watchSet /watched/a", "recursive watchSet /watched"];
  expect(await eventsOf(steady.setAcl("/watched/secret", aclOf(Perms.admin)))).toEqual([]);
  expect(await eventsOf(steady.setAcl(path, aclOf(Perms.read | Perms.admin)))).toEqual([]);
  expect(await eventsOf(steady.setAcl(path, CLOSED))).toEqual(both);
  expect(await eventsOf(steady.setAcl(path, OPEN))).toEqual(both);
  expect(await eventsOf(steady.setData(path, "x"))).toContain("once nodeDataChanged /watched/a");
});

test("a refresh drops a node that is no longer readable, and reports it once", async () => {
  const reports = collectReports();
  for (const name of ["a", "b"]) await steady.create(`/flags/${name}`, "on", { parents });
  using cache = await TreeCache.open(steady, "/flags", NEVER);
  const changes = cache.changes();
  await steady.setAcl("/flags/a", CLOSED);
  await steady.setData("/flags/a", "off");
  await cache.refresh();
  await cache.refresh();
  expect([textOf(cache, "/flags/a"), textOf(cache, "/flags/b")]).toEqual([undefined, "on"]);
  expect(cache.problems.get("/flags/a")).toMatchObject({ code: "noAuth" });
  expect((await changes.next()).value).toMatchObject({ type: "deleted", path: "/flags/a" });
  expect(reports).toEqual(["/flags/a"]);

  await steady.setAcl("/flags/a", OPEN);
  await cache.refresh();
  expect([textOf(cache, "/flags/a"), cache.problems.size]).toEqual(["off", 0]);
});

test("a refresh finds what happened while nodes were unreadable for a moment", async () => {
  for (const name of ["set", "gone", "same"]) await steady.create(`/m/${name}`, "1", { parents });
  using cache = await TreeCache.open(steady, "/m", NEVER);
  for (const name of ["set", "gone", "same"]) await steady.setAcl(`/m/${name}`, CLOSED);
  await steady.setData("/m/set", "2");
  await steady.delete("/m/gone");
  await steady.create("/m/new", "3", { acl: CLOSED });
  for (const name of ["set", "new", "same"]) await steady.setAcl(`/m/${name}`, OPEN);
  const { revision } = cache;
  await cache.refresh();
  const texts = ["set", "gone", "new", "same"].map((name) => textOf(cache, `/m/${name}`));
  expect(texts).toEqual(["2", undefined, "3", "1"]);
  expect([cache.revision - revision, cache.problems.size]).toEqual([3, 0]);
});

test("a cache fails when its root is no longer readable", async () => {
  const reports = collectReports();
  await steady.create("/root/a", "1", { parents });
  using cache = await TreeCache.open(steady, "/root", { checkMs: 10 });
  await steady.setAcl("/root", CLOSED);
  await eventually("the program is told", () => reports.includes("/root"));
  expect(() => cache.get("/root/a")).toThrow("permission denied");
  await expect(cache.refresh()).rejects.toMatchObject({ code: "noAuth" });
});

test.for([100, 5000, 60_000])("with checkMs %i, a step covers 20 nodes", async (checkMs) => {
  const root = await steady.create(`/large-${checkMs}`);
  const paths = Array.from({ length: 199 }, (_, index) => `${root}/${index}`);
  await steady.multi(paths.map((path) => ({ type: "create", path })));
  const tree = new CachedTree();
  for (const path of [root, ...paths]) tree.set(path, await steady.getData(path));
  const closed = [paths[0]!, paths.at(-1)!];
  for (const path of closed) await steady.setAcl(path, CLOSED);
  const found: string[] = [];
  const audit = new CacheAudit({
    client: steady,
    root,
    tree,
    problems: new Map(),
    signal: new AbortController().signal,
    readAgain: (path) => found.push(path),
  });
  const lists = vi.spyOn(steady, "getChildren");
  onTestFinished(() => lists.mockRestore());
  for (let step = 1; step <= 10; step++) {
    for (let ms = 0; ms < 5000; ms += checkMs) await audit.step(checkMs);
    expect(lists).toHaveBeenCalledTimes(20 * step);
  }
  expect(found).toEqual(closed);
});

test("a node with too many children to list is checked in the background, too", async () => {
  const path = await steady.create("/wide/a", "on", { parents });
  for (const letter of "abc") await steady.create(`${path}/${letter.repeat(1000)}`);
  await using client = await connect(servers, { replyBytesMax: 2000 });
  client.onError(() => undefined);
  using cache = await TreeCache.open(client, "/wide", { checkMs: 1000 });
  expect([textOf(cache, path), cache.problems.has(path)]).toEqual(["on", true]);
  await steady.setAcl(path, CLOSED);
  await eventually("it has noticed", () => cache.get(path) === null);
  expect(cache.problems.get(path)).toMatchObject({ code: "noAuth" });
  await steady.setAcl(path, OPEN);
  await eventually("it is back", () => textOf(cache, path) === "on");
  expect(cache.problems.has(path)).toBe(true);
});

test("concurrent refreshes share their requests", async () => {
  await steady.create("/shared/a", "", { parents });
  using cache = await TreeCache.open(steady, "/shared", NEVER);
  const lists = vi.spyOn(steady, "getChildren");
  onTestFinished(() => lists.mockRestore());
  await Promise.all(Array.from({ length: 50 }, () => cache.refresh()));
  expect(lists.mock.calls.length).toBeLessThan(50 * cache.size);
});

test("groups and service pools drop what they may no longer read", async () => {
  const reports = collectReports();
  await steady.create("/team/a", "", { parents });
  const lists = new Group(steady, "/team").watch();
  expect((await lists.next()).value).toHaveLength(1);
  const services = new Services(steady, "/services");
  await using instance = await services.register("api", { id: "one", address: "a" });
  using pool = await services.pool("api");
  expect(pool.pick()).toEqual(instance.instance);
  for (const path of ["/team/a", "/services/api/one"]) await steady.setAcl(path, CLOSED);
  expect((await lists.next()).value).toEqual([]);
  await lists.return();
  await eventually("the pool is empty", () => pool.pick() === null);
  expect(reports).toEqual(expect.arrayContaining(["/team/a", "/services/api/one"]));
});
