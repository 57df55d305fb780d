/** Who may use the console, and what each permission allows. */
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger as logger } from "../../src/base/index.ts";
import { calls } from "../../src/console/api/calls.ts";
import { acceptToken } from "../../src/console/authorizer.ts";
import { EnsembleContext, createTokenAuthorizer, startConsole } from "../../src/console/index.ts";
import { systemTimers } from "../../src/system/index.ts";
import { Perms, openAcl } from "../../src/wire/index.ts";
import { startLocal } from "../server/support/local-server.ts";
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

async function start({ serverPort = 0, isRelay = false } = {}) {
  const state = { lacks: {}, nowMs: 0 };
  const clock = { ...systemTimers, wallMs: () => state.nowMs };
  const target = { find: vi.fn(), options: {}, doctor: "" };
  const open = () => (serverPort === 0 ? expect.unreachable() : connect(`${host}:${serverPort}`));
  const ensemble = new EnsembleContext({
    name: "demo",
    clock: systemTimers,
    target,
    connect: open,
  });
  const admission = {
    ensemble,
    get caller() {
      return { name: "ada", lacks: state.lacks };
    },
  };
  const relay = { ...acceptToken("token"), token: vi.fn(), lacks: {}, send: vi.fn() };
  const gate = isRelay ? relay : createTokenAuthorizer("token", admission);
  const running = await startConsole({
    host,
    port: 0,
    publicUrls: [],
    gate,
    page: {},
    clock,
    logger,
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
  const follow = async (name: string, input: object) => {
    const request = {
      method: "POST",
      headers: { ...JSON_TYPE, ...TOKEN },
      body: JSON.stringify(input),
    };
    const { body } = await fetch(`http://${host}:${running.port}/api/${name}`, request);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    return async () => (await reader?.read())?.value ?? "";
  };
  return { state, post, status, follow };
}

test.for([false, true])("every route needs the token (relay: %s)", async (isRelay) => {
  const { status } = await start({ isRelay });
  expect(await status("page", TOKEN)).toBe(200);
  expect(await status("login", {}, { token: "wrong" })).toBe(401);
  for (const name of ["page", ...Object.keys(calls)]) {
    for (const headers of [{}, { authorization: "Bearer wrong" }])
      expect(await status(name, headers), name).toBe(401);
  }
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
  const { state, follow } = await start({ serverPort: port });
  const acl = [...openAcl, { perms: Perms.read, id: { scheme: "digest", id: "ada:secret" } }];
  await root.create("/lock", "secret", { acl });
  const contender = "/lock/_c_00000000-0000-0000-0000-000000000000-lock-0000000000";
  await root.create(contender, "secret", { mode: "ephemeral" });
  for (const [name, input] of Object.entries({
    followRows: { open: ["/"], selected: "/", from: 0, count: 9 },
    followNode: { path: "/lock" },
    followRecipe: { path: "/lock", activeFrom: 0, waitingFrom: 0 },
  })) {
    state.lacks = {};
    expect(await (await follow(name, input))(), name).toContain("secret");
    state.lacks = { read: "no", edit: "no" };
    expect(await (await follow(name, input))(), name).not.toContain("secret");
  }
});

test.for(["look", "read"])("a stream ends when '%s' is revoked", async (right) => {
  const { root, port } = await startLocal();
  const { state, follow } = await start({ serverPort: port });
  const intervals = vi.spyOn(globalThis, "setInterval");
  onTestFinished(() => intervals.mockRestore());
  const next = await follow("followNode", { path: "/" });
  await next();
  state.lacks = { [right]: "revoked" };
  for (const [tick] of intervals.mock.calls) tick();
  await root.setData("/", "secret");
  expect((await next()).trim() || (await next())).toContain("revoked");
});

test("a deletion or an import needs the fingerprint of its preview", async () => {
  const { root, port } = await startLocal();
  const { post } = await start({ serverPort: port });
  await root.create("/a", "");
  const exported = (await post("exportNodes", TOKEN, { path: "/a", when: null })).body
    .toString()
    .trim();
  const texts = exported
    .split("\n")
    .map((line) => (JSON.parse(line) as { result: { text?: string } }).result.text);
  const order = {
    from: { kind: "file", name: "a" },
    content: btoa(texts.join("")),
    mode: "exact",
    counters: false,
  };
  await root.create("/a/new", "");
  for (const name of ["deleteNodes", "importNodes"]) {
    const { body } = await post(name, TOKEN, { ...order, path: "/a", fingerprint: "stale" });
    expect(body.toString(), name).toContain('"conflict"');
  }
});
