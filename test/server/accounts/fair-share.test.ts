/** Accounts on a server's request path. The clock advances only by the cost of requests. */
import { setImmediate as nextPass } from "node:timers/promises";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { digestIds } from "../../../src/server/auth/index.ts";
import { OpCode, Xid, openAcl, writeReadRequest } from "../../../src/wire/index.ts";
import { ScriptedServer, type ScriptedClient } from "../requests/scripted-server.ts";

const digests = { digestAlgorithm: "sha1", superDigest: null, operatorDigest: null };
const RULES = ["shop", "bank"]
  .map((name) => `ensemble.limits.${name}.identity=digest:${idOf(name)}\n`)
  .join("");
const LARGE = "x".repeat(900_000);

let nowMs: number;
let server: ScriptedServer;
/** What a read costs, by session. */
let readMs: Map<bigint, number>;

function idOf(name: string): string {
  return digestIds(`${name}:pw`, digests)[0]!.id;
}

function start(lines = ""): void {
  nowMs = 0;
  readMs = new Map();
  server = new ScriptedServer(() => nowMs, RULES + lines);
  const { reads } = server.processor;
  const serve = reads.serve.bind(reads);
  vi.spyOn(reads, "serve").mockImplementation((type, reader, writer, context) => {
    nowMs += readMs.get(context.sessionId) ?? 0;
    return serve(type, reader, writer, context);
  });
}

beforeEach(() => start());

function logIn(client: ScriptedClient, name: string): void {
  client.request(Xid.auth, OpCode.auth, (writer) => {
    writer.writeInt(0);
    writer.writeString("digest");
    writer.writeString(`${name}:pw`);
  });
}

function open(name: string, costMs = 0): ScriptedClient {
  const client = server.clientWithSession();
  logIn(client, name);
  client.getData(1, "/");
  client.received.length = 0;
  readMs.set(client.sessionId, costMs);
  server.sent.length = 0;
  return client;
}

function many<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

/** Sends reads that are timed one by one, without ending the turn. */
function ask(client: ScriptedClient, count = 1): void {
  client.beforeTurn(() => many(count, (at) => client.request(at + 1, OpCode.whoAmI, () => {})));
}

function write(client: ScriptedClient, count: number, data = LARGE): void {
  client.together(() => many(count, (at) => client.setData(at + 1, "/", data)));
}

function passSeconds(count: number): void {
  for (let second = 0; second < count; second++) {
    nowMs += 1000;
    server.processor.flush();
  }
}

const turns = (count: number) => many(count, () => server.processor.flush());
const replies = (length: number) => many(length, (at) => `reply ${at + 1}`);
const countOf = (clients: ScriptedClient[]) => clients.flatMap(({ received }) => received).length;
const sentCount = () => server.sent.filter((packet) => packet === "request setData").length;

