/** The rules for writing a subtree, each in the case that needs it, and what a mirror costs. */
import { describe, expect, test } from "vitest";
import { registerSubtree } from "../../src/cli/index.ts";
import { MultiError, ZkError, digestAcl, type EnsembleClient } from "../../src/client/index.ts";
import { ErrorCode, Perms, counterOf, openAcl } from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { Server, TOOLS, runInShell, type Intercept, type Write } from "./support/copy-tools.ts";
import { startLeader } from "./support/in-process-server.ts";
import { Site, identity, mirrorOnce, soon, startMirror } from "./support/mirror-site.ts";

const mine = [digestAcl("me", "secret")];
const readOnly = [{ ...openAcl[0]!, perms: Perms.read | Perms.admin }];
const shops = [{ perms: Perms.all, id: { scheme: "sasl", id: "shop" } }];

async function startTenant(...lines: string[]): Promise<Server> {
  const server = await Server.start([], ["shop.path=/shop", "shop.password=secret", ...lines]);
  await eventually("the tenant is ready", async () => !!(await server.admin.exists("/shop")));
  return server;
}

async function fill(client: EnsembleClient, parent: string, count: number, name = "n") {
  await client.ensurePath(parent);
  const paths = Array.from({ length: count }, (_, at) => `${parent}/${name}${at}`);
  await client.multi(paths.map((path) => ({ type: "create", path, data: "value" })));
}

function logInto(log: Write[]): Intercept {
  return (writes, send) => {
    log.push(...writes.filter(({ path }) => !path.startsWith("/ensemble-mirror")));
    return send();
  };
}

async function counterAt(client: EnsembleClient, path: string): Promise<number> {
  return counterOf((await client.getData(path)).stat);
}

/** Counts the calls of a client's methods, each of which is one request. */
function countCalls(client: EnsembleClient, note: (method: string, path: unknown) => void): void {
  for (const method of ["getData", "getAcl", "getChildren", "exists", "multi", "setAcl"] as const) {
    const call = client[method].bind(client) as (...args: unknown[]) => never;
    client[method] = (...args: unknown[]) => {
      note(method, args[0]);
      return call(...args);
    };
  }
}

