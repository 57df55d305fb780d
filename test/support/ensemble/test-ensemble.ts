/**
 * The fixture for ensembles: real server processes that a test starts, stops, kills and freezes.
 * Servers have ids from 1, and keep their folders and ports over restarts. Each one runs Ensemble
 * or Apache ZooKeeper, and can change to the other program. The test must dispose of the ensemble.
 */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import path from "node:path";
import type { ClientOptions, EnsembleClient } from "../../../src/client/index.ts";
import { findConfigKey } from "../../../src/config/keys/index.ts";
import type { ServerRole } from "../../../src/wire/index.ts";
import { askServerMode, type ServerMode } from "../clients/four-letter-word.ts";
import { DEADLINE_MS } from "../deadline.ts";
import { ENTRY_POINT } from "../entry-point.ts";
import { eventually } from "../eventually.ts";
import { freezeProcess } from "../freeze-process.ts";
import { unmountDisk } from "../mount-disk.ts";
import { startServerProcess, waitUntilServing } from "../processes/server-process.ts";
import type { ServerProcess } from "../processes/server-process.ts";
import { connect } from "../strict-client.ts";
import { connectStringOf, findMemberPorts, layOutEnsemble, serverLineOf } from "./member-layout.ts";
import type { LayoutOptions, MemberLayout, ZooCfg } from "./member-layout.ts";
import { commandOf, type Program, type ProgramOptions } from "./programs.ts";
import { STABLE_LEADER, withElectionTimeout } from "./timing.ts";

/** Short ticks, so that sessions expire within seconds. */
const SHORT_TICKS: ZooCfg = { tickTime: 500, ...STABLE_LEADER, "4lw.commands.whitelist": "*" };

interface Run {
  readonly program?: Program;
  readonly env?: Record<string, string> | undefined;
}

/** The layout decides on network and disk. */
export interface EnsembleOptions
  extends ProgramOptions, Omit<LayoutOptions, "baseFolder" | "config"> {
  /** Whether servers that start one by one get no file `initialize`. @default false */
  readonly awaitsAllVoters?: boolean;
  /** The settings that the test's own override. @default ticks of 500 ms, and a stable leader */
  readonly defaults?: ZooCfg;
  /** A folder that the caller removes. @default a temporary one, which `dispose` removes */
  readonly baseFolder?: string;
  /** The limit of each wait for servers. @default DEADLINE_MS */
  readonly timeoutMs?: number;
  /** Further options of the clients that `client` connects. */
  readonly clientOptions?: ClientOptions;
}

/** One server, or several. */
type Ids = number | readonly number[];

/** One line of an Ensemble server's log. */
export type LogRecord = Readonly<Record<string, unknown>> & { readonly message: string };

export class TestEnsemble {
  /** Holds the folders of all servers. */
  readonly folder: string;
  /** The settings that all servers were laid out with. */
  readonly config: ZooCfg;
  readonly timeoutMs: number;
  readonly #members: MemberLayout[];
  readonly #options: EnsembleOptions;
  readonly #processes = new Map<number, ServerProcess>();
  readonly #programs = new Map<number, Program>();
  readonly #clients: EnsembleClient[] = [];

  private constructor(
    folder: string,
    config: ZooCfg,
    members: MemberLayout[],
    options: EnsembleOptions,
  ) {
    this.folder = folder;
    this.config = config;
    this.timeoutMs = options.timeoutMs ?? DEADLINE_MS;
    this.#members = members;
    this.#options = options;
  }

  /** Writes the files of `count` servers, and starts none. */
  static async layOut(
    count: number,
    settings: ZooCfg = {},
    options: EnsembleOptions = {},
  ): Promise<TestEnsemble> {
    const baseFolder = options.baseFolder ?? (await mkdtemp(path.join(tmpdir(), "ensemble-test-")));
    const merged = { ...(options.defaults ?? SHORT_TICKS), ...settings };
    const config = count === 1 ? merged : withElectionTimeout(merged);
    const members = await layOutEnsemble(count, { ...options, baseFolder, config });
    return new TestEnsemble(baseFolder, config, members, options);
  }

