/** Keepalives and heartbeats of a follower's slow connections, with a fake clock. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KEY_REQUEST, OpCode, Xid, openAcl } from "../../../src/wire/index.ts";
import { ScriptedServer } from "../requests/scripted-server.ts";

const MEMBERS = "initLimit=10\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";
const LONG_FRAME = Buffer.of(0, 1, 0, 0);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(password: Buffer = KEY_REQUEST) {
  const server = new ScriptedServer(() => Date.now(), MEMBERS);
  const client = server.client();
  client.connect(0n, password, 30_000);
  server.commit();
  const touch = vi.spyOn(server.processor, "touch");
  /** Returns, for each second, whether the client got a keepalive and its session a heartbeat. */
  const pass = (seconds: number, each: () => void = () => undefined) => {
    const seen = { keepalives: "", heartbeats: "" };
    for (let second = 0; second < seconds; second++) {
      client.received.length = 0;
      touch.mockClear();
      each();
      for (let step = 0; step < 4; step++) {
        vi.advanceTimersByTime(250);
        server.processor.flush();
      }
      seen.keepalives += client.received.includes("event none ") ? "x" : ".";
      seen.heartbeats += touch.mock.calls.length > 0 ? "x" : ".";
    }
    return seen;
  };
  return { server, client, pass };
}

test("an idle connection gets neither", () => {
  expect(start().pass(3)).toEqual({ keepalives: "...", heartbeats: "..." });
});

test("an upload gets both for as long as it advances", () => {
  const { client, pass } = start();
  client.sendChunk(LONG_FRAME);
  const seen = pass(40, () => client.sendChunk(Buffer.alloc(10)));
  expect(seen).toEqual({ keepalives: `.${"x".repeat(39)}`, heartbeats: "x".repeat(40) });
  expect(pass(3)).toEqual({ keepalives: "...", heartbeats: "..." });
});

test("other clients get no keepalives, which they would take for events", () => {
  const { client, pass } = start(Buffer.alloc(16));
  client.sendChunk(LONG_FRAME);
  expect(pass(3, () => client.sendChunk(Buffer.alloc(10)))).toEqual({
    keepalives: "...",
    heartbeats: "xxx",
  });
});

test("a throttled request gets keepalives until its reply", () => {
  const { server, client, pass } = start();
  server.reload("ensemble.limits.bytesPerSecond=1\n");
  for (const xid of [1, 2]) client.getData(xid, "/");
  expect(pass(6).keepalives).toBe(".xxx..");
});

test("a write gets them for two thirds of the session timeout", () => {
  const { client, pass } = start();
  client.setData(1, "/", "");
  expect(pass(24).keepalives).toBe(`.${"x".repeat(20)}...`);
});

test.each([
  ["has lost contact", () => Date.now()],
  ["gets no confirmations", () => Infinity],
])("a write gets none if the server %s", (_, confirmedAtMs) => {
  const { server, client, pass } = start();
  Object.assign(server.processor.replica.peer.contact, { confirmedAtMs: confirmedAtMs() });
  client.setData(1, "/", "");
  expect(pass(4).keepalives).toBe("....");
});

test("pings count behind a backlog, and silence does not", () => {
  const { server, client, pass } = start();
  const node = { data: Buffer.alloc(1e6), acl: openAcl, ephemeral: false, parentCVersion: -1 };
  const header = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
  server.tree.apply(header, { type: OpCode.create, path: "/big", ...node });
  client.stopReading();
  for (let xid = 1; xid <= 20; xid++) client.getData(xid, "/big");
  expect(pass(3, () => client.request(Xid.ping, OpCode.ping, () => undefined)).heartbeats).toBe(
    "xxx",
  );
  expect(pass(3).heartbeats).toBe("...");
});
