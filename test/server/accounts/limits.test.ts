/** Limits per identity on a server's request path, with a fake clock. */
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { digestIds } from "../../../src/server/auth/index.ts";
import { ErrorCode, OpCode, Xid, writeMultiRequest } from "../../../src/wire/index.ts";
import { body } from "../../integration/support/raw-client.ts";
import { createOp } from "../../tree/support/leader-rig.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

const digests = { digestAlgorithm: "sha1", superDigest: null, operatorDigest: null };
const BOB = `bob.identity=digest:${digestIds("bob:pw", digests)[0]!.id}`;
/** An eighth of the scripted clients' session timeout. */
const DELAY_MS_MAX = 1250;

let server: ScriptedServer;

beforeEach(() => {
  vi.useFakeTimers();
  server = new ScriptedServer(() => Date.now());
});
afterEach(() => void vi.useRealTimers());

function limit(...lines: string[]): void {
  server.reload(lines.map((line) => `ensemble.limits.${line}\n`).join(""));
}

/** Lets time pass, with a turn at least every 5 ms. */
function pass(ms: number): void {
  for (let leftMs = ms; leftMs >= 0; leftMs -= 5) {
    vi.advanceTimersByTime(Math.min(leftMs, 5));
    server.processor.flush();
  }
}

function logIn(client: ScriptedClient, credentials: string): void {
  client.request(Xid.auth, OpCode.auth, (writer) => {
    writer.writeInt(0);
    writer.writeString("digest");
    writer.writeString(credentials);
  });
}

function open(credentials?: string): ScriptedClient {
  const client = server.clientWithSession();
  if (credentials !== undefined) logIn(client, credentials);
  client.received.length = 0;
  return client;
}

function resume(sessionId: bigint): ScriptedClient {
  const client = server.client();
  client.connect(sessionId);
  server.answerRevalidation(sessionId, true);
  return client;
}

function read(client: ScriptedClient, count = 1): ScriptedClient {
  for (let xid = 1; xid <= count; xid++) client.getData(xid, "/");
  return client;
}

const ping = (client: ScriptedClient) => client.request(Xid.ping, OpCode.ping, () => undefined);
const replies = (length: number) => Array.from({ length }, (_, at) => `reply ${at + 1}`);
const usage = (identity = "ip:127.0.0.1") =>
  server.processor.accounts.all.find(({ name }) => name === identity)?.usage;

