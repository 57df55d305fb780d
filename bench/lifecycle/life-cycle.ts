/**
 * The steps of an ensemble's life cycle, on real servers in memory cgroups. The benchmark and
 * `test/integration/life-cycle.test.ts` share them.
 */
import assert from "node:assert/strict";
import { copyFile, link, mkdir, readdir, rm, stat, writeFile } from "node:fs/promises";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { VERSION_FOLDER, parseSnapshotNames } from "../../src/storage/index.ts";
import { enableAdminServers } from "../../test/support/clients/admin-client.ts";
import { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import { MemoryCgroup } from "../../test/support/memory-cgroup.ts";
import { runCommand } from "../../test/support/processes/run-command.ts";
import type { BuiltPackage } from "../built-package.ts";
import { secondsOf } from "../large-tree.ts";
import { sum } from "../numbers.ts";
import { readEndedChildrenSeconds, readProcessUsage } from "../process-usage.ts";
import type { SideName } from "../side.ts";
import { takeSnapshot } from "../snapshots.ts";
import { TABLES, fingerprintOf, type SourceTree, type TreeSize } from "./source-tree.ts";
import { WriteLoad, type LoadResult } from "./write-load.ts";

/** The steps in their order, each with the step that it depends on. */
export const STEPS = {
  start: null,
  steady: "start",
  join: "steady",
  failover: "join",
  restart: "join",
  snapshot: "steady",
  backup: "steady",
  verify: "backup",
  restore: "backup",
} as const;
export type Step = keyof typeof STEPS;

export interface Measured extends Partial<LoadResult> {
  readonly seconds: number;
  /** Per member or command that does the step. */
  readonly cpuSeconds: number;
  /** The highest anonymous memory of one of them. */
  readonly peakBytes: number;
  /** CPU time of the server that sends its tree, beyond its rate in `steady`. */
  readonly senderSeconds?: number;
}

export interface LifeCycleOptions {
  readonly side: SideName;
  readonly source: SourceTree;
  /** With one voter, the new member is an observer. */
  readonly voters: 1 | 3;
  /** Is created, and removed at the end. */
  readonly folder: string;
  readonly built: BuiltPackage;
  /** The limit of each wait. */
  readonly timeoutMs: number;
}

const MIB = 1024 * 1024;
const STEADY_MS = 4000;
const SESSION_MS = 3_600_000;
/** The index of the cgroup for commands. Those of servers are their ids. */
const TOOL = 0;

function javaHeapMib({ nodes, nodeBytes }: TreeSize): number {
  return 512 + Math.ceil((nodes * (1.25 * nodeBytes + 350)) / MIB);
}

/** Returns the memory limit of one server or command. */
export function limitBytesOf(side: SideName, size: TreeSize): number {
  if (side === "apache") return Math.ceil(1.1 * javaHeapMib(size) + 256) * MIB;
  return (512 + Math.ceil((size.nodes * (1.25 * size.nodeBytes + 100)) / MIB)) * MIB;
}

export class LifeCycle implements Record<Step, () => Promise<Measured>> {
  readonly #options: LifeCycleOptions;
  readonly #ensemble: TestEnsemble;
  readonly #groups: readonly MemoryCgroup[];
  /** The bare quorum that starts with the data. The last member joins it. */
  readonly #founders: readonly number[];
  readonly #archive: string;
  /** CPU seconds per second under the write load alone, by server. */
  readonly #steadyRates = new Map<number, number>();
  /** The server of the client and of backups. It is never killed. */
  #home = 1;
  #load: WriteLoad | undefined;
  #isLoaded = false;

  private constructor(options: LifeCycleOptions, ensemble: TestEnsemble, groups: MemoryCgroup[]) {
    this.#options = options;
    this.#ensemble = ensemble;
    this.#groups = groups;
    this.#founders = ensemble.ids.slice(0, -1);
    this.#archive = path.join(options.folder, "archive");
  }

  static async layOut(options: LifeCycleOptions): Promise<LifeCycle> {
    const { side, source, voters, built, timeoutMs } = options;
    const count = Math.max(2, voters);
    const config = {
      standaloneEnabled: false,
      "autopurge.purgeInterval": 1,
      maxSessionTimeout: SESSION_MS,
      "admin.rateLimiterIntervalInMS": 0,
      // ZooKeeper must transfer and write a whole snapshot within these limits.
      ...(side === "apache" && { initLimit: 300, syncLimit: 60 }),
    };
    const groups: MemoryCgroup[] = [];
    const ensemble = await TestEnsemble.layOut(count, config, {
      defaults: {},
      baseFolder: options.folder,
      observers: voters === 1 ? [count] : [],
      timeoutMs,
      clientOptions: { sessionTimeoutMs: SESSION_MS },
      launcherOf: (id) => groups[id]!.launcher,
      argsOf: ({ zooCfgPath }) => [...built.nodeFlags, built.entryPoint, "server", zooCfgPath],
      ...(side === "apache" && { jvmFlags: [`-Xmx${javaHeapMib(source)}m`] }),
    });
    await enableAdminServers(ensemble);
    while (groups.length <= count) groups.push(new MemoryCgroup(limitBytesOf(side, source)));
    return new LifeCycle(options, ensemble, groups);
  }

  async start(): Promise<Measured> {
    const { side, source } = this.#options;
    // ZooKeeper overwrites the snapshot that it has loaded.
    const place = side === "apache" ? copyFile : link;
    for (const id of this.#founders) {
      const folder = this.#versionFolder(id);
      const file = path.join(folder, path.basename(source.file));
      await mkdir(folder);
      await place(source.file, file);
      await writeFile(file, "", { flag: "a", flush: true });
    }
    return this.#measure(this.#founders, () => this.#start(this.#founders));
  }

  /** Starts the write load, which runs until `verify` or `restore`. */
  async steady(): Promise<Measured> {
    const leader = await this.#ensemble.whenLed();
    this.#home = this.#founders.find((id) => id !== leader) ?? leader;
    this.#load = await WriteLoad.start(await this.#ensemble.client(this.#home));
    this.#isLoaded = true;
    await this.#measure([this.#home], () => sleep(2 * STEADY_MS));
    return this.#measure([this.#home], async () => {
      const before = this.#founders.map((id) => [id, this.#cpuOf(id)] as const);
      const seconds = await secondsOf(() => sleep(STEADY_MS));
      for (const [id, cpu] of before) this.#steadyRates.set(id, (this.#cpuOf(id) - cpu) / seconds);
    });
  }

  async join(): Promise<Measured> {
    const ids = this.#ensemble.ids.slice(-1);
    return this.#measure(ids, () => this.#start(ids), await this.#ensemble.whenLed());
  }

  async failover(): Promise<Measured> {
    await this.#measure([this.#home], () => sleep(STEADY_MS));
    const leader = await this.#ensemble.whenLed();
    assert.notEqual(leader, this.#home, "The leader has changed in an earlier step");
    const others = this.#ensemble.ids.filter((id) => id !== leader);
    return this.#measure(others, async () => {
      await this.#ensemble.kill(leader);
      await this.#ensemble.whenLed(others);
      await this.#ensemble.whenServing(others);
    });
  }

  /** Restarts the member that `failover` has killed, or else kills the newest one first. */
  async restart(): Promise<Measured> {
    const { ids } = this.#ensemble;
    const id = ids.find((each) => !this.#ensemble.isRunning(each)) ?? ids.length;
    await this.#ensemble.kill(id);
    return this.#measure([id], () => this.#start([id]));
  }

  snapshot(): Promise<Measured> {
    return this.#measure([this.#home], () => takeSnapshot(this.#ensemble.member(this.#home)));
  }

  backup(): Promise<Measured> {
    const args = [
      "backup",
      "create",
      this.#archive,
      "-s",
      this.#ensemble.connectString(this.#home),
    ];
    return this.#measure([TOOL], () => this.#run(TOOL, args), this.#home);
  }

  async verify(): Promise<Measured> {
    await this.#stop();
    return this.#measure([TOOL], () => this.#run(TOOL, ["backup", "verify", this.#archive]));
  }

  /** Restores a quorum onto empty disks. @throws AssertionError if it differs from the source. */
  async restore(): Promise<Measured> {
    await this.#stop();
    await this.#ensemble.wipe(this.#founders);
    let zxid = 0n;
    const restoreOne = async (id: number): Promise<void> => {
      const { zooCfgPath } = this.#ensemble.member(id);
      const json = await this.#run(id, ["restore", this.#archive, "--into", zooCfgPath, "--json"]);
      zxid = BigInt((JSON.parse(json) as { zxid: string }).zxid);
    };
    const measured = await this.#measure(this.#founders, async () => {
      const restores = this.#founders.map(restoreOne);
      await Promise.all(restores).finally(() => Promise.allSettled(restores));
      await this.#start(this.#founders);
    });
    await this.#compare(zxid);
    return measured;
  }

  /** Returns the newest snapshot of the server that the step `snapshot` uses. */
  async newestSnapshot(): Promise<{ file: string; bytes: number }> {
    const folder = this.#versionFolder(this.#home);
    const file = path.join(folder, parseSnapshotNames(await readdir(folder)).at(-1)?.name ?? "");
    return { file, bytes: (await stat(file)).size };
  }

  async dispose(): Promise<void> {
    await this.#stop();
    await this.#ensemble.dispose();
    for (const group of this.#groups) group.remove();
    await rm(this.#options.folder, { recursive: true });
  }

  async #compare(zxid: bigint): Promise<void> {
    const { file, nodes } = this.#options.source;
    const restored = await fingerprintOf((await this.newestSnapshot()).file);
    assert.deepEqual(restored, { ...(await fingerprintOf(file)), count: nodes + 1 });
    const client = await this.#ensemble.client(this.#home);
    assert.equal(await client.countDescendants(TABLES), nodes);
    const written = [...(this.#load?.stateAt(zxid) ?? [])];
    assert.notEqual(written.length, 0, "The recovery point precedes the write load");
    for (const [path, expected] of written) {
      const { data, stat } = await client.getData(path);
      assert.deepEqual({ path, zxid: stat.mzxid, data }, { path, ...expected });
    }
    await client.close();
  }

  async #measure(
    ids: readonly number[],
    work: () => Promise<unknown>,
    sender?: number,
  ): Promise<Measured> {
    // A killed server also counts as an ended child, but only stopped members run commands.
    const runsCommands = !ids.some((id) => this.#ensemble.isRunning(id));
    const readCpu = (): number =>
      sum(ids.map((id) => this.#cpuOf(id))) + (runsCommands ? readEndedChildrenSeconds() : 0);
    const countKills = (): number => sum(this.#groups.map((group) => group.killCount));
    const endLoad = this.#isLoaded ? this.#load?.measure(this.#options.timeoutMs) : undefined;
    const before = {
      cpu: readCpu(),
      sender: this.#cpuOf(sender),
      kills: countKills(),
    };
    let peakBytes = 0;
    const sample = (): void => {
      for (const id of ids) peakBytes = Math.max(peakBytes, this.#groups[id]!.anonymousBytes);
    };
    const timer = setInterval(sample, 50);
    const seconds = await secondsOf(work).finally(() => {
      clearInterval(timer);
      assert.equal(countKills(), before.kills, "A process was OOM-killed");
    });
    sample();
    const rate = sender === undefined ? undefined : this.#steadyRates.get(sender);
    return {
      seconds,
      cpuSeconds: (readCpu() - before.cpu) / ids.length,
      peakBytes,
      ...(rate !== undefined && {
        senderSeconds: Math.max(0, this.#cpuOf(sender) - before.sender - rate * seconds),
      }),
      ...(await endLoad?.()),
    };
  }

  #cpuOf(id: number | undefined): number {
    if (id === undefined || !this.#ensemble.isRunning(id)) return 0;
    return readProcessUsage(this.#ensemble.process(id).pid).cpuSeconds;
  }

  /** Kills servers that fail to start, so that they do not disturb later steps. */
  async #start(ids: readonly number[]): Promise<void> {
    try {
      await this.#ensemble.start(this.#options.side === "ours" ? "ensemble" : "apache", ids);
    } catch (error) {
      await this.#ensemble.kill(ids);
      throw error;
    }
  }

  async #stop(): Promise<void> {
    this.#isLoaded = false;
    await Promise.all([this.#load?.stop(), this.#ensemble.kill()]);
  }

  async #run(group: number, args: readonly string[]): Promise<string> {
    const { built, timeoutMs } = this.#options;
    const [shell = "", ...launcher] = this.#groups[group]!.launcher;
    const words = [...launcher, process.execPath, ...built.nodeFlags, built.entryPoint, ...args];
    return (await runCommand(shell, words, { timeoutMs })).stdout;
  }

  #versionFolder(id: number): string {
    return path.join(this.#ensemble.member(id).dataFolder, VERSION_FOLDER);
  }
}
