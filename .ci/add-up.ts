/**
 * Adds up the results of a CI run. A run with any problem must never show zero failures. So these
 * count as failures too: a suite or a named file without a report, a skipped test, and a command
 * that failed although no test did. Pure: `.ci/sum.ts` reads the files and prints.
 */

/** A command of the run, its exit code, and the suites whose reports it should have written. */
export interface Step {
  readonly name: string;
  readonly command: string;
  /** Null if the caller has switched the step off. */
  readonly exitCode: number | null;
  readonly seconds: number;
  readonly suites: readonly string[];
}

/** The result of one test file. */
export interface FileReport {
  /** The path from the root of the checkout. */
  readonly name: string;
  readonly seconds: number;
  readonly passed: number;
  readonly failures: readonly string[];
  readonly skipped: readonly string[];
}

export interface Total {
  readonly passed: number;
  readonly failed: number;
  /** One line for each step, and for each test that failed or was skipped. */
  readonly lines: readonly string[];
}

type Reports = ReadonlyMap<string, readonly FileReport[]>;

/**
 * Adds up `steps`.
 * @param reports has the files of each suite that wrote a report.
 * @param excused names the test files that may skip tests.
 */
export function addUp(
  steps: readonly Step[],
  reports: Reports,
  excused: readonly string[] = [],
): Total {
  const totals = steps.map((step) => addUpStep(step, reports, excused));
  const passed = totals.reduce((sum, total) => sum + total.passed, 0);
  const failed = totals.reduce((sum, total) => sum + total.failed, 0);
  const lines = totals.flatMap((total) => total.lines);
  const wantsTests = steps.some(({ exitCode, suites }) => exitCode !== null && suites.length > 0);
  const isEmpty = wantsTests ? passed + failed === 0 : steps.every((one) => one.exitCode === null);
  if (isEmpty) return { passed, failed: 1, lines: [...lines, "NO TEST RAN"] };
  return { passed, failed, lines };
}

function addUpStep(step: Step, reports: Reports, excused: readonly string[]): Total {
  const { name, command, exitCode, seconds, suites } = step;
  if (exitCode === null) return { passed: 0, failed: 0, lines: [`${name}: SWITCHED OFF`] };
  const files = suites.flatMap((suite) => reports.get(suite) ?? []);
  const skips = (areExcused: boolean): string[] =>
    files
      .filter((file) => excused.includes(file.name) === areExcused)
      .flatMap((file) => file.skipped.map((test) => `${file.name}: ${test}`));
  const named = command.split(" ").filter((word) => word.endsWith(".test.ts"));
  const missing = [
    ...suites.filter((suite) => !reports.has(suite)),
    ...named.filter((path) => !files.some((file) => file.name === path)),
  ];
  const failures = [
    ...missing.map((what) => `DID NOT RUN: ${what}`),
    ...files.flatMap((file) => file.failures.map((test) => `FAILED ${file.name}: ${test}`)),
    ...skips(false).map((test) => `DID NOT RUN: ${test}`),
  ];
  if (exitCode !== 0 && failures.length === 0) {
    failures.push(`FAILED with exit code ${exitCode}: ${command}`);
  }
  const passed = files.reduce((sum, file) => sum + file.passed, 0);
  const verdict = failures.length === 0 ? "ok" : "FAILED";
  const result = suites.length > 0 ? `${passed} passed, ${failures.length} failed` : verdict;
  const details = [...failures, ...skips(true).map((test) => `SWITCHED OFF ${test}`)];
  const lines = [`${name}: ${result}, in ${seconds} s`, ...details.map((line) => `  ${line}`)];
  return { passed, failed: failures.length, lines };
}

/** Returns a line for each of the `count` slowest files. */
export function listSlowest(reports: Reports, count: number): string[] {
  return [...reports.values()]
    .flat()
    .toSorted((one, other) => other.seconds - one.seconds)
    .slice(0, count)
    .map(({ name, seconds }) => `${seconds.toFixed(0).padStart(6)} s  ${name}`);
}
