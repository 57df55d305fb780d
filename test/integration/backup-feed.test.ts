/** Archivers that come in by the client port of servers with an ordinary configuration. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Socket, createConnection, createServer, type AddressInfo } from "node:net";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { askServer } from "../../src/admin/index.ts";
import type { OpenTail } from "../../src/backup/archiver/ensemble-source.ts";
import { createSource } from "../../src/backup/index.ts";
import { registerBackup } from "../../src/cli/backup/command.ts";
import { registerSubtree } from "../../src/cli/subtree/command.ts";
import { FeedSession, type EnsembleClient } from "../../src/client/index.ts";
import { Perms, openAcl, JuteWriter, PacketType, writeQuorumPacket } from "../../src/wire/index.ts";
import type { Acl } from "../../src/wire/index.ts";
import { linesOf, runCommands } from "../cli/support/run-commands.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { caughtUp, follow } from "./support/follow-tail.ts";
import { startLeader } from "./support/in-process-server.ts";

const digestOf = (login: string): string =>
  `${login.split(":")[0]!}:${createHash("sha1").update(login).digest("base64")}`;
const asRoot = { auth: [{ scheme: "digest", auth: "root:secret" }] };
const owner: Acl = { perms: Perms.all, id: { scheme: "digest", id: digestOf("amy:pw") } };
const readable: Acl = { perms: Perms.read, id: { scheme: "world", id: "anyone" } };
const superuser = { "DigestAuthenticationProvider.superDigest": digestOf("root:secret") };

async function open(servers: string, access = {}): Promise<OpenTail> {
  const tail = await createSource({ servers, access: () => access }).open();
  onTestFinished(() => tail.close(new Error("the test is over")));
  return tail;
}

const write = async (client: EnsembleClient, node: string, data = ""): Promise<bigint> =>
  (await client.setData(node, data)).mzxid;

describe("a standalone server with workers", () => {
  let ensemble: TestEnsemble;
  let server: string;
  let root: EnsembleClient;

  beforeAll(async () => {
    const limits = { "ensemble.clientWorkers": 1, "ensemble.maxFeeds": 3, commitLogCount: 500 };
    ensemble = await TestEnsemble.start(1, {
      ...superuser,
      ...limits,
      "audit.enable": "true",
      "leader.maxConcurrentSnapSyncs": 1,
    });
    server = ensemble.connectString();
    root = await connect(server, asRoot);
    await root.create("/open", "");
  });

  afterAll(async () => {
    await root.close();
    await ensemble.dispose();
  });

  test("is backed up and exported exactly by one command, also under load", async () => {
    await root.create("/big", "");
    const data = Buffer.alloc(100_000, 1);
    await Promise.all(Array.from({ length: 60 }, (_, n) => root.create(`/big/${n}`, data)));
    const load = { isOn: true };
    const writing = (async () => {
      for (let n = 0; load.isOn; n++) await write(root, `/big/${n % 60}`, `${n}`.repeat(9000));
    })();
    const archive = path.join(temporaryFolder(), "archive");
    await linesOf([registerBackup], ["backup", "create", archive, "-s", server]);
    load.isOn = false;
    await writing;
    await linesOf([registerBackup], ["backup", "verify", archive]);
    const file = `${archive}.jsonl`;
    await linesOf([registerSubtree], ["export", "/big", "--exact", "-s", server, "-o", file]);
    expect(readFileSync(file, "utf8").trimEnd().split("\n")).toHaveLength(62);
  });

  test("has a history id, and its place for members", async () => {
    const { leader } = await open(server);
    const report = await askServer({ host: "127.0.0.1", port: ensemble.clientPort(1) });
    expect(leader).toMatchObject({
      ensembleId: null,
      members: [expect.stringMatching(/^port \d+$/u), expect.stringMatching(/^folder /u)],
    });
    expect(report).toMatchObject({ value: { historyId: leader.historyId } });
    expect(leader.historyId).toMatch(/^[\da-f-]{36}$/u);
  });

  test("sends what memory has lost from its log, also after archivers that left at once", async () => {
    const first = await write(root, "/open");
    const zxids = await Promise.all(Array.from({ length: 1500 }, () => write(root, "/open", "x")));
    for (let count = 0; count < 3; count++) {
      const probe = await open(server);
      const seen = follow(probe, first - 1n);
      await expect.poll(() => seen.offered, { interval: 1 }).toBe(first);
      probe.close(new Error("enough"));
    }
    const seen = await caughtUp(await open(server), first);
    expect(seen.start).toBe("continues");
    expect(seen.zxids.slice(0, 1500)).toEqual(zxids);
  });

  test("says that it is behind an archive with later transactions", async () => {
    const seen = follow(await open(server), (await write(root, "/open")) + 1000n);
    await expect.poll(() => seen.start).toBe("behind");
  });

  test("gives a stranger nothing that ordinary requests would not", async () => {
    const before = await write(root, "/open");
    const stranger = await open(server);
    const seen = await caughtUp(stranger, before);
    await root.create("/private", "a secret", { acl: [owner] });
    expect((await stranger.ended).message).toContain("lacks READ for '/private'");
    expect(seen.bytes).not.toContain("a secret");
    await expect(open(server)).rejects.toThrow(/READ for '\/private': log in as a superuser/u);
    const amy = await open(server, { auth: [{ scheme: "digest", auth: "amy:pw" }] });
    expect((await caughtUp(amy, before)).bytes).toContain("a secret");
    amy.close(new Error("enough"));

    const whilePrivate = await write(root, "/private", "another secret");
    await write(root, "/private", "public");
    await root.setAcl("/private", [owner, readable]);
    await expect(open(server)).rejects.toThrow("lacks ADMIN for the password hashes");
    await root.setAcl("/private", openAcl);
    const late = await caughtUp(await open(server), whilePrivate - 1n);
    expect(late.start).toBe("snapshot");
    expect(late.bytes).not.toContain("secret");
    expect((await caughtUp(await open(server), late.reached)).start).toBe("continues");
    expect((await caughtUp(await open(server, asRoot), before)).bytes).toContain("another secret");
    await expect(open(server)).rejects.toThrow("as ensemble.maxFeeds allows (3)");
  });

  test("sends one snapshot at a time, and cuts it off before a private node", async () => {
    // More than the buffers of a connection hold.
    const paths = Array.from({ length: 40 }, (_, n) => `/large-${n}`);
    for (const node of paths) await root.create(node, Buffer.alloc(1_000_000));
    const slow = await open(server);
    const held = Promise.withResolvers<() => void>();
    const state = { isHeld: true, isWhole: false };
    const ignore = (): void => undefined;
    const end = (): void => {
      state.isWhole = true;
    };
    slow.follow(null, {
      ...{ started: ignore, offered: ignore, committed: ignore, reached: ignore },
      snapshot: () => ({ write: () => !state.isHeld, onDrain: held.resolve, node: ignore, end }),
    });
    const resume = await held.promise;
    const waiting = await open(server, asRoot);
    const seen = follow(waiting, null);
    for (const node of paths) await root.setData(node, "");
    expect(seen.start).toBe("");
    await root.create("/hidden", "", { acl: [owner] });
    state.isHeld = false;
    resume();
    await slow.ended;
    expect(state.isWhole).toBe(false);
    await expect.poll(() => seen.reached).not.toBe(-1n);
    await root.delete("/hidden");
  });

  test("ends a feed that sends a request", async () => {
    const session = await FeedSession.open(server, {});
    await session.askForFeed();
    const socket = await session.intoFeed();
    const writer = new JuteWriter();
    for (const type of [PacketType.observerInfo, PacketType.request]) {
      writeQuorumPacket(writer, { type, zxid: 0n, data: Buffer.alloc(20), authInfo: null });
    }
    socket.write(writer.take());
    const answer = Buffer.concat(await socket.toArray());
    expect(answer.toString("latin1")).toContain("unexpected packet of type 1");
  });

  test("writes feeds and refusals to the audit log", async () => {
    const { dataFolder } = ensemble.member(1);
    const audit = (): string => readFileSync(path.join(dataFolder, "zookeeper_audit.log"), "utf8");
    await expect.poll(audit).toMatch(/user=[^\t]*root.*operation=feed.*result=success/u);
    expect(audit()).toMatch(/operation=feed.*reason=the client lacks READ.*result=failure/u);
  });
});

test.each(["end", "resetAndDestroy"] as const)(
  "a link lost by %s is a clear error",
  async (cut) => {
    const port = await startLeader("");
    await using client = await connect(`127.0.0.1:${port}`);
    await client.create("/large", Buffer.alloc(900_000));
    // The proxy passes on only the beginning of a snapshot.
    const proxy = createServer((near) => {
      const far = createConnection(port, "127.0.0.1");
      for (const socket of [near, far]) socket.on("error", () => socket.destroy());
      near.on("close", () => far.destroy()).pipe(far);
      far.on("end", () => near.end());
      far.on("data", (chunk) => {
        if (far.bytesRead < 200_000) return void near.write(chunk);
        far.destroy();
        near[cut]();
      });
    }).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    onTestFinished(() => void proxy.close());
    const server = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    for (const words of [
      ["backup", "create", temporaryFolder()],
      ["export", "/", "--exact", "--id", "9"],
    ]) {
      const { error } = await runCommands(
        [registerBackup, registerSubtree],
        [...words, "-s", server],
      );
      expect(error).toMatchObject({
        code: "refused",
        exitCode: 1,
        message: expect.stringMatching(/^The snapshot transfer was interrupted: .+\n.*and retry$/u),
      });
    }
  },
);

test("a quorum port that does not answer costs one short wait", async () => {
  const server = await TestEnsemble.start(2, { "ensemble.joiners": "true" });
  onTestFinished(() => server.dispose());
  let dials = 0;
  const dial = (): Socket => {
    dials += 1;
    return new Socket();
  };
  const dialler = { hasTls: false, logsIn: false, dial };
  const source = createSource({ servers: server.connectString(), dialler });
  for (let count = 0; count < 2; count++) {
    const tail = await source.open();
    expect((await caughtUp(tail, null)).start).toBe("snapshot");
    tail.close(new Error("enough"));
  }
  expect(dials).toBe(1);

  // Where it answers, archivers take it, and are nothing to warn of.
  await caughtUp(await open(server.connectString()), null);
  const log = server.logText(await server.whenLed());
  expect(log).toMatch(/Synchronising learner.*"learner":"0x\w{5}/u);
  expect(log).not.toMatch(/Refusing a|Dropping|non-member server/u);
});

describe("three servers without joiners", () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3);
  });

  afterAll(() => ensemble.dispose());

  test("each feeds the same history, without a warning, also after the leader is gone", async () => {
    const client = await connect(ensemble.connectString());
    await client.create("/a", "");
    const first = await write(client, "/a");
    const tails = await Promise.all(ensemble.ids.map((id) => open(ensemble.connectString([id]))));
    const { leader } = tails[0]!;
    expect(leader.members).toHaveLength(3);
    expect(leader.historyId).not.toBeNull();
    for (const tail of tails) expect(tail.leader).toEqual(leader);
    const seen = await Promise.all(tails.map((tail) => caughtUp(tail, first)));
    const last = await write(client, "/a");
    for (const each of seen) await expect.poll(() => each.reached).toBe(last);
    for (const each of seen) expect(each.zxids).toEqual(seen[0]!.zxids);
    await client.close();
    for (const id of ensemble.ids)
      expect(ensemble.logText(id)).not.toMatch(/Refusing a|Archiver feed refused|Dropping/u);

    const gone = await ensemble.whenLed();
    await ensemble.kill([gone]);
    await Promise.all(tails.map(({ ended }) => ended));
    const others = ensemble.ids.filter((id) => id !== gone);
    await ensemble.whenServing(others);
    for (const id of others) {
      const tail = await open(ensemble.connectString([id]));
      expect(tail.leader.historyId).toBe(leader.historyId);
      const ahead = follow(tail, (BigInt(tail.leader.epoch) << 32n) + 1000n);
      await expect.poll(() => ahead.start).toBe("behind");
      expect((await caughtUp(await open(ensemble.connectString([id])), last)).start).toBe(
        "continues",
      );
    }
  });
});
