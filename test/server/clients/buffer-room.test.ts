/**
 * The socket buffers of all clients on a server with little memory.
 * @module-tag slow
 */
import { setImmediate as turn } from "node:timers/promises";
import { describe, expect, test, vi } from "vitest";
import { ClientRoom } from "../../../src/server/memory/index.ts";
import { MIB, bufferBytesMax } from "../../../src/server/memory/memory-budget.ts";
import { EventType, OpCode, openAcl } from "../../../src/wire/index.ts";
import { body, request } from "../../integration/support/raw-client.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

const MB = 1_000_000;
const HEADER = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
const WRITE = request(1, OpCode.setData, body.setData("/big", "x".repeat(MB - 100)));
const FIRST_CHUNK_BYTES = 1000;
const STALLED = "Closing client connection: it has stalled, and others need its buffers";
const FULL = "Closing client connection: this server's memory for socket buffers is full";

/** Returns a server with the node `/big` of 1 MB. By default, its buffers have 24 MiB. */
function start(limitMiB = 4) {
  let nowMs = 1_000_000;
  const server = new ScriptedServer(() => nowMs);
  const { processor } = server;
  const budget = { limitMiB, heapMiB: 4096 };
  const warn = vi.fn();
  const guard = { isOn: true };
  const options = { budget, isOn: () => guard.isOn, server: () => processor, limitedLog: { warn } };
  Object.defineProperty(processor, "room", { value: new ClientRoom(options) });
  const node = { data: Buffer.alloc(MB), acl: openAcl, ephemeral: false, parentCVersion: -1 };
  server.tree.apply(HEADER, { type: OpCode.create, path: "/big", ...node });
  const pass = async (ms: number): Promise<void> => {
    for (let leftMs = ms; leftMs >= 0; leftMs -= 50) {
      if (leftMs > 0) nowMs += 50;
      await turn();
      processor.flush();
    }
  };
  const open = (count: number) => Array.from({ length: count }, () => server.clientWithSession());
  const connectionOf = ({ sessionId }: ScriptedClient) =>
    [...processor.connections].find((each) => each.sessionId === sessionId);
  const waits = (client: ScriptedClient) => connectionOf(client)?.frames.buffers.isWaiting === true;
  const { buffers } = processor.limits;
  return { server, budget, guard, warn, buffers, pass, open, waits, quiet: open(1)[0]! };
}

function isClosed(client: ScriptedClient): boolean {
  return client.received.includes("closed");
}

function readWithoutTaking(client: ScriptedClient, count: number): void {
  client.stopReading();
  for (let xid = 1; xid <= count; xid++) client.getData(xid, "/big");
}

function multiRead(client: ScriptedClient, xid: number, count: number): void {
  client.request(xid, OpCode.multiRead, (writer) => {
    for (let index = 0; index <= count; index++) {
      writer.writeInt(index < count ? OpCode.getData : -1);
      writer.writeBool(index === count);
      writer.writeInt(-1);
      if (index < count) body.read("/big")(writer);
    }
  });
}

test.each([
  [128, 56, 24],
  [256, 119, 24],
  [512, 337, 24],
  [4096, 3487, 128],
])("with %i MiB, buffers have %i MiB, and %i beside full data", (limitMiB, emptyMiB, fullMiB) => {
  const mibBeside = (usedBytes: number) => Math.round(bufferBytesMax(limitMiB, usedBytes) / MIB);
  expect([mibBeside(0), mibBeside(Infinity)]).toEqual([emptyMiB, fullMiB]);
});

