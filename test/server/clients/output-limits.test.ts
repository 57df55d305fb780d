/**
 * What short requests grow into: long replies, and output that clients leave unread.
 * @module-tag slow
 */
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { BufferLimits } from "../../../src/server/limits/buffer-limits.ts";
import { EventType, KeeperOpCode, ListType, OpCode, openAcl } from "../../../src/wire/index.ts";
import type { JuteWriter } from "../../../src/wire/index.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

const MB = 1_000_000;
const HEADER = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };

function add(server: ScriptedServer, path: string, bytes = 0): void {
  const node = { data: Buffer.alloc(bytes), acl: openAcl, ephemeral: false, parentCVersion: -1 };
  server.tree.apply(HEADER, { type: OpCode.create, path, ...node });
}

/** Returns a server with the node `/big` of 1 MB, and one of its clients. */
function start(lines = ""): { server: ScriptedServer; client: ScriptedClient } {
  const server = new ScriptedServer(undefined, lines);
  add(server, "/big", MB);
  return { server, client: server.clientWithSession() };
}

function multiRead(count: number, type: number = OpCode.getData, path = "/big") {
  return (writer: JuteWriter): void => {
    for (let index = 0; index <= count; index++) {
      writer.writeInt(index < count ? type : -1);
      writer.writeBool(index === count);
      writer.writeInt(-1);
      if (index === count) return;
      writer.writeString(path);
      writer.writeBool(false);
      if (type === KeeperOpCode.filteredList) writer.writeByte(ListType.ephemeral);
    }
  };
}

async function passTurns(server: ScriptedServer): Promise<void> {
  for (let count = 0; count < 30; count++) {
    await turn();
    server.processor.flush();
  }
}

function replies(from: number, to: number): string[] {
  return Array.from({ length: to - from + 1 }, (_, index) => `reply ${from + index}`);
}

describe("a reply", () => {
  test("that is long leaves before the end of its turn, in order and only once", () => {
    const { server, client } = start();
    client.beforeTurn(() => client.getData(1, "/"));
    expect(client.received).toEqual(["session"]);
    client.beforeTurn(() => client.getData(2, "/big"));
    client.beforeTurn(() => client.getData(3, "/big"));
    expect(client.received.slice(1)).toEqual(replies(1, 2));
    server.processor.flush();
    client.beforeTurn(() => client.getData(4, "/big"));
    expect(client.received.slice(1)).toEqual(replies(1, 4));
  });

  test("of 50 GB fails, and the connection goes on", async () => {
    const { server, client } = start();
    client.request(1, OpCode.multiRead, multiRead(50_000));
    client.getData(2, "/big");
    await passTurns(server);
    expect(client.received.slice(1)).toEqual(["reply 1: badArguments", "reply 2"]);
  });

  test.each([
    ["", 67],
    ["ensemble.replyMaxInBytes=5000000", 4],
    ["ensemble.replyMaxInBytes=5000000\njute.maxbuffer=4000000", 7],
  ])("with %j may have %i nodes of 1 MB", async (lines, count) => {
    const { server, client } = start(lines);
    client.request(1, OpCode.multiRead, multiRead(count));
    client.request(2, OpCode.multiRead, multiRead(count + 1));
    await passTurns(server);
    expect(client.received.slice(1)).toEqual(["reply 1", "reply 2: badArguments"]);
  });

  test("that was refused leaves no memory behind in the socket", () => {
    const { client } = start();
    client.stopReading();
    client.request(1, OpCode.multiRead, multiRead(100));
    expect(client.unreadMemoryBytes).toBeLessThan(MB);
  });

  test("to getChildren has no limit, unless it is part of a multiRead", async () => {
    const { server, client } = start("ensemble.replyMaxInBytes=1\njute.maxbuffer=1024");
    for (let index = 0; index < 400; index++) add(server, `/${index}`.padEnd(1000, "x"));
    client.request(1, OpCode.multiRead, multiRead(1, OpCode.getChildren, "/"));
    client.request(2, OpCode.getChildren, (writer) => {
      writer.writeString("/");
      writer.writeBool(false);
    });
    await passTurns(server);
    expect(client.received.slice(1)).toEqual(["reply 1: badArguments", "reply 2"]);
  });

  test("to ClickHouse Keeper's listings has the limit too, and one for what they search", async () => {
    const lines = "ensemble.clickhouse=true\nensemble.replyMaxInBytes=1\njute.maxbuffer=100000";
    const { server, client } = start(lines);
    for (let index = 0; index < 400; index++) add(server, `/big/${index}`.padEnd(1000, "x"));
    client.request(1, KeeperOpCode.filteredListWithStatsAndData, (writer) => {
      writer.writeString("/");
      writer.writeRaw(Buffer.from([0, ListType.all, 1, 1]));
    });
    client.request(2, KeeperOpCode.listRecursive, (writer) => {
      writer.writeString("/");
      writer.writeInt(-1);
    });
    client.request(3, OpCode.multiRead, multiRead(2501, KeeperOpCode.filteredList));
    client.request(4, OpCode.multiRead, multiRead(1000, KeeperOpCode.filteredList));
    await passTurns(server);
    const refused = replies(1, 3).map((reply) => `${reply}: badArguments`);
    expect(client.received.slice(1)).toEqual([...refused, "reply 4"]);
  });

  test("that searches too much is refused for good, also while memory is short", async () => {
    const { server, client } = start("ensemble.clickhouse=true");
    for (let index = 0; index < 400; index++) add(server, `/big/${index}`);
    vi.spyOn(BufferLimits.prototype, "replyRoomBytes", "get").mockReturnValue(0);
    onTestFinished(() => void vi.restoreAllMocks());
    client.request(1, OpCode.multiRead, multiRead(2501, KeeperOpCode.filteredList));
    client.request(2, OpCode.multiRead, multiRead(2));
    await passTurns(server);
    expect(client.received.slice(1)).toEqual(["reply 1: badArguments", "reply 2: throttledOp"]);
  });
});

