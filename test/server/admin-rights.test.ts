/** The admin port, four-letter words and metrics give a caller no more than the client port. */
import { expect, onTestFinished, test, vi } from "vitest";
import { AdminContext, findSession, listClients } from "../../src/admin/actions/index.ts";
import { RootLogin, askAdmin as askAs } from "../../src/admin/index.ts";
import { Perms, connect, digestAcl, openAcl } from "../../src/index.ts";
import { operatorDigest } from "../../src/operator/index.ts";
import { rightsOf } from "../../src/server/admin/caller-of.ts";
import { CallerRights } from "../../src/server/admin/caller-rights.ts";
import { createSessionCommands } from "../../src/server/admin/commands/session-commands.ts";
import { createSnapshotCommands } from "../../src/server/admin/commands/snapshot-commands.ts";
import { MemoryGuard } from "../../src/server/memory/memory-guard.ts";
import { systemTimers as clock } from "../../src/system/index.ts";
import { DataTree } from "../../src/tree/index.ts";
import { OpCode, formatHex, type Acl } from "../../src/wire/index.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { LeaderRig, createBody, deleteBody, setAclBody } from "../tree/support/leader-rig.ts";
import { SUPER, startLocal } from "./support/local-server.ts";

const host = "127.0.0.1";
const MANAGED = `ensemble.operatorDigest=${operatorDigest("operator")}`;
const [AS_SUPER, AS_ADA, AS_BOB] = [`digest ${SUPER}`, "digest ada:blue", "digest bob:red"];
const [ofAda, ofBob] = [[digestAcl("ada", "blue")], [digestAcl("bob", "red")]];
const everybody = (perms: number): Acl[] => [{ perms, id: { scheme: "world", id: "anyone" } }];
const CHANGES = ["POST reload", "POST shed", "POST transfer_leadership", "POST end_session"];
const RESETS = ["GET srst", "GET crst", "GET orst", "GET stmk"];

async function start(settings = "") {
  const local = await startLocal(`forceSync=no\n4lw.commands.whitelist=*\n${settings}`);
  const send = (request: string, authorization?: string) => {
    const [method = "", name = ""] = request.split(" ");
    const headers = authorization === undefined ? {} : { authorization };
    return askAdmin(local.adminPort, `/commands/${name}`, { method, headers });
  };
  const isRefused = async (request: string, login?: string) =>
    (await send(request, login)).statusCode === 403;
  const open = async (...logins: string[]) => {
    const auth = logins.map((one) => ({ scheme: "digest", auth: one }));
    const client = await connect(`${host}:${local.port}`, { auth });
    onTestFinished(() => client.close().catch(() => undefined));
    return client;
  };
  return {
    ...{ ...local, isRefused, open },
    read: async (name: string, login?: string) => String((await send(`GET ${name}`, login)).body),
    word: (word: string) => askFourLetterWord(host, local.port, word),
    /** Whether the caller may run all commands that change the server. None or all are expected. */
    administers: async (login: string) => {
      const requests = [...CHANGES, ...RESETS, "GET accounts", "GET sessions", "POST restore"];
      const refusals = new Set<boolean>();
      for (const request of requests) refusals.add(await isRefused(request, login));
      expect(refusals.size, login).toBe(1);
      return refusals.has(false);
    },
  };
}

/** Ada has a closed subtree, in which her session owns and watches a znode. */
async function startClosed(settings = "") {
  const server = await start(settings);
  await server.read("traffic");
  const ada = await server.open("ada:blue");
  await ada.create("/team", "", { acl: ofAda });
  await ada.create("/team/secret", "", { mode: "ephemeral" });
  await ada.getData("/team/secret", { watch: () => undefined });
  const id = formatHex(ada.sessionId);
  const namesSession = (text: string) =>
    text.includes(id) || text.includes(String(BigInt.asIntN(64, ada.sessionId)));
  return { ...server, ada, id, namesSession };
}

async function startWithMetrics() {
  const [metricsPort = 0] = await findFreePorts(1);
  const server = await startClosed(
    `metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=${host}\nmetricsProvider.httpPort=${metricsPort}`,
  );
  return { ...server, scrape: async () => String((await askAdmin(metricsPort, "/metrics")).body) };
}

test("an open root makes an administrator only while nothing is closed", async () => {
  const { root, administers, isRefused } = await start();
  expect(await administers("ip")).toBe(true);
  for (const acl of [ofAda, everybody(Perms.read), everybody(Perms.all - Perms.delete)]) {
    await root.create("/team", "", { acl });
    expect([await administers("ip"), await administers(AS_SUPER)]).toEqual([false, true]);
    expect(await administers(AS_ADA)).toBe(acl === ofAda);
    expect(await isRefused("GET srst")).toBe(true);
    await root.delete("/team");
  }
  expect(await isRefused("GET srst")).toBe(false);
});

