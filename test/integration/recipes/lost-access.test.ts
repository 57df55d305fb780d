/** Caches notice changes of permissions, which have no events. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Group, Perms, Services, TreeCache } from "../../../src/index.ts";
import { eventually } from "../../support/eventually.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady } = await twoClients();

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

test("a large cache checks all its nodes in the background, a part at a time", async () => {
  collectReports();
  await steady.create("/large");
  const paths = Array.from({ length: 450 }, (_, index) => `/large/${index}`);
  await steady.multi(paths.map((path) => ({ type: "create", path })));
  using cache = await TreeCache.open(steady, "/large", { checkMs: 10 });
  const [lists, syncs] = [vi.spyOn(steady, "getChildren"), vi.spyOn(steady, "sync")];
  onTestFinished(() => void vi.restoreAllMocks());
  await eventually("it has made a round", () => lists.mock.calls.length > paths.length);
  expect(lists.mock.calls.length).toBeLessThanOrEqual(100 * syncs.mock.calls.length);

  const closed = [paths[0]!, paths.at(-1)!];
  for (const path of closed) await steady.setAcl(path, CLOSED);
  await eventually("it has noticed", () => closed.every((path) => cache.problems.has(path)));
  for (const path of closed) await steady.setAcl(path, OPEN);
  await eventually("they are back", () => cache.size === paths.length + 1);
  expect(cache.problems.size).toBe(0);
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