describe("long replies", () => {
  test("wait for room while their sessions live, and short ones pass", async () => {
    const { server, buffers, pass, open, quiet } = start();
    const readers = open(40);
    for (const reader of readers) readWithoutTaking(reader, 3);
    expect(readers.reduce((sum, each) => sum + each.unreadBytes, 0)).toBeLessThan(10 * MB);
    quiet.getData(1, "/");
    expect(quiet.received).toEqual(["session", "reply 1"]);
    const touch = vi.spyOn(server.processor, "touch");
    await pass(250);
    expect(touch.mock.calls.map(([each]) => each.sessionId)).toContain(readers.at(-1)!.sessionId);

    for (const reader of readers) reader.resumeReading();
    await pass(250);
    for (const { received } of readers)
      expect(received).toEqual(["session", "reply 1", "reply 2", "reply 3"]);
    expect(buffers.total).toMatchObject({ held: 0, owed: 0, memory: 0, claimed: 0 });
    expect(buffers.isTight).toBe(false);
  });

  test("that stay unread cost the connection only when others wait", async () => {
    const { warn, buffers, pass, open, quiet } = start();
    const readers = open(2);
    for (const reader of readers) readWithoutTaking(reader, 3);
    await pass(3000);
    expect(readers.filter(isClosed)).toEqual([]);
    const limits = { bufferLimitBytes: buffers.roomBytes, limitMiB: 4 };
    multiRead(quiet, 1, 5);
    await pass(250);
    expect(readers.filter(isClosed)).toEqual(readers);
    expect(quiet.received).toEqual(["session", "reply 1"]);
    expect(warn).toHaveBeenCalledWith(STALLED, expect.objectContaining(limits));
  });

  test("of a lone client follow each other in pieces, up to the free memory", async () => {
    const { pass, quiet } = start();
    multiRead(quiet, 1, 15);
    multiRead(quiet, 2, 15);
    multiRead(quiet, 3, 16);
    quiet.getData(4, "/");
    await pass(8000);
    const expected = ["reply 1", "reply 2", "reply 3: throttledOp", "reply 4"];
    expect(quiet.received.slice(1)).toEqual(expected);
  });

  test("that the server sends slowly have not stalled", async () => {
    const { pass, open, waits, quiet } = start();
    const other = open(1)[0]!;
    multiRead(quiet, 1, 15);
    other.getData(1, "/big");
    expect(waits(other)).toBe(true);
    await pass(4000);
    for (const { received } of [quiet, other]) expect(received).toEqual(["session", "reply 1"]);
  });

  test("do not wait for ever behind a client that renews its backlog of short ones", async () => {
    const { server, pass, open, waits, quiet } = start();
    const node = { data: Buffer.alloc(60_000), acl: openAcl, ephemeral: false, parentCVersion: -1 };
    server.tree.apply(HEADER, { type: OpCode.create, path: "/short", ...node });
    const reader = open(1)[0]!;
    reader.stopReading();
    for (let xid = 1; xid <= 40; xid++) reader.getData(xid, "/short");
    multiRead(quiet, 1, 12);
    expect(waits(quiet)).toBe(true);
    for (let xid = 41; xid <= 80; xid++) {
      reader.readOldest();
      reader.getData(xid, "/short");
      await pass(0);
    }
    expect(waits(quiet)).toBe(false);
    reader.resumeReading();
    await pass(3000);
    expect(quiet.received).toEqual(["session", "reply 1"]);
    expect(reader.received.at(-1)).toBe("reply 80");
  });

  test("wait again if the output has grown since they got their room", async () => {
    const { server, pass, quiet } = start();
    const connection = [...server.processor.connections][0]!;
    quiet.stopReading();
    quiet.together(() => {
      quiet.getData(1, "/big");
      quiet.getData(2, "/big");
      vi.spyOn(connection, "admitFrame").mockReturnValueOnce(false);
      multiRead(quiet, 3, 13);
    });
    connection.endDelay();
    quiet.resumeReading();
    await pass(4000);
    expect(quiet.received.slice(1)).toEqual(["reply 1", "reply 2", "reply 3"]);
  });

  test("behind writes claim their room before they are built", () => {
    const { server, open } = start();
    const readers = open(40);
    for (const reader of readers) {
      reader.setData(0, "/", "x");
      readWithoutTaking(reader, 2);
    }
    server.commitAll();
    expect(readers.reduce((sum, each) => sum + each.unreadBytes, 0)).toBeLessThan(14 * MB);
  });

  test.each([
    ["ample memory", 4096, true],
    ["no memory guard", 4, false],
  ])("have the usual limits with %s", async (_, limitMiB, isOn) => {
    const { guard, pass, open } = start(limitMiB);
    guard.isOn = isOn;
    await pass(100);
    const readers = open(3);
    for (const reader of readers) readWithoutTaking(reader, 20);
    await pass(3000);
    expect(readers.map((each) => Math.floor(each.unreadBytes / MB))).toEqual([17, 17, 17]);
    expect(readers.filter(isClosed)).toEqual([]);
  });
});

describe("long requests", () => {
  test("wait for room until earlier ones are answered", async () => {
    const { server, buffers, pass, open, waits } = start();
    const writers = open(20);
    for (const writer of writers) writer.sendChunk(WRITE.subarray(0, FIRST_CHUNK_BYTES));
    for (let left = writers; left.length > 0;) {
      await pass(0);
      const admitted = left.filter((writer) => !waits(writer));
      expect(admitted).toEqual(left.slice(0, 5));
      left = left.slice(5);
      for (const writer of admitted) writer.sendChunk(WRITE.subarray(FIRST_CHUNK_BYTES));
      await pass(0);
      expect(left.filter(waits)).toEqual(left);
      for (const writer of admitted) {
        await pass(0);
        server.commitAll();
        expect(writer.received).toEqual(["session", "reply 1"]);
      }
    }
    expect(buffers.total).toMatchObject({ memory: 0, claimed: 0 });
  });

  test("that stall cost the connection, unlike those that arrive slowly", async () => {
    const { pass, open, waits, quiet } = start();
    const writers = open(5);
    for (const each of [...writers, quiet]) each.sendChunk(WRITE.subarray(0, FIRST_CHUNK_BYTES));
    expect(waits(quiet)).toBe(true);
    for (let step = 0; step < 8; step++) {
      writers[0]!.sendChunk(Buffer.alloc(20_000));
      await pass(250);
    }
    expect(writers.filter(isClosed)).toEqual(writers.slice(1));
    expect([waits(quiet), isClosed(quiet)]).toEqual([false, false]);
  });

  test("that wait for the leader have not stalled", async () => {
    const { pass, open, waits, quiet } = start();
    const writers = open(5);
    for (const each of [...writers, quiet]) each.sendChunk(WRITE.subarray(0, FIRST_CHUNK_BYTES));
    for (const writer of writers) writer.sendChunk(WRITE.subarray(FIRST_CHUNK_BYTES));
    await pass(3000);
    expect([...writers, quiet].filter(isClosed)).toEqual([]);
    expect(waits(quiet)).toBe(true);
  });
});