  /**
   * Starts `count` Ensemble servers and waits until all of them serve. Settings that only the
   * command line can set go there. With `ensemble.bootstrap=explicit` each server gets the file
   * with which it may begin an ensemble.
   */
  static async start(
    count: number,
    settings: ZooCfg = {},
    options: Omit<EnsembleOptions, "argsOf"> = {},
  ): Promise<TestEnsemble> {
    const isProperty = ([key]: [string, unknown]): boolean => findConfigKey(key)?.from === "jvm";
    const entries = Object.entries(settings);
    const lines = Object.fromEntries(entries.filter((entry) => !isProperty(entry)));
    const properties = entries.filter(isProperty).map(([key, value]) => `-D${key}=${value}`);
    const ensemble = await TestEnsemble.layOut(count, lines, {
      ...options,
      argsOf: ({ zooCfgPath }) => [ENTRY_POINT, "server", ...properties, zooCfgPath],
    });
    return ensemble.setUp(async () => {
      if (settings["ensemble.bootstrap"] === "explicit") await ensemble.initialize();
      await ensemble.start("ensemble");
    });
  }

  /** Runs `work` and returns this ensemble. Disposes of it if `work` fails. */
  async setUp(work: () => Promise<void>): Promise<this> {
    try {
      await work();
      return this;
    } catch (error) {
      await this.dispose();
      throw error;
    }
  }

  get members(): readonly MemberLayout[] {
    return this.#members;
  }

  get ids(): number[] {
    return this.#members.map((member) => member.id);
  }

  member(id: number): MemberLayout {
    const member = this.#members[id - 1];
    if (member === undefined) throw new RangeError(`No server ${id}`);
    return member;
  }

  clientPort(id: number): number {
    return this.member(id).ports.client;
  }

  connectString(ids: Ids = this.ids): string {
    return connectStringOf(listOf(ids).map((id) => this.member(id)));
  }

  /** Returns a server's line for reconfigurations. */
  serverLine(id: number, role?: ServerRole): string {
    return serverLineOf(this.member(id), role);
  }

  /** Gives a server other ports, for its line and for connections to it from now on. */
  async movePorts(id: number): Promise<void> {
    this.#members[id - 1] = { ...this.member(id), ports: await findMemberPorts() };
  }

  /** Returns the process of a server that was started, dead or alive. */
  process(id: number): ServerProcess {
    const server = this.#processes.get(id);
    if (server === undefined) throw new RangeError(`Server ${id} was never started`);
    return server;
  }

  isRunning(id: number): boolean {
    return this.#processes.get(id)?.hasExited() === false;
  }

  /** Returns the program that a server runs or ran last; Ensemble before its first start. */
  programOf(id: number): Program {
    return this.#programs.get(id) ?? "ensemble";
  }

  /**
   * Starts a server and returns at once. It runs `program`, by default the one that it ran last.
   * `env` is added to its environment for this run. At its first start, it does not wait for the
   * other voters, unless the ensemble has the option `awaitsAllVoters`.
   */
  async startServer(id: number, run: Run = {}): Promise<void> {
    await this.#letBeginEarly(id);
    await this.#launch(id, run);
  }

  /** Gives servers the file with which they vote with their disks as they are. */
  async initialize(ids: Ids = this.ids): Promise<void> {
    for (const id of listOf(ids))
      await writeFile(path.join(this.member(id).dataFolder, "initialize"), "");
  }

