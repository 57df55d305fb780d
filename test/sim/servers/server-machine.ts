/**
 * One simulated machine with a server on it: its disk, its clock, and the life of the process. The
 * server is the shipped one (`startServer`) with its `zoo.cfg`, on a simulated Node. A supervisor
 * restarts the server after it has ended.
 */
import { errnoOf, randomInt } from "../../../src/base/index.ts";
import { loadServerConfig } from "../../../src/config/index.ts";
import { startServer } from "../../../src/server/index.ts";
import type { Leadership } from "../../../src/server/requests/leadership.ts";
import type { Replica } from "../../../src/server/replica/replica.ts";
import {
  StorageError,
  isCorruption,
  parseLogNames,
  parseSnapshotNames,
} from "../../../src/storage/index.ts";
import { Disk } from "../machine/disk.ts";
import { FileOperations, attachDisk, type OperationKind } from "../machine/file-operations.ts";
import { attachNetwork } from "../machine/net.ts";
import { Process } from "../machine/process.ts";
import type { SimFile } from "../machine/sim-file.ts";
import { Violation } from "../violation.ts";
import { configFiles, dataFolder, firstRoles, hostOf } from "./config-files.ts";
import { checkPurged, checkReleased } from "./leak-check.ts";
import type { RotTarget } from "./options.ts";
import type { MachineWorld, Server } from "./world.ts";

export const configFile = "/conf/zoo.cfg";

/** Longest pause before a server that has ended is restarted, in ms. */
const restartMaxMs = 500;

export class ServerMachine implements Server {
  readonly sid: bigint;
  readonly host: string;
  readonly disk = new Disk();
  readonly #world: MachineWorld;
  readonly #rate: number;
  readonly #monotonicStartMs: number;
  #wallOffsetMs: number;
  #process: Process | undefined;
  #files: FileOperations | undefined;
  #stop: (() => void) | undefined;
  #reload: (() => void) | undefined;
  #replica: Replica | undefined;
  #leadership: Leadership | undefined;
  #lives = 0;
  /** Whether the disk was made to fail, in which case the server should give up. */
  #mayGiveUp = false;
  /** Whether a bit of its history was changed. */
  #isRotten = false;
  #isDown = false;
  #hasServed = false;
  #skewed: Replica["tree"] | undefined;
  #skewCount = 0;

  constructor(sid: bigint, world: MachineWorld) {
    const { random, options } = world;
    this.sid = sid;
    this.host = hostOf(sid);
    this.#world = world;
    this.#rate = 1 + (random.next() * 2 - 1) * options.clockDrift;
    this.#monotonicStartMs = randomInt(random, 0, 1_000_000);
    this.#wallOffsetMs = 1_700_000_000_000 + randomInt(random, -5_000, 5_000);
    for (const [path, text] of configFiles(sid, options)) this.disk.install(path, text);
    if (options.isInitialised === true && firstRoles(options).has(sid)) {
      // This file lets an empty disk vote at once. The server removes it at its first start.
      this.disk.install(`${dataFolder}initialize`, "");
    }
  }

  get awaitsFirstData(): boolean {
    this.#hasServed ||= this.isServing;
    const { options } = this.#world;
    return !this.#hasServed && options.isInitialised !== true && firstRoles(options).has(this.sid);
  }

  get process(): Process | undefined {
    return this.#process;
  }

  get replica(): Replica | undefined {
    return this.#replica;
  }

  get isServing(): boolean {
    return this.#replica?.isServing === true;
  }

  get isLeading(): boolean {
    return this.#replica?.peer.role === "leading";
  }

