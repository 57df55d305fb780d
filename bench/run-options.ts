/** The command line of the side-by-side benchmark. */
import { existsSync } from "node:fs";
import path from "node:path";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { findSettingProblems } from "../src/config/index.ts";
import type { ZooCfg } from "../test/support/ensemble/member-layout.ts";
import { parseCount, parseNumber } from "./numbers.ts";
import type { ContenderName } from "./rows/contender.ts";
import { readPage } from "./rows/figures-file.ts";
import { Guard, baselineFile } from "./rows/guard.ts";
import { ROWS, USUAL, type Row } from "./rows/rows.ts";
import { MULTI_PARTS, Mix } from "./workload.ts";

/** The parsed options. */
export interface RunOptions {
  readonly sides: readonly ContenderName[];
  readonly rows: readonly Row[];
  readonly quick: boolean;
  /** Evaluates the rows. Only a quick run of named rows beside ZooKeeper has one. */
  readonly guard: Guard | undefined;
  /** Whether the ratios become the guard's baseline. */
  readonly record: boolean;
  /** Time for the whole run, to which the JVMs' warm-up is cut. Infinity for no limit. */
  readonly minutes: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  /** Seconds of unmeasured load before the first round. @default until the side is warm */
  readonly firstLoadSeconds: number | undefined;
  /** The checkout of the side "other". */
  readonly against: string | undefined;
  /** Further settings for the side "ours". */
  readonly config: ZooCfg;
  /** The nodes that are added to the tree, if the rows are measured during snapshots. */
  readonly snapshotNodes: number | undefined;
  /** False to run the checkouts as they were last built. */
  readonly build: boolean;
  /** File to which the figures are also written, as a section in Markdown. */
  readonly markdown: string | undefined;
  /** Folder for the servers' data. @default a temporary folder on a disk */
  readonly folder: string | undefined;
  /** Runs the side "ours" with the CPU profiler. */
  readonly profile: boolean;
}

const ROW_NAMES = ROWS.map(({ name }) => name);

/** Text for `--help`. */
export const RUN_USAGE = `npm run bench -- [rows] [options]
  --rows NAME,…          ${ROW_NAMES.join(", ")} (all)
  --quick                the guard: fails if a row with targets costs more CPU than recorded
  --record               write the ratios of CPU to the guard's baseline
  --minutes N            cut the JVMs' warm-up so that the run takes about so long at most
  --side NAME,…          ours, apache, etcd, floor; both: the first two; all: the first three (all; quick both)
  --against DIR          adds another checkout as the side "other"; --side is then ours by default
  --set KEY=VALUE        a line of zoo.cfg for the side "ours" alone; may be repeated
  --snapshots NODES      adds 10000 to 1000000 nodes, and lets the leader write one snapshot after another;
                         not for etcd, the floor, --quick or --record (--side is both by default)
  --no-build             run the checkouts as they were last built
  --rounds N             measured rounds per side; the median counts (3; quick at most 5)
  --seconds N            length of a round (2; quick 1.5)
  --warm-up N            seconds of load before each round (0.3)
  --first-load N         seconds of unmeasured load on each side before round 1 (until it is warm)
  --folder DIR           where the servers' data goes (the temporary folder)
  --markdown FILE        write the section "Figures" of a page, and keep its other text
  --profile              write CPU profiles of our servers, and say where
Other loads. These change the rows of --rows, or else reads and writes on 1 and 3 servers.
A row that differs from the named ones is marked with *. Of --pipeline, --value-bytes and --nodes,
a real system uses only those that its row in benchmarks.md has a figure for.
  --only MIX             instead of --rows: ${Object.values(Mix).join(", ")}
  --servers N,…          sizes of ensemble
  --connections N        dealt out to the servers in turn (33)
  --pipeline N           requests in flight on each connection (16)
  --value-bytes N        size of each value (100)
  --nodes N              nodes that are read and written (1000)`;

const FLAGS = {
  rows: { type: "string" },
  quick: { type: "boolean", default: false },
  record: { type: "boolean", default: false },
  minutes: { type: "string" },
  side: { type: "string" },
  against: { type: "string" },
  set: { type: "string", multiple: true },
  snapshots: { type: "string" },
  "no-build": { type: "boolean", default: false },
  rounds: { type: "string" },
  seconds: { type: "string" },
  "warm-up": { type: "string", default: "0.3" },
  "first-load": { type: "string" },
  folder: { type: "string" },
  markdown: { type: "string" },
  profile: { type: "boolean", default: false },
  only: { type: "string" },
  servers: { type: "string" },
  connections: { type: "string" },
  pipeline: { type: "string" },
  "value-bytes": { type: "string" },
  nodes: { type: "string" },
  help: { type: "boolean", default: false },
} as const;

