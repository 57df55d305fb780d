/** The generated session key, on real servers with default settings. */
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import type { EnsembleClient } from "../../src/index.ts";
import {
  OpCode,
  decodeSessionKey,
  sessionPassword,
  type ConnectResponse,
} from "../../src/wire/index.ts";
import { runAlone } from "../support/ensemble/mistakes.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import {
  passwordsOf,
  untilPasswords,
  wantPasswords,
} from "../support/ensemble/session-passwords.ts";
import { reloadServers } from "../support/ensemble/session-passwords.ts";
import { eventually } from "../support/eventually.ts";
import { CommandRun } from "./support/command-run.ts";
import { RawClient, body } from "./support/raw-client.ts";

const timeoutMs = 300_000;
const LONG = { minSessionTimeout: timeoutMs, maxSessionTimeout: timeoutMs };
const ZOOKEEPERS = { ...LONG, "ensemble.session.passwords": "zookeeper" };

type Login = Pick<ConnectResponse, "sessionId" | "password">;

async function start(...given: Parameters<typeof TestEnsemble.start>): Promise<TestEnsemble> {
  const ensemble = await TestEnsemble.start(...given);
  onTestFinished(() => ensemble.dispose());
  return ensemble;
}

/** Opens or resumes a session, and leaves it without a connection. Null if it is refused. */
async function visit(ensemble: TestEnsemble, id: number, login?: Login): Promise<Login | null> {
  const opened = await RawClient.open(ensemble.clientPort(id), { timeoutMs, ...login }).catch(
    () => undefined,
  );
  await opened?.client.destroy();
  if (opened === undefined || opened.session.timeoutMs === 0) return null;
  return { sessionId: opened.session.sessionId, password: opened.session.password };
}

const computed = (sessionId: bigint): Login => ({
  sessionId,
  password: sessionPassword(sessionId),
});
const homeOf = (ensemble: TestEnsemble, id: number) =>
  `${ensemble.member(id).dataFolder}/version-2`;

function hasLogged(ensemble: TestEnsemble, id: number, sessionId: bigint): boolean {
  const home = homeOf(ensemble, id);
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(sessionId);
  const logs = readdirSync(home).filter((name) => name.startsWith("log."));
  return logs.some((name) => readFileSync(`${home}/${name}`).includes(bytes));
}

async function expectClosed(ensemble: TestEnsemble, login: Login): Promise<void> {
  for (const id of ensemble.ids) {
    expect(await visit(ensemble, id, computed(login.sessionId))).toBeNull();
    expect(await visit(ensemble, id, login)).toEqual(login);
  }
}

async function expectAlive(clients: EnsembleClient[], sessionIds: bigint[]): Promise<void> {
  for (const client of clients) await client.exists("/");
  expect(clients.map(({ sessionId }) => sessionId)).toEqual(sessionIds);
}

test.for([
  ["a single server", 1, {}],
  ["local sessions", 1, { localSessionsEnabled: true }],
  ["an ensemble", 3, {}],
] as const)("%s: an id resumes no session, from the first one on", async ([, count, settings]) => {
  const ensemble = await start(count, { ...LONG, ...settings });
  await expectClosed(ensemble, (await visit(ensemble, 1))!);
});

test("the key survives restarts, a lost file and a replaced disk, and is nowhere else", async () => {
  const ensemble = await start(3, LONG);
  const login = (await visit(ensemble, 2))!;
  // A server answers before it has logged the session, if the others have.
  await eventually("the logs are equal", () =>
    ensemble.ids.every((id) => hasLogged(ensemble, id, login.sessionId)),
  );
  await ensemble.kill();
  // With equal logs, the server with the highest id leads.
  rmSync(`${homeOf(ensemble, 3)}/sessionKey.json`);
  await ensemble.wipe(1);
  await ensemble.start("ensemble", [2, 3]);
  await ensemble.start("ensemble", 1);
  await expectClosed(ensemble, login);
  for (const id of ensemble.ids) {
    const home = homeOf(ensemble, id);
    const { plain } = JSON.parse(readFileSync(`${home}/sessionKey.json`, "utf8")) as {
      plain: string;
    };
    const { secret } = decodeSessionKey(Buffer.from(plain, "base64"));
    const history = readdirSync(home).filter((name) => /^(?:log|snapshot)\./u.test(name));
    for (const name of history)
      expect(readFileSync(`${home}/${name}`).includes(secret)).toBe(false);
    expect(ensemble.logText(id)).not.toMatch(/secret/u);
  }
});

test("a member that has run alone refuses no session of the history that it returns to", async () => {
  const ensemble = await start(3, ZOOKEEPERS);
  const login = (await visit(ensemble, 3))!;
  await wantPasswords(ensemble, "keyed", 1);
  await ensemble.stop();
  await runAlone(ensemble, 3, async () => {
    const client = await RawClient.session({ port: ensemble.clientPort(3), resume: login });
    await client.call(1, OpCode.closeSession);
    await client.destroy();
    await untilPasswords(ensemble, "keyed");
  });
  await ensemble.start("ensemble", [2, 3]);
  for (const id of [2, 3])
    expect((await visit(ensemble, id, login))?.sessionId).toBe(login.sessionId);
});