test("WRITE on the configuration makes an administrator, and taking the root does not", async () => {
  const { root, open, administers } = await startClosed();
  await (await open("bob:red")).setAcl("/", ofBob);
  expect(await administers(AS_BOB)).toBe(false);
  await root.setAcl("/zookeeper/config", openAcl);
  expect(await administers(AS_BOB)).toBe(false);
  await root.setAcl("/zookeeper/config", [...ofBob, ...everybody(Perms.read)]);
  expect(await administers(AS_BOB)).toBe(true);
});

test("a managed member needs an administrator even if its tree is open", async () => {
  const { root, administers, isRefused, word } = await start(MANAGED);
  expect([await administers("ip"), await administers(AS_SUPER)]).toEqual([false, true]);
  expect(await isRefused("GET snapshot", "ip")).toBe(false);
  expect(await word("cons")).toContain(formatHex(root.sessionId));
});

test("a caller that the client port does not admit gets nothing", async () => {
  const server = await start("enforce.auth.enabled=true\nenforce.auth.schemes=digest");
  await server.root.create("/secret", "", { mode: "ephemeral" });
  expect([await server.administers("ip"), await server.administers(AS_ADA)]).toEqual([false, true]);
  expect(await server.isRefused("GET snapshot", "ip")).toBe(true);
  for (const text of [await server.read("dump"), await server.word("dump")])
    expect(text).not.toContain("secret");
  expect(await server.read("dump", AS_ADA)).toContain("secret");
});

test("a client port that needs a certificate admits no other remote caller", () => {
  const admitted = (address: string, { isManaged = false, hasCertificate = false } = {}) => {
    const auth = { operatorDigest: isManaged ? "x" : null };
    const config = { auth, tls: { clientAuth: "need" }, clientPort: null };
    const authenticator = { settings: auth, tenants: {}, admits: () => true };
    const server = { config, parts: { ensemble: {}, replica: {}, clients: { authenticator } } };
    const logins = hasCertificate ? [{ scheme: "x509", id: "CN=ada" }] : [];
    return rightsOf(server as never, address, logins).isAdmitted;
  };
  expect([admitted("192.0.2.1"), admitted(host, { isManaged: true })]).toEqual([false, false]);
  expect([admitted("192.0.2.1", { hasCertificate: true }), admitted(host)]).toEqual([true, true]);
});

test("a snapshot needs READ on every znode, and ADMIN for password hashes", async () => {
  const { root, isRefused, read } = await startClosed("admin.rateLimiterIntervalInMS=1");
  expect(await read("snapshot", "ip")).toMatch(/^(?!.*secret).*lacks READ for '\/team'/su);
  for (const login of [AS_ADA, AS_SUPER]) expect(await read("snapshot", login)).toContain("secret");
  await root.setAcl("/team", [...ofAda, ...everybody(Perms.read)]);
  expect(await isRefused("GET snapshot", "ip")).toBe(true);
  await root.setAcl("/team", everybody(Perms.read));
  expect(await read("snapshot", "ip")).toContain("secret");
});

test.for([false, true])(
  "a snapshot is refused if a znode is closed while it is written (and deleted: %s)",
  async (isDeleted) => {
    const rig = new LeaderRig();
    const takeSnapshot = () => {
      rig.run(OpCode.create, createBody("/late", { acl: ofAda }));
      if (isDeleted) rig.run(OpCode.delete, deleteBody("/late"));
      return 0n;
    };
    const facts = { tree: rig.tree, config: { skipAcl: false }, replica: { takeSnapshot } };
    const config = { isSnapshotEnabled: true, rateLimiterIntervalMs: 1 };
    const [snapshot] = createSnapshotCommands(config as never, clock, { warn() {} } as never);
    const answer = await snapshot?.run({ facts, rights: { ids: [] } } as never);
    expect(answer?.statusCode).toBe(403);
  },
);

test("an administrator ends only sessions whose ephemeral znodes it may delete", async () => {
  const { root, ada, open, isRefused } = await startClosed();
  await root.setAcl("/zookeeper/config", ofBob);
  const mayEnd = async ({ sessionId }: { sessionId: bigint }, login = AS_BOB) =>
    !(await isRefused(`POST end_session?target=${formatHex(sessionId)}`, login));
  const [idle, former, stranger] = [await open("ada:blue"), await open(), await open()];
  await root.create("/box");
  await former.create("/box/lock", "", { mode: "ephemeral" });
  await root.setAcl("/box", everybody(Perms.read));
  await stranger.create("/lock", "", { mode: "ephemeral" });
  // The idle one could create a znode in its subtree before the session ends.
  for (const session of [ada, idle, former]) expect(await mayEnd(session)).toBe(false);
  expect([await mayEnd(stranger), await mayEnd(ada, AS_SUPER)]).toEqual([true, true]);
  expect([await root.exists("/lock"), await root.exists("/team/secret")]).toEqual([null, null]);
});

