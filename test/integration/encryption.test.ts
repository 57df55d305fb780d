/** Real servers with encrypted files: a rotation, a missing key, and damage. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { listNeededKeys } from "../../src/storage/index.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { idOf, writeKeys } from "../support/disk-keys.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { dumpTree } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

const KEY = "ensemble.encryption.keyFile";

async function write(address: string, path: string): Promise<void> {
  const client = await connect(address);
  await client.create(path, "a secret");
  await client.close();
}

async function expectFailure(words: string[], exitCode: number, message: string): Promise<void> {
  const command = new CommandRun(temporaryFolder(), ...words);
  expect(await command.exit).toBe(exitCode);
  expect(command.output).toContain(message);
}

test("A reload rotates the key, and refuses a file without a key in use", async () => {
  const keyFile = writeKeys(join(temporaryFolder(), "keys"), 1);
  const settings = `${KEY}=${keyFile}\nadmin.serverPort=0\n4lw.commands.whitelist=mntr`;
  const { file, server } = await startInProcess(settings);
  const who = { method: "POST", headers: { authorization: "ip" } };
  const reload = () => askAdmin(server.adminPort ?? 0, "/commands/reload", who);
  await write(`127.0.0.1:${server.clientPort}`, "/first");
  writeKeys(keyFile, 2);
  const refused = await reload();
  expect(refused.statusCode).toBe(400);
  expect(refused.body.toString()).toContain(`needs the key ${idOf(1)}`);
  writeKeys(keyFile, 2, 1);
  expect((await reload()).statusCode).toBe(200);
  await write(`127.0.0.1:${server.clientPort}`, "/second");
  const isCounted = async (): Promise<boolean> => {
    const answer = await askFourLetterWord("127.0.0.1", server.clientPort, "mntr", 30_000);
    return answer.includes(`zk_${idOf(2)}_ensemble_encryption_files\t1\n`);
  };
  await eventually("the new log is counted", isCounted);
  const decrypt = ["decrypt", join(dirname(file), "data"), "out", "--key-file", keyFile];
  await expectFailure(decrypt, 1, "another server is running");
});

test("A server with decryptOnly writes plain files", async () => {
  const keyFile = writeKeys(join(temporaryFolder(), "keys"), 1);
  const settings = `${KEY}=${keyFile}\nensemble.encryption.decryptOnly=true\nadmin.serverPort=0`;
  const { file, server } = await startInProcess(settings);
  await write(`127.0.0.1:${server.clientPort}`, "/plain");
  const needed = await listNeededKeys([join(dirname(file), "data")]);
  expect(new Set(needed.map(({ keyId }) => keyId))).toEqual(new Set([null]));
});

test("A missing key stops a voter, and only damage moves its files aside", async () => {
  const keyFile = writeKeys(join(temporaryFolder(), "keys"), 1);
  const ensemble = await TestEnsemble.start(3, { preAllocSize: 64, [KEY]: keyFile });
  onTestFinished(() => ensemble.dispose());
  const [id = 0] = await ensemble.followers();
  const { dataFolder, zooCfgPath } = ensemble.member(id);
  const home = join(dataFolder, "version-2");
  await write(ensemble.connectString([id]), "/before");
  const findLog = () =>
    readdirSync(home).find((name) => name.startsWith("log.") && hasRecord(join(home, name)));
  await eventually("the follower has logged", () => findLog() !== undefined);
  await ensemble.kill(id);

  const names = readdirSync(home);
  writeKeys(keyFile);
  await expectFailure(["server", "--check", zooCfgPath], 2, "Cannot use the key file");
  writeKeys(keyFile, 2);
  await expectFailure(["server", "--check", zooCfgPath], 1, `needs the key ${idOf(1)}`);
  await expectFailure(["server", zooCfgPath], 1, `needs the key ${idOf(1)}`);
  expect(readdirSync(home)).toEqual(names);

  const log = findLog()!;
  const bytes = readFileSync(join(home, log));
  bytes[70]! ^= 1;
  writeFileSync(join(home, log), bytes);
  writeKeys(keyFile, 2, 1);
  await ensemble.startServer(id);
  const isWhole = (): boolean => {
    const present = readdirSync(home);
    return present.includes("quarantine-1") && !present.includes("quarantined");
  };
  await eventually("the leader has replaced the history", isWhole);
  await ensemble.whenServing([id]);
  expect((await dumpTree(ensemble.connectString([id]))).has("/before")).toBe(true);
  expect(await listNeededKeys([dataFolder])).toEqual(
    expect.arrayContaining([
      { file: join(home, "quarantine-1", log), keyId: idOf(1) },
      { file: expect.stringContaining(join(home, "snapshot.")), keyId: idOf(2) },
    ]),
  );
});

function hasRecord(log: string): boolean {
  return readFileSync(log).findLastIndex((byte) => byte !== 0) > 100;
}
