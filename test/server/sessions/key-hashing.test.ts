/** The keys of sessions are hashed in the thread pool, while the server's state may change. */
import { stat } from "node:fs/promises";
import { expect, test, vi } from "vitest";
import { hashKey, keyedSessionId } from "../../../src/server/sessions/keyed-session-id.ts";
import { pooledKeyHasher } from "../../../src/server/sessions/keyed-session-id.ts";
import { KEY_REQUEST, NOTHING_IN_DOUBT, OpCode } from "../../../src/wire/index.ts";
import { ScriptedServer } from "../requests/scripted-server.ts";

/** As version 0.6.0 computes it. */
const SESSION_ID = 0x01648edc64020392n;
const KEY = Buffer.from("b5c1d4cf14aa189034db2219ae2bfa01", "hex");

function startHandshake(kind: "new" | "resumed", key = KEY) {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const server = new ScriptedServer(undefined, "", (key) => promise.then(() => hashKey(key)));
  const client = server.client();
  if (kind === "new") client.connect(0n, KEY_REQUEST);
  else client.connect(SESSION_ID, undefined, undefined, { key, afterZxid: NOTHING_IN_DOUBT });
  const finishHash = async (): Promise<void> => {
    resolve(undefined);
    await new Promise(setImmediate);
    server.processor.flush();
  };
  return { server, client, finishHash };
}

test("the pool gives a key the id that earlier releases verify", async () => {
  expect(keyedSessionId(1n, await pooledKeyHasher()(KEY, () => true))).toBe(SESSION_ID);
});

test("the disk does not wait behind a failover, and clients that have left cost nothing", async () => {
  const hasher = pooledKeyHasher();
  const hashed: number[] = [];
  const jobs = Array.from({ length: 2000 }, async (_, at) => {
    await hasher(KEY, () => at < 1000 || at === 1999);
    hashed.push(at);
  });
  await stat(".");
  expect(hashed.length).toBeLessThan(900);
  await jobs.at(-1);
  expect(hashed.filter((at) => at >= 1000)).toEqual([1999]);
});

test.each([
  ["new", "request createSession"],
  ["resumed", "revalidate"],
] as const)("a %s session waits for its hash", async (kind, packet) => {
  const { server, finishHash } = startHandshake(kind);
  expect(server.sent).toEqual([]);
  await finishHash();
  expect(server.sent).toEqual([packet]);
});

test.each(["new", "resumed"] as const)(
  "the leader hears nothing of a %s session whose client or leader is gone meanwhile",
  async (kind) => {
    const [left, orphaned] = [startHandshake(kind), startHandshake(kind)];
    left.client.disconnect();
    orphaned.server.loseLeader();
    for (const { server, client, finishHash } of [left, orphaned]) {
      await finishHash();
      expect([server.sent, client.received]).toEqual([[], ["closed"]]);
    }
  },
);

test.each([16, 15])("a wrong key of %i bytes resumes nothing", async (length) => {
  const { server, client, finishHash } = startHandshake("resumed", Buffer.alloc(length));
  await finishHash();
  expect([server.sent, client.received]).toEqual([[], ["no session", "closed"]]);
});

test("a closeSession counts although its client leaves before the hash", () => {
  const { server, client } = startHandshake("resumed");
  const closeAbandoned = vi.spyOn(server.processor.sessions, "closeAbandoned");
  client.request(1, OpCode.closeSession, () => undefined);
  client.disconnect();
  expect(closeAbandoned.mock.calls).toMatchObject([[{ sessionId: SESSION_ID }]]);
});
