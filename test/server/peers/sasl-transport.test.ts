/** Logins between servers over real sockets. The tickets are made without a KDC. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { GssapiInitiator } from "../../../src/auth/kerberos/index.ts";
import { nullLogger } from "../../../src/base/index.ts";
import { parseServerConfig } from "../../../src/config/index.ts";
import { checkEnvironment } from "../../../src/server/index.ts";
import { LoginChannel, LoginStatus } from "../../../src/server/peers/login-channel.ts";
import { presentLogin, verifyLogin } from "../../../src/server/peers/login-exchange.ts";
import { plainTransport } from "../../../src/server/peers/peer-transport.ts";
import { SaslTransport } from "../../../src/server/peers/sasl-transport.ts";
import { ActiveSettings } from "../../../src/server/active-settings.ts";
import { ServerTls } from "../../../src/server/tls/index.ts";
import { NOW_MS, issue, keytabOf, named, newEntry } from "../../auth/kerberos/support/realm.ts";
import { digestJaas, kerberosJaas, saslSteps } from "../../support/quorum-jaas.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const clock = { wallMs: () => NOW_MS, monotonicMs: () => 0 };
const OWN = newEntry("zkquorum/one");
const NOTHING = Buffer.alloc(0);

function configOf(jaas: string, lines = saslSteps(3)) {
  const folder = temporaryFolder();
  writeFileSync(
    `${folder}/krb5.conf`,
    "[libdefaults]\ndns_lookup_kdc = no\n[realms]\nA.TEST = {\nkdc = 127.0.0.1\n}\n",
  );
  const text = `dataDir=${folder}\nclientPort=1\ninitLimit=5\nsyncLimit=5
server.1=one:2:3\nserver.2=Two:2:3
java.security.auth.login.config=/jaas\n${lines}`;
  const properties = [{ key: "java.security.krb5.conf", value: `${folder}/krb5.conf`, line: 0 }];
  return parseServerConfig(text, "zoo.cfg", (file) => (file === "/jaas" ? jaas : "1"), {
    properties,
  });
}

function withKeytab(principal = "zkquorum/one"): string {
  const keytab = `${temporaryFolder()}/keytab`;
  writeFileSync(keytab, keytabOf(OWN, newEntry("zkquorum"), newEntry("zkquorum/one@B.TEST")));
  return kerberosJaas(keytab, principal);
}

function tracked(socket: Socket): Socket {
  onTestFinished(() => void socket.destroy());
  return socket.on("error", () => undefined);
}

async function listen(accept: (socket: Socket) => void) {
  const server = createServer((socket) => accept(tracked(socket))).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
}

function channelOf(socket: Socket, timeoutMs = 60_000): LoginChannel {
  const channel = new LoginChannel(tracked(socket), NOTHING, timeoutMs);
  onTestFinished(() => channel.release());
  return channel;
}

/** Starts a quorum port. Its promises give the first admitted socket and the first warning. */
async function start(jaas: string, step = 3) {
  const config = configOf(jaas, saslSteps(step));
  const [taken, warned] = [Promise.withResolvers<Socket>(), Promise.withResolvers<unknown>()];
  const tls = new ServerTls(config, clock, {
    ...nullLogger,
    warn: (_, fields) => warned.resolve(fields?.["reason"]),
  });
  const sasl = await SaslTransport.open(config.quorumSasl!, {
    config,
    clock,
    tls,
    gate: plainTransport,
  });
  const take = vi.fn(taken.resolve);
  const at = await listen(sasl.guard("quorum", take));
  const logInAs = (name: string) => {
    const initiator = new GssapiInitiator(issue(OWN, { client: named(name) }), NOW_MS);
    const mechanism = { initiate: async () => initiator, accept: () => expect.unreachable() };
    return presentLogin(channelOf(connect(at)), mechanism, "one");
  };
  return { config, tls, sasl, at, take, logInAs, taken: taken.promise, reason: warned.promise };
}

test.each([
  [1, 1],
  [1, 2],
  [2, 1],
  [2, 3],
  [3, 2],
])("a server at step %i reaches one at step %i, and no byte is lost", async (from, to) => {
  const [learner, leader] = [await start(digestJaas(), from), await start(digestJaas(), to)];
  const socket: Socket = tracked(
    learner.sasl.dial("quorum", leader.at, () => socket.end("the first packet")),
  );
  expect((await (await leader.taken).toArray()).join("")).toBe("the first packet");
  // From step 2 on, a server logs in.
  expect(leader.sasl.isAuthenticated(await leader.taken)).toBe(from >= 2);
});

test("a wrong password fails on both sides", async () => {
  const [learner, leader] = [await start(digestJaas("guess")), await start(digestJaas())];
  const connected = vi.fn();
  tracked(learner.sasl.dial("quorum", leader.at, connected));
  expect(await leader.reason).toBe("unknown user or wrong password: 'peer'");
  expect(await learner.reason).toBe("it refused the login; its log has the reason");
  expect(leader.take).not.toHaveBeenCalled();
  expect(connected).not.toHaveBeenCalled();
});

