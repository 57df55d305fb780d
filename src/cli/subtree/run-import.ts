/** `ensemble import`: brings a subtree back into a running ensemble. */
import { countOf } from "../../base/index.ts";
import {
  SubtreeError,
  SubtreeParser,
  compareSubtree,
  describeExposed,
  describeStep,
  importSubtree,
} from "../../subtree/index.ts";
import type { ImportStep, Subtree } from "../../subtree/index.ts";
import { pathProblem } from "../../wire/index.ts";
import { connectByFlags, type ConnectFlags } from "../shared/access/connect.ts";
import { readCount } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags } from "../shared/output/output.ts";
import { readFileLines, readTextLines } from "../shared/read-text-lines.ts";

/** The most kept znodes that the result names. */
const LISTED_MAX = 100;

export interface ImportFlags extends ConnectFlags, OutputFlags {
  readonly to?: string;
  readonly dryRun?: boolean;
  readonly onlyMissing?: boolean;
  readonly deleteExtra?: boolean;
  readonly allowOpen?: boolean;
  readonly raiseMax: string;
  readonly counters: boolean;
}

export async function runImport(
  file: string,
  flags: ImportFlags,
  deps: CommandDeps,
): Promise<void> {
  const raiseMax = readCount("--raise-max", flags.raiseMax);
  const output = new Output(flags, deps);
  const { progress } = output;
  const subtree = await progress.during("Reading the file", readFile(file, deps));
  const options = {
    root: readTargetPath(flags.to ?? subtree.path),
    deletesExtra: flags.deleteExtra === true,
    keepsPresent: flags.onlyMissing === true,
    allowsOpen: flags.allowOpen === true,
    keepsCounters: flags.counters,
    raiseMax,
  };
  const client = await connectByFlags(flags, deps.env);
  try {
    const call = { client, subtree, options, onCompare: progress.of("Nodes compared") };
    const plan = await compareSubtree({ ...call, onProgress: call.onCompare });
    progress.end();
    const { dryRun = false } = flags;
    if (dryRun) await printSteps(plan.steps(), output);
    else await importSubtree({ ...call, onProgress: progress.of("Changes done") }, plan);
    const { created, changed, deleted, unchanged, extra, usedUp, keptAcls } = plan;
    for (const path of usedUp) {
      const again = "new sequential children get lower numbers than the old ones";
      output.remark(`warning: the counter of '${path}' was exhausted and restarts: ${again}`);
    }
    if (keptAcls > 0) {
      const znodes = keptAcls === 1 ? "znode" : "znodes";
      const how = options.keepsPresent ? "use setAcl" : "add --allow-open";
      const kept = `keeping the current or inherited ACL of ${keptAcls} ${znodes}`;
      const advice = `To apply the file's open ACLs, ${how}`;
      output.remark(`warning: ${kept} that ensemble.acl.inherit protects. ${advice}`);
    }
    for (const warning of plan.warnings) output.remark(`warning: ${warning}`);
    for (const path of plan.exposed()) output.remark(`warning: ${describeExposed(path)}`);
    const counts = { dryRun, created, changed, deleted, unchanged, extra };
    const differingPaths = plan.differingPaths().take(LISTED_MAX).toArray();
    const kept = options.keepsPresent ? { differing: plan.differing, differingPaths } : {};
    output.result({ ...counts, ...kept }, (result) => [
      ...summarise(result),
      ...describeDiffering(plan.differing, differingPaths),
    ]);
  } finally {
    progress.end();
    await client.close();
  }
}

async function readFile(file: string, { stdin }: CommandDeps): Promise<Subtree> {
  const name = file === "-" ? "standard input" : file;
  const parser = new SubtreeParser(name);
  const lines = file === "-" ? readTextLines(stdin, name) : readFileLines(file);
  for await (const line of lines) parser.push(line);
  return parser.end();
}

function readTargetPath(path: string): string {
  const problem = pathProblem(path);
  if (problem === undefined) return path;
  throw new SubtreeError("usage", `--to is '${path}': the path is not valid: ${problem}`);
}

async function printSteps(steps: Iterable<ImportStep>, output: Output): Promise<void> {
  for (const step of steps) {
    const count = step.type === "raise" ? { count: step.count } : {};
    output.result({ change: step.type, path: step.path, ...count }, () => [describeStep(step)]);
    await output.whenDrained();
  }
}

function summarise(
  result: Record<"created" | "changed" | "deleted" | "unchanged" | "extra", number> & {
    dryRun: boolean;
  },
): string[] {
  const { dryRun, created, changed, deleted, unchanged, extra } = result;
  const changes = `${created} created, ${changed} changed, ${deleted} deleted`;
  const stay = extra === 0 ? "" : `; ${extra} kept that are not in the file`;
  return [`${dryRun ? "Would import" : "Imported"}: ${changes}, ${unchanged} unchanged${stay}`];
}

function describeDiffering(count: number, paths: readonly string[]): string[] {
  if (count === 0) return [];
  const unlisted = count - paths.length;
  return [
    `Kept ${countOf(count, "existing znode")} whose data or ACL differs from the file:`,
    ...paths.map((path) => `  ${path}`),
    ...(unlisted > 0 ? [`  and ${unlisted} more; --dry-run without --only-missing lists all`] : []),
  ];
}
