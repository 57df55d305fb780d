/** Work that all clients bring at once is spread over turns, and others are served in between. */
import { expect, test } from "vitest";
import { OpCode, writeMultiRequest, writeSetWatches } from "../../../src/wire/index.ts";
import { SLOW } from "../../support/scale.ts";
import { createOp } from "../../tree/support/leader-rig.ts";
import { ScriptedServer, type ScriptedClient } from "./scripted-server.ts";

const NODE = "/zookeeper/quota";

function many<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

function restore(client: ScriptedClient, count: number): void {
  const existWatches = many(count, (index) => `/some/missing/node-${index}`);
  const lasting = { persistentWatches: [], persistentRecursiveWatches: [] };
  const watches = { relativeZxid: 0n, dataWatches: [], childWatches: [], existWatches, ...lasting };
  client.request(1, OpCode.setWatches, (writer) => writeSetWatches(writer, watches, false));
}

function clientWithNodes(server: ScriptedServer, count: number): ScriptedClient {
  const client = server.clientWithSession();
  const ops = many(count, (index) => createOp(`/${client.sessionId}-${index}`, "", 1));
  client.request(1, OpCode.multi, (writer) => writeMultiRequest(writer, ops));
  server.commit();
  return client;
}

const close = (client: ScriptedClient): void => client.request(2, OpCode.closeSession, () => {});

test("clients restore many watches in turns, and each keeps the order of its requests", () => {
  let watchCount = (): number => 0;
  // Each watch takes 2 µs.
  const server = new ScriptedServer(() => watchCount() / 500);
  watchCount = () => server.processor.watches.watchCount;
  const clients = many(4, () => server.clientWithSession());
  for (const client of clients) {
    client.beforeTurn(() => {
      restore(client, client === clients[3] ? 3 : 6000);
      client.getData(2, NODE);
    });
  }
  expect(watchCount()).toBe(6000);
  server.processor.flush();
  expect([watchCount(), clients[3]!.received.length]).toEqual([12_003, 3]);
  many(2, () => server.processor.flush());
  for (const { received } of clients) expect(received).toEqual(["session", "reply 1", "reply 2"]);
  expect(watchCount()).toBe(18_003);
});

test("the watches of a closed session go while its socket is still open", () => {
  const server = new ScriptedServer();
  const client = server.clientWithSession();
  restore(client, 10);
  close(client);
  server.commit();
  server.processor.flush();
  expect(server.processor.watches.watchCount).toBe(0);
});

test("the watches of a closed connection go in steps, and fire no more", () => {
  const server = new ScriptedServer();
  const [client, writer] = [server.clientWithSession(), server.clientWithSession()];
  restore(client, 2500);
  client.getData(2, NODE, true);
  client.disconnect();
  writer.beforeTurn(() => writer.setData(1, NODE, "x"));
  server.commit();
  expect(server.processor.watches.watchCount).toBe(2250);
  many(10, () => server.processor.flush());
  expect(server.processor.watches.watchCount).toBe(0);
  expect(client.received).toEqual(["session", "reply 1", "reply 2", "closed"]);
});

test("large sessions close one after the other, and a small one does not wait", () => {
  const server = new ScriptedServer();
  const clients = [2000, 2000, 1].map((count) => clientWithNodes(server, count));
  const sentCount = () => server.sent.filter((line) => line === "request closeSession").length;
  clients.forEach(close);
  expect(sentCount()).toBe(2);
  server.commit();
  expect(sentCount()).toBe(3);
  server.commit();
  expect(clients.map(({ received }) => received.at(-1))).toEqual(["closed", "reply 1", "closed"]);
  server.commit();
  expect(clients[1]!.received.slice(-2)).toEqual(["reply 2", "closed"]);
  expect(server.tree.ephemeralCount).toBe(0);
});

test("the events that a session's end will cause count as its size", () => {
  const server = new ScriptedServer();
  const clients = many(2, () => clientWithNodes(server, 100));
  many(400, () => server.processor.watches.addRecursive("/", { process: () => undefined }));
  clients.forEach(close);
  expect(server.sent.filter((line) => line === "request closeSession")).toHaveLength(1);
});

test("an event for many watchers leaves in turns, but always before a later reply", SLOW, () => {
  const server = new ScriptedServer();
  const clients = many(1500, () => server.clientWithSession());
  for (const client of clients) client.getData(1, NODE, true);
  const event = `event nodeDataChanged ${NODE}`;
  const toldCount = () => clients.filter(({ received }) => received.includes(event)).length;
  const last = clients.at(-1)!;
  last.setData(2, NODE, "x");
  server.commit();
  expect(last.received.slice(2)).toEqual([event, "reply 2"]);
  expect(toldCount()).toBe(1001);
  server.processor.flush();
  expect(toldCount()).toBe(1500);
});
