/** `ensemble import`: brings a subtree back into a running ensemble. */
import { createReadStream } from "node:fs";
import { errnoOf } from "../../base/index.ts";
import {
  SubtreeError,
  SubtreeParser,
  compareSubtree,
  describeStep,
  importSubtree,
} from "../../backup/index.ts";
import type { ImportPlan, ImportStep, Subtree } from "../../backup/index.ts";
import { FileError } from "../../files/index.ts";
import { pathProblem } from "../../wire/index.ts";
import { readTextLines } from "../read-text-lines.ts";
import { connectByFlags } from "../access/connect.ts";
import type { ConnectFlags } from "../access/connect.ts";
import { readCount } from "../option-values.ts";
import { Progress } from "../output/progress.ts";
import type { SubtreeDeps } from "./subtree-deps.ts";
import { writeStream } from "./write-lines.ts";

export interface ImportFlags extends ConnectFlags {
  readonly to?: string;
  readonly dryRun?: boolean;
  readonly deleteExtra?: boolean;
  readonly raiseMax: string;
  readonly counters: boolean;
  readonly json?: boolean;
}

export async function runImport(
  file: string,
  flags: ImportFlags,
  deps: SubtreeDeps,
): Promise<void> {
  const raiseMax = readCount("--raise-max", flags.raiseMax);
  const subtree = withoutCounters(await readFile(file, deps), flags);
  const options = {
    root: readPlace(flags.to ?? subtree.path),
    deletesExtra: flags.deleteExtra === true,
    raiseMax,
  };
  const client = await connectByFlags(flags, deps.env);
  const progress = new Progress(deps.stderr, () => deps.clock.monotonicMs());
  try {
    const call = { client, subtree, options };
    const plan = await compareSubtree({ ...call, onProgress: progress.of("Nodes compared") });
    progress.end();
    if (flags.dryRun === true) {
      await writeStream(deps.stdout, linesOf(plan.steps, flags.json === true));
    } else {
      await importSubtree({ ...call, onProgress: progress.of("Changes done") }, plan);
      progress.end();
    }
    deps.stdout.write(`${summarise(plan, flags)}\n`);
  } finally {
    progress.end();
    await client.close();
  }
}

async function readFile(file: string, { stdin }: SubtreeDeps): Promise<Subtree> {
  const name = file === "-" ? "standard input" : file;
  const parser = new SubtreeParser(name);
  const input = file === "-" ? stdin : createReadStream(file, { highWaterMark: 1024 * 1024 });
  try {
    for await (const line of readTextLines(input as AsyncIterable<Uint8Array>, name)) {
      parser.push(line);
    }
  } catch (error) {
    throw errnoOf(error)?.startsWith("E") === true ? FileError.from(error, "read", name) : error;
  }
  return parser.end();
}

function withoutCounters(subtree: Subtree, { counters }: ImportFlags): Subtree {
  if (counters) return subtree;
  return { ...subtree, nodes: subtree.nodes.map((node) => ({ ...node, counter: 0 })) };
}

function readPlace(path: string): string {
  const problem = pathProblem(path);
  if (problem === undefined) return path;
  throw new SubtreeError("usage", `--to is '${path}': the path is not valid: ${problem}`);
}

function* linesOf(steps: readonly ImportStep[], isJson: boolean): Generator<string> {
  for (const step of steps) {
    if (!isJson) yield describeStep(step);
    else yield JSON.stringify({ change: step.type, path: step.path });
  }
}

function summarise(
  { created, changed, deleted, unchanged, extra }: ImportPlan,
  { dryRun = false, json = false }: ImportFlags,
): string {
  if (json) return JSON.stringify({ dryRun, created, changed, deleted, unchanged, extra });
  const changes = `${created} created, ${changed} changed, ${deleted} deleted`;
  const stay = extra === 0 ? "" : `; ${extra} that the file does not have stay`;
  return `${dryRun ? "Would import" : "Imported"}: ${changes}, ${unchanged} unchanged${stay}`;
}
