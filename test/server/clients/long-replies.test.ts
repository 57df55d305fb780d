import { once } from "node:events";
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { LongReplies } from "../../../src/server/clients/long-replies.ts";
import { OpCode, openAcl, writeReadRequest } from "../../../src/wire/index.ts";
import { ScriptedServer } from "../requests/scripted-server.ts";

async function passTurns(): Promise<void> {
  for (let count = 0; count < 50; count++) await turn();
}

/** Returns a server whose root has 400 kB of names, and a client that lists and watches them. */
function crowded() {
  const server = new ScriptedServer();
  const header = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
  const paths = Array.from({ length: 400 }, (_, index) => `/${index}`.padEnd(1000, "x"));
  const node = { data: null, acl: openAcl, ephemeral: false, parentCVersion: -1 };
  for (const path of paths) server.tree.apply(header, { type: OpCode.create, path, ...node });
  const client = server.clientWithSession();
  return {
    server,
    client,
    list: (xid: number, type: number) =>
      client.request(xid, type, (writer) => writeReadRequest(writer, { path: "/", watch: true })),
    deleteOne: () => server.tree.apply(header, { type: OpCode.delete, path: paths.pop()! }),
  };
}

test("a long listing lets others go first, but not its connection's events and replies", async () => {
  const { server, client, list, deleteOne } = crowded();
  const other = server.clientWithSession();
  list(1, OpCode.getChildren);
  await turn();
  await turn();
  deleteOne();
  list(2, OpCode.getChildren2);
  client.getData(3, "/");
  other.getData(1, "/");
  expect([client.received, other.received]).toEqual([["session"], ["session", "reply 1"]]);
  await passTurns();
  // The rest waits for the server's flush, which a hand-over may put off.
  expect(client.received.at(-1)).toBe("reply 2");
  server.processor.flush();
  expect(client.received.slice(1)).toEqual([
    "reply 1",
    "event nodeChildrenChanged /",
    "reply 2",
    "reply 3",
  ]);
});

test("a long listing between a write and the end of the session is sent whole", async () => {
  const { server, client, list } = crowded();
  client.setData(1, "/", "x");
  list(2, OpCode.getChildren2);
  client.request(3, OpCode.closeSession, () => undefined);
  server.commit();
  server.commit();
  await passTurns();
  expect(client.received.slice(1)).toEqual(["reply 1", "reply 2", "reply 3", "closed"]);
});

test("pieces are made only while the client reads, and given up when it leaves", async () => {
  const socket = new PassThrough({ highWaterMark: 10 });
  const rest = { bytes: 10_000, next: vi.fn(() => Buffer.alloc(100)), cancel: vi.fn() };
  const replies = new LongReplies(socket, () => undefined);
  replies.add(Buffer.alloc(1), rest);
  await passTurns();
  expect(replies.bytesLeft).toBe(9900);
  socket.read();
  await passTurns();
  expect(replies.bytesLeft).toBe(9800);
  await once(socket.destroy(), "close");
  expect(rest.cancel).toHaveBeenCalledOnce();
});
