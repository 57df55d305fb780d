/** The commands on the fixture of data format 2, which holds files that ZooKeeper wrote. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  registerDecrypt,
  registerInspect,
  registerRecover,
  registerRestore,
} from "../../src/cli/index.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { formatVolumeRecord, plainVolume } from "../../src/wire/index.ts";
import { fixtureFolder, readFixture } from "../storage/support/storage-world.ts";
import { idOf, writeKeys } from "../support/disk-keys.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { linesOf } from "./support/run-commands.ts";

const LOG = "log.100000001";

async function run(...words: string[]): Promise<string[]> {
  const commands = [registerInspect, registerDecrypt, registerRecover, registerRestore];
  return (await linesOf(commands, words)).map((line) => line.replaceAll(/ +/gu, " "));
}

function layOut() {
  const folder = temporaryFolder();
  const data = join(folder, "data");
  cpSync(join(fixtureFolder, "../../data-format-2"), data, { recursive: true });
  const keyFile = writeKeys(join(folder, "keys"), 2, 1);
  const fileOf = (name: string, dataDir = data): string => join(dataDir, "version-2", name);
  return {
    folder,
    data,
    fileOf,
    keyFile,
    withKeys: `--key-file=${keyFile}`,
    out: join(folder, "out"),
  };
}

function flip(file: string, at: number): void {
  const bytes = readFileSync(file);
  bytes[at]! ^= 1;
  writeFileSync(file, bytes);
}

test("decrypt gives back ZooKeeper's bytes from two folders, and overwrites nothing", async () => {
  const { folder, data, fileOf, withKeys, out } = layOut();
  const logs = join(folder, "logs");
  mkdirSync(fileOf("", logs), { recursive: true });
  renameSync(fileOf(LOG), fileOf(LOG, logs));
  writeFileSync(fileOf("acceptedEpoch"), "7");
  await run("decrypt", data, out, withKeys, "--data-log-dir", logs);
  expect(readFileSync(fileOf("snapshot.0", out))).toEqual(readFixture("snapshot.0"));
  const padded = readFixture(LOG);
  expect(readFileSync(fileOf(LOG, out))).toEqual(padded.subarray(0, padded.lastIndexOf(0x42) + 1));
  expect(readFileSync(fileOf("acceptedEpoch", out), "utf8")).toBe("7");
  await expect(run("decrypt", data, out, withKeys)).rejects.toThrow("exists: move it away");
});

test("decrypt makes no copy that lacks acknowledged transactions", async () => {
  const { folder, data, fileOf, withKeys, out } = layOut();
  const volume = { ...plainVolume, committedZxid: 0x100000002n };
  writeFileSync(fileOf("volume.json"), formatVolumeRecord(volume));
  await run("decrypt", data, join(folder, "whole"), withKeys);
  renameSync(fileOf(LOG), join(folder, LOG));
  await expect(run("decrypt", data, out, withKeys)).rejects.toThrow(
    /acknowledged.*--data-log-dir/u,
  );
  expect(existsSync(out)).toBe(false);
});

test("decrypt leaves out a torn tail", async () => {
  const { fileOf, withKeys, out } = layOut();
  writeFileSync(fileOf(LOG), readFileSync(fileOf(LOG)).subarray(0, -5));
  await run("decrypt", fileOf(LOG), out, withKeys);
  expect((await run("inspect", "log", out)).at(-1)).toMatch(/^22 transactions/u);
});

test.each([LOG, "snapshot.0"])("decrypt leaves nothing of a damaged %s", async (name) => {
  const { fileOf, withKeys, out } = layOut();
  flip(fileOf(name), 200);
  await expect(run("decrypt", fileOf(name), join(out, name), withKeys)).rejects.toThrow("corrupt");
  expect(readdirSync(out)).toEqual([]);
});

test.each([
  [["log", "--json", "--data"], [LOG]],
  [["snapshot"], ["snapshot.0"]],
  [["summary"], ["snapshot.0"]],
  [["compare"], ["snapshot.0", "snapshot.0"]],
])("inspect %j prints the same as for plain files", async (words, names) => {
  const { fileOf, withKeys } = layOut();
  const plain = await run("inspect", ...words, ...names.map((name) => join(fixtureFolder, name)));
  const command = ["inspect", ...words, ...names.map((name) => fileOf(name))];
  expect(await run(...command, withKeys)).toEqual(plain);
  await expect(run(...command)).rejects.toMatchObject({ code: "missing-key", exitCode: 1 });
});

test("inspect keys shows needed, missing and unused keys, also in a quarantine", async () => {
  const { data, fileOf, keyFile, withKeys } = layOut();
  mkdirSync(fileOf("quarantine-1"));
  renameSync(fileOf(LOG), fileOf(`quarantine-1/${LOG}`));
  const files = [
    `${idOf(1)} ${fileOf("snapshot.0")}`,
    `${idOf(2)} ${fileOf(`quarantine-1/${LOG}`)}`,
  ];
  expect(await run("inspect", "keys", data)).toEqual(["KEY FILE", ...files]);
  writeKeys(keyFile, 3, 1);
  const totals = [`${idOf(3)} 0 key 1`, `${idOf(1)} 1 key 2`, `${idOf(2)} 1 missing`];
  expect((await run("inspect", "keys", data, withKeys)).slice(-3)).toEqual(totals);
});

test("A repaired log has all records, and is encrypted with a key of its own", async () => {
  const { fileOf, withKeys } = layOut();
  flip(fileOf(LOG), 66);
  const lines = await run("inspect", "log", "--recover", "--yes", fileOf(LOG), withKeys);
  expect(lines[0]).toContain("WRONG CHECKSUM at offset 52");
  const repaired = fileOf(`${LOG}.repaired`);
  expect((await run("inspect", "log", repaired, withKeys)).at(-1)).toMatch(/^23 transactions, up/u);
  await expect(run("inspect", "log", repaired)).rejects.toThrow(idOf(2));
  expect(readFileSync(repaired).subarray(-17)).not.toEqual(readFileSync(fileOf(LOG)).subarray(-17));
});

test("restore needs the keys, and encrypts the new folder", async () => {
  const { data, withKeys, out } = layOut();
  await expect(run("restore", data, out)).rejects.toThrow(idOf(1));
  expect(existsSync(out)).toBe(false);
  await run("restore", data, out, withKeys);
  await expect(run("inspect", "verify", out)).rejects.toThrow(idOf(2));
  const nodesIn = async (folder: string) =>
    (await run("inspect", "verify", folder, withKeys)).find((line) => line.startsWith("nodes"));
  expect(await nodesIn(out)).toMatch(/^nodes: \d\d$/u);
  expect(await nodesIn(out)).toBe(await nodesIn(data));
});

test("recover takes the keys of the configuration, and changes nothing without them", async () => {
  const { folder, data, keyFile } = layOut();
  const file = join(folder, "zoo.cfg");
  const servers = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id};218${id}\n`);
  const text = `dataDir=${data}\ntickTime=2000\ninitLimit=5\nsyncLimit=2\n${servers.join("")}`;
  writeFileSync(join(data, "myid"), "1");
  writeFileSync(file, text);
  await expect(run("recover", file, "--accept-data-loss")).rejects.toThrow(idOf(1));
  expect(readFileSync(file, "utf8")).toBe(text);
  writeFileSync(file, `${text}ensemble.encryption.keyFile=${keyFile}\n`);
  expect(await run("recover", file, "--accept-data-loss")).toContain("lastZxid: 0x100000017");
  expect(loadServerConfig(file).diskEncryption).toEqual({ keyFile, isDecryptOnly: false });
});
