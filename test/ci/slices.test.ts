/** No test stays unrun: each file is in the gate, `.ci/run`, or in a slice of `.ci/slices.sh`. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { SUITES } from "../../vitest.config.ts";

const PRINT_TABLE = `release() { echo release "$@"; }; extended() { echo extended "$@"; }
  search() { echo search "$@"; }; measure() { echo measure "$@"; }; usual() { :; }; . .ci/slices.sh`;

const files = globSync("test/**/*.test.ts");
const rows = execFileSync("bash", ["-ec", PRINT_TABLE], { encoding: "utf8" })
  .trim()
  .split("\n")
  .map((row) => row.split(" "));
const gate = readFileSync(".ci/run", "utf8").replaceAll(/^#.*/gmu, "");

/** The files and folders that the gate and the slices name. */
const named = [...gate.split(/\s/u), ...rows.flat()].filter((word) =>
  /^test\/.*(?:\/|\.test\.ts)$/u.test(word),
);

function listSuite(name: string): string[] {
  const { include = [], exclude = [] } = SUITES[name]!;
  const excluded = new Set(globSync(exclude));
  return globSync(include).filter((file) => !excluded.has(file));
}

test("each test file is in the gate or in a slice", () => {
  const { scripts } = JSON.parse(readFileSync("package.json", "utf8")) as {
    scripts: { test: string };
  };
  expect(gate).toContain(" npm test ");
  const quick = scripts.test.split(" --project ").slice(1).flatMap(listSuite);
  const covered = [...quick, ...named];
  const unrun = files.filter((file) => !covered.some((path) => file.startsWith(path)));
  expect(unrun, "Add these files to a row of .ci/slices.sh").toEqual([]);
});

test("the gate and the release suite run what npm test leaves out or shortens", () => {
  expect(gate).toContain(" .ci/slow-tests --short ");
  const release = rows.filter(([group]) => group === "release");
  expect(release.map((row) => row.slice(-2))).toContainEqual([".ci/slow-tests", "--long"]);
  const having = (pattern: RegExp): string[] =>
    globSync("test/**/*.ts").filter((file) => pattern.test(readFileSync(file, "utf8")));
  const quick = ["unit", "sim", "smoke"].flatMap(listSuite);
  expect(having(/\/scale\.ts"/u).filter((file) => !quick.includes(file))).toEqual([]);
  expect(having(/tags: \[?"slow"/u)).toEqual(["test/support/scale.ts"]);
  const shortened = having(/import (?!\{ SLOW \})[^;]*\/scale\.ts"/u);
  const fullSize = rows.find(([group, name]) => group === "release" && name === "full-size");
  expect(fullSize).toEqual(expect.arrayContaining(shortened));
});

test("each test file is in exactly one suite", () => {
  expect(Object.keys(SUITES).flatMap(listSuite).sort()).toEqual(files.toSorted());
});

test("the gate and the slices name only files that exist", () => {
  expect(named.filter((path) => !files.some((file) => file.startsWith(path)))).toEqual([]);
});

test("the release and extended suites have no fresh seeds, mutation runs or measurements", () => {
  const words = rows.filter(([group]) => group === "release" || group === "extended").flat();
  const apart = /(?:^|=)SEED$|^ENSEMBLE_MEASURE=|^REBUILDS=|\/mutations\.test\.ts$/u;
  expect(words.filter((word) => apart.test(word))).toEqual([]);
});

test("a measurement asserts each limit on a duration", () => {
  const measured = rows.filter((row) => row.includes("ENSEMBLE_MEASURE=1")).flat();
  const timed = files.filter((file) => /expect-duration\.ts/u.test(readFileSync(file, "utf8")));
  expect(timed.filter((file) => !measured.includes(file))).toEqual([]);
});

test("each slice has a name of its own", () => {
  const steps = ["install", "packages", "prepare", "cluster-build", "release-build"];
  const names = [
    ...rows.map(([, name]) => name),
    ...steps,
    "release",
    "extended",
    "search",
    "measure",
  ];
  expect(names.filter((name, at) => names.indexOf(name) !== at)).toEqual([]);
});
