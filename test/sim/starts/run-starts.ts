import type { Edit } from "../machine/substitution.ts";
import { runScenario } from "../servers/run-seeds.ts";
import type { StartCase } from "./cases.ts";
import type { StartResult } from "./simulation.ts";

export async function runStarts(each: readonly StartCase[], edits: readonly Edit[] = []) {
  const seeds = each.map((_, index) => index + 1);
  const results = await runScenario<StartCase, StartResult>("starts", { seeds, each, edits });
  return { results, failures: results.flatMap(({ failure }) => failure?.message ?? []) };
}
