/**
 * The side-by-side benchmark. Starts the servers of all sides on the same file system, measures
 * the rows, and prints medians and ratios. docs/internals/benchmarks.md has the method, `--help`
 * the options.
 */
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { installApacheZooKeeper } from "../test/support/installs/apache-zookeeper.ts";
import { MissingToolError } from "../test/support/installs/missing-tools.ts";
import { buildPackage, findBuiltPackage } from "./built-package.ts";
import { startEtcd } from "./etcd/cluster.ts";
import { installEtcd } from "./etcd/install.ts";
import { startFloor } from "./floor/start-floor.ts";
import { describeMachine } from "./machine.ts";
import { buildTable, formatMarkdown, formatText, titleOf, type RowResult } from "./report.ts";
import { startContender } from "./rows/contender.ts";
import type { Contender, ContenderName, Setup } from "./rows/contender.ts";
import { writeFigures } from "./rows/figures-file.ts";
import { baselineFile, ratiosOf, type Guard } from "./rows/guard.ts";
import { buildFigures, buildOverview } from "./rows/overview.ts";
import { measureRow } from "./rows/rounds.ts";
import type { Row } from "./rows/rows.ts";
import { writeTlsFiles } from "./rows/tls-files.ts";
import { RUN_USAGE, parseRunOptions, type RunOptions } from "./run-options.ts";
import { isSystem } from "./systems/systems.ts";
import { openWorkspace } from "./workspace.ts";

/** A program that is built or installed. */
interface Program {
  readonly title: string;
  start(setup: Setup): Promise<Contender>;
}

async function main(args: readonly string[]): Promise<void> {
  const options = parseRunOptions(args);
  if (options === undefined) {
    console.log(RUN_USAGE);
    return;
  }
  const { folder, fileSystem } = openWorkspace(options.folder);
  const head = await describeMachine(fileSystem);
  const profiles = options.profile
    ? mkdtempSync(path.join(tmpdir(), "ensemble-profile-"))
    : undefined;
  const programs: Program[] = [];
  for (const name of options.sides) {
    try {
      programs.push(await prepare(name, options, profiles));
    } catch (error) {
      const isOptional = name === "etcd" && options.sides.length > 1;
      if (!(isOptional && error instanceof MissingToolError)) throw error;
      head.push(`!!! etcd is SKIPPED. ${error.message}`);
    }
  }
  head.push(
    `Command: ${["npm run bench --", ...args].join(" ")}`,
    `Sides: ${programs.map(({ title }) => title).join(", ")}`,
    `Rounds: ${options.guard ? "at most " : ""}${options.rounds} of ${options.seconds} s per side, alternating; medians`,
  );
  console.log(head.join("\n"));
  const results: RowResult[] = [];
  for (const servers of new Set(options.rows.map(serversOf))) {
    const rows = options.rows.filter((row) => serversOf(row) === servers);
    const rowsLeft = options.rows.length - results.length;
    const own = path.join(folder, servers);
    results.push(...(await compare(programs, { ...options, rows }, own, rowsLeft)));
  }
  if (results.length === 0) throw new Error("Nothing is measured: no side runs these rows");
  const rankOf = ({ row }: RowResult): number => (isSystem(row.kind) ? 0 : 1);
  report(
    results.toSorted((one, other) => rankOf(one) - rankOf(other)),
    head,
    options,
  );
  if (profiles !== undefined) console.log(`\nCPU profiles of our servers: ${profiles}`);
  if (options.record) record(results);
  if (options.guard !== undefined) enforce(options.guard, results);
  else if (options.quick) {
    console.log(
      "\nThe guard has checked NOTHING: it needs named rows on the sides ours and apache",
    );
  }
}

function record(results: readonly RowResult[]): void {
  const ratios = ratiosOf(results);
  baselineFile.record(ratios);
  console.log(`Recorded in ${baselineFile.name}: ${Object.keys(ratios).join(", ") || "no row"}`);
  const left = results.filter(({ row }) => !(row.name in ratios)).map(titleOf);
  if (left.length > 0) throw new Error(`Not recorded: ${left.join(", ")}`);
}

