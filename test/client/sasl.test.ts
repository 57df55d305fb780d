import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DigestMd5Acceptor } from "../../src/auth/index.ts";
import { EnsembleClient, fixedSession, type SaslOptions } from "../../src/client/index.ts";
import { ErrorCode, EventType, Keepalive, OpCode } from "../../src/wire/index.ts";
import { kdcThat } from "../auth/kerberos/support/fake-kdc.ts";
import { keytabOf, newEntry } from "../auth/kerberos/support/realm.ts";
import { SLOW } from "../support/scale.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { FakeTimers } from "../support/fake-timers.ts";
import { FakeTransport, type FakeConnection } from "./support/fake-transport.ts";
import { expired, int, notification, reply, text } from "./support/server-bytes.ts";

const bob: SaslOptions = { mechanism: "digest-md5", user: "bob", password: "green" };

async function start(sasl: SaslOptions = bob) {
  const [timers, transport] = [new FakeTimers(), new FakeTransport()];
  const auth = [{ scheme: "digest", auth: "a:b" }];
  const client = new EnsembleClient("zk:1", { ...fixedSession, timers, transport, sasl, auth });
  const failure = client.whenConnected().catch((error: unknown) => error);
  await timers.advance(0);
  return { client, timers, transport, failure };
}

/** Accepts a session and its login, byte by byte. Nothing else may be sent meanwhile. */
function acceptLogin(
  connection: FakeConnection,
  client: EnsembleClient,
  beforeReply?: Buffer,
): void {
  const acceptor = new DigestMd5Acceptor(new Map([["bob", "green"]]), "nonce");
  connection.accept();
  for (let round = 0; round < 2; round += 1) {
    expect(client.state).not.toBe("connected");
    const requests = connection.takeRequests();
    expect(requests.map(({ op }) => op)).toEqual([OpCode.sasl]);
    const step = acceptor.step(requests[0]!.body.subarray(4));
    if (step.kind === "failed") throw new Error(step.reason);
    const answer = reply(requests[0]!.xid, { body: text(step.token!) });
    if (beforeReply !== undefined) connection.handlers.received(beforeReply);
    for (const byte of answer) connection.handlers.received(Buffer.of(byte));
  }
}

test("the login comes before all other requests, on every connection", async () => {
  const { client, timers, transport } = await start();
  void client.exists("/a");
  for (let round = 0; round < 2; round += 1) {
    acceptLogin(transport.last, client);
    expect(transport.last.takeRequests().map(({ op }) => op)).toEqual([OpCode.auth, OpCode.exists]);
    transport.last.handlers.closed(null);
    await timers.advance(0);
  }
});

test.each([
  [{ err: ErrorCode.authFailed }, "the server rejected the password of 'bob'"],
  [{ err: ErrorCode.sessionClosedRequireSaslAuth }, "the server rejected"],
  [{ body: int(-1) }, "the server has SASL disabled"],
  [{ body: text("rspauth=0") }, "the server's challenge has no nonce"],
])("a failed login ends the client (%#)", async (answer, reason) => {
  const { client, timers, transport, failure } = await start();
  const read = client.exists("/a");
  transport.last.accept();
  transport.last.handlers.received(reply(0, answer));
  await expect(read).rejects.toMatchObject({ code: "authFailed" });
  const message = expect.stringContaining(`Cannot log in to zk:1: ${reason}`);
  expect(await failure).toMatchObject({ code: "authFailed", message });
  expect(transport.last.isClosedByClient).toBe(true);
  expect([client.state, timers.pendingCount]).toEqual(["auth-failed", 0]);
});

test.each<[string, (connection: FakeConnection) => void]>([
  ["is silent", () => undefined],
  ["closes the connection", ({ handlers }) => handlers.closed(null)],
  ["answers another request", ({ handlers }) => handlers.received(reply(9))],
  ["sends a huge frame", ({ handlers }) => handlers.received(int(2 ** 30))],
])("the client tries again if the server %s during the login", async (_, act) => {
  const { client, timers, transport } = await start();
  transport.last.accept();
  act(transport.last);
  while (transport.connections.length === 1 && !client.hasEnded) await timers.advance(100);
  acceptLogin(transport.last, client);
  expect(client.state).toBe("connected");
});

test("a keepalive for a slow upload does not end the login", async () => {
  const { client, transport } = await start();
  const keepalive = notification(EventType.none, "", Keepalive.request);
  acceptLogin(transport.last, client, keepalive);
  expect(client.state).toBe("connected");
});

test("an expired session gets no login", async () => {
  const { client, transport } = await start();
  transport.last.accept(expired());
  expect([client.state, transport.last.takeRequests()]).toEqual(["expired", []]);
});

test("a silent KDC is reported as a lost connection, and its socket is closed", async () => {
  const asked = Promise.withResolvers<Socket>();
  const kdcs = [await kdcThat(asked.resolve)];
  const keytab = join(temporaryFolder(), "keytab");
  writeFileSync(keytab, keytabOf(newEntry("alice")));
  const { timers, failure } = await start({
    mechanism: "kerberos",
    keytab,
    kdcs,
    configFile: "/dev/null",
  });
  const closed = once(await asked.promise, "close");
  await timers.advance(30_000);
  const message = expect.stringContaining("no KDC issued a ticket within 2500 ms");
  expect(await failure).toMatchObject({ code: "connectionLoss", message });
  await closed;
});

test.each([
  [{ mechanism: "plain" }, "found 'plain'"],
  [{ mechanism: "digest-md5", user: "bob" }, "expected a user and a password"],
  [{ mechanism: "kerberos", keytab: "a", ticketCache: "b" }, "found both"],
])("the options %j are refused", async (sasl, message) => {
  await expect(start(sasl as SaslOptions)).rejects.toThrow(message);
});

test("importing the client does not load Kerberos", SLOW, () => {
  const script = `
    require("node:module").registerHooks({ load: (url, _, next) => (console.log(url), next(url)) });
    import("./src/index.ts");`;
  const loaded = execFileSync(process.execPath, ["-e", script], { encoding: "utf8" });
  expect(loaded).toContain("/src/client/transport/sasl-mechanisms.ts");
  expect(loaded).not.toContain("/src/auth/kerberos/");
});
