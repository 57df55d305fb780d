/** A single server must not serve an older or an empty tree because its directories are wrong. */
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { CommandRun } from "./support/command-run.ts";

/** Leaves what a standalone ZooKeeper does: snapshots in `dataDir`, and logs in `dataLogDir`. */
async function stoppedServer() {
  const group = await TestEnsemble.layOut(1);
  onTestFinished(() => group.dispose());
  const { folder, dataFolder, zooCfgPath } = group.member(1);
  const [home, logs] = [join(dataFolder, "version-2"), join(folder, "logs")];
  const base = readFileSync(zooCfgPath, "utf8");
  const configure = (lines: string): void => writeFileSync(zooCfgPath, `${base}\n${lines}\n`);
  configure(`dataLogDir=${logs}\nsnapCount=10`);
  await group.start("ensemble");
  const client = await group.client();
  for (let index = 0; index < 20; index++) await client.create(`/n${index}`, "");
  await client.close();
  await eventually("a snapshot", () => group.logText(1).includes("Snapshot written"));
  await group.stop();
  for (const name of readdirSync(home)) if (!name.startsWith("snapshot.")) rmSync(join(home, name));
  const expectRefusal = async (cwd: string, problem: string): Promise<void> => {
    for (const flags of [["--check"], []]) {
      const run = new CommandRun(cwd, "server", ...flags, zooCfgPath);
      expect(await run.exit, run.output).not.toBe(0);
      expect(run.output).toContain(problem);
    }
  };
  return { group, folder, dataFolder, logs, configure, expectRefusal };
}

test.each(["is not mounted", "is not configured"])(
  "a server whose dataLogDir %s starts only with its log, or with consent",
  async (mistake) => {
    const { group, folder, dataFolder, logs, configure, expectRefusal } = await stoppedServer();
    if (mistake === "is not mounted") renameSync(logs, `${logs}-unmounted`);
    else configure("");
    for (let round = 0; round < 2; round++)
      await expectRefusal(folder, "Cannot start: the transaction log");
    writeFileSync(join(dataFolder, "initialize"), "");
    await group.start("ensemble");
    await group.kill();
    await group.start("ensemble");
    expect(await (await group.client()).exists("/n0")).not.toBeNull();
  },
);

test("a server that is started from another directory does not begin a second tree", async () => {
  const { group, folder, dataFolder, logs, configure, expectRefusal } = await stoppedServer();
  const elsewhere = join(folder, "elsewhere");
  mkdirSync(elsewhere);
  renameSync(dataFolder, join(folder, "relative"));
  configure("dataDir=./relative");
  await expectRefusal(elsewhere, `but '${join(folder, "relative")}' does`);
  expect(readdirSync(elsewhere)).toEqual([]);

  mkdirSync(join(elsewhere, "relative/version-2"), { recursive: true });
  const check = new CommandRun(elsewhere, "server", "--check", group.member(1).zooCfgPath);
  expect(await check.exit, check.output).toBe(0);

  renameSync(join(folder, "relative"), dataFolder);
  configure(`dataLogDir=${logs}`);
  await group.start("ensemble");
  expect(await (await group.client()).exists("/n19")).not.toBeNull();
});

test("a corrupt epoch file fails the check as it fails the start", async () => {
  const { folder, dataFolder, expectRefusal, group } = await stoppedServer();
  await group.start("ensemble");
  await group.stop();
  writeFileSync(join(dataFolder, "version-2/currentEpoch"), "garbage");
  await expectRefusal(folder, 'Invalid epoch "garbage"');
});