test.each([
  ["it did not authenticate", "0000000b0000000000000000"],
  ["it did not authenticate", ""],
  ["it disconnected", "5f2435013501edcc00"],
  ["found 2147483647", "5f2435013501edcc000000007fffffff"],
  ["found -2", "5f2435013501edcc00000000fffffffe"],
])("refuses a server without an answer: %s", async (reason, hex) => {
  const leader = await start(digestJaas());
  expect(await connect(leader.at).end(hex, "hex").toArray()).toEqual([]);
  expect(await leader.reason).toContain(reason);
  expect(leader.take).not.toHaveBeenCalled();
});

test("a dialled server must prove its identity", async () => {
  const learner = await start(digestJaas());
  const at = await listen((socket) => void channelOf(socket).send(LoginStatus.accepted, null));
  const connected = vi.fn();
  tracked(learner.sasl.dial("quorum", at, connected));
  expect(await learner.reason).toContain("without authenticating itself");
  expect(connected).not.toHaveBeenCalled();
});

test("a login is limited in time, bytes and rounds", async () => {
  const sender = async (bytes: Buffer) => connect(await listen((socket) => socket.write(bytes)));
  await expect(channelOf(await sender(NOTHING), 1).receive()).rejects.toThrow("over 1 ms");
  const flooded = channelOf(await sender(Buffer.alloc(200_000)));
  await expect(flooded.during(new Promise(() => undefined))).rejects.toThrow("131072 bytes");
  const endless = channelOf(
    await sender(Buffer.alloc(160, "5f2435013501edcc0000000000000000", "hex")),
  );
  const login = verifyLogin(endless, { step: () => ({ kind: "challenge", token: NOTHING }) });
  await expect(login).rejects.toThrow("within 5 rounds");
});

test.each([
  ["zkquorum", "expected zkquorum/<host>@A.TEST"],
  ["two", "expected zkquorum/<host>@A.TEST"],
  ["zkquorum/two/more", "expected zkquorum/<host>@A.TEST"],
  ["hdfs/two", "expected zkquorum/<host>@A.TEST"],
  ["zkquorum/two@B.TEST", "expected zkquorum/<host>@A.TEST"],
  ["zkquorum/127.0.0.1", "expected a host of server.N"],
])("CVE-2023-44981: a valid ticket of %s admits nobody", async (name, reason) => {
  const leader = await start(withKeytab());
  await expect(leader.logInAs(name)).rejects.toThrow("it refused the login");
  expect(await leader.reason).toContain(reason);
  expect(leader.take).not.toHaveBeenCalled();
});

test("a member cannot use the id of another member", async () => {
  const { sasl, logInAs, taken } = await start(withKeytab());
  await logInAs("zkquorum/two");
  const socket = await taken;
  expect(sasl.confirm(socket, 2n)).toBe(true);
  expect(sasl.confirm(socket, 1n)).toBe(false);
  expect(socket.destroyed).toBe(true);
});

test("a guest is admitted after a reload, until its id is proposed for another host", async () => {
  const jaas = withKeytab();
  const { config, tls, sasl, logInAs, taken } = await start(jaas);
  await expect(logInAs("zkquorum/guest")).rejects.toThrow("it refused the login");
  const next = configOf(
    jaas,
    `${saslSteps(3)}ensemble.quorum.auth.guests=guest\nserver.3=three:2:3`,
  );
  new ActiveSettings(config, () => next, nullLogger).reload();
  await logInAs("zkquorum/guest");
  const socket = await taken;
  expect(sasl.confirm(socket, 3n)).toBe(true);
  tls.start(() => [...next.servers.values()], vi.fn());
  sasl.sweep();
  expect(socket.destroyed).toBe(true);
  await expect(logInAs("zkquorum/three")).resolves.toBeUndefined();
});

test.each([
  ["zkquorum/other", "has no AES key for zkquorum/other"],
  ["zkquorum", "is not service/host@REALM"],
  ["zkquorum/one@B.TEST", "names no KDC for the realm B.TEST"],
])("the check of the files refuses the principal %s", async (principal, reason) => {
  await expect(checkEnvironment(configOf(withKeytab(principal)), clock)).rejects.toThrow(reason);
});

test("the check warns of a principal for another host than the server's own", async () => {
  const jaas = withKeytab();
  expect(await checkEnvironment(configOf(jaas), clock)).toEqual([]);
  expect(await checkEnvironment({ ...configOf(jaas), myId: 2n }, clock)).toEqual([
    expect.stringContaining("the login as zkquorum/one@A.TEST: expected a principal for two"),
  ]);
});
