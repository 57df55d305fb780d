/** Who may use the console, and what each permission allows. */
import { request, type IncomingMessage } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger as logger } from "../../src/base/index.ts";
import { calls } from "../../src/console/api/calls.ts";
import { acceptToken, type Authorizer } from "../../src/console/authorizer.ts";
import { EnsembleContext, createTokenAuthorizer, startConsole } from "../../src/console/index.ts";
import type { Relay } from "../../src/console/http/relay.ts";
import { systemTimers } from "../../src/system/index.ts";
import { Perms, openAcl } from "../../src/wire/index.ts";
import { startLocal } from "../server/support/local-server.ts";
import { ConsoleAddress } from "../integration/console/support/console-process.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { connect } from "../support/strict-client.ts";

const host = "127.0.0.1";
const JSON_TYPE = { "content-type": "application/json" };
const TOKEN = { authorization: "Bearer token" };
const READS = ["exportNodes", "compareImport", "searchValues"];
/** Every call that is in neither list must need the permission to edit. */
const LOOKS = [
  ...["backups", "findDeletions", "clients", "ephemerals", "load", "checks", "overview"],
  ...["followRecipes", "followRecipe", "session", "settings", "followRows", "followNode"],
  ...["searchNames", "previewDeletion"],
];

async function start({ serverPort = 0, isRelay = false, turnMs = 500 } = {}) {
  const state = { name: "ada", lacks: {}, nowMs: 0 };
  const clock = { ...systemTimers, wallMs: () => state.nowMs };
  const target = { find: vi.fn(), options: {}, doctor: "" };
  const open = () => (serverPort === 0 ? expect.unreachable() : connect(`${host}:${serverPort}`));
  const ensemble = new EnsembleContext({
    name: "demo",
    clock: systemTimers,
    target,
    connect: open,
  });
  const authorizer = () => {
    const caller = { name: state.name, lacks: state.lacks };
    return createTokenAuthorizer("token", { ensemble, caller });
  };
  const admit: Authorizer["admit"] = (token, key) => authorizer().admit(token, key);
  const relay = {
    ...acceptToken("token"),
    token: vi.fn(),
    lacks: {},
    send: vi.fn<Relay["send"]>(),
  };
  const gate = isRelay ? relay : { ...acceptToken("token"), admit };
  const running = await startConsole({
    host,
    port: 0,
    publicUrls: [],
    gate,
    page: {},
    clock,
    logger,
    turnMs,
  });
  onTestFinished(() => running.close().then(() => ensemble.release()));
  // No call accepts `null`, so status 400 shows that a caller has passed all access checks.
  const post = (name: string, headers: object, input: object | null = null) =>
    askAdmin(running.port, `/api/${name}`, {
      method: "POST",
      headers: { ...JSON_TYPE, ...headers },
      body: Buffer.from(JSON.stringify(input)),
    });
  const status = async (...args: Parameters<typeof post>) => (await post(...args)).statusCode;
  const site = new ConsoleAddress(`http://${host}:${running.port}/#token=token`);
  /** Returns the last line of a response. */
  const ask = async (name: string, input: object): Promise<object> => {
    const lines = (await post(name, TOKEN, input)).body.toString().trim().split("\n");
    return JSON.parse(lines.at(-1) ?? "") as object;
  };
  return { state, post, status, site, ask, ensemble, relay, port: running.port };
}

test.for([false, true])("every route needs the token (relay: %s)", async (isRelay) => {
  const { status } = await start({ isRelay });
  expect(await status("page", TOKEN)).toBe(200);
  expect(await status("login", {}, { token: "wrong" })).toBe(401);
  for (const name of ["page", ...Object.keys(calls)]) {
    for (const headers of [{}, { authorization: "Bearer wrong" }])
      expect(await status(name, headers), name).toBe(401);
  }
  expect(await status("resume", {}, { ticket: "" })).toBe(401);
});

test("another origin or host name is refused", async () => {
  const { status } = await start();
  for (const foreign of [{ origin: "http://other.test" }, { host: "other.test" }]) {
    expect(await status("page", { ...TOKEN, ...foreign })).toBe(403);
  }
});

test.for(["logout", "idle timeout"])("a login cookie is invalid after the %s", async (end) => {
  const { state, post, status } = await start();
  const [cookie] = (await post("login", {}, { token: "token" })).headers["set-cookie"] ?? [];
  expect(cookie).toMatch(/HttpOnly; SameSite=Strict/u);
  expect(await status("page", { cookie })).toBe(200);
  if (end === "logout") await post("logout", { cookie });
  else state.nowMs += 13 * 3_600_000;
  expect(await status("page", { cookie })).toBe(401);
});

test.for<{ lacks: object; relayed: string; allowed: string[] }>([
  { lacks: { look: "no" }, relayed: "", allowed: [] },
  { lacks: { read: "no", edit: "no" }, relayed: "", allowed: LOOKS },
  { lacks: { edit: "no" }, relayed: "", allowed: [...LOOKS, ...READS] },
  { lacks: {}, relayed: "read=no", allowed: LOOKS },
  { lacks: {}, relayed: "", allowed: Object.keys(calls) },
])("every call needs its permission: $lacks $relayed", async ({ lacks, relayed, allowed }) => {
  const { state, status } = await start();
  state.lacks = lacks;
  for (const name of Object.keys(calls)) {
    const found = await status(name, { ...TOKEN, "ensemble-lacks": relayed });
    expect(found, name).toBe(allowed.includes(name) ? 400 : 403);
  }
});

