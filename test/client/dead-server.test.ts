/** How a client leaves a dead server and closes its session, in fake time. */
import { expect, test, vi } from "vitest";
import type { ClientOptions } from "../../src/client/index.ts";
import { ErrorCode, EventType, KEY_REQUEST, Keepalive, OpCode, Xid } from "../../src/wire/index.ts";
import { connectClient, openClient } from "./support/fake-client.ts";
import { accepted, acceptedWithKey, expired, notification, reply } from "./support/server-bytes.ts";

const TIMEOUT_MS = 120_000;
const keyed = acceptedWithKey(0, "ours", TIMEOUT_MS);

async function writer(servers = "a,b,c", options: ClientOptions = { exactlyOnce: true }) {
  const fake = await openClient(servers, { sessionTimeoutMs: TIMEOUT_MS, ...options });
  const { client, transport, timers } = fake;
  const accept = () => transport.last.accept(options.exactlyOnce ? keyed : accepted());
  accept();
  const write = client.delete("/a").catch((error: unknown) => error);
  await timers.settle();
  /** Answers all requests, and returns their types. */
  const answer = async () => {
    await timers.settle();
    const requests = transport.last.takeRequests();
    for (const { xid } of requests) transport.last.handlers.received(reply(xid));
    await timers.settle();
    return requests.filter(({ xid }) => xid !== Xid.ping).map(({ op }) => op);
  };
  /** Returns the time until the client leaves its server. */
  const patience = async () => {
    const [connection, startMs] = [transport.last, timers.monotonicMs()];
    const { state } = client;
    while (!connection.isClosedByClient && client.state === state) await timers.advance(50);
    const ms = timers.monotonicMs() - startMs;
    while (transport.last === connection && !client.hasEnded) await timers.advance(1);
    return ms;
  };
  return { ...fake, write, accept, answer, patience };
}

test("leaves each dead server after 4 s, whatever the session timeout", async () => {
  const { write, accept, answer, patience } = await writer();
  expect(await patience()).toBe(4000);
  accept();
  expect(await answer()).toEqual([OpCode.delete]);
  expect(await write).toBeUndefined();
  expect(await patience()).toBe(4000);
});

test("waits briefly for an address that may lead to the dead server", async () => {
  const { patience } = await writer("balancer");
  const waits = [];
  while (waits.length < 5) waits.push(await patience());
  expect(waits).toEqual([4000, 750, 1500, 3000, 5000]);
});

test("returns to an ensemble whose handshake takes longer than the connect timeout", async () => {
  const { transport, patience } = await writer();
  const waits = [await patience()];
  while (waits.length < 6) {
    transport.last.handlers.opened();
    waits.push(await patience());
  }
  expect(waits).toEqual([4000, 750, 1500, 3000, 6000, 12_000]);
});

test.each([
  ["a fifth of the session with five servers", "a,b,c,d,e", {}, 24_000],
  ["a third behind a load balancer", "balancer", {}, 40_000],
  ["at least the connect timeout", "a", { tightLease: true, connectTimeoutMs: 20_000 }, 20_000],
])("the wait for a frozen server grows to %s", async (_, servers, options, limitMs) => {
  const { transport, patience } = await writer(servers, { exactlyOnce: true, ...options });
  const waits = [await patience()];
  while (waits.length < 9) {
    transport.last.handlers.opened();
    waits.push(await patience());
  }
  expect(waits.slice(-2)).toEqual([limitMs, limitMs]);
});

test("a write that waits for a read learns why the server refuses the session", async () => {
  const { client, transport, timers } = await openClient("a", { exactlyOnce: true });
  transport.last.accept(keyed);
  client.onError(() => undefined);
  const results = Promise.allSettled([
    client.exists("/a"),
    client.exists("/b"),
    client.delete("/b"),
  ]);
  await timers.settle();
  const reason = { code: "sessionClosedRequireSaslAuth", outcomeUnknown: false } as const;
  const [read] = transport.last.takeRequests();
  transport.last.handlers.received(reply(read!.xid, { err: ErrorCode[reason.code] }));
  transport.last.handlers.closed(null);
  await timers.advance(0);
  expect(await results).toMatchObject([{ reason }, { reason }, { reason }]);
});

test("close() waits for a slow reply, but only briefly for its own", async () => {
  const { client, transport, timers, write, patience } = await writer();
  void client.close();
  for (const byte of reply(1)) {
    await timers.advance(3000);
    transport.last.handlers.received(Buffer.of(byte));
  }
  expect([await write, await patience()]).toEqual([undefined, 2000]);
});