describe("tenants", () => {
  test("a running mirror copies a changed value, and writes nothing else", async () => {
    const [east, server] = [await Site.start({ "/app": "" }), await startTenant()];
    await east.client.create("/app/stock", "7", { acl: mine });
    const [west, log] = [await Site.at(server.address), [] as Write[]];
    const connect = async () => {
      const client = server.connect("shop");
      await client.whenConnected();
      return Object.assign(client, { intercept: logInto(log) });
    };
    const source = east.end("/app", { auth: [{ scheme: "digest", auth: "me:secret" }] });
    const mirror = startMirror(east, west, { source, target: { root: "/shop", connect } });
    await mirror.reaches("following");
    await east.client.setData("/app/stock", "8");
    await mirror.caughtUp();
    expect((await server.admin.getText("/shop/stock")).text).toBe("8");
    expect(log.map(({ type }) => type)).toEqual(["create", "setData"]);
    expect(mirror.problems()).toEqual([]);
  });

  test.each(["restore", "mirror"] as const)(
    "%s finds a tenant whose name is hidden",
    async (tool) => {
      const [source, target] = [await Server.start(), await startTenant()];
      await target.admin.create("/ensemble-mirror");
      await target.admin.setAcl("/", mine);
      await source.admin.create("/shop/app", "1", { acl: mine, parents: "persistent" });
      const log: Write[] = [];
      const job = { source, target, root: "/shop/app", user: "shop", intercept: logInto(log) };
      for (let run = 0; run < 2; run++) await TOOLS[tool](job);
      expect(log.map(({ type }) => type)).toEqual(["create"]);
    },
  );

  test.each(["restore", "mirror"] as const)("%s notices an ACL without effect", async (tool) => {
    const tenants = ["bank.path=/bank", "bank.password=secret"];
    const [source, target] = [await Server.start([], tenants), await startTenant()];
    await eventually("the tenant is ready", async () => !!(await source.admin.exists("/bank")));
    // The servers hide the tenant, and it is not above the root.
    await target.admin.setAcl("/", mine);
    await source.admin.create("/shop", null, { acl: shops });
    await source.admin.create("/shop/stock", "7", { acl: [digestAcl("other", "secret")] });
    const log: Write[] = [];
    const job = { source, target, root: "/", user: "super", intercept: logInto(log) };
    await source.admin.setAcl("/", mine);
    await TOOLS[tool](job);
    await source.admin.setData("/shop/stock", "8");
    log.length = 0;
    await TOOLS[tool](job);
    expect(log.filter(({ type }) => type === "setAcl").length).toBe(1);
    expect((await target.admin.getText("/shop/stock")).text).toBe("8");
    expect((await target.admin.getAcl("/shop/stock")).acl).toEqual(shops);
  });

  test("an ACL that only looks like a tenant's is replaced", async () => {
    const source = await Server.start();
    const tenants = ["bank.path=/bank", "bank.password=secret"];
    const target = await Server.start(["ensemble.acl.inherit=/shop"], tenants);
    await eventually("the tenant is ready", async () => !!(await target.admin.exists("/bank")));
    await target.admin.create("/shop", "", { acl: shops });
    await source.admin.create("/shop", "", { acl: mine });
    await TOOLS.import({ source, target, root: "/shop", user: "super" });
    expect((await target.admin.getAcl("/shop")).acl).toEqual(mine);
  });

  test("an import through a chroot restores the original path", async () => {
    const { address, admin } = await Server.start();
    const file = `${temporaryFolder()}/shop.jsonl`;
    const run = (...words: string[]) => runCommands([registerSubtree], words);
    await fill(admin, "/shop", 1);
    await run("export", "/shop", "-s", address, "-o", file);
    await admin.delete("/shop/n0");
    await admin.setData("/shop", "newer");
    expect((await run("import", file, "-s", `${address}/shop`, "--only-missing")).lines).toEqual([
      "Imported: 1 created, 0 changed, 0 deleted, 1 unchanged",
      "Kept 1 existing znode whose data or ACL differs from the file:",
      "  /",
    ]);
    expect((await admin.getChildren("/shop")).children).toEqual(["n0"]);
    expect((await run("import", file, "-s", `${address}/bank`)).error).toMatchObject({
      exitCode: 2,
    });
  });
});

