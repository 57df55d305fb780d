/** A closeSession whose client does not wait for the reply. */
import { expect, test } from "vitest";
import { OpCode } from "../../../src/wire/index.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

function start() {
  let nowMs = 0;
  const server = new ScriptedServer(() => nowMs);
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

test("has no effect behind a handshake that was not answered", () => {
  const { server, client, closesAfter } = start();
  const other = server.client();
  other.connect(client.sessionId);
  leave(other);
  expect(closesAfter(1000)).toBe(0);
});
