/** The axes along which cost may grow: their sizes, and the measurement at one size. */
import { randomInt } from "node:crypto";
import type { LoadOptions } from "../load-run.ts";
import { inTime } from "../loads/in-time.ts";
import { closeSessions, openSessions, prepareNodes } from "../loads/sessions.ts";
import { median } from "../numbers.ts";
import type { RawConnection } from "../raw-connection.ts";
import { encodeCreate, encodeGetData, encodeMulti, encodeSetData } from "../raw-frames.ts";
import { USUAL } from "../rows/rows.ts";
import { buildValue, nodePath } from "../workload.ts";
import type { Subject } from "./subject.ts";
import type { Point } from "./verdict.ts";

type Figures = Omit<Point, "size">;

export interface Axis {
  readonly name: string;
  readonly label: string;
  readonly sizes: readonly number[];
  /** The units of work in one operation. */
  readonly workOf: (size: number) => number;
  /** @default 1 */
  readonly serverCountOf?: (size: number) => number;
  /** Gets new servers for each size. */
  readonly measure: (subject: Subject, size: number) => Promise<Figures>;
}

const VALUE = buildValue(USUAL.valueBytes);
const DIRECTORY_SIZE = 1000;
/** Several sessions build a tree, so that the server never waits for the next requests. */
const BUILDERS = 4;
const CREATES_PER_MULTI = 100;
const READ_ROUNDS = 5;
const WATCHERS_MAX = 100;
const WATCHED_NODES_MAX = 10_000;
const WATCHES_MS = 1000;

export const AXES: readonly Axis[] = [
  {
    name: "connections",
    label: "Connections",
    sizes: powersOfTen(0, 4),
    workOf: () => 1,
    measure: (subject, connectionCount) =>
      readAndWrite(subject, { connectionCount, pipelineDepth: 1 }),
  },
  {
    name: "nodes",
    label: "Nodes",
    sizes: powersOfTen(3, 7),
    workOf: () => 1,
    measure: measureNodes,
  },
  {
    name: "servers",
    label: "Servers",
    sizes: [1, 3, 5, 7],
    workOf: (size) => size,
    serverCountOf: (size) => size,
    measure: async (subject, size) => {
      // All servers compile their hot paths on the same cores.
      const { us, rssMib } = await subject.load({ warmUpMs: 1500 * size, measureMs: 3000 });
      return { cpuUs: { write: us }, rssMib };
    },
  },
  {
    name: "values",
    label: "Bytes per value",
    sizes: [0, ...powersOfTen(1, 6)],
    workOf: (size) => Math.max(1, size),
    measure: (subject, valueBytes) =>
      readAndWrite(subject, { valueBytes, nodeCount: 100, connectionCount: 4, pipelineDepth: 4 }),
  },
  {
    name: "watches",
    label: "Watches",
    sizes: powersOfTen(0, 6),
    workOf: () => 1,
    measure: measureWatches,
  },
];

function powersOfTen(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, at) => 10 ** (from + at));
}

async function readAndWrite(subject: Subject, shape: Partial<LoadOptions>): Promise<Figures> {
  const read = await subject.load({ ...shape, mix: "reads" });
  const write = await subject.load({ ...shape, mix: "writes" });
  return { cpuUs: { read: read.us, write: write.us }, rssMib: Math.max(read.rssMib, write.rssMib) };
}

/** Builds a tree, then reads and writes nodes from all over it. */
async function measureNodes(subject: Subject, size: number): Promise<Figures> {
  const sessions = await openSessions(subject.addresses, BUILDERS);
  const session = sessions[0]!;
  const create = (await subject.fullCost(() => buildTree(sessions, size))) / size;
  // Several intervals between snapshots, so that the writes pay their share.
  const requests = 0.3 * Math.max(size, 1e6);
  const costOf = async (encode: (path: string) => Buffer, count: number): Promise<number> => {
    const work = () => session.succeedAll(count, () => encode(treePath(randomInt(size))));
    return (await subject.fullCost(work)) / count;
  };
  // A multi reports failures in its body. These reads fail if nodes are missing.
  const reads: number[] = [];
  while (reads.length < READ_ROUNDS) {
    reads.push(await costOf((path) => encodeGetData(1, path), requests / READ_ROUNDS));
  }
  const write = await costOf((path) => encodeSetData(1, path, VALUE), requests);
  await closeSessions(sessions);
  return { cpuUs: { read: median(reads), write, create }, rssMib: subject.readRssMib() };
}

async function buildTree(sessions: readonly RawConnection[], size: number): Promise<void> {
  let next = 0;
  const nextCreate = (): Buffer => encodeCreate(1, treePath(next++), VALUE);
  const addDirectories = async (session: RawConnection): Promise<void> => {
    while (next < size) {
      await session.succeedAll(DIRECTORY_SIZE / CREATES_PER_MULTI, () =>
        encodeMulti(1, Array.from({ length: CREATES_PER_MULTI }, nextCreate)),
      );
    }
  };
  await Promise.all(sessions.map(addDirectories));
}

/** The first node of each thousand is the directory of the others. */
function treePath(index: number): string {
  const directory = `/d${Math.floor(index / DIRECTORY_SIZE)}`;
  return index % DIRECTORY_SIZE === 0 ? directory : `${directory}/n${index}`;
}

/** Sets `size` watches and fires them all, as often as fits into the time. */
async function measureWatches(subject: Subject, size: number): Promise<Figures> {
  const sessions = await openSessions(subject.addresses, Math.min(size, WATCHERS_MAX));
  const writer = sessions[0]!;
  const nodeCount = size / sessions.length;
  await subject.fullCost(() => prepareNodes(writer, { ...USUAL, nodeCount: WATCHED_NODES_MAX }));
  const reads = Array.from({ length: nodeCount }, (_, at) => encodeGetData(1, nodePath(at), true));
  const set = () =>
    Promise.all(sessions.map((each) => each.succeedAll(nodeCount, (at) => reads[at]!)));
  const fire = () =>
    Promise.all([
      inTime("The events of all watches", hear(sessions, size)),
      writer.succeedAll(nodeCount, (at) => encodeSetData(1, nodePath(at), VALUE)),
    ]);
  const repeat = async (): Promise<Figures> => {
    let [setUs, fireUs, count, rssMib] = [0, 0, 0, 0];
    for (const endMs = performance.now() + WATCHES_MS; performance.now() < endMs; count += size) {
      setUs += await subject.cost(set);
      rssMib = subject.readRssMib();
      fireUs += await subject.cost(fire);
    }
    return { cpuUs: { set: setUs / count, fire: fireUs / count }, rssMib };
  };
  // The first pass lets V8 compile the hot paths.
  await repeat();
  const figures = await repeat();
  await closeSessions(sessions);
  return figures;
}

function hear(sessions: readonly RawConnection[], eventCount: number): Promise<void> {
  return new Promise((resolve) => {
    let heard = 0;
    for (const session of sessions) {
      session.onNotification = () => {
        if (++heard === eventCount) resolve();
      };
    }
  });
}