describe("Time", () => {
  test("is shared equally, whatever the requests cost and however many connections send them", () => {
    const [shops, bank] = [many(20, () => open("shop", 5)), open("bank", 0.25)];
    for (const client of shops) ask(client, 50);
    ask(bank, 5000);
    while (nowMs < 1000) turns(1);
    expect((countOf(shops) * 5) / nowMs).toBeCloseTo(0.5, 1);
    expect(bank.received).toEqual(replies(bank.received.length));
  });

  test("is shared equally between the connections of an account", () => {
    const [slow, fast] = [open("shop", 5), open("shop", 0.25)];
    ask(slow, 500);
    ask(fast, 5000);
    while (nowMs < 1000) turns(1);
    expect((slow.received.length * 5) / nowMs).toBeCloseTo(0.5, 1);
  });

  test.each(["bank", "shop"])(
    "of 300 costly clients delays one of the %s by two requests",
    (name) => {
      const [shops, quiet] = [many(300, () => open("shop", 30)), open(name)];
      for (const client of shops) ask(client, 3);
      for (let count = 1; count <= 20; count++) {
        turns(3);
        const sentAtMs = nowMs;
        quiet.beforeTurn(() => quiet.getData(count, "/"));
        while (quiet.received.length < count) turns(1);
        expect(nowMs - sentAtMs).toBeLessThanOrEqual(60);
      }
    },
  );

  test("per turn is bounded, and a lone client gets all of it", () => {
    const client = open("shop", 1);
    nowMs += 2000;
    ask(client, 1000);
    turns(1);
    const counts = many(5, () => {
      const before = client.received.length;
      turns(1);
      return client.received.length - before;
    });
    expect(counts).toEqual([12, 12, 12, 12, 12]);
  });

  test.each([
    [0, 16],
    [1, 4],
    [2, 8],
    [8, 16],
  ])(
    "per turn, beside %i accounts with a small write in flight, is for %i reads",
    (count, reads) => {
      const names = many(count, (at) => `writer${at}`);
      start(
        names.map((name) => `ensemble.limits.${name}.identity=digest:${idOf(name)}\n`).join(""),
      );
      const [shop, bank] = [open("shop", 1 / 16), open("bank")];
      for (const writer of names.map((name) => open(name))) write(writer, 1, "x");
      bank.getData(1, "/");
      ask(shop, 1000);
      turns(1);
      const before = shop.received.length;
      turns(1);
      expect(shop.received.length - before).toBe(reads);
    },
  );

  test("is read once for many small requests", () => {
    const clock = vi.fn(() => 0);
    server = new ScriptedServer(undefined, "", undefined, clock);
    const client = server.clientWithSession();
    clock.mockClear();
    const frame = Buffer.from("0000000e" + "00000001" + "00000004" + "000000012f00", "hex");
    client.sendChunk(Buffer.alloc(1000 * frame.length, frame));
    expect(client.received).toHaveLength(1001);
    expect(clock.mock.calls.length).toBeLessThan(50);
  });

  test("is read once for many connections of a lone account, but for each beside another", () => {
    const readings = (names: string[]): number => {
      const clock = vi.fn(() => 0);
      server = new ScriptedServer(undefined, RULES, undefined, clock);
      const clients = many(20, (at) => open(names[at % names.length]!));
      clock.mockReturnValue(2000);
      clients[0]!.getData(1, "/");
      clock.mockClear();
      for (const client of clients) client.beforeTurn(() => client.getData(2, "/"));
      return clock.mock.calls.length;
    };
    expect(readings(["shop"])).toBeLessThan(4);
    expect(readings(["shop", "bank"])).toBeGreaterThan(20);
  });

  test("is needed for new sessions and for the pieces of a listing, but not for a ping", async () => {
    const header = { clientId: 1n, cxid: 1, zxid: 1n, timeMs: 1, type: OpCode.create };
    const node = { data: null, acl: openAcl, ephemeral: false, parentCVersion: -1 };
    for (const path of many(400, (index) => `/${index}`.padEnd(1000, "x")))
      server.tree.apply(header, { type: OpCode.create, path, ...node });
    const [noisy, lister, idle] = [open("shop", 30), open("shop"), open("shop")];
    lister.request(1, OpCode.getChildren, (to) =>
      writeReadRequest(to, { path: "/", watch: false }),
    );
    ask(noisy, 2);
    const late = server.client();
    late.beforeTurn(() => late.connect());
    idle.beforeTurn(() => idle.request(Xid.ping, OpCode.ping, () => {}));
    for (let count = 0; count < 10; count++) await nextPass();
    expect([server.sent, lister.received]).toEqual([[], []]);
    const serve = vi.spyOn(server.processor.scheduler, "serve").mockImplementationOnce(() => {});
    turns(1);
    expect([serve.mock.calls.length, idle.received]).toEqual([1, [`reply ${Xid.ping}`]]);
    for (let count = 0; count < 10; count++) await nextPass(turns(1));
    expect([server.sent, lister.received]).toEqual([["request createSession"], ["reply 1"]]);
  });
});

describe("A request that waits for its share", () => {
  function waiting(): ScriptedClient {
    const [noisy, client] = [open("shop", 30), open("shop")];
    ask(noisy, 2);
    client.beforeTurn(() => {
      client.setData(1, "/", "x");
      client.getData(2, "/");
    });
    expect(server.sent).toEqual([]);
    return client;
  }

  test("keeps its session alive", () => {
    const client = waiting();
    vi.spyOn(server.processor.scheduler, "serve").mockImplementation(() => {});
    const touch = vi.spyOn(server.processor, "touch");
    passSeconds(10);
    const touched = touch.mock.calls.filter(([{ sessionId }]) => sessionId === client.sessionId);
    expect(touched).toHaveLength(10);
  });

  test.each([
    [
      "a change of leader",
      () => {
        server.loseLeader();
        turns(3);
        server.changeRole({ epoch: 2 });
      },
    ],
    ["a reload", () => server.reload("")],
    [
      "a leadership transfer that fails",
      () => {
        server.processor.event({ kind: "hold", answer: Buffer.alloc(0) });
        turns(3);
        expect(sentCount()).toBe(0);
        server.processor.event({ kind: "release" });
      },
    ],
  ])("is served once after %s", (_, happen) => {
    const client = waiting();
    happen();
    turns(5);
    server.commit();
    expect([sentCount(), client.received]).toEqual([1, replies(2)]);
  });

  test("has no effect after its connection has closed, unless it ends the session", () => {
    const client = waiting();
    client.beforeTurn(() => client.request(3, OpCode.closeSession, () => {}));
    client.disconnect();
    nowMs += 1000;
    turns(5);
    expect(server.sent).toEqual(["request closeSession"]);
  });

  test("pays its rate once", () => {
    start("ensemble.limits.bank.requestsPerSecond=1000\n");
    const [noisy, client] = [open("shop", 30), open("bank")];
    const { pacer } = server.processor.accounts.all.find(({ name }) => name === "digest:bank")!;
    const spend = vi.spyOn(pacer!, "spend");
    ask(noisy, 2);
    ask(client);
    turns(3);
    expect(client.received).toEqual(replies(1));
    expect(spend.mock.calls.filter(([requests]) => requests > 0)).toHaveLength(1);
  });
});