test.for([false, true])("a lagging learner ends a session by current ACLs (%s)", async (closes) => {
  const rig = new LeaderRig();
  let isEnded = false;
  const catchUp = (done: () => void) => {
    rig.run(OpCode.create, createBody("/late", { acl: closes ? ofAda : openAcl }));
    done();
  };
  const sessions = { knows: () => !isEnded, end: () => (isEnded = true) };
  const clients = { sessions, leadership: {}, feeds: { catchUp } };
  const facts = { tree: rig.tree, clock, clients, replica: { peer: {}, isServing: true } };
  const config = { auth: { operatorDigest: null }, skipAcl: false } as never;
  const rights = new CallerRights(
    { config, tree: () => rig.tree, idsOf: () => undefined },
    { ids: [], isAdmitted: true },
  );
  expect(rights.isAdministrator).toBe(true);
  const [, end] = createSessionCommands(facts as never);
  await end?.run({ facts, rights, parameters: new Map([["target", "0x9"]]) } as never);
  expect(isEnded).toBe(!closes);
});

test("reports hide the names and sessions of a closed subtree, and say so", async () => {
  const { read, word, namesSession } = await startClosed();
  for (const name of ["dump", "watches", "watches_by_path"]) {
    expect(await read(name), name).toMatch(/^(?!.*secret).*"\/team\/\*".*"hidden"/su);
    for (const login of [AS_ADA, AS_SUPER])
      expect(await read(name, login), name).toMatch(/^(?!.*"hidden").*secret/su);
  }
  await expect.poll(() => read("traffic")).toMatch(/^(?!.*secret).*"\/team\/\*".*"hidden"/su);
  for (const name of ["traffic", "dump", "watches", "wchp", "connections", "sessions"]) {
    expect(namesSession(await read(name)), name).toBe(false);
    if (name !== "traffic") expect(namesSession(await read(name, AS_SUPER)), name).toBe(true);
  }
  for (const name of ["dump", "wchc", "wchp"]) {
    expect(await word(name), name).toMatch(/^(?!.*secret).*\/team\/\*$/msu);
    expect(namesSession(await word(name)), "an opt-in").toBe(true);
  }
});

test("reports do not confirm a guessed name or session", async () => {
  const { ada, id, read, isRefused } = await startClosed();
  for (const target of [id, "0x1"])
    expect(await isRefused(`GET sessions?session=${target}`)).toBe(true);
  await ada.create("/shown", "", { mode: "ephemeral" });
  expect(await read(`sessions?session=${id}`)).toMatch(/"\/team\/\*", "\/shown"/u);
  const matches = async (filter: string) => (await read(`sessions?filter=${filter}`)).includes(id);
  expect([await matches("shown"), await matches("secret")]).toEqual([true, false]);
});

test("reports show a caller its own sessions", async () => {
  const { root, ada, open, read, namesSession } = await startClosed();
  await root.create("/other", "", { acl: ofBob });
  await ada.delete("/team/secret");
  const anonymous = await open();
  expect(await read("connections")).toContain(formatHex(anonymous.sessionId));
  expect(namesSession(await read("connections", AS_ADA))).toBe(true);
  expect(namesSession(await read("connections", AS_BOB))).toBe(false);
});

test("the words of a managed member hide sessions", async () => {
  const { word, namesSession } = await startClosed(MANAGED);
  for (const name of ["cons", "cons more", "dump", "wchc", "wchp"])
    expect(namesSession(await word(name)), name).toBe(false);
  expect(await word("cons")).toContain(",sid=0x0,");
});

test("reports hide a subtree that is closed while they are sent", () => {
  const rig = new LeaderRig();
  for (const path of ["/a", "/a/b"]) rig.run(OpCode.create, createBody(path));
  rig.run(OpCode.create, createBody("/closed", { acl: ofAda }));
  const server = { config: { auth: {}, skipAcl: false }, tree: () => rig.tree };
  const rights = new CallerRights(server as never, { ids: [], isAdmitted: true });
  const show = () => ["/", "/a", "/a/b/c", "/missing/x"].map(rights.showPath);
  expect(show()).toEqual(["/", "/a", "/a/b/c", "/missing/x"]);
  rig.run(OpCode.setACL, setAclBody("/a", ofAda));
  expect(show()).toEqual(["/", "/a", "/a/*", "/missing/x"]);
  rig.run(OpCode.setACL, setAclBody("/", ofAda));
  expect(show()).toEqual(["/", "/*", "/*", "/*"]);
});

