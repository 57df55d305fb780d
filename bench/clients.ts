/**
 * Compares the client library with the npm packages `node-zookeeper-client` and `zookeeper`: reads
 * and writes with one and with 100 requests in flight, and the memory of 10,000 watches. All use one
 * server, in turn, each in a process of its own. Prints medians.
 *
 *     npm run bench -- clients [--rounds 5] [--seconds 1]
 */
import { globSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { connect } from "../src/index.ts";
import { installOnce } from "../test/support/installs/cache.ts";
import { runCommand } from "../test/support/processes/run-command.ts";
import { drivers } from "./client-drivers.ts";
import { formatMebibytes, median, parseNumber } from "./numbers.ts";
import { SideName, startSide } from "./side.ts";
import { openWorkspace } from "./workspace.ts";

const PACKAGES = { "node-zookeeper-client": "1.1.3", zookeeper: "7.3.0" };
const LOADS = [
  ["get", 1],
  ["get", 100],
  ["set", 1],
  ["set", 100],
  ["watches", 1],
] as const;
const WATCHED = 10_000;
const PROGRAM = fileURLToPath(new URL("client-load.ts", import.meta.url));

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "1" },
  },
});
const rounds = parseNumber("--rounds", values.rounds, 1, 100);
const seconds = parseNumber("--seconds", values.seconds, 0.1, 60);

const { folder: baseFolder } = openWorkspace();
const ours = path.dirname(import.meta.dirname);
const others = await installOnce(`npm-clients-${process.version}`, async (folder) => {
  const wanted = Object.entries(PACKAGES).map(([name, version]) => `${name}@${version}`);
  // The native package is compiled with the headers of the Node.js that runs it.
  const bin = path.dirname(process.execPath);
  const [headers = ""] = globSync(path.join(bin, "../{,node_modules/*/}include/node"));
  const env = {
    PATH: `${bin}:${process.env["PATH"] ?? ""}`,
    npm_config_nodedir: path.join(headers, "../.."),
  };
  const install = ["install", "--prefix", folder, ...wanted];
  await runCommand("npm", install, { env, timeoutMs: 300_000 });
});
const side = await startSide({ name: SideName.ours, serverCount: 1, baseFolder, config: {} });
const address = side.connectString;

const admin = await connect(address);
await admin.create("/bench", Buffer.alloc(100));
await admin.create("/watched");
for (let at = 0; at < WATCHED; at += 1000) {
  const batch = Array.from({ length: 1000 }, (_, index) => admin.create(`/watched/${at + index}`));
  await Promise.all(batch);
}
await admin.close();

/** Runs one load of one library; returns its figures. */
async function measure(
  name: string,
  load: string,
  inFlight: number,
): Promise<Record<string, number>> {
  const folder = name === "ensemble" ? ours : others;
  const program = [PROGRAM, name, folder, address, load, String(inFlight), String(seconds)];
  const { stdout } = await runCommand(process.execPath, ["--expose-gc", ...program]);
  return JSON.parse(stdout.trim().split("\n").at(-1) ?? "") as Record<string, number>;
}

for (const [load, inFlight] of LOADS) {
  const results = new Map<string, Record<string, number>[]>();
  for (let round = 0; round < rounds; round++) {
    const names = Object.keys(drivers);
    for (const name of round % 2 === 0 ? names : names.toReversed()) {
      const measured = await measure(name, load, inFlight);
      results.set(name, [...(results.get(name) ?? []), measured]);
    }
  }
  for (const [name, measured] of results) {
    const of = (key: string): number => median(measured.map((one) => one[key] ?? NaN));
    const figures =
      load === "watches"
        ? `${Math.round(of("bytesPerWatch"))} bytes of heap each, ` +
          `${Math.round(of("bufferBytes"))} in buffers, RSS ${formatMebibytes(of("rss"))} MiB`
        : `${Math.round(of("perSecond")).toLocaleString("en")}/s, ${of("cpuUs").toFixed(1)} µs CPU`;
    const what = load === "watches" ? "10,000 watches" : `${load}, ${inFlight} in flight`;
    process.stdout.write(`${what.padEnd(20)}${name.padEnd(24)}${figures}\n`);
  }
}
await side.stop();
