/** A moved tree has the source's containers and TTL znodes, which each side removes by itself. */
import { expect, onTestFinished, test, vi } from "vitest";
import { ZkError, digestAcl } from "../../../src/client/index.ts";
import { wantsStoredOwner } from "../../../src/client/stored-owner.ts";
import { orNull } from "../../../src/recipes/index.ts";
import { Handover, MirrorStatus, type HandoverReport } from "../../../src/subtree/mirror/index.ts";
import { systemTimers as clock } from "../../../src/system/index.ts";
import { Perms, openAcl } from "../../../src/wire/index.ts";
import { Server, type WatchedClient } from "../../integration/support/copy-tools.ts";
import { DEADLINE_MS } from "../../support/deadline.ts";

const WAIT = { timeout: DEADLINE_MS };
const HOUR_MS = 3_600_000;
const REAPS = "-Dznode.container.checkIntervalMs=10";
const NEVER_REAPS = `-Dznode.container.checkIntervalMs=${HOUR_MS}`;
const CONTAINER = { mode: "container" } as const;
const EPHEMERAL = { mode: "ephemeral" } as const;
const withTtl = (ttlMs: number) => ({ mode: "persistentWithTtl", ttlMs }) as const;

/** Both subtrees are at "/app". */
async function open(...targetSettings: string[]) {
  const [east, west] = await Promise.all([
    Server.start([NEVER_REAPS]),
    Server.start(targetSettings),
  ]);
  await Promise.all([east.admin.create("/app"), west.admin.create("/app")]);
  /** The paths that the copier has asked to create. */
  const created: string[] = [];
  const endAt = (server: Server) => ({
    root: "/app",
    connect: async (user = "super"): Promise<WatchedClient> => {
      const client = server.connect(user);
      client.intercept = (writes, send) => {
        created.push(...writes.filter(({ type }) => type === "create").map(({ path }) => path));
        return send();
      };
      await client.whenConnected();
      return client;
    },
  });
  const [source, target] = [endAt(east), endAt(west)];
  const asStopped = vi.fn(source.connect);
  const logins = { asClient: source.connect, asStopped };
  const status = new MirrorStatus("test", clock, () => undefined);
  const handover = new Handover({ source, target, ...logins, clock }, status);
  const start = () => {
    const stop = new AbortController();
    const ended = handover.run(stop.signal).catch(String);
    onTestFinished(async () => {
      stop.abort();
      await ended;
    });
    return { ended, stop };
  };
  const until = (request: "report" | "finish", report: HandoverReport) =>
    vi.waitFor(async () => expect(await handover[request]()).toEqual(report), WAIT);
  return {
    source,
    target,
    /** Changes each client of the target. */
    atTarget: (change: (client: WatchedClient) => void) => {
      const { connect } = target;
      target.connect = async () => {
        const client = await connect();
        change(client);
        return client;
      };
    },
    team: east.admin,
    copy: west.admin,
    handover,
    status,
    asStopped,
    created,
    start,
    until,
    caughtUp: () => until("report", { state: "caughtUp" }),
    verified: () => until("finish", { state: "verified" }),
    removed: (path: string) =>
      vi.waitUntil(async () => (await west.admin.exists(path)) === null, WAIT),
    /** Returns the TTL of each copy, or else its kind. */
    kinds: async () =>
      Object.fromEntries(
        (await west.nodes("/app")).slice(1).map((one) => [one.subpath, one.ttlMs ?? one.kind]),
      ),
  };
}

test("znodes from before and during the move keep their kinds", async () => {
  const { team, start, caughtUp, verified, kinds } = await open(REAPS);
  const fill = async (parent: string): Promise<void> => {
    await team.create(parent, "", CONTAINER);
    await team.create(`${parent}/plain`);
    await team.create(`${parent}/unused`, "", CONTAINER);
    await team.create(`${parent}/lease`, "", withTtl(HOUR_MS));
    await team.setData(`${parent}/lease`, "renewed");
  };
  await fill("/app/old");
  start();
  await caughtUp();
  await fill("/app/new");
  await verified();
  const expected = ["/old", "/new"].flatMap((parent) => [
    [parent, "container"],
    [`${parent}/plain`, "persistent"],
    [`${parent}/unused`, "container"],
    [`${parent}/lease`, HOUR_MS],
  ]);
  expect(await kinds()).toEqual(Object.fromEntries(expected));
});

