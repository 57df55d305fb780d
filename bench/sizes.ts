/**
 * Measures the RSS of one server with many nodes, watches and idle sessions, and how long a listing
 * of all nodes holds up another client. By default it runs three servers in turn: with values of
 * 100 bytes, with values of 1 KiB, and with a single directory. `--value-bytes` or `--directories`
 * chooses one tree instead.
 *
 *     npm run bench -- sizes [--nodes 1e6] [--value-bytes N] [--directories N] [--sessions 10000]
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { buildPackage } from "./built-package.ts";
import {
  connectTo,
  createNodes,
  latenciesDuring,
  pathOf,
  portOf,
  printFigure,
  quantile,
  secondsOf,
  withServer,
  type TreeShape,
} from "./large-tree.ts";
import { parseNumber } from "./numbers.ts";
import { readProcessUsage } from "./process-usage.ts";
import type { RawConnection } from "./raw-connection.ts";
import { encodeGetData, encodeSetData } from "./raw-frames.ts";
import type { Side } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

/** The number of sessions that share the watches. */
const WATCHERS = 10;
/** The number of connections that are opened at the same time. */
const OPENING = 100;
/** Milliseconds between the work and the reading of the memory. */
const SETTLE_MS = 2000;
const LISTINGS = 5;
const WAIT_TARGET_MS = 20;

/** For a million nodes, by the bytes of a value. */
const targetsMb = new Map([
  [100, 400],
  [1024, 1400],
]);

type Step = (side: Side, shape: TreeShape) => Promise<void>;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "1e6" },
    "value-bytes": { type: "string" },
    directories: { type: "string" },
    sessions: { type: "string", default: "10000" },
  },
});
const chosen: TreeShape = {
  nodes: parseNumber("--nodes", values.nodes, 1, 1e8),
  valueBytes: parseNumber("--value-bytes", values["value-bytes"] ?? "100", 0, 1e6),
  directories: parseNumber("--directories", values.directories ?? "1000", 1, 1e5),
};
const sessions = parseNumber("--sessions", values.sessions, 0, 50_000);

async function settledMb(side: Side): Promise<number> {
  await sleep(SETTLE_MS);
  return readProcessUsage(side.servers[0]!.pid).rssBytes / 1e6;
}

async function printRss(when: string, side: Side, shape: TreeShape): Promise<void> {
  const target = shape.nodes === 1e6 ? targetsMb.get(shape.valueBytes) : undefined;
  printFigure(`RSS ${when}`, await settledMb(side), "MB", target);
}

/** Gives each node a value of another size, so that all of them move in memory. */
async function rewrite(side: Side, shape: TreeShape): Promise<void> {
  const connection = await connectTo(portOf(side));
  const value = Buffer.alloc(Math.floor(shape.valueBytes * 0.8), "y");
  await connection.succeedAll(shape.nodes, (at) => encodeSetData(1, pathOf(at, shape), value));
  await connection.close();
  await printRss("after all values shrank by a fifth", side, shape);
}

async function restart(side: Side, shape: TreeShape): Promise<void> {
  await side.servers[0]!.stop();
  printFigure("restart until serving", await secondsOf(() => side.restart(0)), "s");
  await printRss("after the restart", side, shape);
}

async function addClients(side: Side, shape: TreeShape): Promise<void> {
  const connections: RawConnection[] = [];
  const beforeMb = await settledMb(side);
  const share = Math.floor(shape.nodes / WATCHERS);
  for (let watcher = 0; watcher < WATCHERS; watcher++) {
    const connection = await connectTo(portOf(side));
    connections.push(connection);
    await connection.succeedAll(share, (at) =>
      encodeGetData(1, pathOf(watcher * share + at, shape), true),
    );
  }
  const watchedMb = await settledMb(side);
  printFigure(`more for ${share * WATCHERS} watches`, watchedMb - beforeMb, "MB");
  for (let count = 0; count < sessions; count += OPENING) {
    const opening = Array.from({ length: OPENING }, () => connectTo(portOf(side)));
    connections.push(...(await Promise.all(opening)));
  }
  printFigure(`more for ${sessions} idle sessions`, (await settledMb(side)) - watchedMb, "MB");
  for (const connection of connections) connection.destroy();
}

async function list(side: Side, shape: TreeShape): Promise<void> {
  const lister = new Worker(new URL("listing-worker.ts", import.meta.url), {
    workerData: portOf(side),
  });
  await once(lister, "message");
  const other = await connectTo(portOf(side));
  const listing = secondsOf(async () => {
    for (let round = 0; round < LISTINGS; round++) {
      lister.postMessage("list");
      const [count] = (await once(lister, "message")) as [number];
      if (count !== shape.nodes) throw new Error(`A listing has ${count} of ${shape.nodes} names`);
    }
  });
  const waits = await latenciesDuring(other, encodeGetData(1, "/d0"), listing);
  printFigure("listing of all nodes", (await listing) / LISTINGS, "s");
  printFigure(
    `longest read of another client in ${LISTINGS} listings`,
    quantile(waits, 1),
    "ms",
    WAIT_TARGET_MS,
  );
  await Promise.all([other.close(), lister.terminate()]);
}

const server = { baseFolder: openWorkspace().folder, built: await buildPackage() };

function measure(shape: TreeShape, steps: readonly Step[]): Promise<void> {
  console.log(
    `${shape.nodes} nodes of ${shape.valueBytes} bytes; directories: ${shape.directories}`,
  );
  return withServer(server, async (side) => {
    printFigure("RSS of the empty server", await settledMb(side), "MB");
    printFigure("creation", await secondsOf(() => createNodes(side, shape)), "s");
    await printRss("after the creation", side, shape);
    if (shape.directories === 1) await list(side, shape);
    for (const step of steps) await step(side, shape);
  });
}

await measure(chosen, [restart, rewrite, addClients]);
if (values["value-bytes"] === undefined && values.directories === undefined) {
  await measure({ ...chosen, valueBytes: 1024 }, [restart]);
  await measure({ ...chosen, directories: 1 }, []);
}
