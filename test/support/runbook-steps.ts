/** Runs the commands of all runbooks on one platform, as a reader pastes them. */
import { ALERTS } from "../../src/monitoring/alert-table.ts";
import type { Platform } from "../../src/monitoring/alert.ts";
import { commandsFor } from "../../src/monitoring/platforms.ts";
import { findVariables } from "../../src/monitoring/variables.ts";

/** The steps that need a stopped member. */
export const OFFLINE = /\brecover\b|\bmv\b/u;

/** Returns one script for each distinct step. */
export function runbookScripts(place: Platform): string[] {
  const steps = ALERTS.flatMap(({ diagnosis, mitigation }) => [...diagnosis, ...mitigation]);
  const scripts = steps.map((step) => commandsFor(step, place).join("\n"));
  // A healthy member logs none of the errors, so search for a line that it always logs.
  const runnable = scripts.map((one) => one.replace(/grep -E '.*'/u, "grep -E 'Role changed'"));
  return [...new Set(runnable)].filter((script) => script !== "");
}

/**
 * Returns the scripts that failed, with their output.
 * @param values - replace the runbooks' examples.
 */
export async function findFailingSteps(
  scripts: readonly string[],
  values: Readonly<Record<string, string>>,
  run: (script: string) => Promise<{ code: number | null; text: string }>,
): Promise<string[]> {
  const failures: string[] = [];
  for (const script of scripts) {
    const settings = findVariables([script]).map(({ name, example }) =>
      name in values ? `${name}='${values[name]!}'` : `${name}=${example}`,
    );
    const { code, text } = await run([...settings, script].join("\n"));
    // `recover` exits with 1 after its report, and `doctor` if it has found an error.
    const isReport = code === 1 && /Possible data loss|^\d+ errors?, /mu.test(text);
    if (code !== 0 && !isReport) failures.push(`${script}\n${text}`);
  }
  return failures;
}
