/** A single server whose log ends too early starts only once a person has accepted the loss. */
import { readFileSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { homeOf } from "../support/ensemble/mistakes.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";

const COUNT = 1000;

async function startWithData() {
  const group = await TestEnsemble.start(1, { preAllocSize: 1024 });
  onTestFinished(() => group.dispose());
  await using client = await group.client();
  await client.create("/kept");
  await Promise.all(Array.from({ length: COUNT }, (_, at) => client.create(`/kept/${at}`)));
  const home = homeOf(group, 1);
  return {
    group,
    log: join(
      home,
      readdirSync(home).find((name) => name.startsWith("log."))!,
    ),
  };
}

async function countOn(group: TestEnsemble): Promise<number> {
  await group.start("ensemble");
  await using client = await group.client();
  return (await client.getChildren("/kept")).children.length;
}

async function expectRefusal(group: TestEnsemble): Promise<void> {
  const args = [ENTRY_POINT, "server", group.member(1).zooCfgPath];
  const { exitCode, stdout, stderr } = await runCommand(process.execPath, args, {
    allowFailure: true,
  });
  expect(exitCode).not.toBe(0);
  expect(stdout + stderr).toMatch(
    /ends at 0x\w+, but transactions up to 0x\w+ were acknowledged.*initialize/u,
  );
}

const DAMAGES = {
  "a zeroed sector": (log: string) => writeFileSync(log, readFileSync(log).fill(0, 8192, 8704)),
  "an interrupted copy": (log: string) => truncateSync(log, 30_000),
};

test.for(Object.entries(DAMAGES))(
  "after %s, it refuses until the loss is accepted",
  async ([, damage]) => {
    const { group, log } = await startWithData();
    await group.stop();
    damage(log);
    for (let start = 0; start < 2; start += 1) await expectRefusal(group);

    await group.initialize();
    const left = await countOn(group);
    expect(left).toBeLessThan(COUNT);
    expect(group.logText(1)).toContain("'initialize' accepts the data as it is");
    await group.stop();
    expect(await countOn(group)).toBe(left);
  },
);

test("it starts with all data once the whole log is back", async () => {
  const { group, log } = await startWithData();
  await group.stop();
  const whole = readFileSync(log);
  truncateSync(log, 30_000);
  await expectRefusal(group);
  writeFileSync(log, whole);
  expect(await countOn(group)).toBe(COUNT);
});

test("a torn last write after a crash needs no person", async () => {
  const { group, log } = await startWithData();
  await group.kill();
  const bytes = readFileSync(log);
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  // The beginning of the log's first record stands for that of an unacknowledged one.
  bytes.copy(bytes, end, 16, 46);
  writeFileSync(log, bytes);
  expect(await countOn(group)).toBe(COUNT);
});
