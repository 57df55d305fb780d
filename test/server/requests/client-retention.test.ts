/** What the clients of a follower see of a leader change. */
import { expect, test, vi } from "vitest";
import { finishSteps } from "../../../src/base/index.ts";
import { ClientRetention } from "../../../src/server/requests/client-retention.ts";
import { OpCode } from "../../../src/wire/index.ts";
import { ScriptedServer } from "./scripted-server.ts";

const PATH = "/zookeeper/quota";

/** Returns a server without a leader, whose client has one write logged and another one lost. */
function inElection(server = new ScriptedServer()) {
  const client = server.clientWithSession();
  client.getData(1, PATH, true);
  client.sync(2, "/");
  client.setData(3, PATH, "logged");
  client.setData(4, PATH, "lost");
  client.received.length = server.sent.length = 0;
  server.loseLeader(1);
  return { server, client };
}

test.each([2, 4])("requests in flight are answered once and in order in epoch %i", (epoch) => {
  const { server, client } = inElection();
  client.getData(5, PATH);
  expect(client.received).toEqual([]);
  server.changeRole({ epoch });
  expect(server.sent).toEqual(["request setData"]);
  server.commit();
  const event = `event nodeDataChanged ${PATH}`;
  expect(client.received).toEqual(["reply 2", event, "reply 3", "reply 4", "reply 5"]);
  expect(server.tree.getNode(PATH)?.version).toBe(2);
});

test.each<[string, (server: ScriptedServer) => void]>([
  ["a reload of the tree", (server) => server.processor.treeReplaced()],
  [
    "a return to the same leader through an observer master",
    (server) => {
      Object.assign(server.processor.replica.peer, { isResumable: false });
      server.changeRole({ epoch: 1 });
    },
  ],
  [
    "an epoch whose session moves are unknown",
    (server) => {
      Object.assign(server.processor.replica.peer, { movesLoggedSince: 3 });
      server.changeRole({ epoch: 3 });
    },
  ],
])("%s disconnects the client, and shows it nothing", (_, happen) => {
  const { server, client } = inElection();
  happen(server);
  server.processor.flush();
  expect([client.received, server.sent]).toEqual([["closed"], []]);
});

test("clients wait 3 s for a leader, however many elections fail", () => {
  let nowMs = 0;
  const { server, client } = inElection(new ScriptedServer(() => nowMs));
  nowMs = 2900;
  server.loseLeader();
  expect(client.received).toEqual([]);
  nowMs = 3100;
  server.processor.flush();
  expect(client.received).toEqual(["closed"]);
});

test("a sync that the same leader does not answer costs only the retained connections", () => {
  let nowMs = 0;
  const { server, client } = inElection(new ScriptedServer(() => nowMs));
  server.changeRole({ epoch: 1 });
  const other = server.clientWithSession();
  nowMs = 3100;
  server.processor.flush();
  expect([client.received, other.received]).toEqual([["closed"], ["session"]]);
});

test.each([
  ["closed", ["closed"]],
  ["deposed", []],
])("3 s after a silent leader was %s, its learner's client has got %j", (end, received) => {
  let nowMs = 0;
  const server = new ScriptedServer(() => nowMs);
  Object.assign(server.processor.replica.peer.contact, { confirmedAtMs: 0, isIsolated: true, end });
  const { client } = inElection(server);
  nowMs = 3100;
  server.processor.flush();
  expect(client.received).toEqual(received);
});

test("the loss of a leader that logs no session moves disconnects at once", () => {
  const server = new ScriptedServer();
  Object.assign(server.processor.replica.peer, { logsMoves: false });
  server.changeRole({});
  expect(inElection(server).client.received).toEqual(["closed"]);
});

test("nothing is submitted again to such a leader", () => {
  const { server, client } = inElection();
  Object.assign(server.processor.replica.peer, { logsMoves: false });
  server.changeRole({ epoch: 2 });
  expect([client.received.slice(-2), server.sent]).toEqual([["reply 3", "closed"], []]);
});

test("the reply to closeSession waits for the next leader too", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  client.request(1, OpCode.closeSession, () => undefined);
  server.loseLeader(1);
  expect(client.received).toEqual(["session"]);
  server.changeRole({ epoch: 2 });
  expect(client.received).toEqual(["session", "reply 1", "closed"]);
});

