/** `.ci/run` and `.ci/nightly` in a small repository whose slices and npm scripts take no time. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

/** Notes its arguments. It fails or hangs if a file beside the clone says so. */
const TASK = `#!/bin/sh
echo "$*" >>../ran
[ ! -e "../hang-$1" ] || exec sleep 200
[ ! -e "../fail-$1" ]
`;

const TABLE = "release one ./task one\nrelease two ./task two\nrelease three ./task three\n";

function makeRepository(table = TABLE) {
  const root = temporaryFolder();
  const cwd = join(root, "clone");
  const write = (name: string, content = ""): void =>
    writeFileSync(join(cwd, name), content, { mode: 0o755 });
  const git = (line: string): string =>
    execFileSync("git", line.split(" "), { cwd, encoding: "utf8" });
  const commit = (): void => {
    git("add --all");
    git("-c user.name=test -c user.email=test@example.org commit --allow-empty --message=change");
  };
  cpSync(".ci", join(cwd, ".ci"), { recursive: true });
  mkdirSync(join(cwd, "node_modules/.bin"), { recursive: true });
  symlinkSync(process.execPath, join(cwd, "node_modules/.bin/node"));
  write(".ci/slices.sh", table);
  write(".ci/packages", "#!/bin/sh\n");
  write(".gitignore", "node_modules\n");
  write("package.json", '{"type":"module"}');
  write("package-lock.json");
  write("task", TASK);
  write(
    "node_modules/.bin/npm",
    '#!/bin/sh\n[ "$1" = ci ] || [ "$2" = -- ] || ./task "${2:-$1}"\n',
  );
  git("init --quiet");
  commit();

  function start(line: string, variables = {}) {
    write("../ran");
    const PATH = `${cwd}/node_modules/.bin:${process.env["PATH"] ?? ""}`;
    const env = { PATH, TMPDIR: root, ENSEMBLE_CACHE: join(root, "cache"), ...variables };
    const child = spawn("bash", `.ci/${line}`.split(" "), { cwd, env });
    const ran = (): string[] => readFileSync(join(root, "ran"), "utf8").split("\n").slice(0, -1);
    const ended = Promise.all([text(child.stdout), once(child, "exit")]).then(([output]) => ({
      code: child.exitCode,
      output,
      ran: ran(),
      sum: output.trim().split("\n").at(-1),
    }));
    return { child, ran, ended };
  }
  const run = (line: string, variables = {}) => start(line, variables).ended;
  return {
    root,
    write,
    remove: (name: string) => rmSync(join(cwd, name)),
    git,
    commit,
    start,
    run,
  };
}

test.each([
  ["check", ["check"]],
  ["test", ["check", "test"]],
])("the gate ends when %s fails", async (name, ran) => {
  const { run, write } = makeRepository();
  write(`../fail-${name}`);
  expect(await run("run")).toMatchObject({
    code: 1,
    ran,
    sum: expect.stringMatching(/^0 passed, [1-9] failed$/u),
  });
});

test("a failure of the servers ends the gate's tests in pods", async () => {
  const { run, write } = makeRepository();
  write(
    "node_modules/.bin/npx",
    "#!/bin/sh\nuntil grep -q test:cluster ../ran; do sleep 0.1; done; exit 1\n",
  );
  write("../hang-test:cluster");
  const { code, output } = await run("run", { ENSEMBLE_ONLY: "servers,cluster" });
  expect(code).toBe(1);
  expect(output).toContain("cluster was cancelled");
});

test("only the slices run that have not passed on this commit", async () => {
  const { run, write, remove, commit, git } = makeRepository();
  write("../fail-two");
  expect(await run("nightly")).toMatchObject({ code: 1, ran: ["one", "two", "three"] });
  remove("../fail-two");
  expect(await run("nightly")).toMatchObject({ code: 0, ran: ["two"] });
  expect(await run("nightly")).toMatchObject({ code: 0, ran: [] });
  expect(await run("nightly t* two")).toMatchObject({ code: 0, ran: ["two", "three"] });
  expect(git("status --porcelain")).toBe("");
  commit();
  expect((await run("nightly")).ran).toEqual(["one", "two", "three"]);
});