test("a link that needs 10 s for each write causes two reconnects in all", async () => {
  const { client, transport, timers, accept, answer, patience } = await writer();
  for (const ms of [4000, 8000]) {
    expect(await patience()).toBe(ms);
    accept();
  }
  for (let count = 0; count < 20; count++) {
    await timers.advance(10_000);
    await answer();
    void client.delete("/a");
  }
  expect(transport.connections).toHaveLength(3);
});

test("an election and a slowly arriving reply cause no reconnect", async () => {
  const { transport, timers, write } = await writer();
  for (const byte of reply(1)) {
    await timers.advance(3500);
    transport.last.handlers.received(Buffer.of(byte));
  }
  expect([await write, transport.connections.length]).toEqual([undefined, 1]);
});

test("close() leaves a dead server, completes the writes, and then ends the session", async () => {
  const { client, write, accept, answer, patience } = await writer();
  const onState = vi.fn();
  client.onState(onState);
  const closing = client.close();
  await patience();
  accept();
  expect(client.sessionSignal.aborted).toBe(true);
  expect([await answer(), await answer()]).toEqual([[OpCode.delete], [OpCode.closeSession]]);
  await closing;
  expect([await write, onState.mock.calls]).toEqual([undefined, [["closed"]]]);
});

test.each([true, false])("close() while disconnected (session exists: %s)", async (exists) => {
  const { client, transport, timers, answer } = await writer("a,b", {});
  transport.last.handlers.closed(null);
  const closing = client.close();
  await timers.advance(0);
  transport.last.accept(exists ? accepted() : expired());
  expect(await answer()).toEqual(exists ? [OpCode.closeSession] : []);
  await closing;
  expect([client.state, timers.pendingCount]).toEqual(["closed", 0]);
});

test.each([
  ["refuse connections", 300],
  ["are silent", 3000],
])("close() gives up if all servers %s, within %i ms", async (kind, limitMs) => {
  const { client, transport, timers, write } = await writer();
  transport.last.handlers.closed(null);
  void client.close();
  for (let ms = 0; ms < limitMs; ms += 10) {
    await timers.advance(10);
    if (kind !== "are silent") transport.last.handlers.closed(new Error("refused"));
  }
  expect([client.state, timers.pendingCount]).toEqual(["closed", 0]);
  expect(await write).toMatchObject({ code: "clientClosed", outcomeUnknown: true });
});

test.each([0, 5000])(
  "close() %i ms into a stall sends closeSession behind the write",
  async (ms) => {
    const { client, transport, timers } = await writer("a");
    const stalled = transport.last;
    await timers.advance(ms);
    void client.close();
    await timers.advance(ms === 0 ? 7000 : 3000);
    const ops = stalled.takeRequests().flatMap(({ op }) => (op === OpCode.ping ? [] : op));
    expect(ops).toEqual([OpCode.delete, OpCode.closeSession]);
    expect([client.state, stalled.isClosedByClient, timers.pendingCount]).toEqual([
      "closed",
      true,
      0,
    ]);
  },
);

test("close() sends closeSession behind a handshake that gets no answer", async () => {
  const { client, transport, timers } = await writer("a", {});
  transport.last.handlers.closed(null);
  void client.close();
  while (!client.hasEnded) {
    transport.last.handlers.opened();
    transport.last.takeSent();
    await timers.advance(100);
  }
  expect(transport.last.takeRequests()).toMatchObject([{ op: OpCode.closeSession }]);
});

test.each(["its server", "another server"])(
  "a silent connection ends when %s answers",
  async (who) => {
    const { transport, accept, patience } = await writer();
    const silent = transport.last;
    await patience();
    expect(silent.isClosedByClient).toBe(false);
    if (who === "its server") silent.handlers.received(reply(1));
    else accept();
    expect(silent.isClosedByClient).toBe(true);
  },
);

test.each([
  ["request", "connected"],
  ["commit", "closed"],
] as const)(
  "keepalives for a %s keep the connection; after close() it is %s",
  async (why, state) => {
    const { client, transport, timers } = await writer();
    const { handlers } = transport.last;
    for (let second = 0; second < 40; second++) {
      if (second === 30) {
        expect(transport.connections).toHaveLength(1);
        void client.close();
      }
      await timers.advance(1000);
      handlers.received(notification(EventType.none, "", Keepalive[why]));
    }
    expect(client.state).toBe(state);
  },
);

test("a client with a tight lease outwaits the longest delay of a rate limit", async () => {
  const { client, transport, timers, answer } = await writer("a", { tightLease: true });
  for (const idleMs of [0, 290]) {
    await answer();
    await timers.advance(idleMs);
    void client.delete("/a");
    await timers.advance(client.sessionTimeoutMs / 8 + 50);
  }
  expect(transport.connections).toHaveLength(1);
});

