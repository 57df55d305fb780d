/**
 * Compares one client's throughput with and without `exactlyOnce`, at a follower of three servers.
 * The clients take turns after a warm-up. Prints medians, and fails below a ratio of 0.8.
 * `--against` adds the built library of another checkout; `--delay` adds ms to each direction.
 *
 *     npm run bench -- exactly-once [--rounds 7] [--seconds 1] [--delay 1] [--against DIR]
 */
import path from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type { EnsembleClient } from "../src/index.ts";
import { SlowLink } from "../test/integration/support/slow-link.ts";
import { askServerMode } from "../test/support/clients/four-letter-word.ts";
import { median, parseNumber } from "./numbers.ts";
import { SideName, startSide } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const RATIO_MIN = 0.8;
const TASKS = 100;
const VALUE = Buffer.alloc(100);

/** Makes the `count`th request of the client, for one of its tasks. */
type Load = (client: EnsembleClient, task: number, count: number) => Promise<unknown>;

const mixed =
  (writes: number): Load =>
  (client, task) =>
    Math.random() < writes ? client.setData(`/${task}`, VALUE) : client.getData(`/${task}`);

const LOADS: Record<string, Load> = {
  "alternating pipeline": (client, _, count) =>
    count % 2 ? client.setData("/0", VALUE) : client.getData("/1"),
  "100 tasks, no writes": mixed(0),
  "100 tasks, 10% writes": mixed(0.1),
  "100 tasks, 50% writes": mixed(0.5),
};

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "7" },
    seconds: { type: "string", default: "1" },
    delay: { type: "string", default: "1" },
    against: { type: "string" },
  },
});
const rounds = parseNumber("--rounds", values.rounds, 1, 100);
const seconds = parseNumber("--seconds", values.seconds, 0.1, 60);
const delayMs = parseNumber("--delay", values.delay, 0, 1000);

async function measure(client: EnsembleClient, load: Load): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const run = async (_: unknown, task: number): Promise<void> => {
    while (performance.now() < startMs + 1000 * seconds) await load(client, task, count++);
  };
  await Promise.all(Array.from({ length: TASKS }, run));
  return (1000 * count) / (performance.now() - startMs);
}

const { folder: baseFolder } = openWorkspace();
const side = await startSide({ name: SideName.ours, serverCount: 3, baseFolder, config: {} });
const ports = side.connectString.split(",").map((address) => Number(address.split(":")[1]));
const modes = await Promise.all(ports.map((port) => askServerMode("127.0.0.1", port)));
const follower = ports[modes.indexOf("follower")]!;
const link = delayMs > 0 ? await SlowLink.distant(follower, delayMs) : undefined;

const clients: EnsembleClient[] = [];
for (const checkout of [path.dirname(import.meta.dirname), values.against ?? []].flat()) {
  const entry = pathToFileURL(path.resolve(checkout, "dist/index.js")).href;
  const { connect } = (await import(entry)) as typeof import("../src/index.ts");
  for (const exactlyOnce of [false, true])
    clients.push(
      await connect(`127.0.0.1:${link?.port ?? follower}`, { exactlyOnce, followMembers: false }),
    );
}
await Promise.all(
  Array.from({ length: TASKS }, (_, task) => clients[0]!.create(`/${task}`, VALUE)),
);

const print = (name: string, cells: readonly string[]): void => {
  process.stdout.write(`${name.padEnd(24)}${cells.map((cell) => cell.padStart(16)).join("")}\n`);
};
print(
  "requests per second",
  ["ratio", "without", "with", "other without", "other with"].slice(0, 1 + clients.length),
);
for (const [name, load] of Object.entries(LOADS)) {
  const rates = new Map(clients.map((client) => [client, [] as number[]]));
  for (let round = 0; round <= rounds; round++) {
    for (const client of round % 2 ? clients : clients.toReversed())
      rates.get(client)?.push(await measure(client, load));
  }
  const medians = [...rates.values()].map((all) => median(all.slice(1)));
  const ratio = medians[1]! / medians[0]!;
  print(name, [ratio.toFixed(2), ...medians.map((rate) => Math.round(rate).toLocaleString("en"))]);
  if (ratio < RATIO_MIN) process.exitCode = 1;
}
await Promise.all(clients.map((client) => client.close()));
link?.close();
await side.stop();