test("what the target removes is copied again only for a znode that the source keeps", async () => {
  const { team, start, caughtUp, verified, removed, created, kinds } = await open(REAPS);
  await team.create("/app/locks", "", CONTAINER);
  await team.create("/app/locks/a", "", CONTAINER);
  await team.create("/app/expired", "", withTtl(1));
  const parents = ["/app/locks/a", "/app/expired"];
  for (const parent of parents) await team.create(`${parent}/holder`, "", EPHEMERAL);
  start();
  await caughtUp();
  await removed("/app/locks");
  await removed("/app/expired");
  for (const parent of parents) await team.create(`${parent}/waiter`, "", EPHEMERAL);
  await caughtUp();
  expect(created.filter((path) => parents.includes(path)).sort()).toEqual(parents.toSorted());

  for (const parent of parents) {
    await team.create(`${parent}/kept`);
    await team.delete(`${parent}/holder`);
    await team.delete(`${parent}/waiter`);
  }
  await verified();
  expect(await kinds()).toEqual({
    "/locks": "container",
    "/locks/a": "container",
    "/locks/a/kept": "persistent",
    "/expired": 1,
    "/expired/kept": "persistent",
  });
});

test("a child is copied however soon the target removes its empty parents", async () => {
  const { team, copy, target, atTarget, start, caughtUp, verified, kinds } =
    await open(NEVER_REAPS);
  const { connect } = target;
  target.connect = () => connect("tenant");
  const spent = ["/app/closed/outer/inner", "/app/closed/outer"];
  const reap = async (): Promise<void> => {
    for (const path of spent) await orNull(copy.delete(path), "noNode", "notEmpty");
  };
  atTarget((client) => (client.intercept = (_, send) => send().finally(reap)));
  await team.create("/app/closed");
  for (const path of spent.toReversed()) await team.create(path, "", withTtl(1));
  const readOnly = [{ ...openAcl[0]!, perms: Perms.read | Perms.admin }];
  await team.setAcl("/app/closed", readOnly);
  start();
  await caughtUp();
  await team.create("/app/closed/outer/inner/kept");
  await verified();
  expect(await kinds()).toEqual({
    ...{ "/closed": "persistent", "/closed/outer": 1, "/closed/outer/inner": 1 },
    "/closed/outer/inner/kept": "persistent",
  });
  expect((await copy.getAcl("/app/closed")).acl).toEqual(readOnly);
});

test("large children with raised versions arrive below a large parent that was removed", async () => {
  const { team, copy, start, caughtUp, verified } = await open(NEVER_REAPS);
  const large = Buffer.alloc(600_000, "x");
  await team.create("/app/expired", large, withTtl(1));
  await team.setData(await team.create("/app/raised"), large);
  start();
  await caughtUp();
  await copy.delete("/app/expired");
  const children = Array.from({ length: 20 }, (_, at) => `/app/expired/${at}`);
  await Promise.all(children.map((path) => team.create(path, large)));
  await verified();
  expect(await copy.exists("/app/expired")).toMatchObject({ dataLength: 600_000, numChildren: 20 });
  expect(await copy.exists("/app/raised")).toMatchObject({ dataLength: 600_000, version: 1 });
});

test("the target removes a lock's container after the move", async () => {
  const { team, start, caughtUp, verified, removed, kinds } = await open(REAPS);
  start();
  await caughtUp();
  await team.create("/app/lock", "", CONTAINER);
  await team.delete(await team.create("/app/lock/holder", "", EPHEMERAL));
  await verified();
  await removed("/app/lock");
  await verified();
  expect(await kinds()).toEqual({});
});