describe("quotas", () => {
  test.each(["restore", "mirror"] as const)(
    "%s replaces all znodes of a full tenant",
    async (tool) => {
      const [source, target] = [await Server.start(), await startTenant("shop.znodes=704")];
      const job = { source, target, root: "/shop/app", user: "shop" };
      await fill(source.admin, "/shop/app", 702, "z");
      await TOOLS[tool](job);
      await source.admin.multi(
        Array.from({ length: 702 }, (_, at) => ({ type: "delete", path: `/shop/app/z${at}` })),
      );
      await fill(source.admin, "/shop/app", 702, "a");
      await TOOLS[tool](job);
      const names = (await target.admin.getChildren("/shop/app")).children;
      expect(names.filter((name) => name.startsWith("a"))).toHaveLength(702);
    },
  );

  test.each(["", "/app"])("a hard quota is checked first, with chroot '%s'", async (chroot) => {
    const source = await Server.start();
    await fill(source.admin, "/app", 1200);
    for (const isEnforced of [true, false]) {
      const target = await Server.start([`enforceQuota=${isEnforced}`]);
      await target.admin.create("/app");
      await target.setQuota("/app", "countHardLimit=1200");
      const job = { source, target, root: "/app", user: null, chroot };
      const error = await TOOLS.import(job).catch(String);
      expect(error).toEqual(isEnforced ? expect.stringContaining("Raise the quota") : undefined);
      expect(await target.admin.countDescendants("/app")).toBe(isEnforced ? 0 : 1200);
    }
  });

  test.each(["import", "cp", "mirror"] as const)(
    "%s checks a tenant's quota first",
    async (tool) => {
      const [source, target] = [await Server.start(), await startTenant("shop.znodes=702")];
      const job = { source, target, root: "/shop/app", user: "shop" };
      await fill(source.admin, "/shop/app", 701);
      const problem = "it needs 703 znodes, and the quota of tenant shop allows 702";
      await expect(TOOLS[tool](job)).rejects.toThrow(problem);
      expect(await target.admin.countDescendants("/shop")).toBe(0);
      // The counter must now rise, although the result fills the quota.
      await source.admin.delete("/shop/app/n0");
      await TOOLS[tool](job);
      expect(await counterAt(target.admin, "/shop/app")).toBe(701);
    },
  );

  test.each(["tenant", "hard"])("a later --once checks a %s quota first", async (kind) => {
    const source = await Server.start();
    const isTenant = kind === "tenant";
    const target = await (isTenant
      ? startTenant("shop.znodes=5")
      : Server.start(["enforceQuota=true"]));
    if (!isTenant) await target.admin.create("/shop");
    if (!isTenant) await target.setQuota("/shop", "countHardLimit=5");
    const job = { source, target, root: "/shop/app", user: "shop" };
    await fill(source.admin, "/shop/app", 2, "old");
    await TOOLS.mirror(job);
    const before = await target.nodes("/shop");
    await source.admin.delete("/shop/app/old0");
    await fill(source.admin, "/shop/app", 3);
    await expect(TOOLS.mirror(job)).rejects.toThrow("it needs 6 znodes");
    expect(await target.nodes("/shop")).toEqual(before);
    await source.admin.delete("/shop/app/old1");
    await TOOLS.mirror(job);
    expect((await target.admin.getChildren("/shop/app")).children.sort()).toEqual([
      "n0",
      "n1",
      "n2",
    ]);
  });

  test("a mirror that is refused for a quota is no obstacle to a smaller one", async () => {
    const [source, target] = [await Server.start(), await startTenant("shop.znodes=5")];
    const job = { source, target, root: "/shop/app", user: "shop" };
    await fill(source.admin, "/shop/app", 5);
    await expect(TOOLS.mirror(job)).rejects.toThrow("it needs 7 znodes");
    expect(await target.admin.countDescendants("/ensemble-mirror")).toBe(0);
    await TOOLS.mirror({ ...job, root: "/shop/app/n0" });
    expect(await target.admin.countDescendants("/shop")).toBe(2);
  });

  test("a running mirror refuses a first copy that is too large, and later copies what fits", async () => {
    const [east, server] = [await Site.start(), await Server.start(["enforceQuota=true"])];
    const west = await Site.at(server.address);
    await west.client.create("/app");
    await server.setQuota("/app", "countHardLimit=3");
    await fill(east.client, "/app", 3);
    await expect(startMirror(east, west).ended).rejects.toThrow("it needs 4 znodes");
    expect(await west.nodes()).toEqual({});
    await east.client.delete("/app/n2");
    await mirrorOnce(east, west);
    await east.client.transaction().create("/app/more").setData("/app/n0", "newer").commit();
    const mirror = startMirror(east, west);
    await mirror.reaches("following");
    // The first is the parent's counter.
    expect(mirror.problems()).toEqual(["refused /app", "refused /app/more"]);
    expect(await west.nodes()).toEqual({ "/app/n0": "newer", "/app/n1": "value" });
  });

  test("an import says when only a counter lacks room", async () => {
    const [source, target] = [await Server.start(), await startTenant("shop.znodes=2")];
    await fill(source.admin, "/shop/app", 1);
    await source.admin.delete("/shop/app/n0");
    const job = { source, target, root: "/shop/app", user: "shop" };
    await expect(TOOLS.import(job)).rejects.toThrow(/The result fits.*--no-counters/u);
  });

  test("mv needs no room for a second copy", async () => {
    const server = await startTenant("shop.znodes=6");
    await server.admin.create("/shop/a/b/c/d", "", { parents: "persistent" });
    await runInShell(() => server.connect("shop"), ["mv", "/shop/a", "/shop/z"]);
    expect(await server.admin.exists("/shop/z/b/c/d")).not.toBeNull();
  });
});

