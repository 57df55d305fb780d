/**
 * Starts a benchmark: `npm run bench -- [NAME] [options]`. It runs in this process, so it receives
 * the signals and sets the exit code.
 */
import { readFileSync } from "node:fs";
import { BENCHMARKS, DEFAULT_NAME } from "./benchmarks.ts";

const EXIT_USAGE = 2;

const USAGE = `npm run bench -- [NAME] [options]
${[...BENCHMARKS].map(([name, { measures }]) => `  ${name.padEnd(23)}${measures}`).join("\n")}

The default is "${DEFAULT_NAME}". "npm run bench -- NAME --help" describes one benchmark.`;

function readHeader(file: URL): string {
  const [comment = ""] = readFileSync(file, "utf8").split("*/", 1);
  return comment.replaceAll(/^(?:\/\*\*| \*) ?/gm, "").trim();
}

async function start(name: string | undefined): Promise<void> {
  const benchmark = BENCHMARKS.get(name ?? DEFAULT_NAME);
  if (benchmark === undefined) {
    console.error(`bench: There is no benchmark ${JSON.stringify(name)}.\n\n${USAGE}`);
    process.exitCode = EXIT_USAGE;
    return;
  }
  const file = new URL(benchmark.file, import.meta.url);
  if (process.argv.includes("--help")) {
    if (name === undefined) console.log(`${USAGE}\n`);
    if (benchmark.hasHelp !== true) {
      console.log(readHeader(file));
      return;
    }
  }
  // Modules read the environment when they are loaded, so the imports come after this.
  Object.assign(process.env, benchmark.env);
  if (benchmark.needsBuild === true) {
    const { buildPackage } = await import("./built-package.ts");
    await buildPackage();
  }
  await import(file.href);
}

// The name leaves `process.argv`, so that the benchmark finds only its options there.
const isNamed = process.argv[2]?.startsWith("-") === false;
await start(isNamed ? process.argv.splice(2, 1)[0] : undefined);
