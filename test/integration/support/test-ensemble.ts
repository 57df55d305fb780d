/**
 * An ensemble of real server processes on loopback that a test may kill, freeze and restart. Its
 * folders and ports stay the same over restarts. The test must dispose of the ensemble. Processes
 * that still run when the test process ends are killed by their pids.
 */
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { askServerMode } from "../../support/clients/four-letter-word.ts";
import { connectStringOf, layOutEnsemble } from "../../support/ensemble/member-layout.ts";
import type { MemberLayout, ZooCfg } from "../../support/ensemble/member-layout.ts";
import { startServerProcess, waitUntilServing } from "../../support/processes/server-process.ts";
import type { ServerProcess } from "../../support/processes/server-process.ts";
import { findConfigKey } from "../../../src/config/index.ts";
import { freezeProcess } from "../../support/freeze-process.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";

const SERVING_TIMEOUT_MS = 30_000;
const POLL_MS = 25;

/** Short ticks, so that failures are noticed and sessions expire within seconds. */
const defaultConfig: ZooCfg = {
  tickTime: 500,
  initLimit: 10,
  syncLimit: 4,
  "4lw.commands.whitelist": "*",
};

/** One line of a server's log. */
export type LogRecord = Readonly<Record<string, unknown>> & { readonly message: string };

export class TestEnsemble {
  readonly #baseFolder: string;
  readonly #members: readonly MemberLayout[];
  readonly #processes = new Map<number, ServerProcess>();

  readonly #nodeFlags: readonly string[];
  readonly #properties: readonly string[];

  private constructor(
    baseFolder: string,
    members: readonly MemberLayout[],
    flags: { readonly nodeFlags: readonly string[]; readonly properties: readonly string[] },
  ) {
    this.#baseFolder = baseFolder;
    this.#members = members;
    this.#nodeFlags = flags.nodeFlags;
    this.#properties = flags.properties;
  }

  /**
   * Starts `count` servers with ids from 1 and waits until all of them serve. With
   * `ensemble.bootstrap=explicit` each gets the file with which it may begin an ensemble. `envOf`
   * returns what a server's environment has in addition to this process's. Settings that only the
   * command line can set go there.
   */
  static async start(
    count: number,
    config: ZooCfg = {},
    nodeFlags: readonly string[] = [],
    envOf: (id: number) => Readonly<Record<string, string>> = () => ({}),
  ): Promise<TestEnsemble> {
    const baseFolder = await mkdtemp(path.join(tmpdir(), "ensemble-integration-"));
    const isProperty = ([key]: [string, unknown]): boolean => findConfigKey(key)?.from === "jvm";
    const entries = Object.entries({ ...defaultConfig, ...config });
    const lines = Object.fromEntries(entries.filter((entry) => !isProperty(entry)));
    const properties = entries.filter(isProperty).map(([key, value]) => `-D${key}=${value}`);
    const members = await layOutEnsemble(count, { baseFolder, config: lines });
    const ensemble = new TestEnsemble(baseFolder, members, { nodeFlags, properties });
    try {
      if (config["ensemble.bootstrap"] === "explicit") {
        for (const { dataFolder } of members)
          await writeFile(path.join(dataFolder, "initialize"), "");
      }
      for (const id of ensemble.ids) await ensemble.startServer(id, envOf(id));
      await ensemble.whenServing();
    } catch (error) {
      await ensemble.dispose();
      throw error;
    }
    return ensemble;
  }

  /** Writes the files of `count` servers, and starts none. */
  static async layOut(
    count: number,
    config: ZooCfg,
    observers: readonly number[],
  ): Promise<TestEnsemble> {
    const baseFolder = await mkdtemp(path.join(tmpdir(), "ensemble-integration-"));
    const options = { baseFolder, config: { ...defaultConfig, ...config }, observers };
    const members = await layOutEnsemble(count, options);
    return new TestEnsemble(baseFolder, members, { nodeFlags: [], properties: [] });
  }

  get ids(): number[] {
    return this.#members.map((member) => member.id);
  }

  /** Returns the connection string of all servers, or of some. */
  connectString(ids: readonly number[] = this.ids): string {
    return connectStringOf(ids.map((id) => this.member(id)));
  }

