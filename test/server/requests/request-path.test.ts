/**
 * The path of requests through a learner: who waits for whom, and what clients get in which order.
 */
import { expect, test } from "vitest";
import { hashKey, keyedSessionId, newKey } from "../../../src/server/sessions/keyed-session-id.ts";
import {
  ErrorCode,
  KEY_REQUEST,
  NOTHING_IN_DOUBT,
  OpCode,
  PacketType,
} from "../../../src/wire/index.ts";
import { ScriptedServer } from "./scripted-server.ts";

test("a write waits for the leader, and later reads of its client wait behind it", () => {
  const server = new ScriptedServer();
  const writer = server.clientWithSession();
  const other = server.clientWithSession();
  writer.setData(1, "/zookeeper/quota", "x");
  writer.getData(2, "/zookeeper/quota");
  other.getData(1, "/zookeeper/quota");
  expect(server.sent.at(-1)).toBe("request setData");
  expect(writer.received).toEqual(["session"]);
  expect(other.received).toEqual(["session", "reply 1"]);
  server.commit();
  expect(writer.received).toEqual(["session", "reply 1", "reply 2"]);
});

test("a watch fires before the reply that shows the change", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  client.getData(1, "/zookeeper/quota", true);
  client.setData(2, "/zookeeper/quota", "x");
  server.commit();
  expect(client.received.slice(2)).toEqual(["event nodeDataChanged /zookeeper/quota", "reply 2"]);
});

test("a write that fails is a transaction too, and is answered in its turn", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  client.setData(1, "/missing", "x");
  client.setData(2, "/zookeeper/quota", "x");
  server.commit();
  server.commit();
  expect(client.received.slice(1)).toEqual(["reply 1: noNode", "reply 2"]);
});

test("a sync waits for the leader's answer, and reads wait behind it", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  client.sync(1, "/");
  client.getData(2, "/zookeeper");
  expect(server.sent.at(-1)).toBe("request sync");
  expect(client.received).toEqual(["session"]);
  server.answerSync();
  expect(client.received).toEqual(["session", "reply 1", "reply 2"]);
});

test("a session is resumed only with the leader's consent, and its old connection is closed", () => {
  const server = new ScriptedServer();
  const before = server.clientWithSession();
  const after = server.client();
  after.connect(before.sessionId);
  expect(server.sent.at(-1)).toBe("revalidate");
  expect(after.received).toEqual([]);
  server.answerRevalidation(before.sessionId, true);
  expect(after.received).toEqual(["session"]);
  expect(before.received).toEqual(["session", "closed"]);
});

test("a keyed session's old connection forwards no write behind a revalidation", () => {
  const server = new ScriptedServer();
  const before = server.client();
  before.connect(0n, KEY_REQUEST);
  server.commit();
  server.client().connect(before.sessionId);
  before.setData(1, "/zookeeper/quota", "x");
  expect(server.sent.at(-1)).toBe("revalidate");
});

test.each([
  ["waits for a sync with", 0n, []],
  ["resumes at once without", NOTHING_IN_DOUBT, ["session"]],
])("a keyed session %s writes in doubt", (_, afterZxid, received) => {
  const server = new ScriptedServer();
  const key = newKey();
  const sessionId = keyedSessionId(1n, hashKey(key));
  const client = server.client();
  client.connect(sessionId, undefined, undefined, { key, afterZxid });
  server.answerRevalidation(sessionId, true);
  expect(client.received).toEqual(received);
});

test("a leader does not take a keyed session that has ended for a local one", () => {
  const quorum = "initLimit=5\nsyncLimit=2\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n";
  const server = new ScriptedServer(undefined, `${quorum}localSessionsEnabled=true`);
  server.changeRole({ role: "leading", epoch: 2 });
  const admit = (id: bigint) => server.processor.sessions.admit(id, OpCode.setData, 9, Buffer.of());
  expect(admit(0x01a0_0000_0000_0001n)).toBe(ErrorCode.ok);
  expect(admit(0x0160_0000_0000_0001n)).toBe(ErrorCode.sessionExpired);
});

test("a session that has ended is not resumed", () => {
  const server = new ScriptedServer();
  const client = server.client();
  client.connect(0x0100_0000_0000_0001n);
  server.answerRevalidation(0x0100_0000_0000_0001n, false);
  expect(client.received).toEqual(["no session", "closed"]);
});

test("a client whose session has moved may read, and its next write closes the connection", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  server.moveAway(client.sessionId);
  client.getData(1, "/zookeeper");
  const sent = server.sent.length;
  client.setData(2, "/zookeeper/quota", "x");
  expect(client.received).toEqual(["session", "reply 1", "closed"]);
  expect(server.sent).toHaveLength(sent);
});

test("a session that moves with a request under way loses its old connection at once", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  client.setData(1, "/zookeeper/quota", "x");
  server.moveAway(client.sessionId);
  expect(client.received).toEqual(["session", "closed"]);
});

test("a second resume of a session closes the connection that still waits for the leader", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  const clients = [server.client(), server.client()];
  for (const client of clients) client.connect(sessionId);
  server.answerRevalidation(sessionId, true);
  server.answerRevalidation(sessionId, true);
  expect(clients.map(({ received }) => received)).toEqual([["closed"], ["session"]]);
});

test("a connect is refused when the core serves but its role event is still queued", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  server.changeRole({ role: "leading", serving: false });
  const [fresh, early, late] = [server.client(), server.client(), server.client()];
  fresh.connect();
  early.connect(sessionId);
  server.changeRole({ role: "leading", epoch: 2 });
  late.connect(sessionId);
  expect([fresh, early, late].flatMap((one) => one.received)).toEqual([
    "closed",
    "closed",
    "session",
  ]);
});

test.each([
  [2, "session"],
  [3, "closed"],
])("a connect that waits through a leadership transfer to epoch %i gets: %s", (epoch, outcome) => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  server.changeRole({ role: "leading", serving: false, isHandOver: true });
  const client = server.client();
  client.connect(sessionId);
  Object.assign(server.processor.replica.peer, { movesLoggedSince: epoch });
  server.changeRole({ role: "leading", epoch });
  server.processor.flush();
  expect(client.received).toEqual([outcome]);
});

test("an observer's malformed packet during a leadership transfer only closes its link", () => {
  const { processor, sent, closedLinks } = new ScriptedServer();
  const packet = { type: PacketType.revalidate, zxid: -1n, authInfo: null };
  processor.event({ kind: "hold", answer: Buffer.alloc(0) });
  processor.event({ kind: "packet", link: 2, packet: { ...packet, data: Buffer.alloc(3) } });
  processor.event({ kind: "packet", link: 4, packet: { ...packet, data: Buffer.alloc(12) } });
  expect(sent).toEqual(["hold"]);
  processor.event({ kind: "release" });
  expect(closedLinks).toEqual([2]);
  expect(sent).toEqual(["hold", "revalidate"]);
});
