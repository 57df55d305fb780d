/** A server as its administrator handles it: its configuration, its process and its files. */
import type { DataTree } from "../../../src/tree/index.ts";
import { parseVolumeRecord, plainVolume, type VolumeRecord } from "../../../src/wire/index.ts";
import { clientPort, memberLine } from "../servers/config-files.ts";
import { ServerMachine, configFile } from "../servers/server-machine.ts";
import { Violation } from "../violation.ts";
import { WALL_START_MS, type Stage } from "./stage.ts";

export const DATA = "/data";
export const HOME = `${DATA}/version-2`;

/** The path of the node that a write creates, which names the write. */
const WRITE_PATH = /\/write-\d{5}/gu;

/** A point in a backup. */
export interface Moment {
  readonly backup: Image;
  /** Undefined for its end. */
  readonly zxid: bigint | undefined;
  readonly isSnapshotOnly?: boolean;
}

/** What the simulation knows about a disk. It moves with the files. */
export interface Facts {
  /** The writes that a server has served from this disk, and has had the time to record. */
  readonly recorded: ReadonlySet<string>;
  /** The last restore. Voters with the same `name` were restored to one moment. */
  readonly restored?: {
    readonly name: string;
    readonly writes: ReadonlySet<string>;
    /** Undefined for an undo. */
    readonly moment: Moment | undefined;
  };
  /** The folder that the last restore has named in its command to undo it. */
  readonly aside?: string | null;
}

/** A copy of a data folder. */
export interface Image {
  readonly files: ReadonlyMap<string, Buffer>;
  readonly facts: Facts;
  readonly volume: VolumeRecord;
  readonly takenAtMs: number;
}

export class Member {
  readonly sid: bigint;
  readonly machine: ServerMachine;
  facts: Facts = { recorded: new Set() };
  /** The writes that the process has served, or has found recorded. */
  known = new Set<string>();
  /** The server.N lines of its configuration. */
  lines: readonly string[] = [];
  /** Whether the administrator is at work on it, so that nothing else stops or starts it. */
  isHeld = false;
  takesWrites = true;
  /** Whether `configure` sets `ensemble.joiners`, with which every id is believed. */
  takesJoiners = false;
  /** Whether `configure` sets `reconfigEnabled`. */
  isChangeable = false;
  /** Whether `configure` sets `ensemble.runAlone`. */
  mayRunAlone = false;
  /** The error with which the last start has ended. */
  refusal: Error | undefined;
  readonly #stage: Stage;

  constructor(sid: bigint, stage: Stage) {
    this.sid = sid;
    this.#stage = stage;
    this.machine = new ServerMachine(sid, stage);
    this.machine.jumpClock(WALL_START_MS - 1_700_000_000_000);
  }

  get isRunning(): boolean {
    return this.machine.process !== undefined;
  }

  /** The tree that clients get; undefined while the server does not serve. */
  get tree(): DataTree | undefined {
    return this.machine.isServing ? this.machine.replica?.tree : undefined;
  }

  get isAlone(): boolean {
    return this.lines.filter((line) => line.includes("participant")).length <= 1;
  }

  get volume(): VolumeRecord {
    const text = this.#read("volume.json");
    return text === undefined ? plainVolume : parseVolumeRecord(text);
  }