test("a single server without fsync knows its own logs from ZooKeeper's", async () => {
  const ensemble = await start(1, { ...LONG, forceSync: "no", txnLogSizeLimitInKb: 1 });
  const login = (await visit(ensemble, 1))!;
  const client = await ensemble.client(1);
  for (const path of ["/a", "/b", "/c"]) await client.create(path, Buffer.alloc(2048));
  await client.close();
  await ensemble.stop();
  const home = homeOf(ensemble, 1);
  expect(readdirSync(home).filter((name) => name.startsWith("log.")).length).toBeGreaterThan(1);
  const note = readFileSync(`${home}/newestLog`, "utf8");
  await ensemble.start("ensemble");
  await expectClosed(ensemble, login);
  for (const path of ["/d", "/e", "/f"])
    await (await ensemble.client(1)).create(path, Buffer.alloc(2048));
  await ensemble.stop();
  // With the earlier note, the newest log is like one that ZooKeeper has added.
  writeFileSync(`${home}/newestLog`, note);
  await ensemble.start("ensemble");
  expect((await visit(ensemble, 1, computed(login.sessionId)))?.sessionId).toBe(login.sessionId);
});

test("connected clients move to the key and back, and keep their sessions", async () => {
  const ensemble = await start(3, ZOOKEEPERS);
  const clients = await Promise.all(
    [...ensemble.ids, ensemble.ids].map((it) => ensemble.client(it)),
  );
  const sessionIds = clients.map(({ sessionId }) => sessionId);
  await wantPasswords(ensemble, "keyed");
  for (const sessionId of sessionIds)
    expect(await visit(ensemble, 1, computed(sessionId))).toBeNull();
  await expectAlive(clients, sessionIds);

  await wantPasswords(ensemble, "zookeeper");
  const status = new CommandRun(ensemble.folder, "status", "-s", ensemble.connectString());
  await status.exit;
  expect(status.output).toMatch(/roll\s+back\s+now/u);
  await expectAlive(clients, sessionIds);
  expect(await visit(ensemble, 1, computed(sessionIds[0]!))).toEqual(computed(sessionIds[0]!));
});

test("a client that ignores its new password keeps its session, and opens no other", async () => {
  const ensemble = await start(3, ZOOKEEPERS);
  const stubborn = (await visit(ensemble, 1))!;
  await wantPasswords(ensemble, "keyed", 1);
  await expectClosed(ensemble, (await visit(ensemble, 2))!);
  await ensemble.kill();
  await ensemble.start("ensemble");
  let renewed: Login | null = null;
  for (const id of ensemble.ids) {
    renewed = await visit(ensemble, id, stubborn);
    expect(renewed?.password).not.toEqual(stubborn.password);
    expect(renewed?.sessionId).toBe(stubborn.sessionId);
  }
  await untilPasswords(ensemble, "keyed", 1);
  const { client } = await RawClient.open(ensemble.clientPort(1), { timeoutMs, ...renewed });
  await untilPasswords(ensemble, "keyed");
  await client.destroy();
  await expect.poll(() => visit(ensemble, 3, stubborn)).toBeNull();
});

test("the key waits for a member that is down", async () => {
  const ensemble = await start(3, ZOOKEEPERS);
  const client = await ensemble.client([1, 2]);
  await ensemble.stop(3);
  for (const { zooCfgPath } of ensemble.members)
    appendFileSync(zooCfgPath, "\nensemble.session.passwords=keyed\n");
  await ensemble.stop([1, 2]);
  await ensemble.start("ensemble", [1, 2]);
  await client.exists("/");
  expect(await passwordsOf(ensemble, 1)).toMatchObject({ phase: "zookeeper" });
  await ensemble.start("ensemble", 3);
  await untilPasswords(ensemble, "keyed");
});

test("a local session with ZooKeeper's password keeps it, also when it becomes global", async () => {
  const local = { localSessionsEnabled: true, localSessionsUpgradingEnabled: true };
  const ensemble = await start(3, { ...ZOOKEEPERS, ...local });
  const login = (await visit(ensemble, 1))!;
  await wantPasswords(ensemble, "keyed");
  const client = await RawClient.session({
    port: ensemble.clientPort(1),
    timeoutMs,
    resume: login,
  });
  expect(await client.call(1, OpCode.create, body.create("/held", "", 1))).toMatchObject({
    err: 0,
  });
  await client.destroy();
  expect((await visit(ensemble, 2, login))?.sessionId).toBe(login.sessionId);
});

test("sessions move from the generated key to a key file, and back", async () => {
  const ensemble = await start(3, LONG);
  const [file, key] = [`${ensemble.folder}/keys`, "a".repeat(64)];
  const setting = `\nensemble.session.keyFile=${file}\n`;
  let login = (await visit(ensemble, 1))!;
  const first = login;
  const visitAll = async (): Promise<void> => {
    for (const id of ensemble.ids) {
      expect(await visit(ensemble, id, computed(first.sessionId))).toBeNull();
      login = (await visit(ensemble, id, login))!;
      expect(login?.sessionId).toBe(first.sessionId);
    }
  };
  const roll = async (edit: (text: string) => string): Promise<void> => {
    for (const { id, zooCfgPath } of ensemble.members) {
      await ensemble.stop(id);
      writeFileSync(zooCfgPath, edit(readFileSync(zooCfgPath, "utf8")));
      await ensemble.start("ensemble", id);
      await ensemble.whenServing();
      await visitAll();
    }
  };
  const list = async (...keys: string[]): Promise<void> => {
    writeFileSync(file, keys.join("\n"));
    await reloadServers(ensemble);
    await visitAll();
  };
  writeFileSync(file, `generated\n${key}`);
  await roll((text) => text + setting);
  await list(key, "generated");
  await list(key);
  expect(login).not.toEqual(first);
  await list("generated", key);
  await list("generated");
  await roll((text) => text.replace(setting, ""));
  expect(login).toEqual(first);
});