type Values = ReturnType<typeof parseArgs<{ options: typeof FLAGS }>>["values"];

const SIDES: Record<string, readonly ContenderName[]> = {
  ours: ["ours"],
  apache: ["apache"],
  etcd: ["etcd"],
  floor: ["floor"],
  both: ["ours", "apache"],
  all: ["ours", "apache", "etcd"],
};

/** About as much as one request may have. */
const VALUE_BYTES_MAX = 1_000_000;

/** The benchmark has its own folders and addresses. Others may be those of real servers. */
const OWN_KEYS =
  /^(zookeeper\.)?(data(Log)?Dir|dynamicConfigFile|(secureC|c)lientPort.*|server\.\d+)$/u;

const SHAPE_FLAGS = [
  { flag: "connections", field: "connectionCount", min: 1, max: 10_000 },
  { flag: "pipeline", field: "pipelineDepth", min: 1, max: 10_000 },
  { flag: "value-bytes", field: "valueBytes", min: 0, max: VALUE_BYTES_MAX },
  { flag: "nodes", field: "nodeCount", min: 1, max: 100_000 },
] as const;

/** Parses the arguments. Returns undefined for `--help`. @throws Error for a bad argument. */
export function parseRunOptions(args: readonly string[]): RunOptions | undefined {
  const { values } = parseArgs({ args: [...args], options: FLAGS });
  if (values.help) return undefined;
  const [against, firstLoad] = [parseCheckout(values.against), values["first-load"]];
  if (values.markdown !== undefined) readPage(values.markdown);
  const [sides, rows] = [parseContenders(values), parseRows(values)];
  const snapshotNodes = parseSnapshotNodes(values, sides);
  const isComparable =
    sides.includes("ours") && sides.includes("apache") && rows.every((row) => ROWS.includes(row));
  if (values.record && (!isComparable || values.quick || values.set !== undefined)) {
    throw new RangeError(
      "Cannot --record: it needs named rows on the sides ours and apache, without --quick or --set",
    );
  }
  if (values.set !== undefined && !sides.includes("ours")) {
    throw new RangeError("Cannot --set: it applies to the side ours, which --side leaves out");
  }
  const config = parseSettings(values.set);
  if (!("jute.maxbuffer" in config)) rows.forEach(checkMultiBytes);
  return {
    sides,
    rows:
      snapshotNodes === undefined
        ? rows
        : rows.map((row) => ({ ...row, name: `${row.name}+snapshots`, target: undefined })),
    snapshotNodes,
    quick: values.quick,
    guard: values.quick && isComparable ? new Guard(baselineFile.read(), rows) : undefined,
    record: values.record,
    minutes:
      values.minutes === undefined ? Infinity : parseNumber("--minutes", values.minutes, 1, 1000),
    rounds: parseCount("--rounds", values.rounds ?? (values.quick ? "5" : "3"), 1, 1000),
    seconds: parseNumber("--seconds", values.seconds ?? (values.quick ? "1.5" : "2"), 0.1, 3600),
    warmUpSeconds: parseNumber("--warm-up", values["warm-up"], 0, 600),
    firstLoadSeconds:
      firstLoad === undefined ? undefined : parseNumber("--first-load", firstLoad, 0.1, 600),
    against,
    config,
    build: !values["no-build"],
    markdown: values.markdown,
    folder: values.folder,
    profile: values.profile,
  };
}

/** Parses the value of `--against`. @throws RangeError for any other folder. */
export function parseCheckout(folder: string | undefined): string | undefined {
  if (folder === undefined || existsSync(path.join(folder, "bin/ensemble"))) return folder;
  throw new RangeError(`Cannot read --against: "${folder}" is not a checkout of Ensemble`);
}

function checkMultiBytes({ mix, valueBytes }: Row): void {
  const bytesMax = VALUE_BYTES_MAX / MULTI_PARTS;
  if (mix !== Mix.multis || valueBytes <= bytesMax) return;
  throw new RangeError(
    `Cannot read --value-bytes: a multi has ${MULTI_PARTS} values, so each has at most ${bytesMax}`,
  );
}