describe("read-only parents", () => {
  test("mv fills one, and leaves its ACL as it was", async () => {
    const server = await Server.start();
    const acl = [{ ...openAcl[0]!, perms: Perms.all & ~Perms.create }];
    await fill(server.admin, "/a", 2);
    await server.admin.setAcl("/a", acl);
    await runInShell(() => server.connect(null), ["mv", "/a", "/z"]);
    expect(await server.nodes("/z")).toMatchObject([{ acl }, {}, {}]);
  });

  test("mv names one whose ACL it could not restore", async () => {
    const server = await Server.start();
    await fill(server.admin, "/a", 1);
    await server.admin.setAcl("/a", [{ ...openAcl[0]!, perms: Perms.all & ~Perms.create }]);
    const intercept: Intercept = ([write], send) =>
      write?.type === "setAcl" ? Promise.reject(ZkError.withCode("connectionLoss", "set")) : send();
    const connect = () => Object.assign(server.connect(null), { intercept });
    await expect(runInShell(connect, ["mv", "/a", "/z"])).rejects.toThrow(/were moved.* of '\/z'/u);
  });

  test("a mirror's copy does not keep the interim ACL that it inherits", async () => {
    const source = await Server.start(["ensemble.maxChangeReaders=0"]);
    const target = await Server.start(["ensemble.acl.inherit=/app"]);
    const [east, west] = [await Site.at(source.address), await Site.at(target.address)];
    await east.client.create("/app");
    // The child is planned while its parent is open, and created once that has its interim ACL.
    const [planned, restricted] = [Promise.withResolvers<null>(), Promise.withResolvers<null>()];
    const intercept: Intercept = async ([write], send) => {
      if (write?.type === "setAcl") {
        await planned.promise;
        return send().finally(() => restricted.resolve(null));
      }
      if (write?.path === "/app/child") {
        planned.resolve(null);
        await restricted.promise;
      }
      return send();
    };
    const connect = async () => {
      const client = target.connect("me");
      await client.whenConnected();
      return Object.assign(client, { intercept });
    };
    const ends = { source: east.end("/app", identity), target: { root: "/app", connect } };
    const mirror = startMirror(east, west, ends);
    await mirror.reaches("following");
    const acl = [{ ...mine[0]!, perms: Perms.read | Perms.admin }];
    await source.admin.setAcl("/app", acl);
    await source.admin.transaction().setData("/app", "new").create("/app/child").commit();
    await mirror.caughtUp();
    expect([await west.acl("/app"), await west.acl("/app/child")]).toEqual([acl, acl]);
  });

  test("a restore deletes one with its children", async () => {
    const [source, target] = [await Server.start(), await Server.start()];
    await source.admin.create("/app");
    await fill(target.admin, "/app/frozen", 2);
    await target.admin.setAcl("/app/frozen", readOnly);
    await TOOLS.restore({ source, target, root: "/app", user: null });
    expect(await target.nodes("/app")).toHaveLength(1);
  });

  test("a running mirror follows the changes below one", async () => {
    const [server, west] = [await Server.start(), await Site.start()];
    const { admin } = server;
    await fill(admin, "/app/frozen", 1);
    await admin.setAcl("/app/frozen", readOnly);
    const mirror = startMirror(await Site.at(server.address), west);
    await mirror.reaches("following");
    await admin
      .transaction()
      .delete("/app/frozen/n0")
      .create("/app/frozen/new", "1", { acl: readOnly })
      .create("/app/frozen/new/leaf", "2")
      .setData("/app/frozen", "3")
      .commit();
    await admin.create("/app/frozen/lock", "", { mode: "ephemeral" });
    await mirror.caughtUp();
    const nodes = { "/app/frozen": "3", "/app/frozen/new": "1", "/app/frozen/new/leaf": "2" };
    expect(await west.nodes()).toEqual(nodes);
    for (const path of ["/app/frozen", "/app/frozen/new"]) {
      expect(await west.acl(path)).toEqual(readOnly);
    }
    expect(await counterAt(west.client, "/app/frozen")).toBe(3);
    expect(mirror.events.filter(({ event }) => event === "problem")).toEqual([]);
  });
});