test("views hide values and password hashes from a user who may only look", async () => {
  const { root, port } = await startLocal();
  const { state, site } = await start({ serverPort: port });
  const acl = [...openAcl, { perms: Perms.read, id: { scheme: "digest", id: "ada:secret" } }];
  await root.create("/lock", "secret", { acl });
  const contender = "/lock/_c_00000000-0000-0000-0000-000000000000-lock-0000000000";
  await root.create(contender, "secret", { mode: "ephemeral" });
  for (const look of [
    () => site.first("followRows", { open: ["/"], selected: "/", from: 0, count: 9 }),
    () => site.first("followNode", { path: "/lock" }),
    () => site.first("followRecipe", { path: "/lock", activeFrom: 0, waitingFrom: 0 }),
  ]) {
    state.lacks = {};
    expect(JSON.stringify(await look())).toContain("secret");
    state.lacks = { read: "no", edit: "no" };
    expect(JSON.stringify(await look())).not.toContain("secret");
  }
});

test.for([
  [{ lacks: { look: "revoked" } }, "revoked"],
  [{ lacks: { read: "revoked" } }, "revoked"],
  [{ name: "bob" }, "The login or the ensemble has changed"],
] as const)("a stream ends when its caller becomes %j", async ([change, message]) => {
  const { root, port } = await startLocal();
  const { state, ask, post } = await start({ serverPort: port, turnMs: 1 });
  const ticket = await ask("followNode", { path: "/" });
  Object.assign(state, change);
  await root.setData("/", "secret");
  const rest = (await post("resume", TOKEN, ticket)).body.toString();
  expect(rest).toContain(message);
  expect(rest).not.toContain("secret");
});

test("a ticket is valid once", async () => {
  const { port } = await startLocal();
  const { ask } = await start({ serverPort: port, turnMs: 1 });
  const ticket = await ask("followNode", { path: "/" });
  expect(await ask("resume", ticket)).toHaveProperty("ticket");
  expect(await ask("resume", ticket)).toMatchObject({ failure: { code: "notServing" } });
});

test("a relay passes on the turns of a stream, and each one is authorized", async () => {
  const { root, port: serverPort } = await startLocal();
  const { state, port } = await start({ serverPort, turnMs: 1 });
  const { relay, site, ask } = await start({ isRelay: true });
  relay.token.mockResolvedValue("token");
  relay.send.mockImplementation(({ path, headers, body, signal }) => {
    const options = { host, port, path, method: "POST", headers: { ...JSON_TYPE, ...headers } };
    return new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, signal }, resolve)
        .on("error", reject)
        .end(body);
    });
  });
  for await (const view of site.stream("followNode", { path: "/" })) {
    if (JSON.stringify(view).includes("later")) break;
    await root.setData("/", "later");
  }
  const ticket = await ask("resume", await ask("followNode", { path: "/" }));
  expect(ticket).toHaveProperty("ticket");
  state.lacks = { read: "revoked" };
  expect(await ask("resume", ticket)).toMatchObject({ failure: { message: "revoked" } });
});

test("a change goes on between its turns, and a refused turn says so", async () => {
  const { root, port } = await startLocal();
  const { state, ask, ensemble } = await start({ serverPort: port, turnMs: 1 });
  const released = Promise.withResolvers<undefined>();
  vi.spyOn(ensemble, "changeAs").mockImplementation(async (_, change) => {
    await released.promise;
    return change(root);
  });
  const node = { value: { encoding: "text", content: "" }, isSequential: false, isOpen: true };
  const kept = await ask("createNode", { path: "/kept", ...node });
  const refused = await ask("createNode", { path: "/refused", ...node });
  released.resolve(undefined);
  await expect.poll(() => root.exists("/refused")).not.toBeNull();
  expect(await ask("resume", kept)).toEqual({ result: { path: "/kept" } });
  state.lacks = { look: "Revoked" };
  expect(await ask("resume", refused)).toMatchObject({
    failure: { message: "Revoked. The change may have been applied: check before retrying" },
  });
});

test("a deletion or an import needs the fingerprint of its preview", async () => {
  const { root, port } = await startLocal();
  const { site } = await start({ serverPort: port, turnMs: 1 });
  await root.create("/a", "");
  const exported = await Array.fromAsync(site.stream("exportNodes", { path: "/a", when: null }));
  const order = {
    from: { kind: "file", name: "a" },
    content: btoa(exported.map((line) => ("text" in line ? line.text : "")).join("")),
    mode: "exact",
    counters: false,
  } as const;
  await root.create("/a/new", "");
  for (const name of ["deleteNodes", "importNodes"] as const) {
    const change = site.call(name, { ...order, path: "/a", fingerprint: "stale" });
    await expect(change, name).rejects.toMatchObject({ code: "conflict" });
  }
});

test("a value that changes after the last check stops a deletion", async () => {
  const { root, port } = await startLocal();
  const { site, ensemble } = await start({ serverPort: port });
  await root.create("/a/b", "old", { parents: "persistent" });
  const { fingerprint } = await site.call("previewDeletion", { path: "/a" });
  const multi = root.multi.bind(root);
  vi.spyOn(ensemble, "changeAs").mockImplementation((_, change) => change(root));
  vi.spyOn(root, "multi").mockImplementationOnce(async (ops) => {
    await root.setData("/a/b", "new");
    return multi(ops);
  });
  await expect(site.call("deleteNodes", { path: "/a", fingerprint })).rejects.toThrow(
    "The subtree has changed during the deletion. 0 of 2 znodes were deleted",
  );
  expect((await root.getData("/a/b")).data?.toString()).toBe("new");
});