describe("A slow account", () => {
  /** Each of the shop's requests takes 30 ms, and the bank's write has waited for the first. */
  function beside(writer: string): { shop: ScriptedClient; other: ScriptedClient } {
    const [shop, other] = [open("shop", 30), open(writer), open("bank")];
    ask(shop, 5);
    other.beforeTurn(() => other.setData(1, "/", "x"));
    return { shop, other };
  }

  test("lets another's small write finish before its next request", () => {
    const { shop, other } = beside("bank");
    turns(10);
    expect([sentCount(), shop.received]).toEqual([1, replies(1)]);
    server.commit();
    expect(other.received).toEqual(replies(1));
    turns(10);
    expect(shop.received).toEqual(replies(5));
  });

  test("waits only for a moment if that write takes long", () => {
    const { shop } = beside("bank");
    turns(10);
    nowMs += 30;
    turns(10);
    expect(shop.received).toEqual(replies(2));
  });

  test("does not wait for its own write", () => {
    const { shop } = beside("shop");
    turns(20);
    expect([sentCount(), shop.received]).toEqual([1, replies(5)]);
  });

  test("does not wait for a bulk load", () => {
    const [shop, bank] = [open("shop", 30), open("bank")];
    write(bank, 1);
    ask(shop, 5);
    turns(10);
    expect(shop.received).toEqual(replies(5));
  });
});

describe("Requests in flight", () => {
  test("of one account leave the way free for another's, and keep their order", () => {
    const [shops, bank] = [many(3, () => open("shop")), open("bank")];
    for (const client of shops) write(client, 4);
    expect(sentCount()).toBe(1);
    write(bank, 1, "x");
    many(2, () => server.commit());
    expect(bank.received).toEqual(replies(1));
    many(11, () => server.commit());
    for (const { received } of shops) expect(received).toEqual(replies(4));
  });

  test("are more for a lone account", () => {
    const inFlight = (isAlone: boolean): number => {
      start();
      const [client, other] = [open("shop"), open("bank")];
      client.getData(1, "/");
      nowMs += 2000;
      if (!isAlone) other.getData(1, "/");
      write(client, 100, "x".repeat(20_000));
      return sentCount();
    };
    expect([inFlight(true), inFlight(false)]).toEqual([70, 3]);
  });

  test("are fewer if they take long to apply", () => {
    const inFlight = (applyMs: number): number => {
      start();
      const client = open("shop");
      server.processor.watches.addPersistent("/", { process: () => (nowMs += applyMs) });
      write(client, 900, "x");
      many(100, () => server.commit());
      const before = sentCount();
      many(before - 100, () => server.commit());
      write(client, 900, "x");
      return sentCount() - before;
    };
    expect(inFlight(0)).toBeGreaterThan(500);
    expect(inFlight(5)).toBeLessThan(20);
  });

  test("hold up neither reads, pings nor lease syncs on the account's other connections", () => {
    const [writer, other] = [open("shop"), open("shop")];
    write(writer, 5);
    other.getData(1, "/");
    other.request(Xid.ping, OpCode.ping, () => {});
    other.sync(2, "/");
    server.answerSync();
    expect(other.received).toEqual(["reply 1", `reply ${Xid.ping}`, "reply 2"]);
  });

  test("include linearizable reads", () => {
    const [client] = [open("shop"), open("bank")];
    write(client, 1);
    server.commit();
    server.reload(`${RULES}ensemble.reads=linearizable\n`);
    client.received.length = 0;
    client.together(() => many(10, (at) => client.getData(at + 1, "/")));
    server.answerSync();
    expect(client.received.length).toBeLessThan(4);
    while (client.received.length < 10) server.answerSync();
    expect(client.received).toEqual(replies(10));
  });

  test.each([
    ["its connection closes", (client: ScriptedClient) => client.disconnect()],
    ["it gets no answer for two seconds", () => passSeconds(2)],
  ])("make room when %s", (_, happen) => {
    const [first, second] = [open("shop"), open("shop"), open("bank")];
    write(first, 1);
    write(second, 1);
    expect(sentCount()).toBe(1);
    happen(first);
    turns(1);
    expect(sentCount()).toBe(2);
  });

  test("move to the account of a login", () => {
    const client = server.clientWithSession();
    write(client, 1, "x");
    logIn(client, "shop");
    client.setData(2, "/", "x");
    const inFlight = () =>
      server.processor.accounts.all.map(({ share }) => share.bytesInFlight > 0);
    expect(inFlight()).toEqual([false, true]);
    many(2, () => server.commit());
    expect(inFlight()).toEqual([false, false]);
  });
});

test("a server is shared from its second account on, also once that is idle", () => {
  const { accounts } = server.processor;
  many(2, () => server.clientWithSession().getData(1, "/"));
  expect(accounts.areSeveral).toBe(false);
  accounts.release(accounts.acquire([{ scheme: "ip", id: "192.0.2.1" }]));
  expect(accounts.areSeveral).toBe(true);
});