describe("a real child named .n", () => {
  test.each(["import", "cp", "mirror"] as const)("lets %s raise the counter", async (tool) => {
    const [source, target] = [await Server.start(), await Server.start()];
    // A znode whose own counter rises is created early.
    for (const name of [".n", ".n1"]) await fill(source.admin, `/app/${name}`, 1);
    await source.admin.create("/app/.n2");
    await source.admin.delete("/app/.n2");
    await source.admin.delete("/app/.n/n0");
    const job = { source, target, root: "/app", user: null };
    await TOOLS[tool](job);
    await source.admin.create("/app/lock", "", { mode: "ephemeral" });
    if (tool === "cp") await source.admin.delete("/app/lock");
    if (tool === "cp") await target.admin.deleteSubtree("/app");
    await TOOLS[tool](job);
    expect(await target.nodes("/app")).toEqual(await source.nodes("/app"));
  });

  test("is watched by a mirror like any other copy", async () => {
    const [east, west] = [await Site.start({ "/app/.n": "real" }), await Site.start()];
    const mirror = startMirror(east, west);
    await mirror.reaches("following");
    await west.client.delete("/app/.n");
    await soon(() => west.nodes()).toEqual({ "/app/.n": "real" });
  });
});

describe("a mirror's counters", () => {
  async function issue({ client }: Site, mode: "persistentSequential" | "ephemeralSequential") {
    return client.create("/app/queue/n-", "", { mode });
  }

  test("the target continues the numbers of short-lived and ephemeral znodes", async () => {
    const [east, west] = [await Site.start({ "/app/queue": "" }), await Site.start()];
    await east.client.delete(await issue(east, "persistentSequential"));
    const mirror = startMirror(east, west);
    await mirror.reaches("following");
    expect(await counterAt(west.client, "/app/queue")).toBe(1);
    await east.client.transaction().create("/app/queue/x").delete("/app/queue/x").commit();
    await issue(east, "ephemeralSequential");
    await issue(east, "persistentSequential");
    await mirror.caughtUp();
    expect(await issue(west, "persistentSequential")).toBe("/app/queue/n-0000000004");
  });

  test("one that is too far behind is reported, unless counters are off", async () => {
    const [east, west] = [await Site.start({ "/app/queue": "" }), await Site.start()];
    for (let count = 0; count < 3; count++) await issue(east, "ephemeralSequential");
    expect((await mirrorOnce(east, west, { raiseMax: 2 })).problems()).toEqual([
      "refused /app/queue",
    ]);
    expect((await mirrorOnce(east, west, { keepsCounters: false })).problems()).toEqual([]);
    expect(await counterAt(west.client, "/app/queue")).toBe(0);
  });
});

describe("a mirror's cost", () => {
  test("its first copy takes at most twice the requests and transactions of cp -r", async () => {
    const source = await Server.start();
    for (let parent = 0; parent < 20; parent++) await fill(source.admin, `/app/${parent}`, 500);
    const costOf = async (tool: "cp" | "mirror") => {
      const target = await Server.start();
      const cost = { requests: 0, transactions: 0 };
      const counted = (server: Server): Server =>
        Object.assign(Object.create(server) as Server, {
          connect: (...call: Parameters<Server["connect"]>) => {
            const client = server.connect(...call);
            countCalls(client, () => (cost.requests += 1));
            return client;
          },
        });
      const intercept: Intercept = (writes, send) => {
        cost.transactions += Number(writes.some(({ path }) => path.startsWith("/app")));
        return send();
      };
      const sides = { source: counted(source), target: counted(target) };
      await TOOLS[tool]({ ...sides, root: "/app", user: null, intercept });
      expect(await target.admin.countDescendants("/app")).toBe(10_020);
      return cost;
    };
    const [copy, mirror] = [await costOf("cp"), await costOf("mirror")];
    expect(mirror.requests).toBeLessThanOrEqual(2 * copy.requests);
    expect(mirror.transactions).toBeLessThanOrEqual(2 * copy.transactions);
  });

  test("its first copy reads on while a transaction is in flight", async () => {
    const [source, target] = [await Server.start(), await Server.start()];
    await fill(source.admin, "/app", 1500);
    const second = Promise.withResolvers<undefined>();
    let sentCount = 0;
    const intercept: Intercept = async (writes, send) => {
      const sent = send();
      if (!writes.some(({ path }) => path.startsWith("/app"))) return sent;
      if (++sentCount === 2) second.resolve(undefined);
      await second.promise;
      return sent;
    };
    await TOOLS.mirror({ source, target, root: "/app", user: null, intercept });
    expect(await target.admin.countDescendants("/app")).toBe(1500);
  });

  test.each([
    { without: "neither", reads: [] },
    { without: "target", reads: ["target"] },
    { without: "source", reads: ["source", "target"] },
  ])("when $without lacks a feed, it rescans $reads", async ({ without, reads }) => {
    const start = async (name: string): Promise<Site> => {
      const settings = name === without ? ["ensemble.maxChangeReaders=0"] : [];
      return Site.at((await Server.start(settings)).address);
    };
    const [east, west] = [await start("source"), await start("target")];
    await fill(east.client, "/app", 20);
    const read = new Set<string>();
    let rescans = 0;
    const endOf = (name: string, site: Site) => ({
      root: "/app",
      connect: async () => {
        const client = await site.end().connect();
        countCalls(client, (_, path) => {
          if (String(path).startsWith("/app/")) read.add(name);
          if (String(path).endsWith("/origin")) rescans += 1;
        });
        return client;
      },
    });
    const ends = { source: endOf("source", east), target: endOf("target", west) };
    const mirror = startMirror(east, west, { ...ends, rescanMs: 20 });
    await mirror.reaches("following");
    await mirror.caughtUp();
    read.clear();
    rescans = 0;
    await soon(() => rescans).toBeGreaterThan(3);
    expect([...read].sort()).toEqual(reads);
    // No watch reports this.
    await west.client.setAcl("/app/n1", readOnly);
    await soon(mirror.problems).toEqual(["conflict /app/n1"]);
  });
});

