/** A quorum with ZooKeeper 3.10, from files that have its new forms. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { OpCode } from "../../src/wire/index.ts";
import { RawClient } from "../integration/support/raw-client.ts";
import { TestAuthority } from "../support/certificates.ts";
import { superUser } from "../support/checks/tree-dump.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { layOutSteady, startStock } from "../support/ensemble/presets.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const authority = new TestAuthority();
const { key, cert } = authority.issue({ subject: { CN: "server" }, addresses: ["127.0.0.1"] });

async function readMembersByTls(port: number): Promise<string | undefined> {
  const client = await connect(`127.0.0.1:${port}`, { tls: { ca: authority.credentials.cert } });
  await client.sync("/");
  const { data } = await client.getData("/zookeeper/config");
  await client.close();
  return data?.toString();
}

async function sendRareRequests(port: number): Promise<void> {
  const client = await RawClient.session({ port });
  const send = (op: number, ...fields: (string | number | boolean)[]) =>
    client.call(client.takeXid(), op, (writer) => {
      for (const field of fields) {
        if (typeof field === "string") writer.writeString(field);
        else if (typeof field === "number") writer.writeInt(field);
        else writer.writeBool(field);
      }
    });
  await send(OpCode.addWatch, "/a", 0);
  await send(OpCode.checkWatches, "/a", 3);
  await send(OpCode.removeWatches, "/a", 3);
  await send(OpCode.setWatches, 0, 0, 0, 0, 0);
  await send(OpCode.getAllChildrenNumber, "/a");
  await send(OpCode.getEphemerals, "/");
  await send(OpCode.multiRead, OpCode.getData, false, -1, "/a", false, -1, true, -1);
  await send(OpCode.whoAmI);
  await client.call(-2, OpCode.ping, () => undefined);
  await client.close();
}

async function countOperations(program: "ensemble" | "apache-3.10") {
  const config = { extendedTypesEnabled: true, "4lw.commands.whitelist": "*" };
  const server = await startStock(program, 1, config);
  onTestFinished(() => server.dispose());
  const client = await connect(server.connectString());
  await client.create("/a");
  for (const path of ["/b", "/c"])
    await client.create(path, "", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
  for (const path of ["/b", "/missing/child"]) {
    await Promise.allSettled([
      ...[client.create(path), client.setData(path, "x"), client.getData(path)],
      ...[client.exists(path), client.getChildren(path), client.getAcl(path), client.sync(path)],
      ...[client.multi([{ type: "check", path, version: -1 }]), client.delete(path)],
    ]);
  }
  await client.setAcl("/a", (await client.getAcl("/a")).acl);
  await client.close();
  await sendRareRequests(server.clientPort(1));
  const text = await askFourLetterWord("127.0.0.1", server.clientPort(1), "mntr");
  const found = [...text.matchAll(/^zk_((?:op_count|ttl_node)_\w+)\t(\d+)/gmu)];
  const counts = Object.fromEntries(found.map(([, name, value]) => [name!, Number(value)]));
  // The number of pings depends on the time taken.
  const { op_count_ping: pings, op_count_total: total, ...rest } = counts;
  expect(pings).toBeGreaterThan(0);
  return { ...rest, withoutPings: total - pings };
}

await describeWithPeers("ZooKeeper 3.10", [() => installApacheZooKeeper("3.10")], () => {
  test("counts operations and TTL znodes alike", async () => {
    const theirs = await countOperations("apache-3.10");
    expect(theirs).toMatchObject({ op_count_create: 3, ttl_node_deleted_count: 1 });
    expect(await countOperations("ensemble")).toEqual(theirs);
    // A check exists only inside a multi, and a standalone server cannot be reconfigured.
    const unmoved = Object.entries(theirs).flatMap(([name, count]) => (count === 0 ? name : []));
    expect(unmoved.sort()).toEqual(["op_count_check", "op_count_reconfig"]);
  });

  test("shares lines with secure ports, and moves such a port of our server", async () => {
    const store = join(temporaryFolder(), "server.pem");
    writeFileSync(store, key + cert);
    const group = await layOutSteady(3, {
      ...superUser.config,
      reconfigEnabled: true,
      "autopurge.purgeInterval": "30m",
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      "ssl.keyStore.location": store,
      "ssl.clientAuth": "none",
    });
    onTestFinished(() => group.dispose());
    const [moved = 0, ...secure] = await findFreePorts(4);
    const lineOf = (id: number, port = secure[id - 1]) =>
      `${group.serverLine(id)};127.0.0.1:${port}`;
    for (const { zooCfgPath } of group.members) {
      const text = readFileSync(zooCfgPath, "utf8");
      writeFileSync(
        zooCfgPath,
        text.replaceAll(/^server\.(\d)=.*$/gmu, (_, id) => lineOf(Number(id))),
      );
    }
    await Promise.all([group.start("apache-3.10", [2, 3]), group.start("ensemble", [1])]);
    const members = await readMembersByTls(secure[1]!);
    expect(members).toContain(`;127.0.0.1:${secure[0]}\n`);
    expect(await readMembersByTls(secure[0]!)).toBe(members);

    const client = await group.client([2]);
    await client.addAuth("digest", superUser.auth);
    await client.reconfigure({ add: [lineOf(1, moved)] });
    await expect.poll(() => readMembersByTls(moved)).toContain(`;127.0.0.1:${moved}\n`);
    await group.stop([1]);
    await group.start("ensemble", [1]);
    expect(await readMembersByTls(moved)).toBe(await readMembersByTls(secure[1]!));
  });
});
