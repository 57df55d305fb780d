/**
 * Servers whose disks lose data or fail. A server moves a damaged history aside and fetches it
 * again from the others, or refuses to start if it is alone. A failed sync ends a server, which
 * acknowledges nothing after it. A sync that hangs makes a leader give up the leadership.
 */
import { readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { hasLogged } from "../support/checks/has-logged.ts";
import { describeWithDiskFaults, diskFaults } from "../support/disk-faults.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { connect } from "../support/strict-client.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { allowExit } from "../support/processes/exit-watch.ts";

const WRITES = 60;

async function start(count: number): Promise<TestEnsemble> {
  const ensemble = await TestEnsemble.start(count, { ...FAILOVER, preAllocSize: 64 });
  onTestFinished(() => ensemble.dispose());
  return ensemble;
}

/** Starts three servers whose disks fail on demand, and chooses the one to hurt. */
async function startWithFaults(who: "leader" | "follower") {
  const disks = [1, 2, 3].map(() => diskFaults());
  const envOf = (id: number) => disks[id - 1]!.env;
  const ensemble = await TestEnsemble.start(3, { ...FAILOVER, preAllocSize: 64 }, { envOf });
  onTestFinished(() => ensemble.dispose());
  const [follower] = await ensemble.followers();
  const hurt = who === "leader" ? await ensemble.whenLed() : follower!;
  const others = ensemble.ids.filter((id) => id !== hurt);
  return { ensemble, hurt, others, faults: disks[hurt - 1]! };
}

/** Writes nodes through the servers `ids`; resolves to their paths. */
async function write(
  ensemble: TestEnsemble,
  root: string,
  ids = ensemble.ids,
): Promise<readonly string[]> {
  const client = await connect(ensemble.connectString(ids));
  const made: Promise<string>[] = [];
  for (let n = 0; n < WRITES; n++) made.push(client.create(`${root}-${n}`, Buffer.alloc(100, "x")));
  const paths = await Promise.all(made);
  await client.close();
  return paths;
}

async function expectAll(ensemble: TestEnsemble, id: number, paths: readonly string[]) {
  const dump = await dumpTree(ensemble.connectString([id]));
  expect(paths.filter((name) => !dump.has(name))).toEqual([]);
}

async function expectEqualTrees(ensemble: TestEnsemble): Promise<void> {
  const [first, ...others] = await Promise.all(
    ensemble.ids.map((id) => dumpTree(ensemble.connectString([id]))),
  );
  for (const other of others) expect(formatDump(other)).toEqual(formatDump(first!));
}

function versionFolder(ensemble: TestEnsemble, id: number): string {
  return path.join(ensemble.member(id).dataFolder, "version-2");
}

/** Changes one bit in the middle of the longest log; returns the file. */
function damageLog(ensemble: TestEnsemble, id: number): string {
  const folder = versionFolder(ensemble, id);
  const logs = readdirSync(folder).filter((name) => name.startsWith("log."));
  const files = logs.map((name) => path.join(folder, name));
  files.sort((left, right) => statSync(right).size - statSync(left).size);
  const file = files[0]!;
  const bytes = readFileSync(file);
  bytes[2000]! ^= 0x20;
  writeFileSync(file, bytes);
  return file;
}

/** Returns a number from a server's `mntr` answer. */
async function metric(ensemble: TestEnsemble, id: number, name: string): Promise<number> {
  const answer = await askFourLetterWord("127.0.0.1", ensemble.clientPort(id), "mntr", 5_000);
  return Number(new RegExp(`^zk_${name}\\t(.*)$`, "mu").exec(answer)?.[1]);
}

describe("A damaged history", () => {
  test("is moved aside and replaced with the leader's", async () => {
    const ensemble = await start(3);
    const before = await write(ensemble, "/before");
    const [hurt] = await ensemble.followers();
    await expect.poll(() => hasLogged(ensemble.member(hurt!), before.at(-1)!)).toBe(true);
    await ensemble.kill(hurt);
    const file = damageLog(ensemble, hurt!);
    await ensemble.startServer(hurt!);
    await ensemble.whenServing([hurt!]);
    await expectAll(ensemble, hurt!, before);
    const quarantined = path.join(versionFolder(ensemble, hurt!), "quarantine-1");
    expect(readdirSync(quarantined)).toContain(path.basename(file));
    const errors = ensemble.log(hurt!).filter(({ level }) => level === "error");
    expect(errors).toMatchObject([{ file, folder: quarantined }]);
    expect(errors[0]?.["offset"]).toBeGreaterThan(16);
    expect(await metric(ensemble, hurt!, "ensemble_quarantined_histories")).toBe(1);
    expect(await metric(ensemble, hurt!, "ensemble_resyncing_after_damage")).toBe(0);

    const after = await write(ensemble, "/after", [hurt!]);
    await ensemble.kill(ensemble.ids);
    for (const id of ensemble.ids) await ensemble.startServer(id);
    await ensemble.whenServing();
    await expectAll(ensemble, hurt!, [...before, ...after]);
    await expectEqualTrees(ensemble);
  });

  test("keeps its server from voting until it is replaced", async () => {
    const ensemble = await start(3);
    const [hurt, away] = await ensemble.followers();
    const leader = await ensemble.whenLed();
    await ensemble.kill(away);
    // Acknowledged by the leader and by the follower whose history will be damaged.
    const paths = await write(ensemble, "/acknowledged", [leader]);
    await ensemble.kill([hurt!, leader]);
    damageLog(ensemble, hurt!);
    await ensemble.startServer(hurt!);
    await ensemble.startServer(away!);
    const isMovedAside = (): boolean =>
      ensemble.log(hurt!).some(({ message }) => message.startsWith("Damaged history moved aside"));
    await eventually("the damage is found", isMovedAside);
    await expect(ensemble.whenLed([hurt!, away!], 4_000)).rejects.toThrow("leads");
    await ensemble.startServer(leader);
    await ensemble.whenServing();
    for (const id of ensemble.ids) await expectAll(ensemble, id, paths);
    await expectEqualTrees(ensemble);
  });

  test("makes a standalone server refuse to start, with instructions", async () => {
    const ensemble = await start(1);
    await write(ensemble, "/alone");
    await ensemble.kill(1);
    const file = damageLog(ensemble, 1);
    // The kill may have left a temporary file, which a start removes.
    const names = readdirSync(versionFolder(ensemble, 1))
      .filter((name) => !name.endsWith(".tmp"))
      .sort();
    allowExit("exit code 1");
    await ensemble.startServer(1);
    expect(await ensemble.process(1).exited).toBe("exit code 1");
    const output = readFileSync(ensemble.process(1).logPath, "utf8");
    expect(output).toContain(`corrupt record at offset`);
    expect(output).toContain(`ensemble inspect log --recover ${file}`);
    expect(readdirSync(versionFolder(ensemble, 1)).sort()).toEqual(names);
  });
});

describeWithDiskFaults("A disk whose syncs fail", () => {
  test.each(["leader", "follower"] as const)(
    "stops the %s, and no acknowledged write is lost",
    async (who) => {
      const { ensemble, hurt, others, faults } = await startWithFaults(who);
      const before = await write(ensemble, "/before", others);
      allowExit("exit code 74");
      faults.begin("fail", "/log.");
      const after = write(ensemble, "/after", others).catch(() => []);
      expect(await ensemble.process(hurt).exited).toBe("exit code 74");
      await after;
      const errors = ensemble.log(hurt).filter(({ level }) => level === "error");
      expect(JSON.stringify(errors)).toContain("EIO");
      await ensemble.whenServing(others);
      const alone = await write(ensemble, "/alone", others);
      faults.end();
      await ensemble.startServer(hurt);
      await ensemble.whenServing();
      await expectAll(ensemble, hurt, [...before, ...(await after), ...alone]);
      await expectEqualTrees(ensemble);
    },
  );
});

describeWithDiskFaults("A disk whose syncs do not end", () => {
  test("makes a leader give up the leadership, and the others keep serving", async () => {
    const { ensemble, hurt, others, faults } = await startWithFaults("leader");
    const before = await write(ensemble, "/before");
    faults.begin("hang", "/log.");
    const during = write(ensemble, "/during", others).catch(() => []);
    const isOver = (): boolean =>
      ensemble.log(hurt).some(({ reason }) => String(reason).startsWith("The disk is stalled"));
    await eventually("the leader leaves the lead", isOver);
    await ensemble.whenLed(others);
    const after = await write(ensemble, "/after", others);
    faults.end();
    await ensemble.whenServing();
    await expectAll(ensemble, hurt, [...before, ...(await during), ...after]);
    await expectEqualTrees(ensemble);
  });

  test("is reported in a follower's metrics until the syncs end", async () => {
    const { ensemble, hurt, others, faults } = await startWithFaults("follower");
    faults.begin("hang", "/log.");
    const paths = await write(ensemble, "/hung", others);
    const isStalled = async (): Promise<boolean> =>
      (await metric(ensemble, hurt, "ensemble_disk_stalled")) === 1;
    await eventually("the stall is reported", isStalled);
    faults.end();
    await eventually("the disk goes on", async () => !(await isStalled()));
    await ensemble.whenServing();
    await expectAll(ensemble, hurt, paths);
  });
});