test("an extended slice needs one pass per version, on an ancestor of the release", async () => {
  const { run, write, commit, git } = makeRepository("release one true\nextended two ./task two");
  const check = async () => {
    expect((await run("nightly")).code).toBe(0);
    return (await run("nightly --check")).code;
  };
  const setVersion = (version: string): void => {
    write("package.json", JSON.stringify({ type: "module", version }, null, 2));
    commit();
  };
  setVersion("1.0.0");
  commit();
  expect(await check()).toBe(1);
  expect(await run("nightly extended")).toMatchObject({ code: 0, ran: ["two"] });
  commit();
  expect((await run("nightly --check")).output).toContain("blocked by: one\n");
  expect(await run("nightly extended")).toMatchObject({ code: 0, ran: [] });
  expect(await check()).toBe(0);
  git("tag passed");
  git("reset --hard HEAD~2");
  expect(await check()).toBe(1);
  git("reset --hard passed");
  setVersion("1.1.0");
  expect(await check()).toBe(1);
  git("reset --hard passed");
  write("../fail-two");
  await run("nightly two");
  expect(await check()).toBe(1);
});

test("the preparation runs no slice, and its failure does not end a run", async () => {
  const { run, write } = makeRepository();
  await run("nightly one");
  write("node_modules/.bin/npm", '#!/bin/sh\nshift 4; ./task prepare "$@"\n');
  expect(await run("nightly --prepare")).toMatchObject({ code: 0, ran: ["prepare one two three"] });
  write("../fail-prepare");
  expect(await run("nightly")).toMatchObject({
    code: 1,
    ran: ["prepare two three", "two", "three"],
  });
});

test("a failed search blocks a release until it is explained, and a missing run does not", async () => {
  const { run, write, remove } = makeRepository("release one ./task one\nsearch two ./task two");
  write("../fail-two");
  expect(await run("nightly search")).toMatchObject({ code: 1, ran: ["two"] });
  expect(await run("nightly")).toMatchObject({ code: 0, ran: ["one"] });
  expect((await run("nightly --check")).code).toBe(1);
  expect((await run("nightly --explain two")).code).toBe(1);
  await run("nightly --explain two the disk was full");
  const output = expect.stringContaining("none required: two");
  expect(await run("nightly --check")).toMatchObject({ code: 0, ran: [], output });
  await run("nightly two");
  remove("../fail-two");
  expect((await run("nightly two")).code).toBe(0);
  expect(await run("nightly --check")).toMatchObject({ code: 1, ran: [] });
});

test("a skipped audit is only reported", async () => {
  const { run, write } = makeRepository("release one true\nsearch audit ../audit");
  const report = JSON.stringify([
    { name: "audit", seconds: 0, passed: 0, failures: [], skipped: ["503"] },
  ]);
  write("../audit", `#!/bin/sh\necho '${report}' >$ENSEMBLE_REPORT_DIR/audit.json`);
  expect((await run("nightly audit")).output).toContain("DID NOT RUN: audit: 503");
  const output = expect.stringContaining("none required: audit");
  expect(await run("nightly")).toMatchObject({ code: 0, output });
  expect((await run("nightly --check")).code).toBe(0);
});

test("the release suite runs two lanes on one build, and a signal ends both", async () => {
  const row = (name: string) =>
    `release ${name} RELEASE sh -c './task ${name} $ENSEMBLE_RELEASE'\n`;
  const { run, start, write, remove } = makeRepository(
    `release quiet ALONE ./task quiet\nrelease one ./task one\n${row("pods-a")}${row("image")}`,
  );
  for (const name of ["one", "pods-a"]) write(`../hang-${name}`);
  const { child, ran, ended } = start("nightly");
  const users = () => ran().filter((line) => line.endsWith("/release"));
  await eventually("both lanes run", () => users().length === 1 && ran().includes("one"));
  child.kill();
  expect((await ended).output.match(/(?:one|pods-a) was cancelled/gu)).toHaveLength(2);
  for (const name of ["one", "pods-a"]) remove(`../hang-${name}`);
  expect((await run("nightly")).code).toBe(0);
  expect(users()).toHaveLength(2);
  expect(ran().toSpliced(ran().indexOf("one"), 1)).toEqual([
    "--call",
    "release",
    ...users(),
    "quiet",
  ]);
});

test("recorded durations go into the table", async () => {
  const { run, git, commit } = makeRepository(`${TABLE}usual one 99m00s\nusual two 1m02s\n`);
  await run("nightly one");
  await run("nightly --write-durations");
  commit();
  expect(git("show HEAD:.ci/slices.sh")).toMatch(
    /three\nusual one \dm\d\ds\nusual two 1m02s\nusual three not measured\n$/u,
  );
});

