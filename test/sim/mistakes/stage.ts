/**
 * The clock, the network and the trace of a run. The administrator's code runs outside of the
 * simulated time, and lets it pass by `wait`, `until` and `run`.
 */
import { nullLogger, randomInt, seededRandom, toError } from "../../../src/base/index.ts";
import type { LogFields, Logger, Random } from "../../../src/base/index.ts";
import { formatHex } from "../../../src/wire/index.ts";
import type { Disk } from "../machine/disk.ts";
import { FileOperations, attachDisk } from "../machine/file-operations.ts";
import { attachNetwork } from "../machine/net.ts";
import { Process } from "../machine/process.ts";
import { Tcp } from "../machine/tcp.ts";
import { Scheduler } from "../scheduler.ts";
import { optionsOf, type SimOptions } from "../servers/options.ts";
import type { MachineWorld } from "../servers/world.ts";
import { Violation } from "../violation.ts";
import { pick, type MistakeOptions } from "./options.ts";

/** A time from which a restore takes its epoch. */
export const WALL_START_MS = 1_800_000_000_000;

const COMMAND_MS_MAX = 30_000;

export class Stage implements MachineWorld {
  readonly scheduler = new Scheduler();
  readonly random: Random;
  readonly network: Tcp;
  readonly options: SimOptions;
  readonly settings: MistakeOptions;
  /** How often each mistake, step and clause of the rule has occurred. */
  readonly counts: Record<string, number> = {};
  excuses: (sid: bigint, error: unknown) => boolean = () => false;
  readonly #print: ((line: string) => void) | undefined;
  #failure: Error | undefined;

  constructor(seed: number, settings: MistakeOptions, print?: (line: string) => void) {
    const times = { delayMinMs: 0, delayMaxMs: settings.delayMaxMs, spikeChance: 0, spikeMs: 0 };
    this.random = seededRandom(seed);
    this.network = new Tcp(this.scheduler, this.random, times);
    this.options = { ...optionsOf(seed), clockDrift: 0, disk: { syncMinMs: 0, syncMaxMs: 3 } };
    this.settings = settings;
    this.#print = print;
  }

  turnDelayMs(): number {
    return this.chance(0.7) ? 0 : this.between(0, 3);
  }

  uncaught(process: Process, error: unknown): void {
    this.note(0n, `uncaught in ${process.machine}`, error);
    this.#failure ??= error instanceof Error ? error : new Error(String(error));
  }

  note(who: bigint, what: string, ...details: unknown[]): void {
    const time = String(this.scheduler.nowMs).padStart(7);
    this.#print?.(`${time} [${who === 0n ? "-" : who}] ${what} ${details.map(show).join(" ")}`);
  }

  count(what: string, by = 1): void {
    this.counts[what] = (this.counts[what] ?? 0) + by;
  }

  loggerOf(sid: bigint): Logger {
    if (this.#print === undefined) return nullLogger;
    const log = (message: string, fields: LogFields = {}): void => {
      const shown = Object.entries(fields).map(([key, value]) => `${key}=${show(value)}`);
      this.note(sid, `  "${message}"`, ...shown);
    };
    const logger = { ...nullLogger, info: log, warn: log, error: log, child: (): Logger => logger };
    return logger;
  }

  chance(share: number): boolean {
    return this.random.next() < share;
  }

  between(least: number, most: number): number {
    return randomInt(this.random, least, most + 1);
  }

  pick<const T>(from: readonly T[]): T {
    return pick(this.random, from);
  }

  /** Returns `count` of the items, in a random order. */
  some<T>(from: readonly T[], count = from.length): T[] {
    const left = [...from];
    return Array.from(
      { length: count },
      () => left.splice(this.between(0, left.length - 1), 1)[0]!,
    );
  }

  wait(ms: number): void {
    this.until(() => false, ms);
  }

  /** Returns whether `isDone` came true in time. */
  until(isDone: () => boolean, msMax: number): boolean {
    const isOver = (): boolean => this.#failure !== undefined || isDone();
    if (!isOver()) this.scheduler.run(this.scheduler.nowMs + msMax, isOver);
    if (this.#failure !== undefined) throw this.#failure;
    return isDone();
  }

  /** Returns a new process on a machine of clients. */
  newProcess(): Process {
    const monotonicMs = (): number => this.scheduler.nowMs;
    const clock = { rate: 1, monotonicMs, wallMs: () => WALL_START_MS + monotonicMs() };
    const process = new Process(this, { machine: "10.1.0.1", life: 1 }, clock);
    attachNetwork(process, this.network);
    return process;
  }

  /** Runs a command to its end, and returns its result or throws its error. */
  run<T>(command: (process: Process) => Promise<T>, disk?: Disk): T {
    const process = this.newProcess();
    if (disk !== undefined) {
      attachDisk(process, new FileOperations(disk, this.random, this.options.disk));
    }
    const outcomes: PromiseSettledResult<T>[] = [];
    process.enter(() => {
      void Promise.allSettled([command(process)]).then((all) => outcomes.push(...all));
    });
    this.until(() => outcomes.length > 0, COMMAND_MS_MAX);
    process.end();
    const [outcome] = outcomes;
    if (outcome === undefined) throw new Violation("commands end", "one still runs");
    if (outcome.status === "rejected") throw toError(outcome.reason);
    return outcome.value;
  }
}

function show(value: unknown): string {
  if (typeof value === "bigint") return formatHex(value);
  return value instanceof Error ? value.message : String(value);
}
