/**
 * Compares the cost of taking and finishing a queue's item with that of Curator's
 * `DistributedQueue` with a `lockPath`. Each consumer is a process of its own, which has warmed up
 * on other queues. The figures include its first listing. Bytes count both directions.
 *
 *     npm run bench -- queue [--side ours|apache] [--backlogs 1000,10000] [--takes 1000]
 */
import { once } from "node:events";
import { connect as connectTcp, createServer, type AddressInfo } from "node:net";
import { parseArgs } from "node:util";
import { Queue, connect } from "../src/index.ts";
import { startRecipePeer, type RecipePeer } from "../test/compat/support/recipe-peer.ts";
import { fillQueue } from "../test/support/clients/fill-queue.ts";
import { parseNumber } from "./numbers.ts";
import { readCompilerSeconds, readProcessUsage } from "./process-usage.ts";
import { SideName, startSide } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const WARM_UP_QUEUES = 3;
const WARM_UP_ITEMS = 1000;
/** The tests' Java programs start without the optimising compiler. */
const FULL_JVM = { _JAVA_OPTIONS: "-XX:TieredStopAtLevel=4" };

const { values } = parseArgs({
  options: {
    side: { type: "string", default: SideName.ours },
    backlogs: { type: "string", default: "1000,10000" },
    takes: { type: "string", default: "1000" },
  },
});
const name = Object.values(SideName).find((one) => one === values.side);
if (name === undefined) throw new RangeError(`--side must be ours or apache, not '${values.side}'`);
const takes = parseNumber("--takes", values.takes, 1, 100_000);
const backlogs = values.backlogs
  .split(",")
  .map((text) => parseNumber("--backlogs", text, takes, 100_000));

const side = await startSide({ name, serverCount: 1, baseFolder: openWorkspace().folder });
const admin = await connect(side.connectString);
const traffic = { bytes: 0, requests: 0 };

const link = createServer({ noDelay: true }, (near) => {
  const { hostname, port } = new URL(`tcp://${side.connectString}`);
  const far = connectTcp({ host: hostname, port: Number(port), noDelay: true });
  let rest = Buffer.alloc(0);
  near.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
      rest = rest.subarray(4 + rest.readInt32BE());
      traffic.requests += 1;
    }
  });
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    from.on("data", (chunk: Buffer) => (traffic.bytes += chunk.length));
    from.on("error", () => to.destroy()).pipe(to);
  }
});
await once(link.listen(0, "127.0.0.1"), "listening");

/** Leaves out the compilers, whose work ends in a process that runs for long. */
function cpuMsOf(pid: number): number {
  return 1000 * (readProcessUsage(pid).cpuSeconds - readCompilerSeconds(pid));
}

/** Returns the cost of one item. */
async function measure(peer: RecipePeer, path: string, backlog: number, count: number) {
  // Curator's consumer shows that it has finished an item by beginning the next.
  await fillQueue(admin, new Queue(admin, path), backlog + 1);
  const read = () => ({
    ...traffic,
    clientMs: cpuMsOf(peer.pid),
    serverMs: cpuMsOf(side.servers[0]!.pid),
  });
  const before = read();
  await peer.ask(path, "finish", count);
  const after = read();
  return (key: keyof typeof after): number => (after[key] - before[key]) / count;
}

for (const library of ["ours", "curator"] as const) {
  const address = `127.0.0.1:${(link.address() as AddressInfo).port}`;
  const options = { env: FULL_JVM, sessionTimeoutMs: 30_000, waitsWithoutLimit: true };
  const peer = await startRecipePeer(library, address, options);
  for (let round = 0; round < WARM_UP_QUEUES; round++) {
    await measure(peer, `/${library}-warm-up-${round}`, WARM_UP_ITEMS, WARM_UP_ITEMS);
  }
  for (const [round, backlog] of backlogs.entries()) {
    const cost = await measure(peer, `/${library}-${round}`, backlog, takes);
    process.stdout.write(
      `${library.padEnd(8)}${String(backlog).padStart(7)} queued, for each item: ` +
        `${cost("bytes").toFixed(0)} bytes, ${cost("requests").toFixed(1)} requests, CPU ` +
        `${cost("clientMs").toFixed(2)} ms in the client, ${cost("serverMs").toFixed(2)} ms in the server\n`,
    );
  }
  peer.kill();
}
link.close();
await admin.close();
await side.stop();
