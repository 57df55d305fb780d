/** ClickHouse Keeper's operations over the wire, on a follower, and their refusal by default. */
import { appendFile } from "node:fs/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { ErrorCode, KeeperOpCode, OpCode, type JuteWriter } from "../../src/wire/index.ts";
import { RawClient, body, dataOf, pathOf, unlessLost } from "./support/raw-client.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { readOffer, tryCheck } from "../support/clients/keeper-probe.ts";
import { eventually } from "../support/eventually.ts";

const removal = (path: string) => (writer: JuteWriter) => {
  writer.writeString(path);
  writer.writeInt(100);
};

/** A multiRead of the data of one node. */
const readTogether = (path: string) => (writer: JuteWriter) => {
  for (const [type, isLast] of [[OpCode.getData, false] as const, [-1, true] as const]) {
    writer.writeInt(type);
    writer.writeBool(isLast);
    writer.writeInt(-1);
    if (!isLast) body.read(path)(writer);
  }
};

describe("A server", () => {
  test("serves ClickHouse Keeper's operations when ensemble.clickhouse is enabled", async () => {
    const ensemble = await TestEnsemble.start(3, { "ensemble.clickhouse": true });
    try {
      const [follower] = await ensemble.followers();
      const { client } = await RawClient.open(ensemble.clientPort(follower!));
      const flags = await client.call(1, OpCode.getData, body.read("/keeper/feature_flags"));
      expect(dataOf(flags)).toHaveLength(2);
      const missing = await client.call(99, OpCode.multiRead, readTogether("/missing"));
      expect(missing.body.toString("hex")).toBe("0000000400ffffff9b" + "ffffffff01ffffffff");
      for (const [xid, path] of ["/a", "/a/b"].entries()) {
        const reply = await client.call(xid + 2, KeeperOpCode.createIfNotExists, body.create(path));
        expect([reply.err, pathOf(reply)]).toEqual([ErrorCode.ok, path]);
      }
      const again = await client.call(4, KeeperOpCode.createIfNotExists, body.create("/a"));
      expect([again.err, pathOf(again)]).toEqual([ErrorCode.ok, "/a"]);
      const tried = await client.call(5, KeeperOpCode.tryRemove, body.pathVersion("/a"));
      expect([tried.err, tried.body.length]).toEqual([ErrorCode.ok, 0]);
      const checked = await client.call(6, KeeperOpCode.checkNotExists, body.pathVersion("/a"));
      expect(checked.err).toBe(ErrorCode.nodeExists);
      const removed = await client.call(7, KeeperOpCode.removeRecursive, removal("/a"));
      expect([removed.err, removed.body.length]).toEqual([ErrorCode.ok, 0]);
      expect((await client.call(8, OpCode.exists, body.read("/a"))).err).toBe(ErrorCode.noNode);
    } finally {
      await ensemble.dispose();
    }
  });

  test("applies the features and the longest write of the ensemble, not its own", async () => {
    const ensemble = await TestEnsemble.layOut(3, { syncLimit: 20, maxSessionTimeout: 120_000 });
    onTestFinished(() => ensemble.dispose());
    const own = "ensemble.clickhouse=true\nextendedTypesEnabled=true\njute.maxbuffer=4000000\n";
    const lines = [own, "jute.maxbuffer=3000000\n", "jute.maxbuffer=2000000\n"];
    for (const { id, zooCfgPath } of ensemble.members) await appendFile(zooCfgPath, lines[id - 1]!);
    await ensemble.start("ensemble", [1, 2]);
    expect(await ensemble.whenLed([1, 2])).toBe(2);
    const session = await RawClient.session({ port: ensemble.clientPort(1), timeoutMs: 120_000 });
    const offer = { readsMany: true, checksAbsence: true, createsTtl: false };
    expect(await readOffer(session)).toEqual({ ...offer, requestBytesMax: 16 * 2 ** 20 });
    expect(await tryCheck(ensemble.clientPort(1))).toEqual([ErrorCode.ok, ErrorCode.ok]);
    const write = async (bytes: number) => {
      session.takeUnread();
      const data = body.setData("/absent", "x".repeat(bytes));
      return (await session.call(session.takeXid(), OpCode.setData, data)).err;
    };
    expect(await write(3_500_000)).toBe(ErrorCode.badArguments);
    expect(await write(2_500_000)).toBe(ErrorCode.noNode);
    await ensemble.start("ensemble", 3);
    // Until the leader's next ping tells the new limit, the leader ends such a connection.
    const isRefused = async () => {
      const { client } = await RawClient.open(ensemble.clientPort(1));
      await client.call(1, OpCode.getData, body.read("/keeper/feature_flags"));
      const data = body.setData("/absent", "x".repeat(2_500_000));
      const reply = await client.call(2, OpCode.setData, data).catch(unlessLost);
      await client.destroy();
      return reply?.err === ErrorCode.badArguments;
    };
    await eventually("the limit of the third server is known", isRefused);
    expect(await write(2_500_000)).toBe(ErrorCode.badArguments);
    await session.close();
  });

  test("refuses ClickHouse Keeper's operations by default", async () => {
    const ensemble = await TestEnsemble.start(1);
    try {
      for (const type of [KeeperOpCode.filteredList, KeeperOpCode.tryRemove]) {
        const { client } = await RawClient.open(ensemble.clientPort(1));
        const reply = await client.call(1, type, body.pathVersion("/"));
        expect(reply.err).toBe(ErrorCode.unimplemented);
        await client.closed;
      }
    } finally {
      await ensemble.dispose();
    }
  });
});
