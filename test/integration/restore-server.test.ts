/** Restores from the files of a server that wrote them under load. */
import { readdirSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { randomInt, seededRandom, nullLogger } from "../../src/base/index.ts";
import { verifyFolders } from "../../src/storage/index.ts";
import { TreeRecovery } from "../../src/tree/index.ts";
import { formatHex, zxidEpoch } from "../../src/wire/index.ts";
import { hasLogged } from "../support/checks/has-logged.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";

const PAIRS = 20;
let ensemble: TestEnsemble;

beforeAll(async () => {
  ensemble = await TestEnsemble.start(3, { snapCount: 200, preAllocSize: 64 });
});

afterAll(() => ensemble.dispose());

test("a server's own files lead to any moment since its oldest snapshot", async () => {
  const client = await connect(ensemble.connectString());
  const history: { readonly zxid: bigint; readonly timeMs: number; readonly value: number }[] = [];
  for (let pair = 0; pair < PAIRS; pair++) {
    await client.create(`/l${pair}`, "-1");
    await client.create(`/r${pair}`, "-1");
  }
  await client.create("/lock", null, { mode: "ephemeral" });
  for (let value = 0; value < 1500; value++) {
    const data = String(value);
    const [left] = await client.multi([
      { type: "setData", path: `/l${value % PAIRS}`, data },
      { type: "setData", path: `/r${value % PAIRS}`, data },
    ]);
    if (left?.type !== "setData") throw new Error("no stat");
    history.push({ zxid: left.stat.mzxid, timeMs: left.stat.mtimeMs, value });
  }
  await client.create("/the-end");
  await client.close();
  // The other two servers may have acknowledged the last writes.
  await expect.poll(() => hasLogged(ensemble.member(1), "/the-end")).toBe(true);
  await ensemble.kill(ensemble.ids);
  const source = ensemble.member(1).dataFolder;
  const before = readdirSync(path.join(source, "version-2"));
  expect(before.filter((name) => name.startsWith("snapshot.")).length).toBeGreaterThan(3);

  const folder = temporaryFolder();
  const random = seededRandom(6);
  const restore = async (name: string, ...flags: string[]): Promise<TreeRecovery> => {
    const run = new CommandRun(folder, "restore", source, name, ...flags);
    expect(await run.exit, run.output).toBe(0);
    const recovery = new TreeRecovery();
    const dataDir = path.join(folder, name);
    await verifyFolders({ dataDir, dataLogDir: dataDir, logger: nullLogger }, recovery);
    expect(zxidEpoch(recovery.tree.lastProcessedZxid)).toBeGreaterThan(1000);
    expect([...recovery.tree.ephemeralOwners(), ...recovery.tree.globalSessions]).toEqual([]);
    return recovery;
  };
  const valuesOf = ({ tree }: TreeRecovery, side: string): (string | undefined)[] =>
    Array.from({ length: PAIRS }, (_, pair) => tree.getNode(`/${side}${pair}`)?.data?.toString());
  const expected = (last: number): string[] =>
    Array.from({ length: PAIRS }, (_, pair) => {
      const round = Math.floor((last - pair) / PAIRS) * PAIRS + pair;
      return String(round < 0 ? -1 : round);
    });

  for (let count = 0; count < 8; count++) {
    const { zxid, timeMs, value } = history[randomInt(random, 300, history.length)]!;
    const atZxid = await restore(`zxid-${count}`, "--zxid", formatHex(zxid));
    for (const side of ["l", "r"]) expect(valuesOf(atZxid, side)).toEqual(expected(value));
    const last = history.findLast((entry) => entry.timeMs <= timeMs)!;
    const atTime = await restore(`time-${count}`, "--time", new Date(timeMs).toISOString());
    expect(valuesOf(atTime, "r")).toEqual(expected(last.value));
  }
  expect(valuesOf(await restore("latest"), "l")).toEqual(expected(1499));
  const late = new CommandRun(folder, "restore", source, "late", "--zxid", "0x7fffffff00000000");
  expect(await late.exit).toBe(1);
  expect(late.output).toMatch(/has no transaction 0x7fffffff00000000: the last one is 0x/u);
  expect(readdirSync(folder)).not.toContain("late");
  expect(readdirSync(path.join(source, "version-2"))).toEqual(before);
});