  /** Gives a new server the file with which it votes before all voters are present. */
  async #letBeginEarly(id: number): Promise<void> {
    const { dataFolder } = this.member(id);
    const isExplicit = "ensemble.bootstrap" in this.config || "db.autocreate" in this.config;
    const isNew = !this.#processes.has(id) && !existsSync(path.join(dataFolder, "version-2"));
    const isNeeded = this.ids.length > 1 && !isExplicit && this.#options.awaitsAllVoters !== true;
    if (isNew && isNeeded && existsSync(dataFolder)) await this.initialize(id);
  }

  async #launch(id: number, run: Run): Promise<void> {
    const { program = this.programOf(id) } = run;
    const member = this.member(id);
    const { words, env } = await commandOf(program, member, this.#options);
    const [file = "", ...args] = this.#options.network?.commandOf(id, words) ?? words;
    const server = await startServerProcess({
      name: `${program}-${id}`,
      file,
      args,
      folder: member.folder,
      host: member.host,
      clientPort: member.ports.client,
      env: { ...env, ...run.env },
    });
    this.#processes.set(id, server);
    this.#programs.set(id, program);
  }

  /** Starts servers with `program`, and waits until all of them serve. */
  async start(program: Program, ids: Ids = this.ids): Promise<void> {
    const areAll = listOf(ids).length === this.ids.length;
    for (const id of listOf(ids))
      await (areAll ? this.#launch(id, { program }) : this.startServer(id, { program }));
    await this.whenServing(ids);
  }

  /** Asks servers to stop, all at once; resolves when they are gone. */
  async stop(ids: Ids = this.ids): Promise<void> {
    await Promise.all(this.#started(ids).map((server) => server.stop()));
  }

  /** Kills servers with SIGKILL, all at once; resolves when they are gone. */
  async kill(ids: Ids = this.ids): Promise<void> {
    await Promise.all(this.#started(ids).map((server) => server.kill()));
  }

  /** Freezes servers: their sockets stay open and nobody answers. */
  async pause(ids: Ids): Promise<void> {
    await Promise.all(listOf(ids).map((id) => freezeProcess(this.process(id).pid)));
  }

  resume(id: number): void {
    process.kill(this.process(id).pid, "SIGCONT");
  }

  /** Deletes the data of servers that are not running. Their ids stay, except on blank disks. */
  async wipe(ids: Ids): Promise<void> {
    for (const { dataFolder } of listOf(ids).map((id) => this.member(id))) {
      const data = this.#options.disk === "blank" ? dataFolder : path.join(dataFolder, "version-2");
      await rm(data, { recursive: true });
      await mkdir(dataFolder, { recursive: true });
    }
  }

  /** Returns the mode that a server reports; undefined if it does not serve or does not answer. */
  async mode(id: number): Promise<ServerMode | undefined> {
    const { host, ports } = this.member(id);
    return this.isRunning(id) ? askServerMode(host, ports.client) : undefined;
  }

  /**
   * Waits until these servers serve clients.
   * @throws Error with the end of the log when one ends or does not serve in time.
   */
  async whenServing(ids: Ids = this.ids, timeoutMs = this.timeoutMs): Promise<void> {
    const servers = listOf(ids).map((id) => this.process(id));
    await waitUntilServing(servers, timeoutMs);
  }

  /** Waits until one of these servers leads, or runs alone as a standalone one; returns its id. */
  async whenLed(ids: readonly number[] = this.ids, timeoutMs = this.timeoutMs): Promise<number> {
    let leader = 0;
    const isLed = async (): Promise<boolean> => {
      const isAlone = this.ids.filter((id) => this.isRunning(id)).length === 1;
      for (leader of ids) {
        const mode = await this.mode(leader);
        if (mode === "leader" || (mode === "standalone" && isAlone)) return true;
      }
      return false;
    };
    await eventually(`one of servers ${ids.join(", ")} leads`, isLed, timeoutMs);
    return leader;
  }

  /** Returns the servers that do not lead, in ascending order. */
  async followers(): Promise<number[]> {
    const leader = await this.whenLed();
    return this.ids.filter((id) => id !== leader);
  }

  /** Connects a client to these servers; `dispose` closes it. */
  async client(ids: Ids = this.ids): Promise<EnsembleClient> {
    const client = await connect(this.connectString(ids), {
      sessionTimeoutMs: 10_000,
      firstConnectTimeoutMs: this.timeoutMs,
      ...this.#options.clientOptions,
    });
    this.#clients.push(client);
    return client;
  }

  /** Returns what a server has logged in all its runs of `program`; empty if there were none. */
  logText(id: number, program = this.programOf(id)): string {
    const file = path.join(this.member(id).folder, `${program}-${id}.log`);
    return existsSync(file) ? readFileSync(file, "utf8") : "";
  }

  /** Returns the records that a server has logged in all its runs of Ensemble. */
  log(id: number): LogRecord[] {
    const lines = this.logText(id, "ensemble").split("\n");
    return lines.filter((line) => line.startsWith("{")).flatMap(parseRecord);
  }

  /** Kills running servers, and removes their folders unless ENSEMBLE_KEEP_FOLDERS is set. */
  async dispose(): Promise<void> {
    const { disk, network, baseFolder } = this.#options;
    for (const client of this.#clients) void client.close();
    await this.kill();
    network?.close();
    if (typeof disk === "object")
      for (const member of this.#members) unmountDisk(member.dataFolder);
    if (baseFolder !== undefined) return;
    if (process.env["ENSEMBLE_KEEP_FOLDERS"] === undefined) {
      await rm(this.folder, { recursive: true, force: true });
    } else {
      console.log(`Folders of the ensemble: ${this.folder}`);
    }
  }

  #started(ids: Ids): ServerProcess[] {
    return listOf(ids).flatMap((id) => this.#processes.get(this.member(id).id) ?? []);
  }
}

function listOf(ids: Ids): readonly number[] {
  return typeof ids === "number" ? [ids] : ids;
}

/** Parses a line of a log. Ignores a line that is cut short because its server was killed. */
function parseRecord(line: string): LogRecord[] {
  try {
    return [JSON.parse(line) as LogRecord];
  } catch {
    return [];
  }
}
