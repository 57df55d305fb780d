/** A closeSession whose client does not wait for the reply. */
import { expect, test, vi } from "vitest";
import { OpCode } from "../../../src/wire/index.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

function start(lines = "") {
  let nowMs = 0;
  const server = new ScriptedServer(() => nowMs, lines);
  const closesAfter = (ms: number) => {
    server.sent.length = 0;
    nowMs += ms;
    server.processor.flush();
    return server.sent.filter((packet) => packet === "request closeSession").length;
  };
  return { server, client: server.clientWithSession(), closesAfter };
}

function leave(client: ScriptedClient): void {
  client.request(1, OpCode.closeSession, () => undefined);
  client.disconnect();
}

test.each(["before", "during"])("is repeated once if it came %s an election", (when) => {
  const { server, client, closesAfter } = start();
  if (when === "before") leave(client);
  server.loseLeader();
  if (when === "during") leave(client);
  server.changeRole({ epoch: 2 });
  expect([closesAfter(1000), closesAfter(1000)]).toEqual([1, 0]);
});

test("is not repeated after its commit", () => {
  const { server, client, closesAfter } = start();
  leave(client);
  server.commit();
  expect(closesAfter(1000)).toBe(0);
});

test("ends the session also behind a handshake that the leader has not answered", () => {
  const { server, client, closesAfter } = start();
  client.disconnect();
  const other = server.client();
  other.connect(client.sessionId);
  leave(other);
  expect([other.received, closesAfter(1000)]).toEqual([["closed"], 1]);
});

test.each([
  ["that was refused", 0n],
  ["whose answer waits for the leader", 1n],
])("has no effect behind a handshake with a wrong password %s", (_, unapplied) => {
  const { server, client, closesAfter } = start();
  const { sessionKeys } = server.processor.authenticator;
  sessionKeys.notePeer({ hasSessionKeys: true });
  vi.spyOn(sessionKeys, "verify").mockReturnValue(undefined);
  const other = server.client();
  other.connect(client.sessionId + unapplied);
  leave(other);
  expect(server.clientWithSession().sessionId).toBe(client.sessionId + 1n);
  expect(closesAfter(1000)).toBe(0);
});

test("has no effect behind a handshake if the server requires a login", () => {
  const { server, client, closesAfter } = start(
    "enforce.auth.enabled=true\nenforce.auth.schemes=digest\n",
  );
  const other = server.client();
  other.connect(client.sessionId);
  leave(other);
  expect(closesAfter(1000)).toBe(0);
});

test("is not postponed when another session's is abandoned twice", () => {
  const { server, client, closesAfter } = start();
  const second = server.clientWithSession();
  const end = vi.spyOn(server.processor.sessions, "end");
  leave(client);
  leave(second);
  closesAfter(500);
  const again = server.client();
  again.connect(client.sessionId);
  server.answerRevalidation(client.sessionId, true);
  leave(again);
  closesAfter(500);
  expect(end).toHaveBeenCalledWith(second.sessionId);
});
