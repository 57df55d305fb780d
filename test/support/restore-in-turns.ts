/**
 * Restores three voters, each by its own command, and undoes that. They stop one after the other,
 * so that each knows something else, and the one that was restored last starts last.
 */
import { expect } from "vitest";
import { ZkError } from "../../src/client/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { hasLogged } from "./checks/has-logged.ts";
import { expectSameDigests, untilLevel } from "./checks/same-state.ts";
import type { Program } from "./ensemble/programs.ts";
import type { TestEnsemble } from "./ensemble/test-ensemble.ts";
import { eventually } from "./eventually.ts";
import { connect } from "./strict-client.ts";

const VOTERS = [1, 2, 3];
const OBSERVER = 4;

/** @param group three voters and an observer, which is never restored. None runs yet. */
export async function restoreInTurns(group: TestEnsemble, program: Program): Promise<void> {
  await group.start(program);
  const client = await connect(group.connectString(VOTERS), { renewSession: true });
  const given: string[] = [];
  const write = (value: string): Promise<void> =>
    eventually(`the client has written ${value}`, async () => {
      try {
        given.push(await client.create("/q/n-", null, { mode: "persistentSequential" }));
        await client.setData("/v", value);
        return true;
      } catch (error) {
        if (error instanceof ZkError) return false;
        throw error;
      }
    });
  const restore = async (id: number, ...words: string[]): Promise<string> => {
    const into = ["--into", group.member(id).zooCfgPath, "--json"];
    const run = new CommandRun(group.folder, "restore", ...words, ...into);
    expect(await run.exit, run.output).toBe(0);
    const { aside, warnings } = JSON.parse(run.output) as { aside: string; warnings: string[] };
    expect(warnings).toEqual([]);
    return aside;
  };
  /** Kills a server, and the others only after a write in a new epoch. */
  const stopInTurns = async (first: number, value: string): Promise<void> => {
    const others = VOTERS.filter((id) => id !== first);
    await group.kill(first);
    const leader = await group.whenLed(others);
    await group.kill(leader);
    await group.start(program, leader);
    await write(value);
    await group.kill(VOTERS);
  };
  const startInTurns = async (early: number[], value: string): Promise<void> => {
    await group.start(program, early);
    await group.start(
      program,
      VOTERS.filter((id) => !early.includes(id)),
    );
    await group.whenServing(OBSERVER);
    for (const id of group.ids) {
      const reader = await connect(group.connectString(id));
      expect((await reader.getData("/v")).data?.toString(), `server ${id}`).toBe(value);
      await reader.close();
    }
  };
  try {
    await client.create("/q");
    await client.create("/v");
    const { mzxid } = await client.setData("/v", "wanted");
    await write("unwanted");
    await client.create("/everywhere");
    for (const id of VOTERS)
      await expect.poll(() => hasLogged(group.member(id), "/everywhere")).toBe(true);
    const refused = new CommandRun(
      group.folder,
      "restore",
      "none",
      "--into",
      group.member(1).zooCfgPath,
    );
    expect(await refused.exit).toBe(1);
    expect(refused.output).toMatch(/another server is running|is in use/u);

    await stopInTurns(3, "newest");
    const asides: string[] = [];
    for (const id of [3, 1, 2]) {
      asides[id] = await restore(id, group.member(id).dataFolder, "--zxid", formatHex(mzxid));
    }
    await startInTurns([3, 1], "wanted");
    await write("restored");

    // Server 1 has the newest former data and misses an election, and server 3 the reverse.
    await stopInTurns(1, "to be undone");
    for (const id of [1, 3, 2]) await restore(id, asides[id]!);
    await startInTurns([3, 1], "newest");
    await write("undone");
    expect(given).toEqual([...new Set(given)].sort());
    await untilLevel(group, group.ids);
    await expectSameDigests(group, group.ids);
  } finally {
    await client.close();
  }
}