/** Returns `text` if it is one of `choices`. @throws RangeError that lists them. */
export function parseChoice<T extends string>(
  option: string,
  text: string,
  choices: readonly T[],
): T {
  const choice = choices.find((each) => each === text);
  if (choice === undefined) {
    throw new RangeError(`Cannot read ${option}: "${text}" is not one of ${choices.join(", ")}`);
  }
  return choice;
}

function parseContenders({ side, against, quick, snapshots }: Values): ContenderName[] {
  const usual = quick || snapshots !== undefined ? "both" : "all";
  const names = (side ?? (against === undefined ? usual : "ours")).split(",");
  const choices = names.map((name) => parseChoice("--side", name, Object.keys(SIDES)));
  const sides = new Set(choices.flatMap((choice) => SIDES[choice]!));
  if (against !== undefined) sides.add("other");
  return [...sides];
}

function parseSnapshotNodes(values: Values, sides: readonly ContenderName[]): number | undefined {
  if (values.snapshots === undefined) return undefined;
  if (sides.includes("etcd") || sides.includes("floor")) {
    throw new RangeError(
      "Cannot use --snapshots on etcd or the floor: expected --side ours, apache or both",
    );
  }
  if (values.quick || values.record) {
    throw new RangeError(
      "Cannot use --snapshots with --quick or --record: the guard measures without them",
    );
  }
  return parseCount("--snapshots", values.snapshots, 10_000, 1_000_000);
}

function parseRows(values: Values): readonly Row[] {
  const shape: Partial<Record<(typeof SHAPE_FLAGS)[number]["field"], number>> = {};
  for (const { flag, field, min, max } of SHAPE_FLAGS) {
    const text = values[flag];
    if (text !== undefined) shape[field] = parseCount(`--${flag}`, text, min, max);
  }
  const sizes = values.servers?.split(",").map((each) => parseCount("--servers", each, 1, 7));
  if (values.rows !== undefined) {
    if (values.only !== undefined) throw new RangeError("Give either --rows or --only, not both");
    const names = values.rows.split(",").map((name) => parseChoice("--rows", name, ROW_NAMES));
    return ROWS.filter(({ name }) => names.includes(name)).flatMap((row) =>
      (sizes ?? [row.serverCount]).map((serverCount) =>
        identify({ ...row, ...shape, serverCount }),
      ),
    );
  }
  if (values.only === undefined && sizes === undefined && Object.keys(shape).length === 0) {
    return values.quick ? ROWS.filter(({ target }) => target !== undefined) : ROWS;
  }
  const mixes =
    values.only === undefined
      ? [Mix.reads, Mix.writes]
      : [parseChoice("--only", values.only, Object.values(Mix))];
  return (sizes ?? [1, 3]).flatMap((serverCount) =>
    mixes.map((mix) => identify({ ...USUAL, ...shape, name: mix, mix, serverCount })),
  );
}

/** Returns the named row with this load, or else the row with a marked name and no target. */
function identify(row: Row): Row {
  const marks = { name: `${row.name.replace(/-\d$/, "")}-${row.serverCount}*`, target: undefined };
  const marked = { ...row, ...marks };
  return ROWS.find((named) => isDeepStrictEqual({ ...named, ...marks }, marked)) ?? marked;
}

/** Parses the values of `--set`. @throws RangeError for one that a server would not use. */
export function parseSettings(texts: readonly string[] = []): ZooCfg {
  const config = Object.fromEntries(texts.map(parseSetting));
  // A setting that is missing here may come from the row.
  const problems = [...findSettingProblems(config)].filter(([key]) => key !== "");
  if (problems.length === 0) return config;
  throw new RangeError(`Cannot read --set: ${problems.map(([, text]) => text).join("; ")}`);
}

function parseSetting(text: string): [string, string] {
  const at = text.indexOf("=");
  if (at < 1) throw new RangeError(`Cannot read --set: "${text}" is not KEY=VALUE`);
  const key = text.slice(0, at).trim();
  if (OWN_KEYS.test(key)) {
    throw new RangeError(`Cannot read --set: "${text}": the benchmark chooses folders and ports`);
  }
  return [key, text.slice(at + 1).trim()];
}
