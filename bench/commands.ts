/**
 * Measures the CPU time of the built commands, from the start of their process: `shell get`, and
 * `changes --json` beside `client.changes` on a catch-up. They take turns. Prints medians, and fails
 * if `changes` takes more than twice the library's time. `--against` adds another built checkout.
 *
 *     npm run bench -- commands [--rounds 5] [--transactions 300000] [--against DIR]
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { connect } from "../src/index.ts";
import { formatHex } from "../src/wire/index.ts";
import { runCommand } from "../test/support/processes/run-command.ts";
import { findBuiltPackage, type BuiltPackage } from "./built-package.ts";
import { median, parseNumber } from "./numbers.ts";
import { readEndedChildrenSeconds, readProcessUsage } from "./process-usage.ts";
import { SideName, startSide } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const RATIO_MAX = 2;
/** A short command runs this often for one sample, because the kernel counts in ticks of 10 ms. */
const REPEATS = 5;
const IN_FLIGHT = 1000;
const VALUE = Buffer.alloc(100, "x");
/** The znode of the last transaction. */
const END = "/app/end";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    transactions: { type: "string", default: "300000" },
    against: { type: "string" },
  },
});
const rounds = parseNumber("--rounds", values.rounds, 1, 100);
const transactions = parseNumber("--transactions", values.transactions, 1, 10_000_000);
const built = findBuiltPackage();
const packages = values.against === undefined ? [built] : [built, findBuiltPackage(values.against)];

/** Creates znodes, and sets each of them twice. Returns the zxid before the first. */
async function writeHistory(server: string): Promise<string> {
  await using client = await connect(server);
  await client.create("/app", VALUE);
  const { stat } = await client.getData("/app");
  const write = (index: number): Promise<unknown> => {
    const node = `/app/node-${Math.floor(index / 3)}`;
    return index % 3 === 0 ? client.create(node, VALUE) : client.setData(node, VALUE);
  };
  for (let at = 1; at < transactions; at += IN_FLIGHT) {
    const length = Math.min(IN_FLIGHT, transactions - at);
    await Promise.all(Array.from({ length }, (_, index) => write(at - 1 + index)));
  }
  await client.create(END);
  return formatHex(stat.czxid);
}

async function secondsToExit({ nodeFlags }: BuiltPackage, args: string[]): Promise<number> {
  const before = readEndedChildrenSeconds();
  for (let run = 0; run < REPEATS; run++) {
    await runCommand(process.execPath, [...nodeFlags, ...args]);
  }
  return (readEndedChildrenSeconds() - before) / REPEATS;
}

/** Returns the CPU time of a reader of the feed until it has printed the last znode. */
async function secondsToCatchUp({ nodeFlags }: BuiltPackage, args: string[]): Promise<number> {
  const child = spawn(process.execPath, [...nodeFlags, ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exit = once(child, "exit");
  try {
    let tail = "";
    for await (const chunk of child.stdout.setEncoding("latin1") as AsyncIterable<string>) {
      tail = tail.slice(-END.length) + chunk;
      if (tail.includes(END)) return readProcessUsage(child.pid ?? NaN).cpuSeconds;
    }
    throw new Error(`Expected ${END} in the output of: ${args.join(" ")}`);
  } finally {
    child.kill("SIGKILL");
    await exit;
  }
}

function libraryReader({ entryPoint }: BuiltPackage): string {
  const library = pathToFileURL(path.join(entryPoint, "../../index.js")).href;
  return `
    const { connect } = await import(${JSON.stringify(library)});
    const client = await connect("${server}");
    for await (const { changes } of client.changes("/app", { after: ${after}n })) {
      if (changes[0]?.path === "${END}") console.log("${END}");
    }`;
}

const { folder: baseFolder } = openWorkspace();
const side = await startSide({ name: SideName.ours, serverCount: 1, baseFolder, built });
const server = side.connectString;
const after = await writeHistory(server);

const ROWS: Record<string, (of: BuiltPackage) => Promise<number>> = {
  "Node.js alone": (of) => secondsToExit(of, ["--eval", ""]),
  "shell get": (of) => secondsToExit(of, [of.entryPoint, "shell", "-s", server, "get", "/app"]),
  "client.changes": (of) =>
    secondsToCatchUp(of, ["--input-type=module", "--eval", libraryReader(of)]),
  "changes --json": (of) =>
    secondsToCatchUp(of, [
      of.entryPoint,
      "changes",
      "/app",
      "-s",
      server,
      "--json",
      "--after",
      after,
    ]),
};

const cells = Object.entries(ROWS).flatMap(([name, measure]) =>
  packages.map((of) => ({ name, measure: () => measure(of), samples: [] as number[] })),
);
for (let round = 0; round < rounds; round++) {
  for (const { measure, samples } of round % 2 === 0 ? cells : cells.toReversed()) {
    samples.push(await measure());
  }
}
await side.stop();

const mediansOf = (row: string): number[] =>
  cells.filter(({ name }) => name === row).map(({ samples }) => 1000 * median(samples));
const print = (name: string, columns: readonly string[]): void => {
  process.stdout.write(`${name.padEnd(20)}${columns.map((each) => each.padStart(10)).join("")}\n`);
};
print("ms of CPU", ["this", "other"].slice(0, packages.length));
for (const row of Object.keys(ROWS))
  print(
    row,
    mediansOf(row).map((ms) => ms.toFixed(0)),
  );
const ratio = mediansOf("changes --json")[0]! / mediansOf("client.changes")[0]!;
print("command / library", [ratio.toFixed(2)]);
if (ratio > RATIO_MAX) process.exitCode = 1;