  get acceptedEpoch(): number {
    return Number(this.#read("acceptedEpoch") ?? 0);
  }

  /** The paths of the logs and snapshots in use. */
  get historyFiles(): string[] {
    const { disk } = this.machine;
    const files = ["log.", "snapshot."].flatMap((kind) => [...disk.filesUnder(`${HOME}/${kind}`)]);
    return files.map(([path]) => path);
  }

  configure(lines: readonly string[], bootstrap = this.#stage.settings.bootstrap): void {
    const { snapCount, commitLogCount } = this.#stage.settings;
    const settings = {
      ...{ dataDir: DATA, clientPort, tickTime: 100, initLimit: 10, syncLimit: 5 },
      ...{ snapCount, commitLogCount, preAllocSize: 1, maxClientCnxns: 0 },
      "admin.enableServer": false,
      ...(this.isChangeable && { reconfigEnabled: true, skipACL: "yes" }),
      ...(this.takesJoiners && { "ensemble.joiners": true }),
      ...(this.mayRunAlone && { "ensemble.runAlone": true }),
      ...(lines.length > 0 && { standaloneEnabled: false, "ensemble.bootstrap": bootstrap }),
    };
    const text = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
    this.lines = lines;
    this.machine.disk.install(configFile, `${[...text, ...lines].join("\n")}\n`);
  }

  /** Configures it without the other voters, on purpose. */
  configureAlone(lines: readonly string[] = []): void {
    this.mayRunAlone = true;
    this.configure(lines);
    this.mayRunAlone = false;
  }

  /** Lets an empty disk begin an ensemble. */
  initialize(): void {
    this.machine.disk.install(`${DATA}/initialize`, "");
  }

  start(): void {
    if (this.isRunning) return;
    this.refusal = undefined;
    this.known = new Set(this.facts.recorded);
    this.machine.start();
  }

  crash(isPowerLoss: boolean): void {
    this.machine.keepDown();
    this.machine.crash(isPowerLoss);
    this.known = new Set(this.facts.recorded);
  }

  /** Stops the server in order, or kills it. It stays down until `release`. */
  hold(killChance = this.#stage.settings.killChance): void {
    const { machine } = this;
    const stage = this.#stage;
    this.isHeld = true;
    machine.keepDown();
    if (!this.isRunning) return;
    if (machine.replica === undefined || stage.chance(killChance)) {
      this.crash(false);
      return;
    }
    this.noteServed();
    const isStopped = (): boolean => !this.isRunning;
    // A server takes signals only when its start is complete.
    for (let tries = 0; tries < 100 && !isStopped(); tries++) {
      machine.stop();
      stage.until(isStopped, 200);
    }
    if (!isStopped()) throw new Violation("servers stop", `server ${this.sid} still runs`);
    if (this.refusal === undefined) this.noteRecorded(this.known);
  }

  release(): void {
    this.isHeld = false;
    this.start();
  }

  noteServed(): void {
    const { tree } = this;
    if (tree !== undefined && !this.isAlone)
      for (const path of writesOf(tree)) this.known.add(path);
  }

  noteRecorded(writes: ReadonlySet<string>): void {
    this.facts = { ...this.facts, recorded: new Set(writes) };
  }

  /** Notes that the disk is another one now, or has lost its record. */
  setFacts(facts: Facts): void {
    this.facts = facts;
    this.known = new Set(facts.recorded);
  }

  /** Returns the writes whose bytes are in the files in use, or also in those set aside. */
  writesOnDisk(where: "in use" | "anywhere"): Set<string> {
    const { disk } = this.machine;
    const all = (): string[] => Array.from(disk.filesUnder(`${DATA}/`), ([path]) => path);
    const texts = (where === "in use" ? this.historyFiles : all()).map((path) => {
      return disk.file(path, "open").bytes.toString("latin1");
    });
    return new Set(texts.flatMap((text) => text.match(WRITE_PATH) ?? []));
  }

  /** Copies the data folder in one instant, as the snapshot of a volume does. */
  takeImage(): Image {
    const files = new Map<string, Buffer>();
    for (const [path, { bytes }] of this.machine.disk.filesUnder(`${DATA}/`)) {
      if (path.lastIndexOf("/") > DATA.length) files.set(path, Buffer.from(bytes));
    }
    const { facts, volume } = this;
    return { files, facts, volume, takenAtMs: this.#stage.scheduler.nowMs };
  }

  /** Replaces the data folder, by default with an empty one. The server keeps its id. */
  putImage(image?: Image): void {
    const { disk } = this.machine;
    disk.wipe(`${DATA}/`);
    disk.install(`${DATA}/myid`, `${this.sid}\n`);
    for (const [path, bytes] of image?.files ?? []) disk.install(path, bytes);
    this.setFacts(image?.facts ?? { recorded: new Set() });
  }

  #read(name: string): string | undefined {
    const file = this.machine.disk.find(`${HOME}/${name}`);
    return typeof file === "object" ? file.bytes.toString() : undefined;
  }
}

export function writesOf(tree: DataTree): Set<string> {
  const paths = Array.from(tree.nodes(), ({ path }) => path);
  return new Set(paths.filter((path) => path.startsWith("/write-")));
}

export function linesOf(voters: readonly Member[]): string[] {
  return voters.map(({ sid }) => memberLine(sid, "participant"));
}