  member(id: number): MemberLayout {
    const member = this.#members[id - 1];
    if (member === undefined) throw new RangeError(`No server ${id}`);
    return member;
  }

  clientPort(id: number): number {
    return this.member(id).ports.client;
  }

  /** Returns the process of a server that was started, dead or alive. */
  process(id: number): ServerProcess {
    const server = this.#processes.get(id);
    if (server === undefined) throw new RangeError(`Server ${id} was never started`);
    return server;
  }

  /** Starts a server, with `env` besides this process's environment, and returns at once. */
  async startServer(id: number, env: Readonly<Record<string, string>> = {}): Promise<void> {
    const { folder, zooCfgPath, ports } = this.member(id);
    const server = await startServerProcess({
      name: `server-${id}`,
      file: process.execPath,
      args: [...this.#nodeFlags, ENTRY_POINT, "server", ...this.#properties, zooCfgPath],
      folder,
      clientPort: ports.client,
      env,
    });
    this.#processes.set(id, server);
  }

  /** Kills these servers with SIGKILL, all at once; resolves when they are gone. */
  async kill(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.process(id).kill()));
  }

  /** Deletes the data of servers that are not running, but keeps their ids. */
  async wipe(...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      await rm(path.join(this.member(id).dataFolder, "version-2"), { recursive: true });
    }
  }

  /** Freezes servers: their sockets stay open and nobody answers. */
  async pause(...ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => freezeProcess(this.process(id).pid)));
  }

  resume(id: number): void {
    process.kill(this.process(id).pid, "SIGCONT");
  }

  /** Waits until these servers serve clients. */
  async whenServing(ids: readonly number[] = this.ids): Promise<void> {
    await waitUntilServing(
      ids.map((id) => this.process(id)),
      SERVING_TIMEOUT_MS,
    );
  }

  /** Waits until one of these servers leads; returns its id. */
  async whenLed(
    ids: readonly number[] = this.ids,
    timeoutMs = SERVING_TIMEOUT_MS,
  ): Promise<number> {
    const deadlineMs = performance.now() + timeoutMs;
    while (performance.now() < deadlineMs) {
      for (const id of ids) {
        if (this.process(id).hasExited()) continue;
        if ((await askServerMode("127.0.0.1", this.clientPort(id))) === "leader") return id;
      }
      await sleep(POLL_MS);
    }
    throw new Error(`None of servers ${ids.join(", ")} leads after ${timeoutMs} ms`);
  }

  /** Returns the servers that do not lead, in ascending order. */
  async followers(): Promise<number[]> {
    const leader = await this.whenLed();
    return this.ids.filter((id) => id !== leader);
  }

  /** Returns everything that a server has logged, over all its restarts. */
  log(id: number): LogRecord[] {
    const { folder } = this.member(id);
    const file = path.join(folder, `server-${id}.log`);
    if (!existsSync(file)) return [];
    const lines = readFileSync(file, "utf8").split("\n");
    return lines.filter((line) => line.startsWith("{")).flatMap(parseRecord);
  }

  /** Kills running servers and removes the folders, unless ENSEMBLE_KEEP_FOLDERS is set. */
  async dispose(): Promise<void> {
    const running = [...this.#processes.values()].filter((server) => !server.hasExited());
    await Promise.all(running.map((server) => server.kill()));
    if (process.env["ENSEMBLE_KEEP_FOLDERS"] === undefined) {
      await rm(this.#baseFolder, { recursive: true, force: true });
    } else {
      console.log(`Folders of the ensemble: ${this.#baseFolder}`);
    }
  }
}

/** Parses a line of a log. Ignores a line that is cut short because its server was killed. */
function parseRecord(line: string): LogRecord[] {
  try {
    return [JSON.parse(line) as LogRecord];
  } catch {
    return [];
  }
}

/** Polls until `isTrue` returns true; fails after `timeoutMs` with `what` in the message. */
export async function eventually(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  timeoutMs = 15_000,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isTrue())) {
    if (performance.now() > deadlineMs) throw new Error(`Not within ${timeoutMs} ms: ${what}`);
    await sleep(POLL_MS);
  }
}
