/** Exactly-once writes with a real server, whose replies are lost. */
import { afterAll, expect, onTestFinished, test } from "vitest";
import { connect, type ClientOptions } from "../../src/index.ts";
import { ErrorCode, KEY_REQUEST, OpCode, RESULT_OP } from "../../src/wire/index.ts";
import type { ConnectRequest } from "../../src/wire/index.ts";
import { passwordOf } from "../support/ensemble/session-passwords.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { Cable } from "./support/cable.ts";
import { CommandRun } from "./support/command-run.ts";
import { lossyProxy } from "./support/lossy-proxy.ts";
import { RawClient, body, connectRequest } from "./support/raw-client.ts";

const ensemble = await TestEnsemble.start(1, { maxSessionTimeout: 60_000 });
const port = ensemble.clientPort(1);
const steady = await connect(ensemble.connectString());
afterAll(async () => {
  await steady.close();
  await ensemble.dispose();
});

const sequential = { mode: "persistentSequential" } as const;
const countOf = async (path: string) => (await steady.exists(path))?.numChildren;

async function shakyClient(options: ClientOptions = {}, servers = ensemble.connectString()) {
  const cable = new Cable();
  const client = await connect(servers, { transport: cable, ...options });
  onTestFinished(() => client.close());
  return { client, cable };
}

async function rawSession(request: Partial<ConnectRequest>) {
  const raw = await RawClient.dial(port);
  onTestFinished(() => raw.destroy());
  raw.write(connectRequest({ readOnly: false, ...request }));
  return { raw, granted: await raw.connectResponse() };
}

test("writes get their original results, also from a server that has crashed since", async () => {
  const { client, cable } = await shakyClient();
  const lost = cable.loseReplyTo("/the-last");
  const outcomes = Promise.allSettled([
    client.createWithStat("/original", "a"),
    client.setData("/original", "b", 0),
    client.setData("/original", "c", 0),
    client.multi([{ type: "create", path: "/original/", ...sequential }]),
    client.multi([{ type: "check", path: "/the-last", version: 0 }]),
  ]);
  await lost;
  await steady.deleteSubtree("/original");
  await ensemble.kill(1);
  await ensemble.start("ensemble");
  cable.plugIn();
  expect(await outcomes).toMatchObject([
    { value: { path: "/original", stat: { version: 0 } } },
    { value: { version: 1, numChildren: 0 } },
    { reason: { code: "badVersion", outcomeUnknown: false } },
    { value: [{ path: "/original/0000000000", stat: { version: 0 } }] },
    { reason: { code: "noNode", failedIndex: 0 } },
  ]);
  expect(await steady.exists("/original")).toBeNull();
});

test("2,000 requests keep their order and their credentials through ten losses", async () => {
  let [chunks, losses] = [0, 0];
  const proxy = await lossyProxy(port, () => ++chunks % 50 === 0 && losses++ < 10);
  const { client } = await shakyClient({ auth: [{ scheme: "digest", auth: "me:pw" }] }, proxy);
  await client.create("/order", "", { acl: [{ perms: 31, id: { scheme: "auth", id: "" } }] });
  const pairs = Array.from({ length: 1000 }, () =>
    Promise.all([client.create("/order/", "", sequential), client.getData("/order")]),
  );
  for (const [at, [path, { stat }]] of (await Promise.all(pairs)).entries()) {
    expect([Number(path.slice(-10)), stat.numChildren]).toEqual([at, at + 1]);
  }
  expect((await client.exists("/order"))?.numChildren).toBe(1000);
  expect(losses).toBeGreaterThanOrEqual(10);
});

test("the session's id and password give no access to its results", async () => {
  const owner = await rawSession({ password: KEY_REQUEST });
  const { sessionId, password, recovery } = owner.granted;
  const { key, zxid: afterZxid } = recovery!;
  await owner.raw.call(1, OpCode.create, body.create("/private"));

  const keyless = await rawSession({ sessionId, password });
  expect(keyless.granted.recovery).toBeUndefined();
  expect((await keyless.raw.call(1, RESULT_OP)).err).toBe(ErrorCode.noAuth);
  expect((await keyless.raw.call(2, OpCode.create, body.create("/x"))).err).toBe(ErrorCode.noAuth);
  const wrong = await rawSession({ sessionId, password, recovery: { key: password, afterZxid } });
  expect([wrong.granted.timeoutMs, wrong.granted.recovery]).toEqual([0, undefined]);

  const resumed = await rawSession({ sessionId, password, recovery: { key, afterZxid } });
  expect(resumed.granted.recovery?.lastXid).toBe(1);
  expect((await resumed.raw.call(1, RESULT_OP)).err).toBe(ErrorCode.ok);
});

test("a write whose session has ended is not repeated", async () => {
  const { client, cable } = await shakyClient();
  await client.create("/ended");
  const lost = cable.loseReplyTo("/ended/");
  const creating = client.create("/ended/", "", sequential);
  await lost;
  const { sessionId } = client;
  const { raw } = await rawSession({ sessionId, password: await passwordOf(ensemble, sessionId) });
  await raw.call(1, OpCode.closeSession);
  cable.plugIn();
  await expect(creating).rejects.toMatchObject({ code: "sessionExpired", outcomeUnknown: true });
  await client.sync();
  expect(await countOf("/ended")).toBe(1);
});

test("an oversized write fails only with the writes after it", async () => {
  const { client } = await shakyClient({ requestBytesMax: 2_000_000 });
  const outcomes = await Promise.allSettled([
    client.create("/before"),
    client.create("/large", Buffer.alloc(1_100_000)),
    client.create("/after"),
    client.exists("/after"),
  ]);
  expect(outcomes).toMatchObject([
    { value: "/before" },
    { reason: { code: "badArguments", outcomeUnknown: false } },
    { reason: { code: "connectionLoss", outcomeUnknown: false } },
    { value: null },
  ]);
});

test("a session moves between servers that prefer local sessions", async () => {
  const local = { localSessionsEnabled: "true", localSessionsUpgradingEnabled: "true" };
  const pair = await TestEnsemble.start(2, local);
  onTestFinished(() => pair.dispose());
  const { client, cable } = await shakyClient({}, pair.connectString());
  const lost = cable.loseReplyTo("/moved").then(() => cable.plugIn());
  expect((await Promise.all([client.create("/moved"), lost]))[0]).toBe("/moved");
});

test("shell, import and mirror recover a lost reply", async () => {
  let doomed: string | null = null;
  let fetches = 0;
  const proxy = await lossyProxy(port, (chunk) => {
    if (chunk.includes(Buffer.of(0, 0, RESULT_OP >> 8, RESULT_OP & 0xff))) fetches += 1;
    if (doomed === null || !chunk.includes(doomed)) return false;
    doomed = null;
    return true;
  });
  const run = async (...args: string[]): Promise<number> => {
    [doomed, fetches] = ["payload", 0];
    const command = new CommandRun(ensemble.folder, ...args);
    expect(await command.exit, command.output).toBe(0);
    return fetches;
  };
  const direct = ensemble.connectString();
  await steady.create("/tools");
  expect(await run("shell", "-s", proxy, "create", "-s", "/tools/n-", "payload")).toBe(1);
  await run("export", "-s", direct, "/tools", "-o", "tools.json");
  await steady.deleteSubtree("/tools");
  expect(await run("import", "-s", proxy, "tools.json")).toBeGreaterThan(0);
  expect(
    await run("mirror", "start", "--once", `${direct}/tools`, `${proxy}/copy`),
  ).toBeGreaterThan(0);
  expect(await countOf("/copy")).toBe(1);
});
