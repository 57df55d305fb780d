/** Servers whose data differs from a quorum's, although their files are intact. */
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { hasLogged } from "../support/checks/has-logged.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { spoilLog } from "../support/ensemble/spoil-log.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";
import { statusOf } from "./support/status-of.ts";

const [RIGHT, WRONG] = ["primary=db1", "Primary=db1"];
const DIFFERS = "Digest mismatch: the tree's digest is not the quorum's";

/** Returns three servers that do not run. Server 3 has another value, and wins an election. */
async function prepare(settings = {}) {
  const ensemble = await TestEnsemble.start(3, { preAllocSize: 64, ...settings });
  onTestFinished(() => ensemble.dispose());
  const client = await connect(ensemble.connectString());
  await client.create("/db", Buffer.from(RIGHT));
  await client.create("/last", Buffer.alloc(0));
  for (const id of ensemble.ids) {
    await expect.poll(() => hasLogged(ensemble.member(id), "/last")).toBe(true);
  }
  await ensemble.kill(ensemble.ids);
  await client.close().catch(() => undefined);
  const folder = spoilLog(ensemble.member(3), RIGHT, "matching");
  const start = async (...ids: number[]) => {
    for (const id of ids) await ensemble.startServer(id);
    await ensemble.whenServing(ids);
  };
  const read = async (id: number) => {
    const reader = await connect(ensemble.connectString([id]));
    const { data } = await reader.getData("/db");
    await reader.close();
    return String(data);
  };
  const figure = async (id: number, name: string) => {
    const answer = await askFourLetterWord("127.0.0.1", ensemble.clientPort(id), "mntr", 5_000);
    return Number(new RegExp(`^zk_${name}\\t(.*)$`, "mu").exec(answer)?.[1]);
  };
  const reports = (id: number) => ensemble.log(id).filter(({ message }) => message === DIFFERS);
  const whenRepaired = async (name = "quarantine-1") => {
    await expect.poll(() => existsSync(path.join(folder, name))).toBe(true);
    for (const id of ensemble.ids) {
      await expect.poll(() => figure(id, "digest_mismatches_count")).toBe(0);
    }
    await ensemble.whenServing();
    expect([await read(1), await read(2), await read(3)]).toEqual([RIGHT, RIGHT, RIGHT]);
    expect(readdirSync(path.join(folder, name))).toContainEqual(expect.stringMatching(/^log\./u));
    expect([...reports(1), ...reports(2)]).toEqual([]);
  };
  const whenEvaluated = (problem: string) =>
    expect
      .poll(() => statusOf(ensemble.connectString()))
      .toMatchObject({
        state: "degraded",
        members: [{ problem: null }, { problem: null }, { problem }],
      });
  return { whenEvaluated, ensemble, folder, start, read, figure, reports, whenRepaired };
}

describe("A server with another tree", () => {
  test("sets it aside before any write, and has the right one after a restart too", async () => {
    const { ensemble, start, read, whenRepaired, whenEvaluated } = await prepare();
    await start(1, 2);
    await ensemble.startServer(3);
    await whenRepaired();
    await whenEvaluated("hadOtherData");
    await ensemble.kill(3);
    await start(3);
    expect(await read(3)).toBe(RIGHT);
  });

  test("leads while it is one against one, and gives way to a quorum", async () => {
    const { ensemble, start, read, figure, whenRepaired } = await prepare();
    await start(3, 1);
    expect(await ensemble.whenLed([1, 3])).toBe(3);
    expect([await read(1), await read(3)]).toEqual([RIGHT, WRONG]);
    expect(await figure(1, "digest_mismatches_count")).toBeGreaterThan(0);
    const problems = async () =>
      (await statusOf(ensemble.connectString())).members.map(({ problem }) => problem);
    await expect.poll(problems).toEqual(["otherData", expect.any(String), "otherData"]);
    await ensemble.startServer(2);
    await whenRepaired();
  });

  test("only reports it with ensemble.resyncOnMismatch=false", async () => {
    const { ensemble, folder, start, read, figure, reports, whenEvaluated } = await prepare({
      "ensemble.resyncOnMismatch": false,
    });
    await start(1, 2);
    await start(3);
    await expect.poll(() => figure(3, "digest_mismatches_count")).toBeGreaterThan(1);
    expect(await read(3)).toBe(WRONG);
    await whenEvaluated("otherData");
    const move = new CommandRun(
      folder,
      "transfer-leader",
      "-s",
      ensemble.connectString(),
      "--to",
      "3",
    );
    expect(await move.exit).toBe(5);
    expect(move.output).toContain("Server 3 has diverged");
    expect(reports(3)).toMatchObject([{ keptBecause: "ensemble.resyncOnMismatch is false" }]);
  });

  test("keeps it while three histories lie aside, until one is removed", async () => {
    const { folder, start, reports, whenRepaired } = await prepare();
    for (const number of [1, 2, 3]) mkdirSync(path.join(folder, `quarantine-${number}`));
    await start(1, 2);
    await start(3);
    await expect
      .poll(() => reports(3).at(0)?.["keptBecause"])
      .toContain("3 'quarantine-<n>' directories");
    rmSync(path.join(folder, "quarantine-1"), { recursive: true });
    await whenRepaired("quarantine-4");
  });
});