describe("An identity above its rate", () => {
  test("gets a small burst, then its rate, in order", () => {
    limit("requestsPerSecond=100");
    const client = read(open(), 200);
    expect(client.received).toEqual(replies(11));
    pass(1000);
    expect(client.received).toEqual(replies(111));
    pass(60_000);
    expect(client.received.splice(0)).toEqual(replies(200));
    expect(usage()).toMatchObject({ requests: 200, delayedRequests: 189 });
    expect(vi.getTimerCount()).toBe(0);
    expect(read(client, 200).received).toEqual(replies(11));
  });

  test("lets others in between its delayed requests, if these take long", () => {
    let workedMs = 0;
    server = new ScriptedServer(() => Date.now() + workedMs);
    limit("requestsPerSecond=100");
    const client = open();
    for (let xid = 1; xid <= 20; xid++) client.request(xid, OpCode.whoAmI, () => undefined);
    const serve = vi.spyOn(server.processor.reads, "serve").mockImplementation(() => {
      workedMs += 10;
      return ErrorCode.ok;
    });
    vi.advanceTimersByTime(100);
    expect(serve).toHaveBeenCalledTimes(1);
    pass(100);
    expect(client.received).toEqual(replies(20));
  });

  test("keeps reads behind its delayed writes", () => {
    limit("requestsPerSecond=1");
    const client = read(open());
    client.setData(2, "/", "x");
    client.getData(3, "/");
    expect(server.sent).not.toContain("request setData");
    pass(2000);
    expect(client.received).toEqual(replies(1));
    server.commit();
    expect(client.received).toEqual(replies(3));
  });

  test("shares the rate evenly among its connections", () => {
    limit("requestsPerSecond=100");
    const clients = [read(open(), 500), read(open(), 500)];
    pass(1000);
    expect(clients.map(({ received }) => received.length)).toEqual([11 + 50, 50]);
  });

  test("pays for the bytes of requests and replies", () => {
    limit("bytesPerSecond=1000");
    const client = read(open(), 50);
    expect(usage()).toMatchObject({ requests: 1, bytesIn: 18, bytesOut: 92 });
    pass(1100);
    expect(client.received).toEqual(replies(11));
  });

  test("gets a reply and a sign of life on each connection in time, whatever its debt", () => {
    limit("bytesPerSecond=1");
    read(open());
    const clients = Array.from({ length: 20 }, () => read(open(), 30));
    const touch = vi.spyOn(server.processor, "touch");
    for (let round = 1; round <= 30; round++) {
      pass(DELAY_MS_MAX);
      for (const { received } of clients) expect(received).toEqual(replies(round));
      expect(touch).toHaveBeenCalledTimes(20 * round);
    }
    pass(10_000);
    expect(read(open()).received).toEqual(replies(1));
  });

  test("pings and logs in at once, but not without bound", () => {
    limit("requestsPerSecond=1");
    read(open(), 5);
    const [pinging, guessing] = [open(), open()];
    for (let count = 0; count < 20; count++) {
      ping(pinging);
      logIn(guessing, `guess:${count}`);
    }
    expect([pinging.received.length, guessing.received.length]).toEqual([11, 8]);
  });

  test.each(["requestsPerSecond=1", "bytesPerSecond=100"])("spends none of %s on pings", (rate) => {
    limit(rate);
    const fleet = Array.from({ length: 20 }, () => open());
    for (let second = 0; second < 5; second++) {
      pass(1000);
      fleet.forEach(ping);
    }
    for (let count = 0; count < 50; count++) ping(fleet[0]!);
    expect(fleet[1]!.received).toHaveLength(5);
    expect(read(open()).received).toEqual(replies(1));
  });

  test.each([true, false])("that hangs up ends its session only if it asked to: %s", (hasAsked) => {
    limit("requestsPerSecond=1");
    const client = read(open(), 5);
    client.request(6, hasAsked ? OpCode.closeSession : OpCode.whoAmI, () => undefined);
    client.disconnect();
    pass(1000);
    expect(server.sent.includes("request closeSession")).toBe(hasAsked);
  });

  test("confirms a lease at once, but not without bound", () => {
    limit("requestsPerSecond=1");
    read(open(), 5);
    const holder = open();
    for (const [xid, pauseMs] of [334, 334, 0, 0].entries()) {
      holder.sync(xid + 1, "/");
      pass(pauseMs);
    }
    expect(server.sent.filter((packet) => packet === "request sync")).toHaveLength(3);
  });

  test("delays neither the super user nor another identity at its address", () => {
    limit("requestsPerSecond=1", "connections=1", BOB, "bob.requestsPerSecond=0");
    read(open(), 50);
    for (const credentials of ["super:test", "super:test", "bob:pw"]) {
      expect(read(open(credentials), 50).received).toEqual(replies(50));
    }
  });

  test("escapes neither by reconnecting nor by a digest that it makes up", () => {
    limit("requestsPerSecond=1", BOB, "bob.requestsPerSecond=0");
    read(open(), 5).disconnect();
    expect(read(open("bob:guess")).received).toEqual([]);
  });

  test("is freed by a reload while it waits", () => {
    limit("requestsPerSecond=1");
    const client = read(open(), 50);
    limit();
    expect(client.received).toEqual(replies(50));
  });
});