test("a former copy of another kind is replaced, and one of the same kind stays", async () => {
  const { team, copy, start, verified, kinds } = await open(NEVER_REAPS);
  for (const [client, modes] of [
    [copy, { a: {}, b: CONTAINER, c: withTtl(2 * HOUR_MS), same: CONTAINER }],
    [team, { a: CONTAINER, b: {}, c: withTtl(HOUR_MS), same: CONTAINER }],
  ] as const) {
    for (const [name, mode] of Object.entries(modes)) {
      await client.create(`/app/${name}`, "", mode);
      await client.create(`/app/${name}/child`);
    }
    await client.create("/app/unused", "", CONTAINER);
  }
  await copy.delete(await copy.create("/app/unused/child"));
  const same = await copy.exists("/app/same");
  start();
  await verified();
  const children = ["a", "b", "c", "same"].map((name) => [`/${name}/child`, "persistent"]);
  expect(await kinds()).toEqual({
    ...{ "/a": "container", "/b": "persistent", "/c": HOUR_MS },
    ...{ "/same": "container", "/unused": "container" },
    ...Object.fromEntries(children),
  });
  expect(await copy.exists("/app/same")).toEqual(same);
  // The target would remove a container that has had a child.
  expect(await copy.exists("/app/unused")).toMatchObject({ cversion: 0 });
});

test("a tenant replaces a former copy in which it lacks the DELETE permission", async () => {
  const { team, copy, target, start, verified, kinds } = await open(NEVER_REAPS);
  const { connect } = target;
  target.connect = () => connect("tenant");
  const readOnly = [{ ...openAcl[0]!, perms: Perms.read | Perms.admin }];
  const paths = ["/app/a", "/app/a/b", "/app/a/b/c", "/app/a/b/c/d"];
  for (const [client, mode] of [
    [copy, {}],
    [team, CONTAINER],
  ] as const) {
    for (const path of paths) await client.create(path, "", path === "/app/a/b" ? mode : {});
    for (const path of paths) await client.setAcl(path, readOnly);
  }
  await copy.create("/app/a/b/c/former");
  start();
  await verified();
  expect(await kinds()).toEqual({
    ...{ "/a": "persistent", "/a/b": "container" },
    ...{ "/a/b/c": "persistent", "/a/b/c/d": "persistent" },
  });
  for (const path of paths) expect((await copy.getAcl(path)).acl).toEqual(readOnly);
});

test("a copy's TTL starts no earlier than the original's, even if nothing else differs", async () => {
  const { team, copy, start, caughtUp, verified } = await open(NEVER_REAPS);
  await copy.create("/app/lease", "", withTtl(HOUR_MS));
  for (let count = 0; count < 5; count++) await copy.setData("/app/lease", "");
  const mtimeOf = async (client: WatchedClient) => (await client.exists("/app/lease"))!.mtimeMs;
  const renew = async (): Promise<void> => {
    const formerMs = await mtimeOf(copy);
    await vi.waitUntil(async () => (await team.setData("/app/lease", "")).mtimeMs > formerMs, WAIT);
  };
  const isRenewed = async () => (await mtimeOf(copy)) >= (await mtimeOf(team));
  await team.create("/app/lease", "", withTtl(HOUR_MS));
  await renew();
  start();
  await caughtUp();
  expect(await isRenewed()).toBe(true);
  await renew();
  await vi.waitUntil(isRenewed, WAIT);
  await verified();
});

test("a renewal is not verified before its replay, even if the copy's version is ahead", async () => {
  const { team, copy, handover, atTarget, start, caughtUp, verified } = await open(NEVER_REAPS);
  for (const client of [copy, team]) await client.create("/app/lease", "", withTtl(HOUR_MS));
  const renew = (client: WatchedClient) => client.setData("/app/lease", "");
  for (let count = 0; count < 5; count++) await renew(copy);
  let gate = Promise.resolve();
  atTarget((client) => (client.intercept = (_, send) => gate.then(send)));
  start();
  await caughtUp();
  const replay = Promise.withResolvers<undefined>();
  gate = replay.promise;
  const { mtimeMs } = (await copy.exists("/app/lease"))!;
  await vi.waitUntil(() => clock.wallMs() > mtimeMs, WAIT);
  const renewed = await renew(team);
  const early = await handover.finish();
  replay.resolve(undefined);
  const detail = "At '/app/lease', its copy would expire first";
  expect(early).toMatchObject({ state: "behind", detail });
  await verified();
  expect((await copy.exists("/app/lease"))!.mtimeMs).toBeGreaterThanOrEqual(renewed.mtimeMs);
});

