/**
 * Measures how processor time and memory grow along each axis, prints a table with a verdict, and
 * draws a plot. The exit code is 1 if a cost grows faster than the work.
 */
import { rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { buildPackage, findBuiltPackage } from "../built-package.ts";
import { MANY_SESSIONS } from "../loads/sessions.ts";
import { describeMachine } from "../machine.ts";
import { formatCount, formatShort, parseCount } from "../numbers.ts";
import { formatMarkdown } from "../report.ts";
import { parseChoice, parseSettings } from "../run-options.ts";
import { startSide, type SideOptions } from "../side.ts";
import { makeFolder, openWorkspace } from "../workspace.ts";
import { AXES, type Axis } from "./axes.ts";
import { drawPlot } from "./plot.ts";
import { Subject } from "./subject.ts";
import { describeVerdict, findTooSteep, evaluateCurves } from "./verdict.ts";
import type { Curve, Point } from "./verdict.ts";

const NAMES = AXES.map(({ name }) => name);

const MANUAL_PLOTS = path.join(import.meta.dirname, "../../docs/reference/growth");

const USAGE = `npm run bench -- growth [options]
  --axes NAME,…     ${NAMES.join(", ")} (all)
  --up-to N         leave out larger sizes; three must remain on each of --axes
  --set KEY=VALUE   a line of zoo.cfg; may be repeated
  --plots DIR       where the plots go (docs/reference/growth; nowhere with --up-to or --set)
  --no-build        run the package as it was last built`;

/** Returns the exit code. */
async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      axes: { type: "string", default: NAMES.join(",") },
      "up-to": { type: "string" },
      set: { type: "string", multiple: true },
      plots: { type: "string" },
      "no-build": { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const axes = values.axes.split(",").map((name) => chooseAxis(name, values["up-to"]));
  const config = { ...MANY_SESSIONS, ...parseSettings(values.set) };
  const isUsual = values["up-to"] === undefined && values.set === undefined;
  const plots = values.plots ?? (isUsual ? MANUAL_PLOTS : undefined);
  if (plots !== undefined) makeFolder(plots);
  const { folder, fileSystem } = openWorkspace();
  console.log((await describeMachine(fileSystem)).join("\n"));
  const built = values["no-build"] ? findBuiltPackage() : await buildPackage();
  const servers = { name: "ours", built, config, baseFolder: path.join(folder, "point") } as const;
  let exitCode = 0;
  for (const axis of axes) {
    const points: Point[] = [];
    for (const size of axis.sizes) points.push(await measure(axis, size, servers));
    const curves = evaluateCurves(points, axis.workOf);
    print(axis, curves);
    if (plots !== undefined) {
      writeFileSync(path.join(plots, `${axis.name}.svg`), drawPlot({ ...axis, curves }));
    }
    if (findTooSteep(curves).length > 0) exitCode = 1;
  }
  if (plots !== undefined) console.log(`Plots: ${plots}`);
  return exitCode;
}

function chooseAxis(name: string, upTo = "1e7"): Axis {
  const axis = AXES[NAMES.indexOf(parseChoice("--axes", name, NAMES))]!;
  // The verdict on memory needs three sizes.
  const sizeMax = parseCount(`--up-to for ${name}`, upTo, axis.sizes[2]!, 1e7);
  return { ...axis, sizes: axis.sizes.filter((size) => size <= sizeMax) };
}

async function measure(
  axis: Axis,
  size: number,
  servers: Omit<SideOptions, "serverCount">,
): Promise<Point> {
  console.log(`  ${axis.name}: ${formatCount(size)}`);
  const serverCount = axis.serverCountOf?.(size) ?? 1;
  const side = await startSide({
    ...servers,
    serverCount,
  });
  try {
    return { size, ...(await axis.measure(new Subject(side), size)) };
  } finally {
    await Promise.all(side.servers.map((server) => server.kill()));
    rmSync(servers.baseFolder, { recursive: true });
  }
}

function print({ label, sizes }: Axis, curves: readonly Curve[]): void {
  const lines = curves.map(({ name, unit, values, rise }) => [
    `${name}, ${unit}`,
    ...values.map(formatShort),
    `${formatShort(rise)}×`,
  ]);
  const table = formatMarkdown([[label, ...sizes.map(formatCount), "Rise"], ...lines]);
  console.log(`\n${table}\n\n${label}: cost ${describeVerdict(curves)}\n`);
}

process.exit(
  await main().catch((error: unknown) => {
    console.error(`growth: ${(error as Error).message}`);
    return 1;
  }),
);
