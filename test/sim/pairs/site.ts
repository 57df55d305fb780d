/**
 * Three simulated servers with default timeouts, and a machine for their clients. No delay is
 * random, so two runs differ only by their options.
 */
import { systemTimers } from "../../../src/system/index.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { formatZooCfg } from "../../support/ensemble/member-layout.ts";
import { Tcp } from "../machine/tcp.ts";
import { optionsOf } from "../mistakes/options.ts";
import { Stage } from "../mistakes/stage.ts";
import { clientPort } from "../servers/config-files.ts";
import { ServerMachine, configFile } from "../servers/server-machine.ts";
import { lan, manualSettings } from "../servers/stage.ts";
import { Violation } from "../violation.ts";
import { Application } from "./application.ts";
import {
  KEY_FILE,
  PEM_FILE,
  TENANTS,
  TENANTS_FILE,
  settingsOf,
  type OptionName,
} from "./options.ts";

const CLIENT_LATENCY_MS = 10;
const WAIT_MS_MAX = 300_000;

/** The servers' wall clocks are years behind. */
const { key, cert } = new TestAuthority("server", undefined, [-10_000, 1]).credentials;

export class Site extends Stage {
  override readonly random = { next: () => 0.4 };
  override readonly network = new Tcp(this.scheduler, this.random, { ...lan, delayMinMs: 1 });
  override readonly options = {
    ...manualSettings,
    observers: 0,
    clockDrift: 0,
    sessionTimeoutMs: 30_000,
    preAllocKb: 64,
    txnLogLimitKb: 0,
  };
  readonly servers = [1n, 2n, 3n].map((sid) => new ServerMachine(sid, this));
  /** The server that clients try first. */
  readonly home = this.servers[1]!;
  /** The clients whose losses count. */
  readonly app: Application;
  readonly neighbour: Application;
  readonly on: readonly OptionName[];
  /** The port that clients connect to. */
  readonly port: number;
  readonly #process = this.newProcess();

  constructor(
    { condition, on }: { condition: string; on: readonly OptionName[] },
    print?: (line: string) => void,
  ) {
    super(1, optionsOf(1), print);
    this.on = on;
    const { server, client } = settingsOf(on);
    this.port = Number(server["ensemble.externalPort"] ?? clientPort);
    // With 4 MiB, the guard allows 1 MiB of data.
    const limitMiB = condition === "full-memory" ? 4 : 8192;
    const lines = formatZooCfg({ "ensemble.memoryLimitInMb": limitMiB, ...server });
    for (const { disk } of this.servers) {
      disk.install(configFile, disk.file(configFile, "open").bytes.toString() + lines);
      disk.install(KEY_FILE, Buffer.alloc(32, 1).toString("base64"));
      disk.install(TENANTS_FILE, TENANTS);
      disk.install(PEM_FILE, key + cert);
    }
    this.network.acceptsLast = true;
    this.network.latencyMs = (...ends) =>
      ends.some(({ port }) => port === this.port) ? CLIENT_LATENCY_MS : 0;
    const addresses = [1, 2, 0].map((index) => `${this.servers[index]!.host}:${this.port}`).join();
    const timers = { ...systemTimers, ...this.#process.clock };
    this.app = new Application(addresses, { ...client, timers, logger: this.loggerOf(0n) });
    this.neighbour = new Application(addresses, { ...client, timers });
  }

  get leader(): ServerMachine {
    return this.servers.find(({ isLeading }) => isLeading)!;
  }

  /** Begins work on the clients' machine. A rejection fails the run. */
  begin(work: () => Promise<unknown>): void {
    this.#process.enter(() => void work());
  }

  /** Lets time pass until the work is done, and returns its result. */
  finish<T>(work: () => Promise<T>): T {
    const results: T[] = [];
    this.begin(async () => results.push(await work()));
    this.expect("clients finish", () => results.length > 0);
    return results[0]!;
  }

  expect(rule: string, isDone: () => boolean): void {
    if (!this.until(isDone, WAIT_MS_MAX)) throw new Violation(rule, `not in ${WAIT_MS_MAX} ms`);
  }
}