test("a renewal that is refused while the stop is being confirmed is not verified", async () => {
  const { team, copy, source, handover, status, asStopped, atTarget, start, caughtUp } =
    await open(NEVER_REAPS);
  for (const client of [copy, team]) await client.create("/app/lease", "", withTtl(HOUR_MS));
  for (let count = 0; count < 5; count++) await copy.setData("/app/lease", "");
  let refusal: ZkError | undefined;
  atTarget(
    (client) => (client.intercept = (_, send) => (refusal ? Promise.reject(refusal) : send())),
  );
  start();
  await caughtUp();
  const { mtimeMs } = (await copy.exists("/app/lease"))!;
  await vi.waitUntil(() => clock.wallMs() > mtimeMs, WAIT);
  asStopped.mockImplementationOnce(async () => {
    refusal = ZkError.withCode("badArguments", "write");
    const { mzxid } = await team.setData("/app/lease", "");
    await vi.waitUntil(() => status.caughtUpZxid >= mzxid, WAIT);
    return source.connect();
  });
  const detail = "At '/app/lease', its copy would expire first";
  expect(await handover.finish()).toMatchObject({ state: "behind", detail });
});

test("the last change of an ACL is not verified before its copy", async () => {
  const { team, copy, handover, atTarget, start, caughtUp, verified } = await open(NEVER_REAPS);
  await team.create("/app/secret");
  let gate = Promise.resolve();
  atTarget((client) => (client.intercept = (_, send) => gate.then(send)));
  start();
  await caughtUp();
  const write = Promise.withResolvers<undefined>();
  gate = write.promise;
  const closed = [digestAcl("super", "secret")];
  await team.setAcl("/app/secret", closed);
  const early = handover.finish();
  await early.finally(() => write.resolve(undefined));
  expect(await early).toEqual({ state: "behind", detail: "Copying the last ACLs" });
  await verified();
  expect((await copy.getAcl("/app/secret")).acl).toEqual(closed);
});

test("a copier that is ended leaves no interim ACL", async () => {
  const { team, copy, target, atTarget, start, caughtUp } = await open(NEVER_REAPS);
  const { connect } = target;
  target.connect = () => connect("tenant");
  const readOnly = [{ ...openAcl[0]!, perms: Perms.read | Perms.admin }];
  await team.create("/app/closed", "", { acl: readOnly });
  atTarget((client) => {
    client.intercept = async (writes, send) => {
      const result = await send();
      if (writes.some(({ path }) => path === "/app/closed/child")) stop.abort();
      return result;
    };
  });
  const { ended, stop } = start();
  await caughtUp();
  await team.create("/app/closed/child");
  expect(await ended).toBeUndefined();
  expect((await copy.getAcl("/app/closed")).acl).toEqual(readOnly);
});

test("a renewed copy is verified although the target's clock is behind", async () => {
  const { team, copy, atTarget, start, caughtUp, verified } = await open(NEVER_REAPS);
  atTarget((client) => {
    const getData = client.getData.bind(client);
    client.getData = async (...call) => {
      const node = await getData(...call);
      return { ...node, stat: { ...node.stat, mtimeMs: node.stat.mtimeMs - HOUR_MS } };
    };
  });
  await team.create("/app/lease", "", withTtl(2 * HOUR_MS));
  start();
  await caughtUp();
  const renewed = await team.setData("/app/lease", "");
  await verified();
  expect((await copy.exists("/app/lease"))!.mtimeMs).toBeGreaterThanOrEqual(renewed.mtimeMs);
});

test("another write that the target does not implement is not blamed on TTLs", async () => {
  const { team, copy, atTarget, start, until } = await open();
  await copy.create("/app/plain", "former");
  await team.create("/app/plain", "latest");
  const error = ZkError.withCode("unimplemented", "write");
  atTarget((client) => (client.intercept = () => Promise.reject(error)));
  start();
  const detail = `Cannot copy '/app/plain': ${error.message}`;
  await until("report", { state: "behind", detail, isBlocked: true });
});

