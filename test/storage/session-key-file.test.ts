/** The file of the generated session key. */
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { Folder, Storage, nodeFiles, parseKeys, readSessionKey } from "../../src/storage/index.ts";
import type { DiskKeys } from "../../src/storage/index.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const STATE = {
  secret: Buffer.alloc(32, 0xaa),
  ...{ epoch: 3, generation: 9, round: 8 },
  phase: "keyed",
  exempt: new Set([-2n]),
  isReturning: false,
} as const;
const FORMAT_1 =
  '{"format":1,"plain":"AAAAIKqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqAAAAAwAAAAkAAAAIAAAAAgAAAAH//////////gA="}\n';

const keysOf = (...digits: string[]) =>
  parseKeys(digits.map((it) => it.repeat(64)).join("\n"), "k");

function createDisk() {
  const dataDir = temporaryFolder();
  const use = async <T>(work: (storage: Storage) => Promise<T>, keys?: DiskKeys): Promise<T> => {
    const storage = await Storage.open({
      ...{ dataDir, dataLogDir: dataDir, logger: nullLogger, createFolders: true },
      ...{
        preAllocBytes: 1024,
        snapRetainCount: 3,
        forceSync: true,
        trustEmpty: false,
        ...(keys && { keys }),
      },
    });
    return work(storage).finally(() => storage.close());
  };
  const home = `${dataDir}/version-2`;
  const read = (keys?: DiskKeys) => use((storage) => storage.readSessionKey(), keys);
  const save = (keys?: DiskKeys) => use((storage) => storage.saveSessionKey(STATE), keys);
  return { home, file: `${home}/sessionKey.json`, use, read, save };
}

test("format 1 is written and read, and has the mode of the data", async () => {
  const former = process.umask(0o022);
  onTestFinished(() => void process.umask(former));
  const { file, read, save } = createDisk();
  expect(await read()).toBeUndefined();
  await save();
  expect(readFileSync(file, "utf8")).toBe(FORMAT_1);
  expect(statSync(file).mode & 0o777).toBe(0o640);
  expect(await read()).toEqual(STATE);
});

test("an encrypted disk encrypts it, also with a rotated key", async () => {
  const { home, file, use, read, save } = createDisk();
  await save(keysOf("1"));
  const before = readFileSync(file, "utf8");
  const bytes = Buffer.from((JSON.parse(before) as { encrypted: string }).encrypted, "base64");
  expect(bytes.includes(STATE.secret)).toBe(false);
  await expect(readSessionKey(new Folder(nodeFiles, home))).rejects.toThrow("needs the key");
  await use(async (storage) => {
    await storage.readSessionKey();
    storage.replaceKeys(keysOf("2", "1"));
    await eventually("it is rewritten", () => readFileSync(file, "utf8") !== before);
  }, keysOf("1"));
  expect(await read(keysOf("2"))).toEqual(STATE);
});

test.each([
  ["a later format", FORMAT_1.replace(":1", ":2")],
  ["a short state", '{"format":1,"plain":"AAAA"}\n'],
  ["a corrupt encryption", '{"format":1,"encrypted":"AAAA"}\n'],
])("%s stops only a sole voter", async (_, text) => {
  const { file, use, read, save } = createDisk();
  await save();
  writeFileSync(file, text);
  await expect(read()).rejects.toThrow(/or delete .*sessionKey\.json/u);
  expect(await use((storage) => storage.readSessionKey({ isSoleVoter: false }))).toBeUndefined();
  expect(readFileSync(file, "utf8")).toBe(text);
});

test.each([true, false])("a read error stops a server; sole voter: %s", async (isSoleVoter) => {
  const { file, use, save } = createDisk();
  const read = (keys?: DiskKeys) => use((storage) => storage.readSessionKey({ isSoleVoter }), keys);
  await save(keysOf("1"));
  await expect(read(keysOf("2"))).rejects.toMatchObject({ code: "missing-key" });
  expect(await read(keysOf("1"))).toEqual(STATE);
  rmSync(file);
  mkdirSync(file);
  await expect(read()).rejects.toMatchObject({ code: "io" });
});

const noteOf = (first: string, more = "") =>
  `{"version":1,"first":"0x${first}","last":"0x${first}"${more}}\n`;

test.each([
  ["the noted log", noteOf("300000006"), ["log.300000006"], 3],
  ["the noted log without fsync", noteOf("300000006", ',"synced":false'), ["log.300000006"], 3],
  ["the first log of its epoch", noteOf("200000001"), ["log.300000001"], 3],
  ["a log after the noted one", noteOf("300000001"), ["log.300000006"], -1],
  ["a log after an unnoted one", noteOf("200000001"), ["log.300000001", "log.300000006"], -1],
  ["a log without any note", "", ["log.200000006"], -1],
  ["a log that continues a snapshot", "", ["snapshot.300000000", "log.300000001"], -1],
])("the epoch of the state after %s", async (_, note, names, epoch) => {
  const { home, read, save } = createDisk();
  await save();
  if (note !== "") writeFileSync(`${home}/newestLog`, note);
  for (const name of names) writeFileSync(`${home}/${name}`, "");
  expect((await read())?.epoch).toBe(epoch);
  // A start that is aborted has noted the log by then.
  writeFileSync(`${home}/newestLog`, noteOf(names.at(-1)!.slice("log.".length)));
  expect(await read()).toEqual({ ...STATE, epoch });
});
