/** What the noisy team does. All its znodes are below `/shop`. */
import { setTimeout as sleep } from "node:timers/promises";
import { sum } from "../numbers.ts";
import type { RawConnection } from "../raw-connection.ts";
import { encodeCountDescendants, encodeCreate, encodeGetChildren } from "../raw-frames.ts";
import { encodeGetData, encodeMulti, encodeSetData, replyErrorCode } from "../raw-frames.ts";
import { NO_NODE, SEQUENTIAL, encodeExists } from "../raw-frames.ts";
import { openAs } from "./sessions.ts";

/** The server, and the end of the load on this thread's `performance.now()`. */
export interface Stage {
  readonly port: number;
  readonly endMs: number;
}

export interface Neighbour {
  readonly title: string;
  /** Further lines for Ensemble's file of tenants. */
  readonly tenantLines?: string;
  /** Creates its znodes. */
  prepare?(session: RawConnection, isTenant: boolean): Promise<void>;
  /** Runs to the end, but finishes what it has begun. Returns the number of its requests. */
  run(stage: Stage): Promise<number>;
}

interface Pipeline {
  readonly frame: Buffer;
  /** @default 1 */
  readonly clients?: number;
  /** Requests in flight on each connection. */
  readonly depth: number;
  /** @default 0 */
  readonly errorCode?: number;
}

const QUOTA_EXCEEDED = -125;
const SMALL = Buffer.alloc(100, "x");
const LARGE = Buffer.alloc(1_000_000, "x");
const EMPTY = Buffer.alloc(0);
const CREATE_CHILD = encodeCreate(1, "/shop/a/n", EMPTY, SEQUENTIAL);
const COUNT = encodeCountDescendants(1, "/shop/a");
/** Within the backlog of a listening socket. */
const OPENED_AT_ONCE = 50;

function many<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

async function openMany(port: number, count: number): Promise<RawConnection[]> {
  const sessions: RawConnection[] = [];
  while (sessions.length < count) {
    const batch = Math.min(OPENED_AT_ONCE, count - sessions.length);
    sessions.push(...(await Promise.all(many(batch, () => openAs("shop", port)))));
  }
  return sessions;
}

/** Runs `use` with new sessions, and closes them. */
async function withSessions(
  port: number,
  count: number,
  use: (session: RawConnection) => Promise<number>,
): Promise<number> {
  const sessions = await openMany(port, count);
  const counts = await Promise.all(sessions.map(use));
  await Promise.all(sessions.map((session) => session.close()));
  return sum(counts);
}

/** Keeps requests in flight until `frameOf` has no more. Returns their number. */
function keepBusy(
  session: RawConnection,
  { depth, errorCode = 0 }: Omit<Pipeline, "frame">,
  frameOf: (index: number) => Buffer | undefined,
): Promise<number> {
  return new Promise((resolve, reject) => {
    let sent = 0;
    let answered = 0;
    const refill = (): void => {
      const frames: Buffer[] = [];
      for (; sent - answered < depth; sent++) {
        const frame = frameOf(sent);
        if (frame === undefined) break;
        frames.push(frame);
      }
      // Joining a long frame would only cost the cores that the servers share with this client.
      if (frames.length > 0) session.write(frames.length > 1 ? Buffer.concat(frames) : frames[0]!);
      if (answered === sent) resolve(sent);
    };
    const onReply = (chunk: Buffer, start: number): void => {
      const code = replyErrorCode(chunk, start);
      if (code !== errorCode) throw new Error(`A request got code ${code}, not ${errorCode}`);
      answered += 1;
    };
    session.setSink({ onReply, onChunkEnd: refill, onClosed: reject });
    refill();
  });
}

function pipelines(pipeline: Pipeline): Neighbour["run"] {
  const { frame, clients = 1 } = pipeline;
  return ({ port, endMs }) =>
    withSessions(port, clients, (session) =>
      keepBusy(session, pipeline, () => (performance.now() < endMs ? frame : undefined)),
    );
}

function repeats(round: (port: number) => Promise<number>): Neighbour["run"] {
  return async ({ port, endMs }) => {
    let count = 0;
    while (performance.now() < endMs) count += await round(port);
    return count;
  };
}

