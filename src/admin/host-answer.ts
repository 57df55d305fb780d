/** The answer to `host`. In JSON, its names are in snake case like those of other commands. */
import * as v from "valibot";
import { codedWarnings, fromSnakeCase, number, text } from "./fields.ts";

const folder = v.object({
  key: v.picklist(["dataDir", "dataLogDir"]),
  /** Absolute, with links resolved. The directory may not exist yet. */
  path: text,
  /** The directory itself, or the nearest one above it that exists. */
  existingPath: text,
  /** Null except on Linux. `root` is the mounted directory: not `/` for a container's volume. */
  mount: v.nullable(v.object({ point: text, type: text, root: text })),
  /** Null if the file system does not report it. */
  space: v.nullable(v.object({ totalBytes: number, freeBytes: number })),
  /** The server's files on this file system, in both directories. */
  history: v.object({
    /** The size of the newest snapshot; 0 if there is none. */
    snapshotBytes: number,
    /** New logs and snapshots in the last week; null if the files cover less than an hour. */
    writtenBytesPerDay: v.nullable(number),
    /** The growth of snapshots in the last week; null in the same case. */
    snapshotGrowthBytesPerDay: v.nullable(number),
  }),
});

const peer = v.object({
  id: number,
  host: text,
  /** Empty if the name is unknown, or the resolver does not answer. */
  addresses: v.array(text),
  /** Empty for this server itself, and for a name without addresses. */
  ports: v.array(
    v.object({
      kind: v.picklist(["quorum", "election"]),
      port: number,
      state: v.picklist(["open", "refused", "unreachable"]),
    }),
  ),
});

const range = { first: number, last: number };

const host = v.object({
  folders: v.array(folder),
  memory: v.object({
    /** The limit of the container, or else the memory of the machine. */
    limitBytes: number,
    /** Swap that the machine uses, and this process's part of it; null except on Linux. */
    machineSwapBytes: v.nullable(number),
    processSwapBytes: v.nullable(number),
  }),
  /** The addresses of all network interfaces. */
  addresses: v.array(text),
  /** Null except on Linux. */
  outgoingPorts: v.nullable(v.object({ ...range, reserved: v.array(v.object(range)) })),
  /** The addresses of all members, this server included, as this machine sees them. */
  peers: v.array(peer),
});

const answer = v.object({
  serverId: number,
  /** The server's wall clock when it got the question, and when it answered. */
  askedAtMs: number,
  answeredAtMs: number,
  host,
  process: v.object({
    residentBytes: number,
    heapLimitBytes: number,
    /** The worst of the last hour. */
    pauseMs: number,
    clockJumpMs: number,
    /** Since the start; null before the first sync of the log. */
    syncP99Ms: v.nullable(number),
  }),
  /** The active server lines; null for a standalone server. */
  members: v.nullable(text),
  /** The keys that are set, without secrets. */
  settings: v.array(v.object({ key: text, value: text })),
  warnings: v.array(text),
  codedWarnings,
  /** The nodes that have had the most children; absent while the server does not serve. */
  busyParents: v.exactOptional(v.array(v.object({ path: text, counter: number }))),
});

export const hostAnswer = fromSnakeCase(answer);

export type HostAnswer = v.InferOutput<typeof answer>;
export type HostReport = v.InferOutput<typeof host>;
export type FolderReport = v.InferOutput<typeof folder>;
export type PeerReport = v.InferOutput<typeof peer>;