function enforce(guard: Guard, results: readonly RowResult[]): void {
  console.log(`\n${results.map((result) => guard.describe(result)).join("\n")}`);
  const failed = results.filter((result) => !guard.passes(result)).map(({ row }) => row.name);
  if (failed.length > 0) {
    throw new Error(
      `More CPU per operation than ${baselineFile.name} allows in ${failed.join(", ")}`,
    );
  }
}

/** Names the servers that a row needs. Rows that need the same ones share them. */
function serversOf({ serverCount, hasTls }: Row): string {
  return hasTls ? `${serverCount}-tls` : String(serverCount);
}

async function prepare(
  name: ContenderName,
  options: RunOptions,
  profiles?: string,
): Promise<Program> {
  const build = options.build ? buildPackage : findBuiltPackage;
  switch (name) {
    case "ours": {
      const ours = { built: await build(), config: options.config };
      const start = (setup: Setup): Promise<Contender> => {
        const nodeFlagsOf = (id: number): string[] =>
          profiles === undefined
            ? []
            : ["--cpu-prof", `--cpu-prof-dir=${profiles}/${setup.serverCount}-${id}`];
        return startContender(name, { ...setup, ...ours, nodeFlagsOf });
      };
      return { title: `Ensemble ${ours.built.series}`, start };
    }
    case "other": {
      const built = await build(options.against);
      return {
        title: `Ensemble ${built.series} of ${built.entryPoint}`,
        start: (setup) => startContender(name, { ...setup, built }),
      };
    }
    case "etcd": {
      const etcd = await installEtcd();
      return { title: `etcd ${etcd.version}`, start: (setup) => startEtcd(etcd, setup) };
    }
    case "floor":
      return { title: "the floor", start: startFloor };
    case "apache": {
      const { version } = await installApacheZooKeeper();
      return {
        title: `Apache ZooKeeper ${version}`,
        start: (setup) => startContender(name, setup),
      };
    }
  }
}

/** Measures rows that share their servers. */
async function compare(
  programs: readonly Program[],
  options: RunOptions,
  folder: string,
  rowsLeft: number,
): Promise<RowResult[]> {
  const { serverCount, hasTls } = options.rows[0]!;
  const { snapshotNodes } = options;
  mkdirSync(folder);
  const tls = hasTls ? writeTlsFiles(folder) : undefined;
  const sides: Contender[] = [];
  try {
    console.log(`\nStarting the servers: ${serverCount} of each side${hasTls ? ", with TLS" : ""}`);
    for (const [index, program] of programs.entries()) {
      const baseFolder = path.join(folder, `side-${index}`);
      sides.push(await program.start({ serverCount, tls, baseFolder, snapshotNodes }));
    }
    const results: RowResult[] = [];
    for (const row of options.rows) {
      const able = sides.filter(({ canRun }) => canRun?.(row) ?? true);
      if (able.length === 0) console.log(`  ${row.name} is left out: none of the sides runs it`);
      else results.push(await measureRow(row, able, options, rowsLeft - results.length));
    }
    return results;
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
  }
}

function report(results: readonly RowResult[], head: readonly string[], options: RunOptions): void {
  const details = buildTable(results);
  const hasOurs = options.sides.includes("ours");
  const table = formatMarkdown(hasOurs ? buildOverview(results) : details);
  console.log(`\n${head.join("\n")}\n\n${formatText(details)}\n\n${table}`);
  if (options.markdown === undefined) return;
  const figures = formatMarkdown(hasOurs ? buildFigures(results) : details);
  const list = head.map((line) => `- ${line}`).join("\n");
  writeFigures(options.markdown, `${list}\n\n${figures}`);
  console.log(`\nWritten to ${options.markdown}`);
}

try {
  await main(process.argv.slice(2));
  process.exit(0);
} catch (error) {
  console.error(`bench: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}