test("a resumed session is not retained without its move record", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  const client = server.client();
  client.connect(sessionId);
  server.answerRevalidation(sessionId, true, server.tree.lastProcessedZxid + 1n);
  server.loseLeader();
  expect(client.received).toEqual(["session", "closed"]);
});

test("a resumed session is not retained if its move record is truncated", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  const [client, moveZxid] = [server.client(), server.tree.lastProcessedZxid];
  client.connect(sessionId);
  server.answerRevalidation(sessionId, true, moveZxid);
  server.loseLeader();
  server.processor.truncated(moveZxid);
  expect(client.received).toEqual(["session"]);
  server.processor.truncated(moveZxid - 1n);
  expect(client.received).toEqual(["session", "closed"]);
});

test("a connect is refused at once in every phase of an election", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  const connect = (): string[][] =>
    [0n, sessionId].map((id) => {
      const client = server.client();
      client.connect(id);
      return client.received;
    });
  const received = connect();
  server.loseLeader();
  received.push(...connect());
  server.changeRole({ role: "leading", serving: false });
  received.push(...connect());
  expect(received).toEqual(Array.from({ length: 6 }, () => ["closed"]));
});

test("without leases, the loss of a leader disconnects at once", () => {
  const server = new ScriptedServer();
  Object.assign(server.processor.replica.peer.contact, { confirmedAtMs: Infinity });
  expect(inElection(server).client.received).toEqual(["closed"]);
});

/** Returns a client that has resumed a session of 10 s with a timeout of 40 s. */
function renegotiate(server: ScriptedServer) {
  const { sessionId } = server.clientWithSession();
  const client = server.client();
  client.connect(sessionId, undefined, 40_000);
  server.answerRevalidation(sessionId, true);
  server.processor.sessions.report(Infinity);
  return client;
}

test("a renegotiated timeout is reported to the next leader", () => {
  const server = new ScriptedServer();
  renegotiate(server);
  server.loseLeader();
  server.changeRole({ epoch: 2 });
  expect(server.processor.sessions.report(Infinity).readInt32BE(8)).toBe(40_000);
});

test("a server that becomes leader keeps a renegotiated timeout", () => {
  const server = new ScriptedServer();
  renegotiate(server);
  server.loseLeader();
  server.changeRole({ role: "leading", epoch: 2 });
  const { leading } = server.processor;
  expect(leading && finishSteps(leading.timesLeft())[0]?.[0]).toBeGreaterThanOrEqual(40_000);
});

test("a lease ends within the timeout that the next leader grants", () => {
  let nowMs = 0;
  const server = new ScriptedServer(() => nowMs);
  const client = renegotiate(server);
  Object.assign(server.processor.replica.peer.contact, { confirmedAtMs: 0 });
  nowMs = 7600;
  server.processor.flush();
  expect(client.received).toEqual(["session", "closed"]);
});

test("a session that ended while it was resumed is not created again", () => {
  const server = new ScriptedServer();
  const { sessionId } = server.clientWithSession();
  const client = server.client();
  client.connect(sessionId);
  server.processor.sessions.end(sessionId);
  server.commit();
  server.answerRevalidation(sessionId, true);
  server.loseLeader();
  server.sent.length = 0;
  server.changeRole({ epoch: 2 });
  expect([client.received.at(-1), server.sent]).toEqual(["closed", []]);
});

test.each([0n, 7n])("a server that misses its leader refuses a connect for session %i", (id) => {
  const server = new ScriptedServer(() => 1500);
  Object.assign(server.processor.replica.peer.contact, { confirmedAtMs: 0, isIsolated: true });
  const client = server.client();
  client.connect(id);
  expect(client.received).toEqual(["closed"]);
});

test("a stalled disk is logged as the reason for disconnecting the clients", () => {
  const logger = { warn: vi.fn() };
  const replica = { isDiskStalled: true, peer: { contact: {} } };
  new ClientRetention({ logger, replica, connections: [{ isOpen: true }] } as never).begin(0, true);
  expect(logger.warn.mock.lastCall?.[1]).toEqual({ count: 1, reason: "The disk is stalled" });
});