test("it also outwaits the delay of the watches that it restores", async () => {
  const { client, transport, timers, accept, answer } = await writer("a", { tightLease: true });
  void client.addWatch("/a", () => undefined);
  await answer();
  transport.last.handlers.closed(null);
  await timers.advance(0);
  accept();
  await timers.advance(client.sessionTimeoutMs / 8 + 50);
  expect(client.state).toBe("connected");
});

test("an unanswered ping is not followed by one each second", async () => {
  const { transport, timers } = await writer();
  await timers.advance(3900);
  expect(transport.last.takeRequests()).toMatchObject([{ op: OpCode.delete }, { op: OpCode.ping }]);
});

test("the syncs of a lock overtake a write that waits for a read", async () => {
  const { client, transport, timers, answer } = await writer();
  await answer();
  void client.exists("/a");
  void client.delete("/a");
  expect(client.sessionSignal.aborted).toBe(false);
  await timers.settle();
  expect(transport.last.takeRequests()).toMatchObject([{ op: OpCode.exists }, { op: OpCode.sync }]);
});

test.each([
  [true, keyed, true, 0],
  [true, accepted(), false, 1],
  ["ifAvailable", accepted(), false, 0],
  [undefined, keyed, true, 0],
  [undefined, accepted(), false, 0],
] as const)("reports whether exactlyOnce: %s is active", async (exactlyOnce, answer, ...state) => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const { client, transport, timers } = await openClient("a", { exactlyOnce });
  for (let count = 0; count < 2; count++) {
    transport.last.accept(answer);
    transport.last.handlers.closed(null);
    await timers.advance(0);
  }
  expect([client.isExactlyOnce, warn.mock.calls.length]).toEqual(state);
  warn.mockRestore();
});

test.each([
  [undefined, true],
  ["ifAvailable", true],
  [true, true],
  [false, false],
] as const)("with exactlyOnce: %s, asking for a key is %s", async (exactlyOnce, asks) => {
  const { transport } = await openClient("a", { exactlyOnce });
  const send = vi.spyOn(transport.last, "send");
  transport.last.handlers.opened();
  expect(send.mock.calls.map(([bytes]) => bytes.includes(KEY_REQUEST))).toEqual([asks]);
});

test.each([
  ["no server yet", undefined, ["/a", "/b"]],
  ["Ensemble", acceptedWithKey(0, "ours", 10_000), ["/a", "/b"]],
  ["ZooKeeper", accepted(0x77n, 10_000), ["/a"]],
])("an overdue write fails later ones only if order is kept: %s", async (_, answer, paths) => {
  const options = { exactlyOnce: "ifAvailable", sessionTimeoutMs: 10_000 } as const;
  const { client, transport, timers } = await openClient("a", options);
  if (answer) transport.last.accept(answer);
  transport.last.handlers.closed(null);
  const failed: string[] = [];
  for (const path of ["/a", "/b"]) {
    client.delete(path).catch(() => failed.push(path));
    await timers.advance(5100);
  }
  expect(failed).toEqual(paths);
});

test("a read of a subtree is repeated unless a later write changed the subtree", async () => {
  const { client, transport, timers } = await writer("a", {});
  const failed: string[] = [];
  for (const path of ["/", "/a", "/b", "/b/c/d", "/b/x"])
    client.getEphemerals(path).catch(() => failed.push(path));
  client.delete("/b/c/d").catch(() => undefined);
  await timers.settle();
  transport.last.handlers.closed(null);
  await timers.advance(0);
  expect(failed).toEqual(["/", "/b", "/b/c/d"]);
});

test("watch() survives the loss of its first request", async () => {
  const { client, transport, timers, accept, answer } = await writer("a", {});
  const first = client.watch("/a").next();
  client.delete("/a").catch(() => undefined);
  await timers.settle();
  transport.last.handlers.closed(null);
  await timers.advance(0);
  accept();
  expect(await answer()).toEqual([OpCode.addWatch]);
  expect((await first).value).toEqual({ type: "watchSet", path: "/a" });
});

test("a log message has its cause, for loggers that drop the fields", async () => {
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const { client, transport } = await connectClient("a", { logger });
  client.reportError(new Error("disk on fire"), { action: "work" });
  transport.last.handlers.closed(new Error("cable pulled"));
  expect(logger.error.mock.calls[0]?.[0]).toBe(
    "Client background task failed (work): disk on fire",
  );
  expect(logger.info.mock.lastCall?.[0]).toContain("(connected, a:2181)");
  expect(logger.warn.mock.calls[0]?.[0]).toBe("Client lost its connection: cable pulled");
});
