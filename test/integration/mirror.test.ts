/** The rules of a mirror: what it copies, what it leaves alone, and what it refuses. */
import { beforeEach, describe, expect, test } from "vitest";
import { Target, isTemporaryPath } from "../../src/subtree/index.ts";
import { PathFilter, StoredState } from "../../src/subtree/mirror/index.ts";
import { TargetWriter } from "../../src/subtree/mirror/target-writer.ts";
import { Perms, openAcl } from "../../src/wire/index.ts";
import {
  Site,
  creatorOnly,
  identity,
  mirrorOnce,
  soon,
  startMirror,
} from "./support/mirror-site.ts";

const STATE = "/ensemble-mirror/%2Fapp";
const nodes = { "/app/a": "1", "/app/a/b": "2", "/app/c": "3" };

let east: Site;
let west: Site;

beforeEach(async () => {
  [east, west] = [await Site.start(nodes), await Site.start()];
});

describe("copies", () => {
  test("all kinds but ephemeral nodes are copied, and a second run writes none", async () => {
    await east.client.create("/app/q-", "s", { mode: "persistentSequential" });
    await east.client.create("/app/gone", "e", { mode: "ephemeral" });
    await east.client.create("/app/box", "c", { mode: "container" });
    await east.client.create("/app/ttl", "t", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
    await mirrorOnce(east, west);
    expect(await west.nodes()).toEqual({
      ...nodes,
      "/app/q-0000000002": "s",
      "/app/box": "c",
      "/app/ttl": "t",
    });
    expect((await mirrorOnce(east, west)).status.counts).toEqual({
      created: 0,
      changed: 0,
      deleted: 0,
    });
  });

  test("filters apply to events, and what they leave out stays at the target", async () => {
    await mirrorOnce(east, west);
    const mirror = startMirror(east, west, { filter: new PathFilter(["/a"], ["/**/tmp*"]) });
    await mirror.reaches("following");
    await east.create({ "/app/a/tmp1/x": "", "/app/d": "", "/app/a/new": "4" });
    await east.client.delete("/app/c");
    await mirror.caughtUp();
    expect(await west.nodes()).toEqual({ ...nodes, "/app/a/new": "4" });
  });

  test("a whole tree is copied without /zookeeper and the states of mirrors", async () => {
    await mirrorOnce(east, east, { target: east.end("/app2") });
    await mirrorOnce(east, west, { source: east.end("/"), target: west.end("/far/east") });
    expect((await west.client.getChildren("/far/east")).children.toSorted()).toEqual([
      "app",
      "app2",
    ]);
  });

  test("a node that is too large is reported, and the others are copied", async () => {
    await east.create({ "/app/large": "x".repeat(1_048_500), "/app/large/child": "" });
    expect((await mirrorOnce(east, west)).problems()).toEqual(["refused /app/large"]);
    expect(await west.nodes()).toEqual(nodes);
  });
});

describe("conflicts", () => {
  const meddled = { "/app/a": "1", "/app/a/b": "mine", "/app/c": "recreated", "/app/own": "mine" };
  const conflicts = ["conflict /app/a/b", "conflict /app/c", "conflict /app/own"];

  async function meddle(): Promise<void> {
    await west.client
      .transaction()
      .setData("/app/a/b", "mine")
      .delete("/app/c")
      .create("/app/c", "recreated")
      .create("/app/own", "mine")
      .commit();
    await east.client.transaction().delete("/app/a/b").delete("/app/a").commit();
  }

  test("they are kept and reported, also after a restart, until they are solved", async () => {
    const first = startMirror(east, west);
    await first.reaches("following");
    await meddle();
    await soon(first.problems).toEqual(conflicts);
    await first.stop();

    const second = startMirror(east, west);
    await second.reaches("following");
    expect(second.problems()).toEqual(conflicts);
    expect(await west.nodes()).toEqual(meddled);

    await west.client
      .transaction()
      .delete("/app/a/b")
      .delete("/app/own")
      .setData("/app/c", "3")
      .commit();
    await soon(second.problems).toEqual([]);
    await east.client.setData("/app/c", "4");
    await soon(() => west.nodes()).toEqual({ "/app/c": "4" });
  });

  test("'fail' ends the mirror, and 'overwrite' spares only ephemeral nodes", async () => {
    await mirrorOnce(east, west);
    await meddle();
    await expect(mirrorOnce(east, west, { onConflict: "fail" })).rejects.toThrow(
      "Conflict at '/app/",
    );
    expect(await west.nodes()).toEqual(meddled);
    await west.client.create("/app/live", "", { mode: "ephemeral" });
    const { events, problems } = await mirrorOnce(east, west, { onConflict: "overwrite" });
    expect(await west.nodes()).toEqual({ "/app/c": "3", "/app/live": "" });
    expect(events.filter(({ event }) => event === "overwritten")).toHaveLength(3);
    expect(problems()).toEqual(["conflict /app/live"]);
  });

  test("an equal node of somebody else is never deleted, nor a changed ACL undone", async () => {
    await west.create({ "/app/c": "3" });
    expect((await mirrorOnce(east, west)).problems()).toEqual([]);
    await east.client.delete("/app/c");
    await west.client.setAcl("/app/a", [...openAcl, ...creatorOnly]);
    expect((await mirrorOnce(east, west)).problems()).toEqual([
      "conflict /app/a",
      "conflict /app/c",
    ]);
    expect(await west.nodes()).toEqual(nodes);
  });
});

describe("access", () => {
  test("ACLs are copied, a rescan finds their changes, and the state is private", async () => {
    await east.client.setAcl("/app/a", creatorOnly);
    const closed = await east.acl("/app/a");
    const ends = { source: east.end("/app", identity), target: west.end("/app", identity) };
    const mirror = startMirror(east, west, { ...ends, rescanMs: 50 });
    await mirror.reaches("following");
    expect(await west.acl("/app/a")).toEqual(closed);
    await east.client.setAcl("/app/a/b", creatorOnly);
    await soon(() => west.acl("/app/a/b")).toEqual(closed);
    await Promise.all([
      east.client.setAcl("/app/c", creatorOnly),
      east.client.setData("/app/c", "secret"),
    ]);
    await soon(() => west.nodes()).toEqual({ ...nodes, "/app/c": "secret" });
    expect(await west.acl("/app/c")).toEqual(closed);
    expect(mirror.problems()).toEqual([]);
    await expect(mirrorOnce(east, west)).rejects.toThrow(`no permission for '${STATE}'`);
  });

  test("unreadable nodes keep their copies, and a hidden ACL needs a fixed one", async () => {
    await mirrorOnce(east, west);
    await east.client.setAcl("/app/a", creatorOnly);
    const acl = [...creatorOnly, { perms: Perms.read, id: { scheme: "world", id: "anyone" } }];
    await east.client.create("/app/hidden", "", { acl });
    const mirror = await mirrorOnce(east, west);
    expect(mirror.problems()).toEqual(["unreadable /app/a", "unreadable /app/hidden"]);
    const { problems } = mirror.status.progress();
    const exposed = problems.filter(({ reason }) => reason.includes("copy is still readable"));
    expect(exposed).toMatchObject([{ path: "/app/a" }]);
    expect(await west.nodes()).toEqual(nodes);
    const fixed = await east.acl("/app/a");
    await mirrorOnce(east, west, { acl: fixed, target: west.end("/app", identity) });
    expect(await west.acl("/app/hidden")).toEqual(fixed);
  });
});

describe("refusals", () => {
  test.each(["/app", "/"])("a missing or wrong source '%s' deletes nothing", async (root) => {
    const from = (site: Site, acceptsSource = false) =>
      mirrorOnce(site, west, { source: site.end(root), target: west.end(root), acceptsSource });
    await from(east);
    const other = await Site.start();
    await expect(from(other, true)).rejects.toThrow(
      /does not exist|has no readable persistent znode/u,
    );
    await other.create({ "/app/z": "9" });
    await expect(from(other)).rejects.toThrow("a different ensemble");
    await east.client.setAcl(root, creatorOnly);
    await expect(from(east)).rejects.toThrow("permission denied");
    expect(await west.nodes()).toEqual(nodes);
    await from(other, true);
    expect(await west.nodes()).toEqual({ "/app/z": "9" });
  });

  test("another ensemble is recognised even if its zxids are the same", async () => {
    await mirrorOnce(east, west);
    const twin = await Site.start({ "/app/z": "9" });
    const { czxid } = (await east.client.getData("/app")).stat;
    expect(await twin.client.exists("/app")).toMatchObject({ czxid });
    await expect(mirrorOnce(twin, west)).rejects.toThrow("a different ensemble");
  });

  test("a source that is replaced ends a running mirror, even with --accept-source", async () => {
    const mirror = startMirror(east, west, { acceptsSource: true });
    await mirror.reaches("following");
    await east.client
      .transaction()
      .delete("/app/a/b")
      .delete("/app/a")
      .delete("/app/c")
      .delete("/app")
      .create("/app")
      .commit();
    await expect(mirror.ended).rejects.toThrow("it was recreated");
    expect(await west.nodes()).toEqual(nodes);
  });

  test("a target must not overlap its source or another target", async () => {
    for (const root of ["/app", "/app/copy", "/"]) {
      await expect(mirrorOnce(east, east, { target: east.end(root) })).rejects.toThrow(
        "into itself",
      );
    }
    await mirrorOnce(east, west);
    await expect(mirrorOnce(east, west, { target: west.end("/app/a") })).rejects.toThrow(
      "overlaps '/app'",
    );
  });

  test("a mirror does not copy back what an active one copies", async () => {
    const forth = startMirror(east, west);
    await forth.reaches("following");
    await expect(mirrorOnce(west, east)).rejects.toThrow("bring deleted znodes back");
    expect(await east.client.exists(STATE)).toBeNull();

    // A chain, another subtree, and a part of this one
    await mirrorOnce(west, await Site.start());
    await mirrorOnce(west, east, { target: east.end("/back") });
    await mirrorOnce(west, east, { filter: new PathFilter(["/own"], []) });

    // After a failover, the directions change places.
    const state = await StoredState.open({ client: west.client, root: "/app" });
    await state.setStopped(true);
    await startMirror(west, east).reaches("following");
    await state.setStopped(false);
    await expect(forth.ended).rejects.toThrow("bring deleted znodes back");
  });

  test("a mirror warns if it may not read the state of one that could copy back", async () => {
    const next = await Site.start();
    const warnings = async (root: string) => {
      const sides = { source: west.end(root), target: next.end(root) };
      const { events } = await mirrorOnce(west, next, sides);
      return events.filter(({ event }) => event === "noReverseCheck");
    };
    await west.create({ "/other": "" });
    await startMirror(east, west, { target: west.end("/app", identity) }).reaches("following");
    expect(await warnings("/app")).toMatchObject([{ path: STATE }]);
    expect(await next.nodes()).toEqual(nodes);
    expect(await warnings("/other")).toEqual([]);
    await west.client.setAcl("/ensemble-mirror", creatorOnly);
    expect(await warnings("/app")).toMatchObject([{ path: "/ensemble-mirror" }]);
  });

  test("a mirror warns if it cannot detect a restore, and goes on", async () => {
    const warnings = async () =>
      (await mirrorOnce(east, west)).events.filter(({ event }) => event === "noRestoreCheck");
    expect(await warnings()).toEqual([]);
    await east.client.setAcl("/zookeeper", creatorOnly);
    expect(await warnings()).toMatchObject([{ path: "/zookeeper" }]);
    await east.client.setAcl("/zookeeper", openAcl);
    expect(await warnings()).toEqual([]);
    // It keeps the last mark that it could read. A write changes the mark as a restore does.
    await east.client.setAcl("/zookeeper", creatorOnly);
    await warnings();
    await east.client.setAcl("/zookeeper", openAcl);
    await east.client.setData("/zookeeper", "");
    await expect(warnings()).rejects.toThrow("was restored");
  });

  test("a mirror with filters is no obstacle to one in the other direction", async () => {
    await west.create({ "/app/west/x": "1" });
    await startMirror(east, west, { filter: new PathFilter([], ["/west"]) }).reaches("following");
    await mirrorOnce(west, east, { source: west.end("/app/west"), target: east.end("/app/west") });
    expect(await east.nodes()).toMatchObject({ "/app/west/x": "1" });
  });

  test.each([
    ['{"format":2}', "format 2"],
    ['{"format":1}', "other data"],
    ["{", "other data"],
  ])("the state %s is not used", async (text, found) => {
    await mirrorOnce(east, west);
    await west.client.setData(`${STATE}/origin`, text);
    await expect(mirrorOnce(east, west)).rejects.toThrow(`origin in format 1, found ${found}`);
  });

  test("the target refuses a writer that has missed the loss of its lock, or a stop", async () => {
    await mirrorOnce(east, west);
    const state = await StoredState.open({ client: west.client, root: "/app" });
    const target = await Target.open(west.client, "/app");
    const fence = { state, lockNode: "/lock", switchVersion: 0 };
    const writer = new TargetWriter(target, fence, new AbortController().signal);
    const write = (data: string) => writer.commit({ type: "setData", path: "/app/c", data });
    await expect(write("without the lock")).rejects.toThrow("lost the lock");
    await west.client.create("/lock");
    await write("allowed");
    await state.setStopped(true);
    await expect(write("after the stop")).rejects.toThrow("was stopped");
    expect(await west.nodes()).toEqual({ ...nodes, "/app/c": "allowed" });
  });
});

test("between Ensemble servers, no multi is split and no value goes back", async () => {
  await east.create({ "/app/x": "0", "/app/y": "0", "/app/y/job-0": "" });
  const mirror = startMirror(east, west, { rescanMs: 100 });
  await mirror.reaches("following");
  await west.client.sync();
  const seen = west.client.changes("/app", { after: west.client.lastZxidSeen });
  const LAST = 1500;
  for (let count = 1; count <= LAST; count += 10) {
    const writes = Array.from({ length: 10 }, (_, at) => count + at).map((value) =>
      east.client
        .transaction()
        .setData("/app/x", `${value}`)
        .delete(`/app/y/job-${value - 1}`)
        .delete("/app/y")
        .create("/app/y", `${value}`, {
          acl: value % 2 === 0 ? openAcl : [{ ...openAcl[0]!, perms: Perms.all - Perms.write }],
        })
        .create(`/app/y/job-${value}`)
        .commit(),
    );
    await Promise.all(writes);
  }
  let before = 0;
  for await (const { changes } of seen) {
    if (changes.every(({ path }) => isTemporaryPath(path))) continue;
    const written = changes.flatMap((one) =>
      "data" in one ? `${one.path}=${String(one.data)}` : [],
    );
    const value = Number(/\d+$/u.exec(written[0] ?? "")?.[0]);
    expect(written).toEqual([`/app/x=${value}`, `/app/y=${value}`, `/app/y/job-${value}=`]);
    expect(value).toBeGreaterThan(before);
    if ((before = value) === LAST) break;
  }
  expect(await west.nodes()).toEqual(await east.nodes());
  expect(mirror.problems()).toEqual([]);
});

test("what the source hides is copied or reported without the next full comparison", async () => {
  const mirror = startMirror(east, west);
  await mirror.reaches("following");
  await east.client.setAcl("/app/c", creatorOnly);
  await east.client.create("/app/c/child", "4");
  await east.client.setAcl("/app/c", openAcl);
  await mirror.caughtUp();
  expect(await west.nodes()).toEqual({ ...nodes, "/app/c/child": "4" });
  await east.client.create("/app/secret", "5", { acl: creatorOnly });
  await soon(() => mirror.problems()).toEqual(["unreadable /app/secret"]);
});

test("a transaction above the target's request limit is copied node by node", async () => {
  const mirror = startMirror(east, west, { target: west.end("/app", { requestBytesMax: 50_000 }) });
  await mirror.reaches("following");
  const [data, large] = ["x".repeat(30_000), "x".repeat(60_000)];
  await east.client.multi([
    { type: "setData", path: "/app/a", data },
    { type: "create", path: "/app/d", data },
    { type: "create", path: "/app/large", data: large },
  ]);
  await Promise.race([mirror.ended, mirror.caughtUp()]);
  expect(await west.nodes()).toEqual({ ...nodes, "/app/a": data, "/app/d": data });
  expect(mirror.problems()).toEqual(["refused /app/large"]);
});