describe("reads behind a write", () => {
  test.each([
    ["a large node", "/big", "x"],
    ["a node that the write enlarges", "/small", "x".repeat(MB - 100)],
  ])("of %s wait for the client, and none fails", async (_, path, data) => {
    const { server, client } = start();
    add(server, "/small");
    client.stopReading();
    client.setData(1, "/small", data);
    for (let xid = 2; xid <= 150; xid++) client.getData(xid, path);
    server.commit();
    await passTurns(server);
    expect(client.unreadBytes).toBeLessThan(20 * MB);
    client.resumeReading();
    await passTurns(server);
    expect(client.received.slice(1)).toEqual(replies(1, 150));
  });

  test("count with all parts of a multiRead", () => {
    const { server, client } = start();
    client.stopReading();
    client.setData(1, "/", "x");
    for (let xid = 2; xid <= 100; xid++) client.request(xid, OpCode.multiRead, multiRead(10));
    server.commit();
    expect(client.unreadBytes).toBeLessThan(30 * MB);
  });

  test("do not hold up later writes if they are short", () => {
    const { server, client } = start();
    client.setData(1, "/", "x");
    for (let xid = 2; xid < 400; xid++) client.getData(xid, "/");
    client.setData(400, "/", "y");
    expect(server.sent.filter((packet) => packet === "request setData")).toHaveLength(2);
  });

  test("fail above the connection's limit if another client enlarges their node", () => {
    const { server, client } = start("ensemble.replyMaxInBytes=1");
    server.clientWithSession().setData(1, "/", "x".repeat(MB - 100));
    client.stopReading();
    client.setData(1, "/big", "x");
    for (let xid = 2; xid <= 400; xid++) client.getData(xid, "/");
    server.commit();
    server.commit();
    expect(client.unreadBytes).toBeLessThan(72 * MB);
    client.resumeReading();
    expect(client.received.slice(1, 61)).toEqual(replies(1, 60));
    expect(client.received.at(-1)).toBe("reply 400: throttledOp");
  });
});

test("writes that grow by the client's identities are taken a few at a time", () => {
  const { server, client } = start();
  client.request(-4, OpCode.auth, (writer) => {
    writer.writeInt(0);
    writer.writeString("digest");
    writer.writeString(`${"u".repeat(60_000)}:password`);
  });
  const acl = Array.from({ length: 30 }, (_, perms) => perms + 1);
  for (let xid = 1; xid <= 100; xid++) {
    client.request(xid, OpCode.setACL, (writer) => {
      writer.writeString("/big");
      writer.writeVector(acl, (perms) => {
        writer.writeInt(perms);
        writer.writeString("auth");
        writer.writeString("");
      });
      writer.writeInt(-1);
    });
  }
  expect(server.sent.filter((packet) => packet === "request setACL")).toHaveLength(2);
});

test("a client that leaves its events unread loses its connection", () => {
  const { server, client } = start("ensemble.replyMaxInBytes=1");
  client.request(1, OpCode.addWatch, (writer) => {
    writer.writeString("/");
    writer.writeInt(1);
  });
  client.stopReading();
  const path = "/".padEnd(MB, "x");
  for (let count = 0; count < 100; count++) {
    server.processor.watches.trigger(EventType.nodeDataChanged, path, 1n);
    server.processor.flush();
  }
  expect(client.received.at(-1)).toBe("closed");
  expect(client.unreadBytes).toBeLessThan(72 * MB);
});

test("clients that do not read share one limit, and leave room for the others", async () => {
  const { server, client } = start();
  const idle = Array.from({ length: 40 }, () => server.clientWithSession());
  for (const each of idle) {
    each.stopReading();
    for (let xid = 1; xid <= 20; xid++) each.getData(xid, "/big");
  }
  expect(idle.reduce((sum, each) => sum + each.unreadBytes, 0)).toBeLessThan(300 * MB);
  client.request(1, OpCode.multiRead, multiRead(10));
  for (let xid = 2; xid <= 5; xid++) client.getData(xid, "/big");
  await passTurns(server);
  expect(client.received.slice(1)).toEqual(["reply 1: throttledOp", ...replies(2, 5)]);

  for (const each of idle) each.disconnect();
  expect(server.processor.limits.buffers.total).toMatchObject({ held: 0, owed: 0, memory: 0 });
  client.request(6, OpCode.multiRead, multiRead(10));
  expect(client.received.at(-1)).toBe("reply 6");
});