test("reports hide the names of a closed subtree that was just deleted", async () => {
  const { ada, read } = await startClosed();
  await ada.addWatch("/team/secret", () => undefined);
  await ada.deleteSubtree("/team");
  expect(await read("wchp")).toMatch(/^(?!.*secret).*"\/team\/\*"/su);
  await expect.poll(() => read("traffic")).toMatch(/^(?!.*secret).*"\/team\/\*"/su);
});

test("settings and findings hide identities and closed paths", async () => {
  const { read } = await startClosed("superUser=secret\nensemble.acl.inherit=/team/secret");
  for (const name of ["icfg", "sysp", "settings", "host", "safety"]) {
    expect(await read(name), name).toMatch(/^(?!.*secret).*"hidden"/su);
    expect(await read(name, AS_SUPER), name).toContain("secret");
  }
});

test("reports hide the closed names of large subtrees and busy parents", async () => {
  const { read, word, scrape } = await startWithMetrics();
  const [path, bytes] = ["/team/secret", 2 ** 30];
  const room = { usedBytes: bytes, maxBytes: bytes, memoryBytes: bytes, serverId: 1 };
  const largest = [{ path, bytes, nodes: 1 }];
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(DataTree.prototype, "busyParents", "get").mockReturnValue([{ path, counter: 2 ** 30 }]);
  vi.spyOn(MemoryGuard.prototype, "room", "get").mockReturnValue({
    state: "low",
    ...room,
    largest,
  });
  for (const name of ["host", "member_state", "monitor"]) {
    expect(await read(name), name).not.toContain("secret");
    if (name !== "monitor") expect(await read(name, AS_SUPER), name).toContain("secret");
  }
  for (const text of [await word("srvr more"), await scrape()])
    expect(text).toMatch(/^(?!.*secret).*\/team\/\*/su);
});

test("reports hide sessions that are connected elsewhere", async () => {
  const { port, read } = await startClosed();
  const { client, session } = await RawClient.open(port, { timeoutMs: 30_000 });
  await client.destroy();
  const id = formatHex(session.sessionId);
  await expect.poll(() => read("sessions?others=true", AS_SUPER)).toContain(id);
  expect(await read("sessions?others=true")).not.toContain(id);
});

test("metrics hide closed names, and keep their totals", async () => {
  const { root, read, word, scrape } = await startWithMetrics();
  await root.create("/zookeeper/quota/team");
  for (const name of ["secret", "secret2"]) {
    await root.create(`/zookeeper/quota/team/${name}`);
    await root.create(`/zookeeper/quota/team/${name}/zookeeper_limits`, "count=5,bytes=-1");
    await root.create(`/zookeeper/quota/team/${name}/zookeeper_stats`, "count=0,bytes=0");
  }
  const writes = (text: string) =>
    [...text.matchAll(/^write_per_namespace_count\S+ (\d+)$/gmu)].reduce(
      (sum, [, count]) => sum + Number(count),
      0,
    );
  const before = await scrape();
  expect(before).not.toContain("secret");
  expect(before.match(/^ensemble_quota_count_used_ratio\{path="\/team\/\*"\}/gmu)).toHaveLength(1);
  await root.setAcl("/", ofBob);
  for (const text of [await scrape(), await word("mntr"), await read("monitor")])
    expect(text).toMatch(/^(?!.*team).*_hidden/su);
  expect(writes(await scrape())).toBe(writes(before));
  expect(await read("monitor", AS_BOB)).toContain("team");
  await root.setAcl("/", openAcl);
  expect(await word("mntr")).not.toContain("_hidden");
});

test("tools log in when a report hides something, and say when they cannot", async () => {
  const { port, adminPort, id } = await startClosed(MANAGED);
  const admin = { host, port: adminPort };
  const loginsOf = (...all: string[]) => ({
    auth: all.map((auth) => ({ scheme: "digest", auth })),
  });
  const login = new RootLogin(() => loginsOf("bob:red", SUPER));
  expect(JSON.stringify(await askAs(admin, "dump", { login }))).toContain("secret");
  const contextOf = (...logins: string[]) => {
    const members = [{ name: "one", id: 1, address: { host, port } }];
    const target = { find: async () => ({ members, config: null }), options: {}, doctor: "" };
    return new AdminContext({ target, clock, adminLogins: () => loginsOf(...logins) });
  };
  const query = { filter: "", after: "", sort: "address" } as const;
  const [whole, partial] = [contextOf(SUPER), contextOf()];
  expect(await listClients(whole, query, 50)).toMatchObject({
    isComplete: true,
    total: 2,
    gaps: [],
  });
  expect(await listClients(partial, query, 50)).toMatchObject({
    ...{ isComplete: false, total: 2, sessions: [] },
    gaps: [{ unknown: expect.stringContaining("must log in as an administrator") }],
  });
  expect(await findSession(whole, id)).toMatchObject({ ephemeral_paths: ["/team/secret"] });
  await expect(findSession(partial, id)).rejects.toMatchObject({ code: "notAllowed" });
});
