/** How a learner follows the recorded rules: which logins count, and which sessions end. */
import { readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { DigestMd5Initiator } from "../../src/auth/index.ts";
import { nullLogger } from "../../src/base/index.ts";
import { MISSING_TENANTS, parseTenancy, rulesOfFile } from "../../src/config/index.ts";
import { PASSWORD_SCHEME } from "../../src/server/auth/identities.ts";
import { TenantLogins } from "../../src/server/auth/tenant-logins.ts";
import { LeaderSessions } from "../../src/server/sessions/leader-sessions.ts";
import { SessionClock } from "../../src/server/sessions/session-clock.ts";
import { RecordWriter } from "../../src/server/tenants/record-writer.ts";
import { RulesInForce } from "../../src/server/tenants/rules-in-force.ts";
import { RECORD_ACL, decodeRules, encodeRules } from "../../src/server/tenants/rules-record.ts";
import { marksIn, pathOfMark, succeed } from "../../src/server/tenants/rules-record.ts";
import { TENANCY_PATH } from "../../src/tree/index.ts";
import { OPERATIONS } from "../../src/wire/op-table.ts";
import { ErrorCode, OpCode, Xid, openAcl, writeAuthPacket } from "../../src/wire/index.ts";
import { ScriptedServer, type ScriptedClient } from "./requests/scripted-server.ts";

const QUORUM = `initLimit=5\nsyncLimit=2\n${[1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join("")}`;

const fileWith = (password: string) =>
  parseTenancy(`shop.path=/shop\nshop.password=${password}`, "tenants");
const rulesWith = (password: string): Buffer => encodeRules(rulesOfFile(fileWith(password)));

function logIn(client: ScriptedClient, password: string, user = "shop"): void {
  client.request(Xid.auth, OpCode.auth, (writer) =>
    writeAuthPacket(writer, { scheme: "digest", auth: Buffer.from(`${user}:${password}`) }),
  );
}

/** The server's verdict is reply 2. */
function logInBySasl(client: ScriptedClient, password: string): void {
  const initiator = new DigestMd5Initiator("shop", password, "nonce");
  client.request(1, OpCode.sasl, (writer) => writer.writeBuffer(initiator.start()));
  const response = initiator.step(client.lastBody!.readBuffer()!);
  client.request(2, OpCode.sasl, (writer) => writer.writeBuffer(response));
}

/** The server has no file. The rules come from the other voters. */
function start(lines = "", record = rulesWith("old"), acl = RECORD_ACL) {
  let nowMs = 0;
  const server = new ScriptedServer(() => nowMs, lines);
  const others = new RecordWriter((request) => server.commitOther(request));
  others.create(TENANCY_PATH, Buffer.alloc(0), acl);
  others.setData(TENANCY_PATH, record, -1);
  server.commitAll();
  const pass = (ms: number): void => {
    nowMs += ms;
    server.processor.flush();
  };
  return {
    ...{ server, pass, others },
    setPassword: (password: string) => others.setData(TENANCY_PATH, rulesWith(password), -1),
    closesAfter: (ms: number): number => {
      pass(ms);
      return server.sent.splice(0).filter((packet) => packet === "request closeSession").length;
    },
    tenantsOf: ({ sessionId }: ScriptedClient) =>
      server.processor.sessions.connectionOf(sessionId)?.identity.tenants.length,
  };
}

function startWithSession() {
  const parts = start();
  const client = parts.server.clientWithSession();
  logIn(client, "old");
  parts.server.commitAll();
  expect(parts.server.tree.ephemeralsOf(client.sessionId)).toHaveLength(1);
  return { ...parts, client };
}

test("a session ends once", () => {
  const { server, setPassword, closesAfter } = startWithSession();
  setPassword("new");
  expect(closesAfter(0)).toBe(1);
  server.commitAll();
  expect(closesAfter(1000)).toBe(0);
});

test("a session that has moved is left to its server, where it may have the new password", () => {
  const { server, client, setPassword, closesAfter } = startWithSession();
  server.moveAway(client.sessionId);
  setPassword("new");
  expect([client.received.at(-1), closesAfter(1000)]).toEqual(["closed", 0]);
});

test("a session ends although its leader fails first", () => {
  const { server, setPassword, closesAfter } = startWithSession();
  setPassword("new");
  Object.assign(server.processor.replica, { isServing: false });
  server.loseLeader();
  closesAfter(500);
  Object.assign(server.processor.replica, { isServing: true });
  server.changeRole({ epoch: 2 });
  expect(closesAfter(500)).toBe(1);
});

function startWithLock() {
  const parts = startWithSession();
  parts.others.createEphemeral("/lock", parts.client.sessionId);
  expect(parts.server.tree.clientEphemeralCountOf(parts.client.sessionId)).toBe(1);
  return parts;
}

test.each([true, false])("a lock stays until its client is told, with consent: %s", (isValid) => {
  const { server, client, setPassword, closesAfter } = startWithLock();
  setPassword("new");
  expect([closesAfter(5000), client.received.at(-1)]).toEqual([0, "closed"]);
  const again = server.client();
  again.connect(client.sessionId);
  expect(closesAfter(0)).toBe(0);
  server.answerRevalidation(client.sessionId, isValid);
  expect([closesAfter(0), again.received]).toEqual([1, ["no session", "closed"]]);
});

test.each([
  ["closes at once", 0, 1],
  ["gives up later, as after a lost refusal", 750, 0],
  ["is closed by the server", undefined, 0],
])("a refusal frees a lock only if it has arrived: the client %s", (_, afterMs, count) => {
  const { server, client, setPassword, closesAfter } = startWithLock();
  setPassword("new");
  const again = server.client();
  const close = again.stayOpen();
  again.connect(client.sessionId);
  server.answerRevalidation(client.sessionId, true);
  expect([closesAfter(afterMs ?? 0), again.received]).toEqual([0, ["no session", "ended"]]);
  if (afterMs === undefined) again.disconnect();
  else close();
  expect(closesAfter(0)).toBe(count);
});

test("a busy ClickHouse gets no reply after the end, which would break the socket", () => {
  const { server, client, setPassword, closesAfter, pass } = startWithLock();
  pass(2000);
  client.getData(1, "/keeper/feature_flags");
  const close = client.stayOpen();
  client.setData(2, "/", "");
  setPassword("new");
  server.commitAll();
  expect([closesAfter(2000), client.received.at(-1)]).toEqual([0, "ended"]);
  close();
  expect(closesAfter(0)).toBe(1);
});

test("a server that catches up judges a new login by the rules that came with it", () => {
  const { server, others, setPassword, closesAfter } = start();
  const first = server.clientWithSession();
  first.disconnect();
  const again = server.client();
  again.connect(first.sessionId);
  const tenancy = rulesOfFile(fileWith("new"));
  const proof = { scheme: PASSWORD_SCHEME, id: tenancy.tenants[0]!.passwordHash! };
  const [login] = new TenantLogins({ tenancy, tenantsFile: undefined }).find([proof]);
  const endOfTurn = vi.spyOn(server.processor, "flush").mockReturnValue();
  setPassword("new");
  others.createEphemeral(pathOfMark(first.sessionId, login!.marks[0]!), first.sessionId);
  endOfTurn.mockRestore();
  server.answerRevalidation(first.sessionId, true);
  expect([again.received, closesAfter(2000)]).toEqual([["session"], 0]);
});

test("a session with two logins outlasts a connection that has sent only the revoked one", () => {
  const both = encodeRules(rulesOfFile(fileWith("new\nshop.previousPassword=old")));
  const { server, setPassword, closesAfter, pass } = start("", both);
  pass(2000);
  const client = server.clientWithSession();
  for (const password of ["old", "new"]) logIn(client, password);
  server.commitAll();
  expect(server.tree.ephemeralsOf(client.sessionId)).toHaveLength(2);
  const resume = () => {
    const again = server.client();
    again.connect(client.sessionId);
    server.answerRevalidation(client.sessionId, true);
    return again;
  };
  const second = resume();
  logIn(second, "old");
  setPassword("new");
  expect([second.received.at(-1), closesAfter(2000)]).toEqual(["closed", 0]);
  expect(resume().received).toEqual(["session"]);
});

/** The session is revoked, and this server's sessions act as those of a leader. */
function startStopped() {
  const parts = startWithLock();
  const { server, client, setPassword, closesAfter } = parts;
  const leading = new LeaderSessions(
    2000,
    new SessionClock({ monotonicMs: () => 0, wallMs: () => 0 }),
  );
  leading.trackAll(server.tree.globalSessions);
  const ended: bigint[] = [];
  Object.defineProperty(server.processor.sessions, "leading", { value: leading });
  server.processor.sessions.end = (id) => void ended.push(id);
  setPassword("new");
  closesAfter(1000);
  const mayWrite = () => leading.admit(client.sessionId, OpCode.create, 1, Buffer.alloc(0));
  const access = () => [mayWrite(), leading.reopen(client.sessionId, 10_000, 1)];
  return { ...parts, ended, access };
}

test("the leader admits nothing of a stopped session, and ends it if an old server renews it", () => {
  const { client, pass, ended, access } = startStopped();
  expect(access()).toEqual([ErrorCode.sessionExpired, false]);
  pass(39_000);
  expect(ended).toEqual([]);
  pass(20_000);
  expect(ended).toEqual([client.sessionId]);
});

test("a stopped session goes on if its login is valid again", () => {
  const { pass, ended, access, setPassword } = startStopped();
  setPassword("old");
  expect(access()).toEqual([ErrorCode.ok, true]);
  pass(60_000);
  expect(ended).toEqual([]);
});

test("a login is marked once, and again if the mark is lost with its leader", () => {
  const { server } = start();
  const client = server.clientWithSession();
  server.sent.length = 0;
  logIn(client, "old");
  logIn(client, "old");
  expect(server.sent.splice(0)).toEqual(["request create"]);
  server.loseLeader();
  server.changeRole({ epoch: 2 });
  server.commitAll();
  expect(server.tree.ephemeralsOf(client.sessionId)).toHaveLength(1);
});

test("a local session costs no transaction, and cannot be resumed after a revocation", () => {
  const { server, setPassword } = start(`${QUORUM}localSessionsEnabled=true`);
  server.sent.length = 0;
  const client = server.client();
  client.connect();
  logIn(client, "old");
  expect(server.sent).toEqual([]);
  server.processor.sessions.connectionOf(client.sessionId)!.destroy();
  setPassword("new");
  server.client().connect(client.sessionId);
  expect(server.processor.sessions.knows(client.sessionId)).toBe(false);
});

test.each([
  ["a server", RECORD_ACL, 1],
  ["a client", openAcl, 0],
])("rules count only if no client could have made them: by %s", (_, acl, count) => {
  const { server, tenantsOf } = start("", rulesWith("old"), acl);
  const client = server.clientWithSession();
  logIn(client, "old");
  expect(tenantsOf(client)).toBe(count);
});

test.each([
  ["takes effect", true],
  ["stays in the minority", false],
])("a login that the server's new file grants waits until that %s", (_, isPublished) => {
  const { server, setPassword, pass, tenantsOf } = start();
  Object.assign(server.processor.authenticator.settings, { tenantsFile: fileWith("new") });
  const [client, other] = [server.clientWithSession(), server.client()];
  other.connect();
  server.commitAll();
  logIn(client, "new");
  logIn(other, "unknown");
  for (const one of [client, other]) one.getData(1, "/");
  expect([client, other].map(({ received }) => received.includes("reply 1"))).toEqual([
    false,
    true,
  ]);
  if (isPublished) setPassword("new");
  else pass(2000);
  pass(0);
  expect(client.received).toContain("reply 1");
  expect(tenantsOf(client)).toBe(isPublished ? 1 : 0);
});

describe("Restored rules that admit a login to a copy", () => {
  const ARRIVING = "old\nshop.copy=/shop";

  test.each([
    ["does not list the copy", "old", false],
    ["lists it", ARRIVING, true],
  ])("make its client wait, or not, if the new file %s", (_, text, isAnswered) => {
    const { server } = start("", rulesWith(ARRIVING));
    Object.assign(server.processor.authenticator.settings, { tenantsFile: fileWith(text) });
    const client = server.clientWithSession();
    logIn(client, "old");
    client.getData(1, "/");
    server.commitAll();
    expect(client.received.includes("reply 1")).toBe(isAnswered);
  });

  test.each([
    ["whose file is missing", parseTenancy(MISSING_TENANTS, "tenants"), false],
    ["that is read-only", fileWith("old"), true],
  ])("do not admit it on a server %s", (_, file, isReadOnly) => {
    const hashAfter = (text: string) => {
      const { tree } = start("", rulesWith(text)).server;
      return new RulesInForce(nullLogger).choose(tree, file, isReadOnly)?.tenants[0]?.passwordHash;
    };
    expect([hashAfter(ARRIVING), hashAfter("old")]).toEqual(["", expect.stringMatching(/./u)]);
  });
});

test("rules in format 1 are read, and their passwords work", () => {
  const record = readFileSync(new URL("../fixtures/tenants/rules-1.json.gz", import.meta.url));
  expect(decodeRules(record)).toMatchObject({
    closeRoot: true,
    formerPaths: [{ name: "shop", path: "/old" }],
    tenants: [
      {
        ...{ name: "shop", path: "/shop", acl: "Enforced", adopt: false, revision: "7" },
        identities: [{ scheme: "x509", id: "CN=shop" }],
        ...{ znodes: 9, bytes: 1000, watches: 5, connections: 4 },
        ...{ requestsPerSecond: 100, bytesPerSecond: 2000 },
      },
    ],
  });
  const { server, tenantsOf } = start("", record);
  for (const password of ["old", "older"]) {
    const client = server.clientWithSession();
    logIn(client, password);
    server.commitAll();
    expect(tenantsOf(client)).toBe(1);
  }
});

const withLogin = (access: string) =>
  fileWith(`old\nshop+web.password=web\nshop+web.access=${access}`);

test("a follower forwards no write of a ReadOnly login, with rules in format 2", () => {
  const record = readFileSync(new URL("../fixtures/tenants/rules-2.json.gz", import.meta.url));
  expect(decodeRules(record)).toEqual(rulesOfFile(withLogin("ReadOnly")));
  const { server, pass } = start("ensemble.clickhouse=true", record);
  pass(2000);
  const client = server.clientWithSession();
  logIn(client, "web", "shop+web");
  server.commitAll();
  server.sent.length = 0;
  const writes = OPERATIONS.filter(({ kind }) => kind === "write" || kind === "keeperWrite");
  for (const { name, code } of writes.filter((one) => one.code !== OpCode.closeSession)) {
    client.request(1, code, (writer) => writer.writeString("/shop"));
    expect([name, client.received.pop()]).toEqual([name, "reply 1: noAuth"]);
  }
  client.request(2, OpCode.closeSession, () => undefined);
  expect(server.sent).toEqual(["request closeSession"]);
});

test.each([
  ["ReadWrite", "ReadOnly", true],
  ["ReadOnly", "ReadWrite", false],
])("the marks of a %s login that becomes %s are revoked: %s", (before, after, isRevoked) => {
  const recordOf = (access: string) => encodeRules(rulesOfFile(withLogin(access)));
  const { server, others, pass } = start("", recordOf(before));
  const client = server.clientWithSession();
  logIn(client, "web", "shop+web");
  server.commitAll();
  const marks = marksIn(server.tree.ephemeralsOf(client.sessionId));
  others.setData(TENANCY_PATH, recordOf(after), -1);
  pass(0);
  const { tenants } = server.processor.authenticator;
  // A reader's valid mark saves no writer's session.
  const withReader = [...marks, ...marks.map((mark) => mark.replace(/^\+?/u, "+"))];
  expect([tenants.isRevoked(marks), tenants.isRevoked(withReader)]).toEqual([isRevoked, isRevoked]);
});

test("a follower ends the session of a login that only reads now", () => {
  const { server, others, closesAfter } = start(
    "",
    encodeRules(rulesOfFile(withLogin("ReadWrite"))),
  );
  logIn(server.clientWithSession(), "web", "shop+web");
  server.commitAll();
  others.setData(TENANCY_PATH, encodeRules(rulesOfFile(withLogin("ReadOnly"))), -1);
  expect(closesAfter(0)).toBe(1);
});

test("without a quorum, a server's file can take a further login away", () => {
  const { server } = start("", encodeRules(rulesOfFile(withLogin("ReadOnly"))));
  const hashWith = (file: ReturnType<typeof fileWith>) =>
    new RulesInForce(nullLogger).choose(server.tree, file, true)?.tenants[0]?.logins?.[0]
      ?.passwordHash;
  expect(hashWith(withLogin("ReadOnly"))).toHaveLength(22);
  expect(hashWith(fileWith("old"))).toBe("");
});

test.each([
  ["closeRoot=false", ["request setData"]],
  [MISSING_TENANTS, []],
])("a file that is missing has no vote: %j", (text, sent) => {
  const { server, pass } = start();
  server.sent.length = 0;
  const tenantsFile = parseTenancy(text, "tenants");
  Object.assign(server.processor.authenticator.settings, { tenantsFile });
  pass(1000);
  expect(server.sent).toEqual(sent);
});

test("a local session survives if the same edit grants another of its logins", () => {
  const { server, setPassword, pass } = start(`${QUORUM}localSessionsEnabled=true`);
  pass(2000);
  const client = server.client();
  client.connect();
  for (const password of ["old", "new"]) logIn(client, password);
  setPassword("new");
  expect(server.processor.sessions.knows(client.sessionId)).toBe(true);
});

test.each([
  ["switched off", encodeRules(undefined)],
  ["unreadable", Buffer.from("no gzip")],
])("a stale file ends no session, and grants nothing, when the rules are %s", (_, record) => {
  const { server, others, closesAfter, tenantsOf, pass } = startWithSession();
  others.create("/shop", Buffer.alloc(0), [{ perms: 31, id: { scheme: "sasl", id: "shop" } }]);
  Object.assign(server.processor.authenticator.settings, { tenantsFile: fileWith("leaked") });
  pass(5000);
  others.setData(TENANCY_PATH, record, -1);
  expect(closesAfter(5000)).toBe(0);
  server.commitAll();
  const other = server.clientWithSession();
  logIn(other, "leaked");
  expect(tenantsOf(other)).toBe(0);
});

test("a SASL client whose password only other servers have is passed on, and not refused", () => {
  const { server } = start();
  const { authenticator } = server.processor;
  const isPassedOn = (user: string, password: string) => {
    Object.assign(authenticator.settings, { tenantsFile: fileWith(password) });
    return authenticator.refuseSasl("wrong password", "127.0.0.1", user).isWithheld === true;
  };
  expect(isPassedOn("shop", "typo")).toBe(true);
  expect([isPassedOn("shop", "old"), isPassedOn("other", "typo")]).toEqual([false, false]);
});

/** The rules have the password "old". The server has just loaded a file with another. */
function startWithOtherFile(lines = "") {
  const parts = start(lines);
  const { server, pass } = parts;
  Object.assign(server.processor.authenticator.settings, { tenantsFile: fileWith("other") });
  pass(0);
  server.commitAll();
  const client = server.clientWithSession();
  const isOpen = () => server.processor.sessions.connectionOf(client.sessionId)?.isOpen === true;
  const verdict = () => client.received.find((reply) => reply.startsWith("reply 2"));
  return { ...parts, client, isOpen, verdict };
}

test.each([
  ["", "reply 2: authFailed", false],
  ["allowSaslFailedClients=true", "reply 2", true],
])("SASL fails with a password that only a stale file has, with %j", (lines, reply, staysOpen) => {
  const { client, pass, isOpen, verdict, tenantsOf, setPassword } = startWithOtherFile(lines);
  pass(2000);
  logInBySasl(client, "other");
  expect([verdict(), client.lastBody?.readBuffer(), isOpen()]).toEqual([reply, null, staysOpen]);
  setPassword("other");
  pass(0);
  expect(tenantsOf(client) ?? 0).toBe(0);
});

test.each([
  ["takes effect", "reply 2", 1],
  ["stays in the minority", "reply 2: authFailed", 0],
])("SASL with a new file's password is answered when that %s", (_, reply, tenantCount) => {
  const { client, pass, verdict, tenantsOf, setPassword } = startWithOtherFile();
  logInBySasl(client, "other");
  client.getData(3, "/");
  pass(100);
  expect(client.received.at(-1)).toBe("reply 1");
  if (tenantCount > 0) setPassword("other");
  else pass(2000);
  pass(0);
  expect([verdict(), tenantsOf(client) ?? 0]).toEqual([reply, tenantCount]);
  expect(client.received.includes("reply 3")).toBe(tenantCount > 0);
});

test("a server that may have missed new rules passes such a SASL client on", () => {
  const { server, client, pass, isOpen, verdict } = startWithOtherFile();
  logInBySasl(client, "other");
  Object.assign(server.processor.replica, { isServing: false });
  pass(2000);
  expect([verdict(), isOpen()]).toEqual([undefined, false]);
});

test("SASL succeeds at once if another file has the same password", () => {
  const { server, tenantsOf } = start();
  const tenantsFile = parseTenancy("shop.path=/shop\nshop.password=old\nshop.znodes=5", "tenants");
  Object.assign(server.processor.authenticator.settings, { tenantsFile });
  const client = server.clientWithSession();
  logInBySasl(client, "old");
  expect([client.received.at(-1), tenantsOf(client)]).toEqual(["reply 2", 1]);
});

test("only the removal of an Enforced tenant revokes its sessions", () => {
  const tree = start().server.tree;
  const revokedAfter = (...files: string[]) => {
    const all = files.map((text) => rulesOfFile(parseTenancy(text, "tenants")));
    const rules = all.reduce((before, next) => succeed(before, next, tree));
    return rules.formerPaths.filter(({ isRevoked }) => isRevoked).length;
  };
  const [here, moved] = ["/a", "/b"].map((path) => `shop.path=${path}\nshop.password=old`);
  tree.getNode = () => tree.table.get("/");
  expect(revokedAfter(here, moved, "closeRoot=false")).toBe(1);
  expect(revokedAfter(here, moved, `${moved}\nshop.acl=Open`, "closeRoot=false")).toBe(0);
});