test("a target without TTL znodes blocks the move with the cause", async () => {
  const { team, handover, start, until, caughtUp } = await open("extendedTypesEnabled=false");
  await team.create("/app/lease", "", withTtl(HOUR_MS));
  start();
  const detail =
    "Cannot copy '/app/lease': TTL znodes are disabled at the target. " +
    "Set extendedTypesEnabled=true there";
  const blocked = { state: "behind", detail, isBlocked: true } as const;
  await until("report", blocked);
  expect(await handover.finish()).toEqual(blocked);
  await team.delete("/app/lease");
  await caughtUp();
  await team.create("/app/lease", "", withTtl(HOUR_MS));
  await until("report", blocked);
});

test("a source that hides kinds is refused, not taken for empty", async () => {
  const { source, copy, start } = await open();
  await copy.create("/app/former");
  const { connect } = source;
  source.connect = async () => {
    const client = await connect();
    const getAcl = client.getAcl.bind(client);
    client.getAcl = (path, options) =>
      wantsStoredOwner(options ?? {})
        ? Promise.reject(ZkError.withCode("noNode", "get the ACL of"))
        : getAcl(path, options);
    return client;
  };
  expect(await start().ended).toContain("The source hides container and TTL types");
  expect(await copy.exists("/app/former")).not.toBeNull();
});

test("no znode is lost while its parents keep emptying and changing their kinds", async () => {
  const { team, start, verified, kinds } = await open(REAPS);
  const modes = [CONTAINER, withTtl(1), {}];
  const names = ["container", 1, "persistent"];
  const expected: Record<string, unknown> = {};
  const churn = async (id: number): Promise<void> => {
    const [outer, inner] = [`/${id}`, `/${id}/inner`];
    for (let round = 0; round < 12; round++) {
      await team.deleteSubtree(`/app${outer}`);
      for (const [depth, path] of [outer, inner].entries()) {
        const at = (round + (depth === 0 ? id : Math.floor(id / 3))) % modes.length;
        await team.create(`/app${path}`, "", modes[at]);
        expected[path] = names[at];
      }
      for (let count = 0; count < 4; count++)
        await team.delete(await team.create(`/app${inner}/job`));
      await team.create(`/app${inner}/kept`);
      expected[`${inner}/kept`] = "persistent";
    }
  };
  start();
  await Promise.all(Array.from({ length: 9 }, (_, id) => churn(id)));
  await verified();
  expect(await kinds()).toEqual(expected);
});

type Site = Awaited<ReturnType<typeof open>>;

test.for<[string, (site: Site) => Promise<unknown>, string | null]>([
  ["the source removes a TTL znode", ({ team }) => team.delete("/app/lease"), null],
  ["the target removes an expired znode", ({ copy }) => copy.delete("/app/expired"), null],
  ["a live TTL znode is lost", ({ copy }) => copy.delete("/app/lease"), "the target lacks it"],
  ["an unused container is lost", ({ copy }) => copy.delete("/app/unused"), "the target lacks it"],
  ["the source loses a znode", ({ team }) => team.delete("/app/plain"), "only the target has it"],
  [
    "the target gains a TTL znode",
    ({ copy }) => copy.create("/app/late", "", withTtl(HOUR_MS)),
    "only the target has it",
  ],
  [
    "a copy gets another kind",
    ({ copy }) =>
      copy.multi([
        { type: "delete", path: "/app/unused", version: -1 },
        { type: "create", path: "/app/unused", data: "" },
      ]),
    "its type differs",
  ],
])("the verdict if, after the last copy, %s", async ([, change, reason]) => {
  const site = await open(NEVER_REAPS);
  await site.team.create("/app/plain");
  await site.team.create("/app/unused", "", CONTAINER);
  await site.team.create("/app/lease", "", withTtl(HOUR_MS));
  await site.team.create("/app/expired", "", withTtl(1));
  site.start();
  await site.caughtUp();
  await site.verified();
  await change(site);
  const refusal = { state: "behind", detail: expect.stringContaining(reason ?? "") as unknown };
  expect(await site.handover.finish()).toEqual(reason === null ? { state: "verified" } : refusal);
});
