/**
 * What clients could get from ZooKeeper servers, and do not get here. Other files have the holes of
 * the admin server and the quorum: test/known-vulnerabilities.test.ts lists them all.
 */
import { lookup } from "node:dns";
import type { LookupFunction } from "node:net";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { Perms, ErrorCode, OpCode, Xid } from "../../src/wire/index.ts";
import { superUser } from "../support/checks/tree-dump.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";
import { RawClient } from "./support/raw-client.ts";

vi.mock(import("node:dns"), { spy: true });

const PASSWORD = "correct-horse";
const ownerOnly = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];

let ensemble: TestEnsemble;
let owner: EnsembleClient;
let stranger: EnsembleClient;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(1, {
    ...superUser.config,
    "4lw.commands.whitelist": "srvr",
    "authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider",
    ensembleAuthName: "ours",
  });
  const auth = [{ scheme: "digest", auth: `owner:${PASSWORD}` }];
  owner = await connect(ensemble.connectString(), { auth });
  stranger = await connect(ensemble.connectString());
});

afterAll(async () => {
  await Promise.all([owner.close(), stranger.close()]);
  await ensemble.dispose();
});

test("CVE-2024-23944: a persistent watch names no node that its client may not read", async () => {
  const paths: string[] = [];
  await owner.create("/watched");
  await stranger.addWatch("/watched", ({ path }) => paths.push(path), { recursive: true });
  await owner.create("/watched/secret", "", { acl: ownerOnly });
  await owner.setData("/watched/secret", "x");
  await owner.delete("/watched/secret");
  await owner.create("/watched/open");
  await expect.poll(() => paths).toEqual(["/watched/open"]);
});

test("CVE-2019-0201: getACL shows no password's hash to a client that may only read", async () => {
  const acl = [...ownerOnly, { perms: Perms.read, id: { scheme: "world", id: "anyone" } }];
  await owner.create("/readable", "", { acl });
  expect((await stranger.getAcl("/readable")).acl.map(({ id }) => id.id)).toEqual([
    "owner:x",
    "anyone",
  ]);
});

test.each(["wchp", "wchc"])("CVE-2017-5637: %s needs to be allowed", async (word) => {
  const answer = await askFourLetterWord("127.0.0.1", ensemble.clientPort(1), word);
  expect(answer).toContain("not in the whitelist");
});

test("a client cannot send the leader's own operation that deletes containers (opcode 20)", async () => {
  await owner.create("/private/box", "", {
    mode: "container",
    parents: "persistent",
    acl: ownerOnly,
  });
  const { client } = await RawClient.open(ensemble.clientPort(1));
  const reply = await client.call(1, OpCode.deleteContainer, (writer) =>
    writer.writeRaw(Buffer.from("/private/box")),
  );
  await client.destroy();
  expect(reply.err).toBe(ErrorCode.unimplemented);
  expect(await owner.exists("/private/box")).not.toBeNull();
});

test("CVE-2016-5017: the shell takes a command that is far longer than 1024 characters", async () => {
  const data = "x".repeat(100_000);
  const words = ["shell", "-s", ensemble.connectString(), "create", "/long", data];
  expect(await new CommandRun(ensemble.member(1).folder, ...words).exit).toBe(0);
  expect((await owner.exists("/long"))?.dataLength).toBe(data.length);
});

test("ZOOKEEPER-2184: the client does not stay with the first address of a name", async () => {
  const outdated = ["127.0.0.2"];
  const fake: LookupFunction = (_name, _options, answer) => {
    const address = outdated.pop() ?? "127.0.0.1";
    setImmediate(() => answer(null, [{ address, family: 4 }]));
  };
  const asked = vi.mocked<LookupFunction>(lookup).mockImplementation(fake);
  await using client = await connect(`localhost:${ensemble.clientPort(1)}`);
  expect(await client.exists("/")).not.toBeNull();
  expect(asked.mock.calls.length).toBeGreaterThan(1);
});

test("ZOOKEEPER-5058: the name of an ensemble cannot forge a line of the log", async () => {
  const name = '"}\r\n{"message":"Forged"}\n';
  const { client } = await RawClient.open(ensemble.clientPort(1));
  const reply = client.call(Xid.auth, OpCode.auth, (writer) => {
    writer.writeInt(0);
    writer.writeString("ensemble");
    writer.writeString(name);
  });
  await expect(reply).rejects.toThrow("closed the connection");
  await expect.poll(() => ensemble.log(1)).toContainEqual(expect.objectContaining({ name }));
  expect(ensemble.log(1)).not.toContainEqual({ message: "Forged" });
});

test("CVE-2026-24308: the log has no secrets, of the configuration or of refused clients", async () => {
  await using refused = await connect(ensemble.connectString());
  await expect(refused.addAuth("digets", PASSWORD)).rejects.toMatchObject({ code: "authFailed" });
  await ensemble.process(1).stop();
  const log = JSON.stringify(ensemble.log(1));
  expect(log).toContain("zoo.cfg");
  expect(log).not.toContain(PASSWORD);
  expect(log).not.toContain(superUser.config["DigestAuthenticationProvider.superDigest"]);
});
