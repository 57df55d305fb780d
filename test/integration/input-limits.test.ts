/**
 * Input far past the limits of docs/reference/server-limits.md, for processes with little memory.
 * Each is refused with its reason. Without its limit, the process would end for lack of memory, or
 * never answer.
 */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { gzipSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { ErrorCode, OpCode, Xid, type Acl, type JuteWriter } from "../../src/wire/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { memoryCap } from "../support/memory-cap.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { createBody } from "../tree/support/leader-rig.ts";
import { RawClient, body } from "./support/raw-client.ts";

const MIB = 1024 * 1024;
const CAP = memoryCap(512);

function runCapped(words: readonly string[], source = "") {
  const [shell, ...cap] = CAP;
  const args = ["-c", `${source} "$@"`, "sh", shell, ...cap, process.execPath, ...words];
  return runCommand(shell, args, { allowFailure: true });
}

function fileWith(name: string, content: string | Buffer): string {
  const file = join(temporaryFolder(), name);
  writeFileSync(file, content);
  return file;
}

test("the cap ends a process that takes more", async () => {
  const { stderr } = await runCapped(["-e", "Buffer.alloc(2 ** 30)"]);
  expect(stderr).toContain("allocation failed");
});

describe("A server", () => {
  let ensemble: TestEnsemble;
  let adminPort: number;
  const open = async () => (await RawClient.open(ensemble.clientPort(1))).client;
  const create = (acl: Acl[]) => (writer: JuteWriter) => writer.writeRaw(createBody("/a", { acl }));
  const logIn = (client: RawClient, user: string) =>
    client.call(Xid.auth, OpCode.auth, (writer) => {
      writer.writeInt(0);
      for (const text of ["digest", `${user}:password`]) writer.writeString(text);
    });

  beforeAll(async () => {
    [adminPort = 0] = await findFreePorts(1);
    const admin = { "admin.enableServer": true, "admin.serverPort": adminPort };
    ensemble = await TestEnsemble.start(
      1,
      { ...admin, "admin.serverAddress": "127.0.0.1" },
      { launcherOf: () => CAP },
    );
  });

  afterEach(async () => {
    const client = await open();
    expect((await client.call(1, OpCode.exists, body.read("/"))).err).toBe(ErrorCode.ok);
    await client.destroy();
  });

  afterAll(() => ensemble.dispose());

  test("closes a connection that announces a frame of 2 GiB", async () => {
    const client = await open();
    client.write(Buffer.from("7fffffff", "hex"));
    await expect(client.next()).rejects.toThrow("closed the connection");
  });

  test("refuses a reply of 1.5 GB", async () => {
    const client = await open();
    await client.call(1, OpCode.create, body.create("/big", "x".repeat(1_000_000)));
    const reply = await client.call(2, OpCode.multiRead, (writer) => {
      for (let left = 1500; left >= 0; left--) {
        writer.writeInt(left > 0 ? OpCode.getData : -1);
        writer.writeBool(left === 0);
        writer.writeInt(-1);
        if (left > 0) body.read("/big")(writer);
      }
    });
    expect(reply.err).toBe(ErrorCode.badArguments);
  });

  test("refuses an id of a million colons", async () => {
    const acl = [{ perms: 1, id: { scheme: "digest", id: `${":".repeat(1_000_000)}x` } }];
    const reply = await (await open()).call(1, OpCode.create, create(acl));
    expect(reply.err).toBe(ErrorCode.invalidAcl);
  });

  test("refuses an ACL that 'auth' would turn into 3 GB, and further identities", async () => {
    const client = await open();
    expect((await logIn(client, "a".repeat(60_000))).err).toBe(ErrorCode.ok);
    const id = { scheme: "auth", id: "" };
    const acl = Array.from({ length: 50_000 }, (_, perms) => ({ perms, id }));
    expect((await client.call(1, OpCode.create, create(acl))).err).toBe(ErrorCode.badArguments);
    expect((await logIn(client, "b".repeat(60_000))).err).toBe(ErrorCode.authFailed);
  });

  test.each([
    ["a body of 1 TB", "Content-Length: 1000000000000", "", /^HTTP\/1.1 413 .*at most 64 KiB/su],
    ["a body without a length", "Transfer-Encoding: chunked", "ffffffffff\r\n", /^HTTP\/1.1 /u],
    ["a header without an end", "A: b", null, /^HTTP\/1.1 431 /u],
  ])("answers %s on its admin port, and stops reading", async (_, header, start, answer) => {
    const socket = connect(adminPort, "127.0.0.1").setEncoding("latin1");
    const head = `POST /commands/ruok HTTP/1.1\r\nHost: 127.0.0.1\r\n${header}`;
    socket.write(start === null ? head.padEnd(20_000, "b") : `${head}\r\n\r\n${start}`);
    expect(String(await once(socket, "data"))).toMatch(answer);
    const gigabyte = Readable.from(Array<Buffer>(1024).fill(Buffer.alloc(MIB)));
    await expect(pipeline(gigabyte, socket)).rejects.toThrow();
  });
});

describe("A command", () => {
  const head = "apiVersion: ensemble.dev/v1\nkind: Ensemble\nmetadata: { name: a }\n";
  const levels = Array.from(
    { length: 12 },
    (_, at) => `  a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(10)}]`,
  );
  const aliases = `${head}spec:\n  a0: &a0 [x]\n${levels.join("\n")}\n`;
  const zeros = Array<Buffer>(1024).fill(gzipSync(Buffer.alloc(MIB)));
  // No sessions, no ACLs, and a root with 2 GiB of data.
  const snapshotStart = Buffer.from(
    `5a4b534e00000002${"ff".repeat(8)}${"00".repeat(12)}7fffffff`,
    "hex",
  );
  const snapshot = () => Buffer.concat([gzipSync(snapshotStart), ...zeros]);
  const up = (text: string) => ["up", fileWith("a.yaml", text), "--data-dir", temporaryFolder()];

  test.each<[string, () => string[], string]>([
    ["aliases for 10^12 values", () => up(aliases), "expected at most 200,000 values"],
    [
      "an alias of itself",
      () => up(`${head}spec: &s { config: *s }`),
      "spec.config: expected no alias",
    ],
    ["a zoo.cfg without an end", () => ["server", "--check", "/dev/zero"], "the limit of 1 MiB"],
    [
      "a snapshot that unpacks to 1 GiB",
      () => ["inspect", "snapshot", fileWith("snapshot.1.gz", snapshot())],
      "a node or an ACL is longer than the limit of 128 MiB",
    ],
  ])("refuses %s", async (_, wordsOf, message) => {
    const { stderr, exitCode } = await runCapped([ENTRY_POINT, ...wordsOf()]);
    expect(stderr).toContain(message);
    expect(stderr).not.toMatch(/^ +at /mu);
    expect(exitCode).toBeGreaterThan(0);
  });

  test("refuses a line of 1 GiB", async () => {
    const server = `127.0.0.1:${(await findFreePorts(1)).join()}`;
    const source = `head -c ${1024 * MIB} /dev/zero | tr '\\0' x |`;
    const { stderr } = await runCapped([ENTRY_POINT, "import", "-", "-s", server], source);
    expect(stderr).toContain("standard input:1: expected a line of at most 192 MiB");
  });

  test("refuses a segment of an archive that unpacks to 1 GiB", async () => {
    const script = `import { readLog } from "./src/backup/archive/log-content.ts";
      import { createReadStream } from "node:fs";
      await readLog({ title: "a store", read: createReadStream }, process.argv[1]);`;
    // One frame of zstd, in which each block says "128 KiB of zeros".
    const frame = Buffer.from(`28b52ffd0038${"02001000".repeat(8191)}03001000`, "hex");
    const file = fileWith("segment", frame);
    const { stderr } = await runCapped(["--input-type=module", "-e", script, file]);
    expect(stderr).toContain("its uncompressed size exceeds the limit of 160 MiB");
  });
});
