/** Simulated servers whose files of tenants an administrator edits, and the machines of clients. */
import { connect, type ClientOptions, type EnsembleClient } from "../../../src/client/index.ts";
import { systemTimers } from "../../../src/system/index.ts";
import type { Process } from "../machine/process.ts";
import { optionsOf } from "../mistakes/options.ts";
import { Stage } from "../mistakes/stage.ts";
import { clientPort, configFiles } from "../servers/config-files.ts";
import { ServerMachine, configFile } from "../servers/server-machine.ts";
import { manualSettings } from "../servers/stage.ts";
import { Violation } from "../violation.ts";

const TENANTS_FILE = "/conf/tenants";
/** Longer than a round, so that a session that ends in one was revoked. */
const SESSION_TIMEOUT_MS = 120_000;
const WAIT_MS_MAX = 30_000;

export interface Client {
  readonly process: Process;
  readonly client: EnsembleClient;
  readonly sessionId: bigint;
}

export class Site extends Stage {
  override readonly options = {
    ...manualSettings,
    voters: this.pick([3, 3, 5]),
    observers: this.pick([0, 1]),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    snapCount: this.pick([100, 100_000]),
    preAllocKb: 64,
  };
  readonly servers = Array.from(
    { length: this.options.voters + this.options.observers },
    (_, index) => new ServerMachine(BigInt(index + 1), this),
  );
  readonly voters = this.servers.slice(0, this.options.voters);
  /** The servers that run with `ensemble.tenants.file`. */
  readonly #withKey = new Set<ServerMachine>();

  constructor(seed: number, print?: (line: string) => void) {
    super(seed, optionsOf(seed), print);
  }

  get leader(): ServerMachine | undefined {
    return this.servers.find(({ isLeading, isServing }) => isLeading && isServing);
  }

  /** Gives a server a file, or takes its setting away, and makes it load that. */
  deploy(server: ServerMachine, text: string | null, by: "reload" | "restart"): void {
    this.note(server.sid, `gets by ${by}:`, text?.replaceAll("\n", " "));
    const plain = new Map(configFiles(server.sid, this.options)).get(configFile)!;
    const key = text === null ? "" : `ensemble.tenants.file=${TENANTS_FILE}\n`;
    server.disk.install(configFile, plain + key);
    if (text !== null) server.disk.install(TENANTS_FILE, text);
    const canReload = text !== null && this.#withKey.has(server);
    if (text === null) this.#withKey.delete(server);
    else this.#withKey.add(server);
    if (by === "reload" && canReload && server.reload()) return;
    server.crash(false);
    server.start();
  }

  settle(): void {
    this.expect("all serve", () => this.servers.every(({ isServing }) => isServing));
  }

  /** Connects a client on a machine of its own, to any server or to one. */
  connect(options: ClientOptions, server?: ServerMachine): Client {
    const process = this.newProcess();
    const hosts = (server ? [server] : this.servers).map(({ host }) => `${host}:${clientPort}`);
    const all = {
      ...{ timers: { ...systemTimers, ...process.clock }, random: this.random },
      ...{ sessionTimeoutMs: SESSION_TIMEOUT_MS, followMembers: false, renewSession: false },
      ...{ connectTimeoutMs: 1000, exactlyOnce: false },
      ...options,
    };
    const client = this.finish(process, () => connect(hosts.join(), all));
    return { process, client, sessionId: client.sessionId };
  }

  /** Lets time pass until the work is done, and returns its result. A rejection fails the run. */
  finish<T>(process: Process, work: () => Promise<T>): T {
    const results: T[] = [];
    process.enter(() => void work().then((result) => results.push(result)));
    this.expect("clients finish", () => results.length > 0);
    return results[0]!;
  }

  expect(rule: string, isDone: () => boolean, msMax = WAIT_MS_MAX): void {
    if (!this.until(isDone, msMax)) throw new Violation(rule, `not in ${msMax} ms`);
  }
}