describe("The limit on watches", () => {
  test("refuses new watches of every kind, until one has fired", () => {
    limit("watches=1");
    const [first, second] = [open(), open()];
    first.getData(1, "/", true);
    first.getData(2, "/", true);
    expect(first.received).toEqual(replies(2));
    for (const type of [OpCode.getData, OpCode.exists, OpCode.getChildren, OpCode.getChildren2]) {
      second.request(1, type, body.read("/", true));
    }
    for (const mode of [0, 1]) second.request(1, OpCode.addWatch, body.pathVersion("/", mode));
    expect(second.received.splice(0)).toEqual(Array(6).fill("reply 1: quotaExceeded"));
    second.setData(1, "/", "x");
    server.commit();
    second.getData(2, "/", true);
    expect(second.received).toEqual(replies(2));
    expect(usage()).toMatchObject({ watches: 1, refusedWatches: 6 });
  });

  test("lets a client that reconnects restore its watches, and set them again", () => {
    limit("watches=1");
    const client = resume(open().sessionId);
    const watches = { dataWatches: ["/"], existWatches: ["/a", "/b"] };
    client.request(1, OpCode.setWatches, body.setWatches(watches));
    client.setData(2, "/", "x");
    server.commit();
    client.getData(3, "/", true);
    client.getData(4, "/zookeeper", true);
    expect(client.received.slice(2)).toEqual([
      "event nodeDataChanged /",
      "reply 2",
      "reply 3",
      "reply 4: quotaExceeded",
    ]);
    expect(usage()?.watches).toBe(3);
  });
});

describe("The limit on connections", () => {
  test("ends a new session at its first request, until there is room", () => {
    limit("connections=1");
    const [first, second] = [open(), open()];
    expect(read(first).received).toEqual(replies(1));
    expect(read(second).received).toEqual(["reply 1: quotaExceeded", "closed"]);
    server.commit();
    expect([...server.tree.globalSessions.keys()]).toEqual([first.sessionId]);
    first.disconnect();
    expect(read(open()).received).toEqual(replies(1));
    expect(usage()).toMatchObject({ connections: 1, refusedSessions: 1 });
  });

  test.each([
    ["owns an ephemeral znode", 1, true, "reply 2"],
    ["is creating one", 1, false, "reply 2"],
    ["owns none", 0, true, "closed"],
  ])("after a late login of a session that %s", (_, flags, isCommitted, outcome) => {
    limit(BOB, "bob.connections=1");
    read(open("bob:pw"));
    const late = open();
    const ops = [createOp("/node", "", flags)];
    late.request(1, OpCode.multi, (writer) => writeMultiRequest(writer, ops));
    if (isCommitted) server.commit();
    logIn(late, "bob:pw");
    // A login as a tenant does this.
    for (const { sessionId, meter } of server.processor.connections)
      if (sessionId === late.sessionId) meter.recount();
    late.getData(2, "/");
    if (!isCommitted) server.commit();
    expect(late.received.at(-1)).toBe(outcome);
    expect(server.sent.includes("request closeSession")).toBe(outcome === "closed");
  });

  test("spares sessions that are in use, are resumed, or have moved away", () => {
    const [staying, moving, moved] = [read(open()), read(open()), open()];
    limit("connections=1");
    server.moveAway(moved.sessionId);
    for (const client of [staying, resume(moving.sessionId), moved]) {
      client.getData(7, "/");
      expect(client.received.at(-1)).toBe("reply 7");
    }
  });
});

describe("The accounts", () => {
  test("follow a connection through a login, a reload and its end", () => {
    const [one, none] = [1, 0].map((count) => ({ connections: count, watches: count }));
    const byRule = () => Object.fromEntries(server.processor.accounts.usageByRule);
    limit(BOB);
    const client = open();
    client.getData(1, "/", true);
    logIn(client, "bob:pw");
    ping(client);
    expect([usage(), usage("digest:bob")]).toMatchObject([none, one]);
    expect(byRule()).toMatchObject({ default: none, bob: one });
    limit("here.identity=ip:127.*");
    expect([usage(), usage("digest:bob")]).toMatchObject([one, none]);
    expect(Object.keys(byRule())).toEqual(["default", "super", "here"]);
    client.disconnect();
    expect([usage(), byRule()["here"]]).toMatchObject([none, none]);
  });

  test("are kept for all connected identities, and for the last 1000 others", () => {
    const { accounts } = server.processor;
    read(open());
    for (let id = 0; id < 3000; id++) {
      accounts.release(accounts.acquire([{ scheme: "sasl", id: String(id) }]));
    }
    pass(0);
    expect(accounts.all).toHaveLength(1001);
    expect(accounts.all.slice(0, 2).map(({ name }) => name)).toEqual(["ip:127.0.0.1", "sasl:2000"]);
  });
});
