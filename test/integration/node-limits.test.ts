/**
 * Limits on nodes: quotas, the ephemeral nodes of one session, and the longest request that all
 * members accept.
 */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { CreateMode, ErrorCode, OpCode } from "../../src/wire/index.ts";
import { RawClient, body, request } from "./support/raw-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

/** Small, so that one session can reach the limits that depend on it. */
const frameBytesMax = 20_000;

/** Returns the environment of a server that accepts requests of at most `bytes` bytes. */
const taking = (bytes: number) => ({ SERVER_JVMFLAGS: `-Djute.maxbuffer=${bytes}` });

test("A server that starts with a lower limit than its nodes had names the largest", async () => {
  const ensemble = await TestEnsemble.start(1);
  onTestFinished(() => ensemble.dispose());
  const client = await ensemble.client();
  // The first one just fits into a request.
  for (const [path, more] of Object.entries({ "/a": 0, "/b": 9000, "/c": 1 })) {
    await client.create(path, Buffer.alloc(frameBytesMax - 22 + more));
  }
  await client.close();
  await ensemble.stop();
  await ensemble.startServer(1, { env: taking(frameBytesMax) });
  await ensemble.whenServing();
  const warnings = () => ensemble.log(1).filter(({ message }) => /^Znodes exceed/u.test(message));
  await expect.poll(warnings).toMatchObject([{ count: 2, largest: "/b" }]);
});

describe("A server", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(
      3,
      { enforceQuota: true },
      { envOf: () => taking(frameBytesMax) },
    );
  });

  afterAll(() => ensemble.dispose());

  test("refuses a write that exceeds a hard quota, and logs it", async () => {
    const leader = await ensemble.whenLed();
    const { client } = await RawClient.open(ensemble.clientPort(leader));
    let xid = 0;
    const create = async (path: string, data = ""): Promise<number> =>
      (await client.call(++xid, OpCode.create, body.create(path, data))).err;
    await create("/limited");
    await create("/zookeeper/quota/limited");
    const limits = "count=-1,bytes=-1=;countHardLimit=2";
    await create("/zookeeper/quota/limited/zookeeper_limits", limits);
    await create("/zookeeper/quota/limited/zookeeper_stats", "count=0,bytes=0");
    expect(await create("/limited/a")).toBe(ErrorCode.ok);
    expect(await create("/limited/b")).toBe(ErrorCode.quotaExceeded);
    const warnings = ensemble.log(leader).filter(({ message }) => message === "Quota exceeded");
    expect(warnings).toMatchObject([{ path: "/limited", used: "3", limit: "2", refused: true }]);
  });

  test("refuses ephemeral nodes that would not fit in the txn that closes their session (ZOOKEEPER-4306)", async () => {
    const [follower] = await ensemble.followers();
    const { client } = await RawClient.open(ensemble.clientPort(follower!));
    const name = "n".repeat(996 - 4);
    const count = 45;
    const creates = Array.from({ length: count }, (_, index) =>
      request(
        index + 1,
        OpCode.create,
        body.create(`/${String(index).padStart(3, "0")}${name}`, "", CreateMode.ephemeral),
      ),
    );
    client.write(Buffer.concat(creates));
    const replies = await client.take(count);
    const accepted = replies.filter(({ err }) => err === ErrorCode.ok).length;
    // Each path takes 1000 bytes, its length included.
    expect(accepted).toBe(Math.floor((2 * frameBytesMax - 64) / 1000));
    expect(replies.at(-1)?.err).toBe(ErrorCode.quotaExceeded);
    const log = ensemble.log(await ensemble.whenLed());
    expect(log.filter(({ message }) => /^Ephemeral znode refused/u.test(message))).toHaveLength(1);
    expect((await client.call(count + 1, OpCode.closeSession)).err).toBe(ErrorCode.ok);
    await ensemble.kill(ensemble.ids);
    for (const id of ensemble.ids) await ensemble.startServer(id, { env: taking(frameBytesMax) });
    await ensemble.whenServing();
  });

  test("closes a connection whose request is longer than another member accepts (ZOOKEEPER-2101)", async () => {
    const leader = await ensemble.whenLed();
    const [asked = 0, narrow = 0] = await ensemble.followers();
    await ensemble.kill(narrow);
    await ensemble.startServer(narrow, { env: taking(5000) });
    await ensemble.whenServing();
    for (const id of [asked, leader]) {
      const { client } = await RawClient.open(ensemble.clientPort(id));
      const fitting = await client.call(
        1,
        OpCode.create,
        body.create(`/fits-${id}`, "x".repeat(4000)),
      );
      expect(fitting.err).toBe(ErrorCode.ok);
      client.write(request(2, OpCode.create, body.create("/too-long", "x".repeat(6000))));
      await client.closed;
    }
    expect(await ensemble.whenLed()).toBe(leader);
    const lines = ensemble
      .log(leader)
      .filter(({ message }) => /request exceeds a member's/u.test(message));
    expect(lines[0]).toMatchObject({ limit: 5000 });
    expect(ensemble.log(narrow).filter(({ message }) => /invalid data/u.test(message))).toEqual([]);
  });
});
