/** Archiver feeds and change readers reveal nothing that their client could not read itself. */
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { connect } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { operatorDigest } from "../../../src/operator/index.ts";
import { FeedAccess } from "../../../src/server/feeds/feed-access.ts";
import {
  CHANGES_OP,
  FEED_OP,
  JuteReader,
  OpCode,
  PacketType,
  Perms,
  openAcl,
  readChangesReply,
  writeChangesRequest,
  writeConnectRequest,
  writeQuorumPacket,
} from "../../../src/wire/index.ts";
import { RawClient } from "../../integration/support/raw-client.ts";
import { LeaderRig, bodyOf, createBody, deleteBody } from "../../tree/support/leader-rig.ts";
import { startLocal } from "../support/local-server.ts";

const anyone = { scheme: "world", id: "anyone" };
const unreadable = [{ perms: Perms.all - Perms.read, id: anyone }];
const withHash = [
  { perms: Perms.all - Perms.admin, id: anyone },
  { perms: Perms.all, id: { scheme: "digest", id: "ada:secret" } },
];

/** Opens a feed, anonymous by default, and returns a function for all that it has received. */
async function openFeed(
  port: number,
  zxid: bigint,
  types: PacketType[] = [PacketType.observerInfo, PacketType.ackEpoch],
  logins: readonly string[] = [],
) {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
  const hello = { protocolVersion: 0, lastZxidSeen: 0n, timeoutMs: 20_000, sessionId: 0n };
  for (const frame of [
    bodyOf((out) => writeConnectRequest(out, { ...hello, password: null, readOnly: false })),
    ...logins.map((login) =>
      bodyOf((out) => {
        for (const number of [-4, OpCode.auth, 0]) out.writeInt(number);
        for (const text of ["digest", login]) out.writeBuffer(Buffer.from(text));
      }),
    ),
    ...[FEED_OP, OpCode.closeSession].map((type) =>
      bodyOf((out) => {
        out.writeInt(1);
        out.writeInt(type);
      }),
    ),
  ]) {
    socket.write(bodyOf((out) => out.writeBuffer(frame)));
    await once(socket, "data");
  }
  let received = "";
  socket.on("data", (chunk: Buffer) => (received += chunk.toString("latin1")));
  for (const type of types) {
    socket.write(
      bodyOf((out) => writeQuorumPacket(out, { type, zxid, data: null, authInfo: null })),
    );
  }
  return Object.assign(() => received, { socket });
}

async function expectNoSecret(received: () => string, last: string): Promise<void> {
  await expect.poll(received, { interval: 5 }).toMatch(new RegExp(`${last}|secret`, "u"));
  expect(received()).not.toContain("secret");
}

test.for([
  { lacks: "READ", acl: unreadable },
  { lacks: "ADMIN", acl: withHash },
])("a feed without $lacks gets no znode, live or from the past", async ({ lacks, acl }) => {
  const { root, port } = await startLocal();
  await root.create("/start", "");
  const zxid = (await root.getData("/start")).stat.czxid;
  await root.create("/first", "");
  const live = await openFeed(port, zxid);
  await expectNoSecret(live, "/first");
  await root.multi([{ type: "create", path: "/a", data: "secret", acl }]);
  await expectNoSecret(live, `lacks ${lacks}`);
  await expectNoSecret(await openFeed(port, zxid), `lacks ${lacks}`);
  await expectNoSecret(await openFeed(port, zxid, [PacketType.ackEpoch]), "unexpected packet");
  await root.delete("/a");
  await root.create("/last", "");
  await expectNoSecret(await openFeed(port, zxid), "/last");
});

test("a feed ends when a reload removes its password, and others go on", async () => {
  const [old, next] = [operatorDigest("old"), operatorDigest("new")];
  const digests = `ensemble.operatorDigest=${next}\nensemble.secondOperatorDigest=${old}`;
  const { root, port, file, server } = await startLocal(digests);
  await root.create("/start", "");
  const zxid = (await root.getData("/start")).stat.czxid;
  await root.create("/first", "", { acl: unreadable });
  const revoked = await openFeed(port, zxid, undefined, ["operator:old"]);
  const kept = await openFeed(port, zxid, undefined, ["operator:new"]);
  for (const feed of [revoked, kept]) await expectNoSecret(feed, "/first");
  appendFileSync(file, `ensemble.secondOperatorDigest=${operatorDigest("third")}\n`);
  server.reload();
  await root.create("/a", "secret", { acl: unreadable });
  await expect.poll(kept).toContain("secret");
  await expect.poll(() => revoked.socket.closed).toBe(true);
  expect(revoked()).not.toContain("secret");
});

test("a change reader needs READ on the whole path, then and now", async () => {
  const { root, port } = await startLocal();
  const session = await RawClient.session({ port });
  onTestFinished(() => session.destroy());
  await root.create("/top", "");
  const after = (await root.getData("/top")).stat.czxid;
  const pull = async (id: number, path = "/top") => {
    const body = bodyOf((out) => writeChangesRequest(out, { id, path, after, history: null }));
    return readChangesReply(
      new JuteReader((await session.request(CHANGES_OP, body))?.body ?? body),
    );
  };
  for (const id of [1, 2]) await pull(id);
  await root.create("/top/closed", "", { acl: unreadable });
  await root.create("/top/closed/child", "", { acl: openAcl });
  await root.create("/top/gone", "", { acl: unreadable });
  await root.delete("/top/gone");
  await root.create("/top/shown", "", { acl: withHash });
  const changes = [{ path: "/top/shown", acl: [{}, { id: { id: "ada:x" } }] }];
  const reply = await pull(1);
  const txns = "txns" in reply ? reply.txns : [];
  expect(txns.flatMap((txn) => txn.changes).filter(({ type }) => type !== "delete")).toMatchObject(
    changes,
  );
  expect(await pull(3, "/top/closed")).toMatchObject({ code: "noAuth" });

  const forgotten = vi.spyOn(FeedAccess.prototype, "knowsAclsFrom").mockReturnValue(false);
  onTestFinished(() => forgotten.mockRestore());
  expect(await pull(2)).toMatchObject({ code: "tooOld" });
});

test("changes with forgotten ACLs are only for a client that could read everything", () => {
  const rig = new LeaderRig();
  const from = rig.zxid;
  rig.tree.formerAcls.knownFromZxid = from + 1n;
  const canTell = () => new FeedAccess([], false).knowsAclsFrom(from, "/", rig.tree);
  expect(canTell()).toBe(true);
  rig.run(OpCode.create, createBody("/a", { acl: unreadable }));
  expect(canTell()).toBe(false);
  rig.run(OpCode.delete, deleteBody("/a"));
  expect(canTell()).toBe(false);
});

test("a change shows password hashes only with ADMIN, then and now", () => {
  const rig = new LeaderRig();
  const withAdmin = [...withHash, ...openAcl];
  for (const [path, then, now] of [
    ["/both", withAdmin, withAdmin],
    ["/then", withAdmin, withHash],
    ["/now", withHash, withAdmin],
  ] as const) {
    rig.run(OpCode.create, createBody(path, { acl: now }));
    const shown = new FeedAccess([], false).shown(
      { type: "setAcl", path, acl: then },
      rig.zxid,
      "/",
      rig.tree,
    );
    expect(JSON.stringify(shown), path).toContain(path === "/both" ? "ada:secret" : "ada:x");
  }
});
