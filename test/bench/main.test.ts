/** Tests how `npm run bench` chooses a benchmark. None of them measures here. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { BENCHMARKS } from "../../bench/benchmarks.ts";
import { DEADLINE_MS } from "../support/deadline.ts";

const root = resolve(import.meta.dirname, "../..");

function bench(...args: string[]) {
  const options = { cwd: root, encoding: "utf8", timeout: DEADLINE_MS } as const;
  return spawnSync(process.execPath, ["bench/main.ts", ...args], options);
}

test("each benchmark has a file, and a row in the manual", () => {
  const page = readFileSync(resolve(root, "docs/internals/benchmarks.md"), "utf8");
  for (const [name, { file }] of BENCHMARKS) {
    expect(existsSync(resolve(root, "bench", file)), file).toBe(true);
    expect(page).toContain(`| \`${name}\` `);
  }
});

test("a wrong name is refused with the list of names", () => {
  const { status, stderr } = bench("failovers");
  expect(status).toBe(2);
  expect(stderr).toContain('There is no benchmark "failovers".');
  for (const name of BENCHMARKS.keys()) expect(stderr).toContain(`\n  ${name} `);
});

test("--help lists the names, and the options of the default benchmark", () => {
  const { status, stdout } = bench("--help");
  expect(status).toBe(0);
  for (const word of [...BENCHMARKS.keys(), "--quick"]) expect(stdout).toContain(`\n  ${word} `);
});

test.each(["failover", "join"])("%s --help shows the options of that benchmark", (name) => {
  const { status, stdout } = bench(name, "--help");
  expect(status).toBe(0);
  expect(stdout).toContain(`npm run bench -- ${name} [`);
});