function creates(data: Buffer, childCount = 0): (session: RawConnection) => Promise<void> {
  return async (session) => {
    await session.succeedAll(1, () => encodeCreate(1, "/shop/a", data));
    await session.succeedAll(childCount, () => CREATE_CHILD);
  };
}

/** ZooKeeper gets a hard quota in place of the tenant's. */
async function fillQuota(session: RawConnection, isTenant: boolean): Promise<void> {
  await creates(EMPTY)(session);
  if (isTenant) return;
  const quota = "/zookeeper/quota/shop";
  const frames = [
    encodeCreate(1, quota, EMPTY),
    encodeCreate(1, `${quota}/a`, EMPTY),
    encodeCreate(
      1,
      `${quota}/a/zookeeper_limits`,
      Buffer.from("count=-1,bytes=-1=;countHardLimit=1"),
    ),
    encodeCreate(1, `${quota}/a/zookeeper_stats`, Buffer.from("count=0,bytes=0")),
  ];
  await session.succeedAll(frames.length, (index) => frames[index]!);
}

function setWatches(session: RawConnection): Promise<number> {
  return keepBusy(session, { depth: 1000, errorCode: NO_NODE }, (index) =>
    index < 1_000_000 ? encodeExists(1, `/shop/w${index}`, true) : undefined,
  );
}

let parentCount = 0;

async function createChildren(session: RawConnection): Promise<number> {
  const parent = `/shop/p${++parentCount}`;
  const frame = encodeCreate(1, `${parent}/n`, EMPTY, SEQUENTIAL);
  await session.succeedAll(1, () => encodeCreate(1, parent, EMPTY));
  return keepBusy(session, { depth: 1000 }, (index) => (index < 200_000 ? frame : undefined));
}

const MULTI = encodeMulti(
  1,
  many(10_000, () => encodeSetData(0, "/shop/a", EMPTY)),
);

export const NEIGHBOURS: Readonly<Record<string, Neighbour>> = {
  idle: { title: "is idle", run: ({ endMs }) => sleep(endMs - performance.now(), 0) },
  writes: {
    title: "pipelines small writes",
    prepare: creates(SMALL),
    run: pipelines({ frame: encodeSetData(1, "/shop/a", SMALL), depth: 1000 }),
  },
  "large-reads": {
    title: "pipelines 1 MB reads",
    prepare: creates(LARGE),
    run: pipelines({ frame: encodeGetData(1, "/shop/a"), clients: 8, depth: 32 }),
  },
  multis: {
    title: "sends multis of 10,000 operations",
    prepare: creates(EMPTY),
    run: pipelines({ frame: MULTI, depth: 16 }),
  },
  sessions: {
    title: "opens 5,000 sessions",
    run: repeats((port) => withSessions(port, 5000, () => Promise.resolve(1))),
  },
  watches: {
    title: "sets a million watches",
    run: repeats((port) => withSessions(port, 1, setWatches)),
  },
  children: {
    title: "creates 200,000 children",
    run: repeats((port) => withSessions(port, 1, createChildren)),
  },
  listings: {
    title: "lists 200,000 children",
    prepare: creates(EMPTY, 200_000),
    run: pipelines({ frame: encodeGetChildren(1, "/shop/a"), clients: 8, depth: 1 }),
  },
  "full-quota": {
    title: "writes at a full quota",
    tenantLines: "shop.znodes=2\n",
    prepare: fillQuota,
    run: pipelines({ frame: CREATE_CHILD, depth: 1000, errorCode: QUOTA_EXCEEDED }),
  },
  counts: {
    title: "counts 99,000 descendants, 50 clients",
    prepare: creates(EMPTY, 99_000),
    run: pipelines({ frame: COUNT, clients: 50, depth: 1 }),
  },
  "counts-once": {
    title: "counts them once, 300 clients",
    prepare: creates(EMPTY, 99_000),
    run: repeats((port) =>
      withSessions(port, 300, (session) => session.succeedAll(1, () => COUNT).then(() => 1)),
    ),
  },
  // Last, because a disk can stay slow for a minute after its gigabytes.
  "large-writes": {
    title: "pipelines 1 MB writes",
    prepare: creates(LARGE),
    run: pipelines({ frame: encodeSetData(1, "/shop/a", LARGE), depth: 32 }),
  },
};
