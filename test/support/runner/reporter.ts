/**
 * Ends a run of Vitest with one line that sums it up. With ENSEMBLE_REPORT_DIR, it also leaves a
 * file for each suite in that folder, from which `.ci/sum.ts` adds up a whole CI run.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Reporter, SerializedError, TestModule } from "vitest/node";
import type { FileReport } from "../../../.ci/add-up.ts";

export class SumReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const folder = process.env["ENSEMBLE_REPORT_DIR"];
    if (folder !== undefined) {
      for (const [suite, own] of Map.groupBy(modules, ({ project }) => project.name)) {
        writeFileSync(join(folder, `${suite}.json`), JSON.stringify(own.map(reportFile)));
      }
    }
    const files = modules.map(reportFile);
    const passed = files.reduce((sum, file) => sum + file.passed, 0);
    let failed = files.flatMap((file) => file.failures).length + unhandled.length;
    if (passed + failed === 0) {
      console.log("NO TEST RAN");
      process.exitCode = failed = 1;
    }
    const skipped = files.flatMap((file) => file.skipped).length;
    const counts = `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
    console.log(`${counts}, in ${Math.round(process.uptime())} s`);
  }
}

function reportFile(module: TestModule): FileReport {
  const name = module.relativeModuleId;
  // Slow tests are no part of `npm test`, so they do not count as skipped there.
  const omitsSlow = module.project.globalConfig.tagsFilter?.includes("!slow") === true;
  const tests = [...module.children.allTests()].filter(
    ({ tags }) => !(omitsSlow && tags.includes("slow")),
  );
  const having = (...states: string[]) =>
    tests.filter((test) => states.includes(test.result().state));
  // A file that does not load, or a hook that throws, fails no test.
  const failures = [
    ...having("failed").flatMap((test) => describe(test.fullName, test.result().errors)),
    ...[...module.children.allSuites()].flatMap((one) => describe(one.fullName, one.errors())),
    ...describe("outside its tests", module.errors()),
  ];
  const { setupDuration, collectDuration, duration } = module.diagnostic();
  return {
    name,
    seconds: (setupDuration + collectDuration + duration) / 1000,
    passed: having("passed").length,
    failures,
    skipped: having("skipped", "pending").map((test) => test.fullName),
  };
}

/** Returns what failed with the first line of the reason, or nothing if there is no error. */
function describe(what: string, errors: readonly SerializedError[] = []): string[] {
  return errors.slice(0, 1).map(({ message }) => `${what}: ${message.split("\n")[0] ?? ""}`);
}
