/** Interfaces that the parts of a simulation of whole servers share. */
import type { Random, Logger } from "../../../src/base/index.ts";
import type { LiveSettings } from "../../../src/config/index.ts";
import type { SessionKeys } from "../../../src/server/auth/index.ts";
import type { Replica } from "../../../src/server/replica/replica.ts";
import type { Leadership } from "../../../src/server/requests/leadership.ts";
import type { Disk } from "../machine/disk.ts";
import type { OperationKind } from "../machine/file-operations.ts";
import type { Process, ProcessHost } from "../machine/process.ts";
import type { SimFile } from "../machine/sim-file.ts";
import type { Tcp } from "../machine/tcp.ts";
import type { History } from "./history.ts";
import type { LossCounter } from "./losses.ts";
import type { RotTarget, SimOptions } from "./options.ts";

/** A machine with a server on it, as seen by the code that observes and disturbs it. */
export interface Server {
  readonly sid: bigint;
  readonly host: string;
  readonly disk: Disk;
  /** The running process, if there is one. */
  readonly process: Process | undefined;
  /** The server's copy of the state, as soon as the server has started to take part. */
  readonly replica: Replica | undefined;
  /** The live settings and the session keys of the running server. */
  live?: LiveSettings | undefined;
  sessionKeys?: SessionKeys | undefined;
  readonly isServing: boolean;
  readonly isLeading: boolean;
  start(): void;
  /** Kills the process, as `kill -9` does, or cuts the power of its machine. */
  crash(isPowerLoss: boolean): void;
  /** Cuts the machine's power after that many more disk operations, if they come. */
  crashAfter(operationCount: number): void;
  /** Asks the server to stop, by SIGTERM. */
  stop(): void;
  /** Pauses the process, as SIGSTOP does. */
  freeze(): void;
  thaw(): void;
  /** Makes the next operation of the disk fail. */
  failDisk(): void;
  /** Lets `errorOf` fail the file operations of the running process. */
  intercept(errorOf: (kind: OperationKind) => string | undefined): void;
  jumpClock(byMs: number): void;
  /** If this server leads, asks it to hand over to `target`, or by default to any voter. */
  handOver(target: bigint | undefined): void;
  /** Removes the server's data, as if it had got a new disk. */
  wipe(): void;
  /** Flips a bit of a log or snapshot, and returns the file. */
  rot(target: RotTarget): SimFile | undefined;
  /** Changes the digest of the tree, as other data would. Returns false if that cannot be now. */
  skew(): boolean;
  /** Whether it is one of the first members, and has not served yet. Its disk may count as empty. */
  readonly awaitsFirstData: boolean;
  /** Whether the tree in force has a changed digest. */
  readonly isSkewed: boolean;
  /** Whether `file` is part of the history on the disk, neither moved aside nor removed. */
  needs(file: SimFile): boolean;
  /** Receives the replica that has started. Only `observer.ts` calls this and `canHandOver`. */
  takesPart(replica: Replica): void;
  canHandOver(leadership: Leadership): void;
}

export interface MachineWorld extends ProcessHost {
  readonly options: SimOptions;
  readonly random: Random;
  readonly network: Tcp;
  loggerOf(sid: bigint): Logger;
  /** Adds an event to the trace; `who` is a server's id, or 0. */
  note(who: bigint, what: string, ...details: unknown[]): void;
  /** Whether a server may end with this error although its disk has no fault. @default no */
  excuses?(sid: bigint, error: unknown): boolean;
}

export interface World extends MachineWorld {
  readonly history: History;
  readonly losses: LossCounter;
  readonly servers: readonly Server[];
}
