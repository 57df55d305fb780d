/**
 * Tests of `ensemble inspect` on files that Apache ZooKeeper wrote, and on damaged copies of them.
 */
import {
  cpSync,
  chmodSync,
  statSync,
  existsSync,
  readFileSync,
  readdirSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { registerInspect } from "../../src/cli/index.ts";
import { fixtureFolder } from "../storage/support/storage-world.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { linesOf, runCommands } from "./support/run-commands.ts";

const inspect = (...words: string[]) => linesOf([registerInspect], ["inspect", ...words]);
const tryInspect = (...words: string[]) => runCommands([registerInspect], ["inspect", ...words]);

const fixture = (name: string): string => join(fixtureFolder, name);

/** Writes a copy of a fixture with some bytes changed, and returns its path. */
function damaged(name: string, change: (bytes: Buffer) => Buffer): string {
  const file = join(temporaryFolder(), name);
  writeFileSync(file, change(readFileSync(fixture(name))));
  return file;
}

/** Changes a byte of the data of the second record, so that only its checksum is wrong. */
function flipInSecondRecord(bytes: Buffer): Buffer {
  const second = 16 + 13 + bytes.readInt32BE(16 + 8);
  bytes[second + 12 + 36]! ^= 1;
  return bytes;
}

describe("inspect log", () => {
  test("prints each transaction", async () => {
    const lines = await inspect("log", fixture("log.200000012"));
    expect(lines).toHaveLength(2);
    expect(lines[0]).toMatch(/^zxid=0x200000012 time=2\S+Z session=0x\S+ cxid=17 type=setACL /u);
    expect(lines[1]).toBe("1 transactions, up to offset 159");
  });

  test("prints JSON with data for --json --data", async () => {
    const lines = await inspect("log", "--json", "--data", fixture("log.100000001"));
    const txns = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(txns).toHaveLength(23);
    expect(txns.find(({ type }) => type === "createContainer")).toMatchObject({
      path: "/container",
      data: expect.stringMatching(/^[A-Za-z0-9+/]+=*$/u) as string,
    });
  });

  test("continues after a wrong checksum, and reports it", async () => {
    const file = damaged("log.100000001", flipInSecondRecord);
    const { lines, error } = await tryInspect("log", file);
    expect(error).toMatchObject({ code: "damaged", exitCode: 2 });
    expect(lines[1]).toMatch(/^WRONG CHECKSUM at offset \d+: /u);
    expect(lines.at(-1)).toMatch(/^23 transactions, 1 with a wrong checksum, up to offset 2677$/u);
  });

  test("writes a repaired copy only with --yes", async () => {
    const file = damaged("log.100000001", flipInSecondRecord);
    const before = readFileSync(file);
    const asked = await tryInspect("log", "--recover", file);
    expect(asked.error).toMatchObject({ code: "damaged" });
    expect(existsSync(`${file}.repaired`)).toBe(false);
    chmodSync(file, 0o640);
    const lines = await inspect("log", "--recover", "--yes", file);
    expect(statSync(`${file}.repaired`).mode & 0o777).toBe(0o640);
    const done = `Wrote '${file}.repaired', 23 transactions up to 0x100000017`;
    expect(lines.slice(-2)).toEqual([done, `'${file}' is unchanged`]);
    expect(readFileSync(file)).toEqual(before);
    expect((await inspect("log", `${file}.repaired`)).at(-1)).toMatch(/^23 transactions, up to/u);
    const again = await tryInspect("log", "--recover", "--yes", file);
    expect(again.error).toMatchObject({ name: "StorageError" });
  });

  test("repairs a log up to the first unreadable record", async () => {
    const file = damaged("log.100000001", (bytes) => {
      bytes.writeInt32BE(-5, 16 + 13 + bytes.readInt32BE(16 + 8) + 8);
      return bytes;
    });
    expect((await tryInspect("log", file)).error).toMatchObject({ code: "damaged" });
    await inspect("log", "--recover", "--yes", file);
    expect((await inspect("log", `${file}.repaired`)).at(-1)).toMatch(/^1 transactions, up to/u);
  });

  test("finds nothing to repair in a good file", async () => {
    const lines = await inspect("log", "--recover", fixture("log.200000001"));
    expect(lines.at(-1)).toBe("Nothing to repair");
  });

  test("refuses a file that is not a log", async () => {
    const { error } = await tryInspect("log", fixture("currentEpoch"));
    expect(error).toMatchObject({ code: "corrupt-log" });
  });

  test.each(["log", "snapshot"])("names the tool that compressed a %s", async (kind) => {
    const packed = damaged("log.100000001", () => Buffer.from(`BZh91AY&SY${"?".repeat(90)}`));
    const { error } = await tryInspect(kind, packed);
    const message = expect.stringContaining("a bzip2 file") as string;
    expect(error).toMatchObject({ message });
  });

  test("distinguishes other file types and compressed files from damage", async () => {
    const packed = damaged("log.100000001", gzipSync);
    for (const [words, problem] of [
      [["log", fixture("snapshot.0")], "is a snapshot: see 'ensemble inspect snapshot'"],
      [["snapshot", fixture("log.100000001")], "is a transaction log: see 'ensemble inspect log'"],
      [["log", packed], "is compressed: unpack it first"],
    ] as const) {
      const { error } = await tryInspect(...words);
      expect(error).toMatchObject({ exitCode: 1, message: expect.stringContaining(problem) });
    }
  });
});

describe("inspect snapshot", () => {
  test("prints nodes, sessions and totals", async () => {
    const lines = await inspect("snapshot", fixture("snapshot.200000010"));
    expect(lines.filter((line) => line.startsWith("/"))).toHaveLength(25);
    expect(lines.filter((line) => line.startsWith("session "))).toHaveLength(3);
    expect(lines).toContain("digest: 0xad6771e6c");
    expect(lines).toContain("dataBytes: 577");
  });

  test("prints JSON with data for --json --data", async () => {
    const lines = await inspect("snapshot", "--json", "--data", fixture("snapshot.200000010"));
    const items = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    const data = items.map((item) => item["data"]).filter((text) => typeof text === "string");
    const bytes = data.reduce((sum, text) => sum + Buffer.from(text, "base64").length, 0);
    expect(items.at(-1)).toMatchObject({ summary: { nodes: 25, dataBytes: bytes } });
  });

  test("exits with code 2 for a damaged file", async () => {
    const file = damaged("snapshot.200000010", (bytes) => bytes.subarray(0, 700));
    const { error } = await tryInspect("snapshot", "--summary", file);
    expect(error).toMatchObject({ code: "damaged", exitCode: 2 });
  });
});

describe("inspect summary and compare", () => {
  test("summary counts the nodes and bytes below a node", async () => {
    const file = fixture("snapshot.200000010");
    expect(await inspect("summary", file, "/first")).toEqual([
      "PATH    BELOW  BYTES",
      "/first  8      214",
    ]);
    expect(await inspect("summary", file, "/", "0")).toHaveLength(5);
    expect((await tryInspect("summary", file, "/none")).error).toMatchObject({ code: "usage" });
    expect((await tryInspect("summary", file, "/", "x")).error).toMatchObject({ code: "usage" });
  });

  test("--json has the figures of the text", async () => {
    const files = [fixture("snapshot.100000017"), fixture("snapshot.200000010")];
    expect(await inspect("summary", files[1]!, "/first", "--json")).toEqual([
      '{"subtrees":[{"path":"/first","below":8,"bytes":214}]}',
    ]);
    const [line = ""] = await inspect("compare", ...files, "-n", "10", "-b", "1000", "--json");
    expect(JSON.parse(line)).toEqual({
      left: { nodes: 15, bytes: 362 },
      right: { nodes: 25, bytes: 577 },
      onlyLeft: 0,
      onlyRight: 10,
      changed: 0,
      subtrees: [
        { path: "/", nodes: 25, bytes: 577, nodesAdded: 10, bytesAdded: 215 },
        { path: "/second", nodes: 10, bytes: 215, nodesAdded: 10, bytesAdded: 215 },
      ],
    });
  });

  test("compare shows differences that reach a threshold", async () => {
    const files = [fixture("snapshot.100000017"), fixture("snapshot.200000010")];
    const lines = await inspect("compare", ...files, "--nodes", "10", "--bytes", "1000");
    expect(lines).toEqual([
      "left: 15 nodes, 362 bytes",
      "right: 25 nodes, 577 bytes",
      "only left: 0 nodes",
      "only right: 10 nodes",
      "changed: 0 nodes",
      "",
      "PATH     NODES  NODES+  BYTES  BYTES+",
      "/        25     +10     577    +215",
      "/second  10     +10     215    +215",
    ]);
    const same = await inspect("compare", files[0] ?? "", files[0] ?? "");
    expect(same).toHaveLength(5);
  });
});

describe("inspect verify", () => {
  const dataDir = join(fixtureFolder, "..");

  test("prints what a server would recover", async () => {
    const lines = await inspect("verify", dataDir);
    expect(lines).toContain("lastZxid: 0x200000012");
    expect(lines).toContain("digest: 0xae3cc2a2d");
    expect(lines).toContain("nodes: 25");
    const [json = ""] = await inspect("verify", dataDir, "--json");
    const fields = Object.entries(JSON.parse(json) as Record<string, string | number>);
    expect(fields.map(([name, value]) => `${name}: ${value}`)).toEqual(lines);
  });

  test("does not change damaged files", async () => {
    const folder = temporaryFolder();
    cpSync(fixtureFolder, join(folder, "version-2"), { recursive: true });
    const snapshot = join(folder, "version-2", "snapshot.200000010");
    writeFileSync(snapshot, readFileSync(snapshot).subarray(0, 300));
    const log = join(folder, "version-2", "log.200000012");
    writeFileSync(log, readFileSync(log).subarray(0, 100));
    const names = readdirSync(join(folder, "version-2"));
    const { lines, remarks } = await tryInspect("verify", folder);
    expect(remarks.filter((line) => line.startsWith("warning: "))).toHaveLength(2);
    expect(lines).toContain("lastZxid: 0x200000011");
    expect(readdirSync(join(folder, "version-2"))).toEqual(names);
    expect(readFileSync(log)).toHaveLength(100);
  });

  test("fails on damage that a server would refuse", async () => {
    const folder = temporaryFolder();
    cpSync(fixtureFolder, join(folder, "version-2"), {
      recursive: true,
      filter: (file) => !file.endsWith("log.200000008"),
    });
    const snapshot = join(folder, "version-2", "snapshot.200000010");
    writeFileSync(snapshot, readFileSync(snapshot).subarray(0, 300));
    const { error } = await tryInspect("verify", folder);
    expect(error).toMatchObject({ code: "damaged", exitCode: 2 });
  });

  test("accepts logs without a snapshot only with --trust-empty", async () => {
    const folder = temporaryFolder();
    const log = "version-2/log.100000001";
    cpSync(fixture("log.100000001"), join(folder, log));
    expect((await tryInspect("verify", folder)).error).toMatchObject({ exitCode: 2 });
    const lines = await inspect("verify", "--trust-empty", folder);
    expect(lines).toContain("lastZxid: 0x100000017");
  });

  test("suggests moving files beside version-2 into it", async () => {
    const folder = temporaryFolder();
    cpSync(fixtureFolder, folder, { recursive: true });
    const { error } = await tryInspect("verify", folder);
    const message = expect.stringContaining(`move them to '${folder}/version-2'`) as string;
    expect(error).toMatchObject({ exitCode: 2, message });
  });

  test("exits with code 1 for a missing folder", async () => {
    const { error } = await tryInspect("verify", join(temporaryFolder(), "missing"));
    expect(error).toMatchObject({ code: "usage", exitCode: 1 });
  });
});