test("a tenant's mirror works with closeRoot once a superuser has followed its advice", async () => {
  const [source, target] = [await Server.start(), await startTenant("closeRoot=true")];
  await fill(source.admin, "/shop/app", 3);
  const job = { source, target, root: "/shop/app", user: "shop" };
  const error = String(await TOOLS.mirror(job).catch(String));
  expect(error).toContain("a superuser if the target has closeRoot");
  const command = error.replace(/.*ensemble shell /su, "").replace("TENANT", "shop");
  await runInShell(() => target.connect("super"), command.replace("''", "").split(" "));
  await TOOLS.mirror(job);
  expect(await target.nodes("/shop/app")).toHaveLength(4);
});

test("a mirror counts the target's missing parents, and creates none if they do not fit", async () => {
  const [source, target] = [await Server.start(), await startTenant("shop.znodes=6")];
  await fill(source.admin, "/shop/a/b/app", 3);
  const job = { source, target, root: "/shop/a/b/app", user: "shop" };
  await expect(TOOLS.mirror(job)).rejects.toThrow("it needs 7 znodes");
  expect(await target.nodes("/shop")).toHaveLength(1);
  await source.admin.delete("/shop/a/b/app/n0");
  await TOOLS.mirror(job);
  expect(await target.nodes("/shop")).toHaveLength(6);
});

describe("an import that the servers do not support", () => {
  const ttl = { mode: "persistentWithTtl", ttlMs: 3_600_000 } as const;

  test("names the setting for a TTL znode", async () => {
    const source = await Server.start();
    const address = `127.0.0.1:${await startLeader("admin.enableServer=false")}`;
    const file = `${temporaryFolder()}/app.jsonl`;
    await source.admin.create("/app/lease", "", { ...ttl, parents: "persistent" });
    await runCommands([registerSubtree], ["export", "/app", "-s", source.address, "-o", file]);
    const { error } = await runCommands([registerSubtree], ["import", file, "-s", address]);
    expect(String(error)).toMatch(/'\/app\/lease': TTL znodes are disabled.*extendedTypesEnabled/u);
  });

  test("does not blame TTLs for another znode of the transaction", async () => {
    const [source, target] = [await Server.start(), await Server.start()];
    await source.admin.create("/app", "", { mode: "container" });
    await source.admin.create("/app/lease", "", ttl);
    const intercept: Intercept = (writes) => {
      const paths = writes.map(({ path }) => path);
      return Promise.reject(new MultiError([ErrorCode.unimplemented], paths));
    };
    const importing = TOOLS.import({ source, target, root: "/app", user: null, intercept });
    await expect(importing).rejects.toThrow("'/app': the server does not support this operation");
  });
});
