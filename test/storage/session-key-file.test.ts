/** The file of the generated session key. */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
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
} as const;
const FORMAT_1 =
  '{"format":1,"plain":"AAAAIKqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqAAAAAwAAAAkAAAAIAAAAAgAAAAH//////////g=="}\n';

const keysOf = (...digits: string[]) =>
  parseKeys(digits.map((it) => it.repeat(64)).join("\n"), "k");

function createDisk() {
  const dataDir = temporaryFolder();
  const use = async <T>(work: (storage: Storage) => Promise<T>, keys?: DiskKeys): Promise<T> => {
    const storage = await Storage.open({
      ...{ dataDir, dataLogDir: dataDir, logger: nullLogger, createFolders: true },
      ...{ preAllocBytes: 1024, snapRetainCount: 3, forceSync: true, ...(keys && { keys }) },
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
])("%s does not keep the server from starting", async (_, text) => {
  const { file, read, save } = createDisk();
  await save();
  writeFileSync(file, text);
  expect([await read(), existsSync(file)]).toEqual([undefined, true]);
});

test.each([
  ["the noted log", "300000001", 3],
  ["a log of a later epoch", "400000001", 3],
  ["a log that ZooKeeper may have begun", "300000006", -1],
])("the epoch of the state after %s", async (_, zxid, epoch) => {
  const { home, read, save } = createDisk();
  await save();
  writeFileSync(`${home}/newestLog`, '{"version":1,"first":"0x300000001","last":"0x300000005"}\n');
  writeFileSync(`${home}/log.${zxid}`, "");
  expect((await read())?.epoch).toBe(epoch);
});
