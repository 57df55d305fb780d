/**
 * Clients of others that stay connected while their ensemble is restored in place, twice, each time
 * to an earlier moment. They must neither be refused nor continue with what they have seen.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { formatHex } from "../../src/wire/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installJavaCompiler } from "./support/java-program.ts";
import { installKazoo } from "./support/kazoo.ts";
import { describeWithPeers } from "./support/real-peers.ts";

/** What an application reports after a write. */
interface Report {
  readonly session: string;
  /** The value that it has by its watch. */
  readonly state: string;
}

class Application {
  readonly #child: ChildProcess;
  #output = "";

  constructor(file: string, ...args: string[]) {
    this.#child = spawn(file, args, { stdio: ["ignore", "pipe", "ignore"] });
    this.#child.stdout?.on("data", (chunk: Buffer) => (this.#output += chunk.toString()));
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null;
  }

  get reports(): Report[] {
    const lines = [...this.#output.matchAll(/^alive (\w+) (\w+)$/gmu)];
    return lines.map(([, session = "", state = ""]) => ({ session, state }));
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}

const installers = [installApacheZooKeeper, installJavaCompiler, installKazoo];

await describeWithPeers("Clients of a restored ensemble", installers, () => {
  let folder: string;
  let ensemble: TestEnsemble;
  const applications: Application[] = [];
  /** The sessions of the applications before each restore, and after the last one. */
  const sessions: string[][] = [];
  /** What the servers had right after each restore. */
  const found: { locks: string[]; next: string }[] = [];
  let highest = "";

  beforeAll(async () => {
    folder = mkdtempSync(path.join(tmpdir(), "ensemble-survivors-"));
    ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
  });

  afterAll(async () => {
    for (const application of applications) application.kill();
    await ensemble.dispose();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Waits until all applications write again, and have this value. */
  async function allReport(state: string): Promise<void> {
    await eventually(`all applications have ${state}`, () =>
      applications.every(({ reports }) => reports.at(-1)?.state === state),
    );
    sessions.push(applications.map(({ reports }) => reports.at(-1)?.session ?? ""));
  }

  async function restoreTo(zxid: bigint): Promise<void> {
    const data = `data-${formatHex(zxid)}`;
    const restore = new CommandRun(folder, "restore", "archive", data, "--zxid", formatHex(zxid));
    expect(await restore.exit, restore.output).toBe(0);
    await ensemble.kill(ensemble.ids);
    await ensemble.wipe(ensemble.ids);
    for (const id of ensemble.ids) {
      const target = path.join(ensemble.member(id).dataFolder, "version-2");
      cpSync(path.join(folder, data, "version-2"), target, { recursive: true });
      await ensemble.startServer(id);
    }
    await ensemble.whenServing();
    const client = await connect(ensemble.connectString());
    const { children } = await client.getChildren("/locks");
    const next = await client.create("/locks/n-", "", { mode: "persistentSequential" });
    await client.delete(next);
    found.push({ locks: children, next });
    await client.close();
  }

  test("none is refused: all write again after each restore, without a restart", async () => {
    const client = await connect(ensemble.connectString());
    for (const name of ["/beat", "/locks", "/state"]) await client.create(name, "none");
    const base = new CommandRun(
      folder,
      "backup",
      "archive",
      "archive",
      "-s",
      ensemble.connectString(),
    );
    await base.match(/^Archiving /mu);
    const { mzxid: early } = await client.setData("/state", "v1");

    const { classPath } = await installApacheZooKeeper();
    const { python } = await installKazoo();
    const source = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
    const java = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-Densemble.log.level=ERROR"];
    const servers = ensemble.connectString();
    applications.push(
      new Application("java", ...java, "-cp", classPath, source("java/Survivor.java"), servers),
      new Application(python, "-B", source("kazoo/survivor.py"), servers),
    );
    await allReport("v1");
    const { mzxid: late } = await client.setData("/state", "v2");
    await allReport("v2");
    highest = await client.create("/locks/n-", "", { mode: "persistentSequential" });
    const { mzxid: last } = await client.setData("/state", "v3");
    await allReport("v3");
    await eventually("everything is archived", async () => {
      const list = new CommandRun(folder, "backup", "list", "archive", "--json");
      await list.exit;
      return BigInt(/"to":\{"zxid":"(0x[0-9a-f]+)"/u.exec(list.output)?.[1] ?? "0x0") >= last;
    });
    base.child.kill("SIGINT");
    await base.exit;
    await client.close();
    for (const [zxid, state] of [
      [late, "v2"],
      [early, "v1"],
    ] as const) {
      await restoreTo(zxid);
      await allReport(state);
    }

    expect(applications.map(({ hasEnded }) => hasEnded)).toEqual([false, false]);
    for (const { reports } of applications) {
      const states = reports.map(({ state }) => state);
      const changes = states.filter((state, index) => state !== states[index - 1]);
      expect(changes).toEqual(["v1", "v2", "v3", "v2", "v1"]);
    }
  });

  test("none keeps its session, or a value that the servers do not have", () => {
    const [, , before = [], between = [], after = []] = sessions;
    for (const [index, { reports }] of applications.entries()) {
      const own = [before[index], between[index], after[index]];
      expect(new Set(own).size).toBe(3);
      // kazoo reads a watched value again just after it has the new session.
      const last = own.map((id) => reports.findLast(({ session }) => session === id)?.state);
      expect(last).toEqual(["v3", "v2", "v1"]);
    }
  });

  test("no ephemeral node of before is there, and no sequence number comes twice", () => {
    expect(found.map(({ locks }) => locks)).toEqual([[], []]);
    const [first = "", second = ""] = found.map(({ next }) => next);
    expect(first > highest, `${first} after ${highest}`).toBe(true);
    expect(second > highest, `${second} after ${highest}`).toBe(true);
  });
});
