/** Which failures last, and how the program learns of them. */
import { subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { MultiError, ZkError, deleteForSure, failureKind } from "../../src/client/index.ts";
import type { ClientLogger } from "../../src/client/index.ts";
import { ReplyFrames } from "../../src/client/session/reply-frames.ts";
import { ErrorCode, EventType, Xid } from "../../src/wire/index.ts";
import { TIMEOUT_MS, connectClient, reportsOf } from "./support/fake-client.ts";
import { expired, frame, notification, reply, statBytes, text } from "./support/server-bytes.ts";

const withData = (data: string): Buffer => Buffer.concat([text(data), statBytes()]);
const caught = (promise: Promise<unknown>): Promise<unknown> =>
  promise.catch((error: unknown) => error);

test.each([
  ["connectionLoss", false, "passing"],
  ["sessionExpired", false, "renewal"],
  ["connectionLoss", true, "lasting"],
  ["sessionExpired", true, "lasting"],
  ["quotaExceeded", false, "lasting"],
  ["authFailed", false, "lasting"],
] as const)("%s, with hasEnded %s, is %s", (code, hasEnded, kind) => {
  expect(failureKind({ hasEnded }, ZkError.withCode(code, "test"))).toBe(kind);
});

test("instanceof holds between two copies of the library", async () => {
  const file = "../../src/client/zk-error.ts?copy";
  const copy = (await import(file)) as typeof import("../../src/client/zk-error.ts");
  class Own extends ZkError {}
  const [plain, multi] = [new copy.ZkError("noNode", ""), new copy.MultiError([-101], ["/a"])];
  const values = [plain, multi, new Own("noNode", ""), new Error(), null];
  expect(copy.ZkError).not.toBe(ZkError);
  expect(values.map((one) => one instanceof ZkError)).toEqual([true, true, true, false, false]);
  expect(values.filter((one) => one instanceof MultiError)).toEqual([multi]);
  expect(values.filter((one) => one instanceof Own)).toEqual([values[2]]);
});

test.each([{}, { signal: new AbortController().signal }])(
  "an error has the stack of its caller, with %j",
  async (options) => {
    const { client, transport, timers } = await connectClient();
    async function loadInvoices(): Promise<void> {
      await client.getData("/missing", options);
    }
    const failure = caught(loadInvoices());
    await timers.settle();
    transport.last.handlers.received(reply(1, { err: ErrorCode.noNode }));
    expect(await failure).toMatchObject({ stack: expect.stringContaining("loadInvoices") });
  },
);

describe("a reply above the limit", () => {
  test("fails only its request", async () => {
    const { client, transport, timers } = await connectClient("zk1", { replyBytesMax: 100 });
    const calls = [caught(client.getData("/long")), client.getText("/short")];
    await timers.settle();
    const replies = [withData("x".repeat(200)), withData("short")];
    transport.last.handlers.received(
      Buffer.concat(replies.map((body, at) => reply(at + 1, { body }))),
    );
    expect(await Promise.all(calls)).toMatchObject([
      { retriable: false, message: expect.stringMatching(/288 bytes.*100.*replyBytesMax/u) },
      { text: "short" },
    ]);
    expect([client.state, transport.connections.length]).toEqual(["connected", 1]);
  });

  test("is skipped however the bytes are split", () => {
    const frames = [5, 40, 30, 20, 7].map((length) => frame(Buffer.alloc(length, length)));
    const bytes = Buffer.concat(frames);
    for (let size = 1; size <= bytes.length; size++) {
      const seen: string[] = [];
      const cutter = new ReplyFrames(20, {
        frame: (buffer, offset, end) => seen.push(`${end - offset} of ${buffer[offset]}`),
        maySkip: () => true,
        skipped: (header, length) => seen.push(`skipped ${length} of ${header[15]}`),
      });
      for (let at = 0; at < bytes.length; at += size) cutter.push(bytes.subarray(at, at + size));
      expect(seen.join()).toBe("5 of 5,skipped 40 of 40,skipped 30 of 30,20 of 20,7 of 7");
    }
  });
});

test("a large write that is lost by chance stays a passing failure", async () => {
  const { client, transport, timers } = await connectClient();
  const failure = caught(client.setData("/a", "x".repeat(5000)));
  await timers.settle();
  transport.last.handlers.closed(null);
  await timers.advance(0);
  for (const connection of transport.connections.slice(1)) connection.accept();
  for (let round = 0; round < 3; round++) {
    await timers.settle();
    for (const one of transport.connections.slice(1)) {
      for (const { xid } of one.takeRequests()) one.handlers.received(reply(xid));
    }
  }
  expect(await failure).toMatchObject({ code: "connectionLoss", outcomeUnknown: true });
  expect(transport.connections.filter((one) => one.isClosedByClient)).toHaveLength(1);
});

test("servers without a quorum do not cost the session, however long they refuse", async () => {
  const { client, transport, timers } = await connectClient();
  const reports = reportsOf(client);
  void client.sync();
  await timers.settle();
  transport.last.handlers.received(reply(1, { zxid: 50n }));
  for (let ms = 0, done = 0; ms < 3 * TIMEOUT_MS; ms += 200) {
    for (const { handlers } of transport.connections.slice(done)) {
      handlers.opened();
      handlers.closed(null);
      done += 1;
    }
    await timers.advance(200);
  }
  expect([client.state, client.lastZxidSeen, reports]).toEqual(["disconnected", 50n, []]);
  await client.close();
  await timers.settle();
  expect(timers.pendingCount).toBe(0);
});

test.each(["sessionClosedRequireSaslAuth", "quotaExceeded"] as const)(
  "a server that refuses each connection with %s is named, and not hammered",
  async (code) => {
    const { client, transport, timers } = await connectClient();
    const reports = reportsOf(client);
    for (let round = 1; round <= 6; round++) {
      const calls = [caught(client.getData("/a")), caught(client.setData("/a", ""))];
      await timers.settle();
      const refusing = transport.last;
      const xid = refusing.takeRequests()[0]?.xid ?? 0;
      refusing.handlers.received(reply(xid, { err: ErrorCode[code] }));
      refusing.handlers.closed(null);
      await timers.advance(round * 100 - 1);
      expect(await Promise.all(calls)).toMatchObject([{ code }, { code }]);
      expect(transport.last).toBe(refusing);
      await timers.advance(1);
      transport.last.accept();
    }
    expect(reports).toMatchObject([{ code }]);
  },
);

test("a login that is refused on a later connection is reported", async () => {
  const auth = [{ scheme: "digest", auth: "a:b" }];
  const { client, transport, timers } = await connectClient("zk1", { auth });
  const reports = reportsOf(client);
  transport.last.handlers.closed(null);
  await timers.advance(0);
  transport.last.accept();
  transport.last.handlers.received(reply(Xid.auth, { err: ErrorCode.authFailed }));
  await timers.settle();
  expect([client.hasEnded, reports]).toMatchObject([true, [{ code: "authFailed" }]]);
});

test("an outage for want of a token is reported once", async () => {
  const { client, transport, timers } = await connectClient();
  const reports = reportsOf(client);
  const cause = new ZkError("connectionLoss", "the token expired");
  for (let ms = 0; ms < 3 * TIMEOUT_MS; ms += 500) {
    transport.last.handlers.closed(cause);
    await timers.advance(500);
  }
  expect(reports).toEqual([cause]);
});

test("a deletion in the background reports a refusal, and ends with its client", async () => {
  const { client, transport, timers } = await connectClient("zk1", { renewSession: false });
  const reports = reportsOf(client);
  const deletions = [deleteForSure(client, "/a"), deleteForSure(client, "/b")];
  await timers.settle();
  transport.last.handlers.received(reply(1, { err: ErrorCode.noAuth }));
  await deletions[0];
  transport.last.handlers.closed(null);
  await timers.advance(0);
  transport.last.accept(expired());
  await deletions[1];
  expect(reports).toMatchObject([{ code: "noAuth", path: "/a" }]);
});

describe("a callback that fails", () => {
  const bug = new TypeError("a bug");
  const throwing = (): never => {
    throw bug;
  };
  const rejecting = (): unknown => Promise.reject(bug);

  test.each([throwing, rejecting])("goes to listeners and the logger", async (callback) => {
    const logged: unknown[] = [];
    const nothing = (): void => undefined;
    const error: ClientLogger["error"] = (_, fields) => logged.push(fields?.["error"]);
    const logger = { debug: nothing, info: nothing, warn: nothing, error };
    const { client, transport, timers } = await connectClient("zk1", { logger });
    const reports = reportsOf(client);
    const seen: string[] = [];
    client.onState(callback);
    void client.addWatch("/a", callback);
    void client.addWatch("/a", ({ type }) => seen.push(type));
    await timers.settle();
    const event = notification(EventType.nodeCreated, "/a");
    transport.last.handlers.received(Buffer.concat([reply(1), reply(2), event]));
    transport.last.handlers.closed(null);
    await timers.settle();
    expect([seen, reports, logged]).toEqual([["nodeCreated"], [bug, bug], [bug, bug]]);
  });

  test("is a warning of the process if nobody listens", async () => {
    const { client, transport } = await connectClient();
    const warned = once(process, "warning");
    client.onState(throwing);
    transport.last.handlers.closed(null);
    const message = "Cannot call a listener for states: a bug";
    expect(await warned).toMatchObject([{ name: "EnsembleWarning", message }]);
  });
});

test("the diagnostics channels have requests, watch events, states and errors", async () => {
  const { client, transport, timers } = await connectClient();
  const seen: object[] = [];
  const requests = tracingChannel("ensemble:client:request");
  const kinds = ["watch", "state", "error"].map((kind) => `ensemble:client:${kind}`);
  for (const name of [...kinds, requests.asyncEnd.name]) {
    const record = (message: unknown): void => {
      const { client: owner, ...facts } = message as { client: unknown };
      if (owner === client) seen.push(facts);
    };
    subscribe(name, record);
    onTestFinished(() => void unsubscribe(name, record));
  }
  const listed = caught(client.getChildren("/b"));
  void client.exists("/a", { watch: () => undefined });
  await timers.settle();
  for (const xid of [1, 2]) transport.last.handlers.received(reply(xid, { err: ErrorCode.noNode }));
  await timers.settle();
  transport.last.handlers.received(notification(EventType.nodeCreated, "/a"));
  expect(client.server).toBe("zk1:2181");
  transport.last.handlers.closed(null);
  reportsOf(client);
  client.reportError(await listed, { action: "test" });
  expect(seen).toMatchObject([
    { operation: "getChildren", path: "/b", requestBytes: 15, error: { code: "noNode" } },
    { operation: "exists", result: null },
    { type: "nodeCreated", path: "/a" },
    { state: "disconnected", server: null },
    { action: "test", error: { code: "noNode" } },
  ]);
});

test("a stall past the next deadline starts no timer with a negative delay", async () => {
  const { client, transport, timers } = await connectClient();
  const { last } = transport;
  // The process loses the processor while it sends a ping.
  last.send = () => timers.stall(TIMEOUT_MS);
  await timers.advance(TIMEOUT_MS);
  await timers.advance(0);
  expect([client.state, transport.last === last]).toEqual(["disconnected", false]);
});