test("a run that was stopped goes on with its unfinished slice", async () => {
  const { run, start, write, remove } = makeRepository();
  write("../hang-two");
  const { child, ran, ended } = start("nightly");
  await eventually("the second slice runs", () => ran().includes("two"));
  child.kill();
  expect(await ended).toMatchObject({ code: 1, sum: "0 passed, 1 failed" });
  const list = await run("nightly --list");
  expect(list.ran).toEqual([]);
  expect(list.output).toMatch(/\none +passed +0m\d\ds .*\ntwo +unfinished .*\nthree +never run /u);
  remove("../hang-two");
  expect((await run("nightly")).ran).toEqual(["two", "three"]);
});

test("a result with uncommitted changes counts for no commit", async () => {
  const { run, write, remove } = makeRepository();
  write("new-file");
  await run("nightly one");
  remove("new-file");
  expect((await run("nightly --list")).output).toContain("0 of 3 slices have passed");
});

test("a fresh seed that failed is used until it passes", async () => {
  const { run, write, remove, commit } = makeRepository("search one ./task one SEED");
  write("../fail-one");
  const { ran } = await run("nightly one");
  remove("../fail-one");
  commit();
  expect((await run("nightly one", { ENSEMBLE_SEED: "7" })).ran).toEqual(["one 7"]);
  expect((await run("nightly one")).ran).toEqual(ran);
  expect((await run("nightly one")).ran).not.toEqual(ran);
});

test.each([
  ["changes the checkout", "touch task", "the checkout has changed meanwhile"],
  ["does not run a file that it names", "true test/a.test.ts", "DID NOT RUN: test/a.test.ts"],
  ["needs a variable of the caller", "printenv ENSEMBLE_TEST_PROGRAM", "FAILED with exit code 1"],
])("a slice fails if it %s", async (_, command, reason) => {
  const { run } = makeRepository(`release one ${command}`);
  const { code, output } = await run("nightly", { ENSEMBLE_TEST_PROGRAM: "other" });
  expect(code).toBe(1);
  expect(output).toContain(reason);
  expect(output).toContain("0 of 1 slices have passed");
});

test("a run ends when the commit changes, because its table is outdated", async () => {
  const { run } = makeRepository(
    `release zero git -c user.name=a -c user.email=b commit --allow-empty -m c\n${TABLE}`,
  );
  expect(await run("nightly")).toMatchObject({ code: 1, ran: [] });
});

test.each(['release four "true', "relaese four true", "release four"])(
  "the row '%s' is refused",
  async (row) => {
    const { run } = makeRepository(`${row}\n${TABLE}`);
    expect(await run("nightly")).toMatchObject({
      code: 1,
      ran: [],
      output: expect.stringContaining("broken row"),
    });
  },
);

test("a run without names fails unless all slices have passed", async () => {
  const { run } = makeRepository();
  const { code, ran, output } = await run("nightly", { ENSEMBLE_SKIP: "packages,two" });
  expect([code, ran]).toEqual([1, ["one", "three"]]);
  expect(output).toMatch(/2 of 3 slices have passed for \w+\n0 passed, 1 failed\n$/u);
});

test("a slice ends when its run is killed", async () => {
  const { start, write } = makeRepository();
  // `timeout` passes a signal on only once it waits, and only to processes that exist by then.
  const lines = [
    "#!/bin/sh",
    "trap 'echo ended >>../ran' TERM",
    "while grep -q '^State:.[RD]' /proc/$PPID/status; do sleep 0.01; done",
    "sh -c 'echo begun >>../ran; exec sleep 200'",
  ];
  write("task", `${lines.join("\n")}\n`);
  const { child, ran, ended } = start("nightly");
  await expect.poll(ran).toEqual(["begun"]);
  child.kill("SIGKILL");
  await expect.poll(ran).toContain("ended");
  await ended;
});

test("a wrong name is refused before anything runs", async () => {
  const { run, root } = makeRepository();
  const { code, ran, output } = await run("nightly one tow");
  expect([code, ran, existsSync(join(root, "cache"))]).toEqual([1, [], false]);
  expect(output).toMatch(/no slice 'tow'.*one two three/u);
});