describe("a room that is exceeded", () => {
  test("by a resize closes those that hold the most, and keeps their sessions", async () => {
    const { server, budget, warn, buffers, pass, open, quiet } = start(4096);
    const readers = open(3);
    for (const [index, count] of [2, 12, 5].entries()) readWithoutTaking(readers[index]!, count);
    budget.limitMiB = 4;
    await pass(100);
    expect([...readers, quiet].map(isClosed)).toEqual([false, true, false, false]);
    const limits = { bufferLimitBytes: buffers.roomBytes, limitMiB: 4 };
    expect(warn.mock.calls).toEqual([[FULL, expect.objectContaining(limits)]]);
    expect(server.sent).not.toContain("request closeSession");
  });

  test("by one value within a raised jute.maxbuffer spares one reader, until it stalls", async () => {
    const { server, pass, quiet } = start();
    for (const each of server.processor.connections)
      Object.assign(each, { frameBytesMax: 30 * MB });
    const node = {
      data: Buffer.alloc(26 * MB),
      acl: openAcl,
      ephemeral: false,
      parentCVersion: -1,
    };
    server.tree.apply(HEADER, { type: OpCode.create, path: "/huge", ...node });
    quiet.stopReading();
    quiet.getData(1, "/huge");
    await pass(750);
    expect(isClosed(quiet)).toBe(false);
    await pass(1000);
    expect(isClosed(quiet)).toBe(true);
  });

  test("by many short backlogs closes some of them", () => {
    const { server, open, quiet } = start();
    const watchers = open(200);
    for (const watcher of watchers) {
      watcher.request(1, OpCode.addWatch, body.pathVersion("/", 1));
      watcher.stopReading();
    }
    server.processor.watches.trigger(EventType.nodeDataChanged, "/".padEnd(200_000, "x"), 1n);
    server.processor.flush();
    const left = watchers.filter((watcher) => !isClosed(watcher));
    expect(left.length).toBeGreaterThan(40);
    expect(left.length).toBeLessThan(60);
    expect(isClosed(quiet)).toBe(false);
  });

  test("by many short frames that are incomplete closes some of them", () => {
    const { buffers, open } = start();
    const writers = open(500);
    const frame = request(1, OpCode.setData, body.setData("/", "x".repeat(60_000)));
    for (const writer of writers) writer.sendChunk(frame.subarray(0, -1));
    const left = writers.filter((writer) => !isClosed(writer));
    expect(left.length).toBeGreaterThan(300);
    expect(left.length * 60_000).toBeLessThan(buffers.roomBytes);
  });
});

test("a client that reads but never catches up counts only for its unread writes", () => {
  const { buffers, quiet } = start();
  quiet.stopReading();
  for (let xid = 1; xid <= 100; xid++) quiet.getData(xid, "/");
  const { memory } = buffers.total;
  expect(memory).toBeGreaterThan(100 * 1024);
  for (let xid = 101; xid <= 300; xid++) {
    quiet.readOldest();
    quiet.getData(xid, "/");
  }
  expect(buffers.total.memory).toBe(memory);
});

test("a socket that a feed has adopted is left to the feed's own limit", async () => {
  const { server, buffers, pass, quiet } = start();
  const { frames, socket } = [...server.processor.connections][0]!;
  quiet.stopReading();
  frames.detach();
  socket.write(Buffer.alloc(15 * MB));
  await pass(2000);
  expect(isClosed(quiet)).toBe(false);
  expect(buffers.total).toMatchObject({ memory: 0, claimed: 0 });
});

test("short requests are not counted at all", () => {
  const { server, buffers, quiet } = start();
  const changed = vi.spyOn(buffers, "changed");
  for (let xid = 1; xid <= 100; xid += 2) {
    quiet.setData(xid, "/", "x");
    quiet.getData(xid + 1, "/");
    server.commit();
  }
  expect(quiet.received).toHaveLength(101);
  expect(changed).not.toHaveBeenCalled();
});