  start(): void {
    if (this.#process !== undefined) return;
    const world = this.#world;
    this.#isDown = false;
    this.#lives += 1;
    const process = new Process(
      world,
      { machine: this.host, life: this.#lives },
      {
        rate: this.#rate,
        monotonicMs: () => Math.floor(world.scheduler.nowMs * this.#rate) + this.#monotonicStartMs,
        wallMs: () => Math.floor(world.scheduler.nowMs * this.#rate) + this.#wallOffsetMs,
      },
    );
    const files = new FileOperations(this.disk, world.random, world.options.disk);
    files.whenCounted = () => this.crash(true);
    attachDisk(process, files);
    attachNetwork(process, world.network);
    process.whenOver(() => files.abandon());
    this.#process = process;
    this.#files = files;
    world.network.setUp(this.host, true);
    world.note(this.sid, "starts", this.#lives);
    process.enter(() => this.#main(process));
  }

  crash(isPowerLoss: boolean): void {
    this.#hasServed ||= this.isServing;
    const process = this.#process;
    if (process === undefined) return;
    this.#world.note(this.sid, isPowerLoss ? "loses its power" : "is killed");
    this.#end(process, isPowerLoss);
    if (isPowerLoss) this.disk.crash(this.#world.random);
  }

  crashAfter(operationCount: number): void {
    if (this.#files !== undefined) this.#files.countdown = operationCount;
  }

  stop(): void {
    const { process } = this;
    if (process === undefined || this.#stop === undefined) return;
    this.#world.note(this.sid, "is asked to stop");
    process.enter(this.#stop);
  }

  /** Sends SIGHUP. Returns false if the server has not started yet. */
  reload(): boolean {
    if (this.#reload !== undefined) this.process?.enter(this.#reload);
    return this.#reload !== undefined;
  }

  /** Keeps the supervisor from starting the server again, until the next `start`. */
  keepDown(): void {
    this.#isDown = true;
  }

  freeze(): void {
    this.#process?.freeze();
    this.#world.note(this.sid, "freezes");
  }

  thaw(): void {
    if (this.#process?.isFrozen !== true) return;
    this.#world.note(this.sid, "thaws");
    this.#process.thaw();
  }

  failDisk(): void {
    this.#mayGiveUp = true;
    this.disk.nextError = "EIO";
  }

  intercept(errorOf: (kind: OperationKind) => string | undefined): void {
    this.#files!.intercept = (kind) => {
      const error = errorOf(kind);
      // A serving server has its state in memory, so a failed read must not end it.
      if (error !== undefined && (kind !== "read" || !this.isServing)) this.#mayGiveUp = true;
      return error;
    };
  }

  /** Writes a snapshot, and checks that the purge after it leaves nothing needless. */
  purge(done: () => void): void {
    const retry = (): void => this.#world.scheduler.after(100, () => this.purge(done));
    if (!this.isServing) {
      retry();
      return;
    }
    this.process?.enter(() => {
      void this.#replica?.takeSnapshot().then(
        () => {
          checkPurged(this, this.#isRotten);
          done();
        },
        (error: unknown) => {
          if (!(error instanceof StorageError)) throw error;
          // A change of role cancels a snapshot, as it must. One also fails if its directory was
          // just deleted, which the admin command reports to its caller.
          const deletes = (this.#world.options.faults.deleteEveryMs ?? 0) > 0;
          const isDeleted = deletes && errnoOf(error.cause) === "ENOENT";
          if (error.code !== "cancelled" && !isDeleted) throw error;
          retry();
        },
      );
    });
  }

  jumpClock(byMs: number): void {
    this.#wallOffsetMs += byMs;
    this.#world.note(this.sid, "wall clock jumps", byMs);
  }

  wipe(): void {
    this.#world.note(this.sid, "loses its disk");
    this.disk.wipe(`${dataFolder}version-2`);
    this.disk.wipe(`${dataFolder}ensemble`);
  }

  rot(target: RotTarget): SimFile | undefined {
    const { random } = this.#world;
    const files = {
      any: () => [...this.#historyFiles()],
      "newest-log": () => this.#logs().slice(-1),
      "newest-snapshot": () => this.#sortedFiles(parseSnapshotNames).slice(-1),
    }[target]();
    const chosen = files[randomInt(random, 0, Math.max(1, files.length))];
    if (chosen === undefined) return undefined;
    const [path, file] = chosen;
    this.#world.note(this.sid, `has a rotten bit in ${path}`);
    file.rot(random);
    this.#isRotten = true;
    return file;
  }

  get isSkewed(): boolean {
    return this.#skewed !== undefined && this.#skewed === this.#replica?.tree;
  }

  get skewCount(): number {
    return this.#skewCount;
  }

  skew(): boolean {
    // A server sets only so many histories aside.
    const aside = [...this.disk.filesUnder(`${dataFolder}version-2/quarantine-3`)];
    if (!this.isServing || aside.length > 0) return false;
    this.#world.note(this.sid, "has another tree");
    this.#skewed = this.#replica?.tree;
    this.#skewed?.digestSum.replace(0, 1);
    this.#skewCount += 1;
    return true;
  }

  needs(file: SimFile): boolean {
    for (const [, other] of this.#historyFiles()) if (other === file) return true;
    return false;
  }

  handOver(target: bigint | undefined): void {
    this.#world.note(this.sid, "is asked to hand over to", target);
    this.process?.enter(() => {
      this.#leadership?.handOver(target).then(
        ({ kind, leader }) => this.#world.note(this.sid, kind, leader),
        (error: unknown) => this.#world.uncaught(this.process!, error),
      );
    });
  }

  takesPart(replica: Replica): void {
    this.#replica = replica;
  }

  canHandOver(leadership: Leadership): void {
    this.#leadership = leadership;
  }

  /** Returns the log files, oldest first. */
  #logs(): (readonly [path: string, file: SimFile])[] {
    return this.#sortedFiles(parseLogNames);
  }

  #sortedFiles(parse: typeof parseLogNames): (readonly [path: string, file: SimFile])[] {
    const folder = `${dataFolder}version-2/`;
    const files = new Map(this.disk.filesUnder(folder));
    const sorted = parse([...files.keys()].map((path) => path.slice(folder.length)));
    return sorted.map(({ name }) => [folder + name, files.get(folder + name)!]);
  }

  /** Yields the logs and snapshots that a server may read at its start. */
  *#historyFiles(): Generator<readonly [path: string, file: SimFile]> {
    for (const kind of ["log.", "snapshot."]) {
      yield* this.disk.filesUnder(`${dataFolder}version-2/${kind}`);
    }
  }

  /** Simulated work takes no time, so the server's stopwatch advances by itself at each reading. */
  #stopwatchOf({ clock }: Process): () => number {
    const { random, options } = this.#world;
    const { workMsMax = 0 } = options;
    let workedMs = 0;
    return () => {
      if (workMsMax > 0) workedMs += random.next() * workMsMax;
      return clock.monotonicMs() + workedMs;
    };
  }

  #main(process: Process): void {
    const logger = this.#world.loggerOf(this.sid);
    // Only Ensemble's own files may have limits as small as the simulation needs.
    const readConfig = () => loadServerConfig(configFile, { isOwnFile: true });
    const deterministic = { clock: process.clock, triesPeers: false, hashesInPool: false };
    const stopwatch = this.#stopwatchOf(process);
    startServer({ config: readConfig(), readConfig, logger, ...deterministic, stopwatch }).then(
      (server) => {
        this.#reload = () => void server.reload();
        this.#stop = () => {
          server.stop().catch((error: unknown) => this.#giveUp(process, error));
        };
        server.done.then(
          () => {
            if (process.isAlive) checkReleased(this, this.#files!.openPaths);
            this.#exit(process);
          },
          (error: unknown) => this.#giveUp(process, error),
        );
      },
      (error: unknown) => this.#giveUp(process, error),
    );
  }

  /** Ends the process after an error. @throws Violation unless a disk fault explains the error. */
  #giveUp(process: Process, error: unknown): void {
    if (!process.isAlive) return;
    // A running server that finds damage ends. The next start deals with the damage.
    const isRot = this.#isRotten && this.#replica !== undefined && isCorruption(error);
    // No disk fault excuses a server that stumbles over its own leftovers.
    const isOwnFault = error instanceof StorageError && errnoOf(error.cause) === "EEXIST";
    if (
      (!this.#mayGiveUp || isOwnFault) &&
      !isRot &&
      this.#world.excuses?.(this.sid, error) !== true
    ) {
      if (error instanceof Violation) throw error;
      const message = error instanceof Error ? error.message : String(error);
      throw new Violation("servers run until they are stopped", `server ${this.sid}: ${message}`);
    }
    this.#world.note(this.sid, "gives up", String(error));
    this.#exit(process);
  }

  #exit(process: Process): void {
    if (!process.isAlive) return;
    this.#world.note(this.sid, "exits");
    this.#end(process, false);
    const { scheduler, random } = this.#world;
    scheduler.after(randomInt(random, 1, restartMaxMs), () => {
      if (!this.#isDown) this.start();
    });
  }

  #end(process: Process, isPowerLoss: boolean): void {
    this.#process = undefined;
    this.#files = undefined;
    this.#replica = undefined;
    this.#leadership = undefined;
    this.#stop = undefined;
    this.#reload = undefined;
    this.#mayGiveUp = false;
    this.disk.nextError = undefined;
    if (isPowerLoss) {
      this.#world.network.setUp(this.host, false);
      this.disk.isLosingPower = true;
    }
    process.end();
  }
}
