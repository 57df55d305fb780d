/** `npm run release` when it cannot finish, in a small checkout and with stand-ins for its tools. */
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { NAMING_IMAGE } from "../../scripts/release/files.ts";
import { eventually } from "../support/eventually.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const MAIN = resolve("scripts/release/main.ts");

/** The stand-ins for `npm` and `unshare` note the process of the release, and wait. */
async function setUp() {
  const root = temporaryFolder();
  const [cwd, bin, work] = [join(root, "checkout"), join(root, "bin"), join(root, "work")];
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o755 });
  };
  const standIn = (name: string, line: string): void => {
    write(join(bin, name), `#!/bin/sh\ncase $* in --version | *true) exit 0 ;; esac\n${line}\n`);
  };
  const wait = `echo $PPID >"${root}/$$"; mv "${root}/$$" "${root}/pid"; sleep 600`;
  for (const name of ["npm", "unshare", "buildah", "mmdebstrap"]) standIn(name, wait);
  for (const file of NAMING_IMAGE) write(join(cwd, file), "");
  mkdirSync(work);
  const git = "git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false";
  await runCommand("sh", ["-c", `git init && git add . && ${git} commit -m a`], { cwd });
  const out = join(root, "out");
  const release = (PATH = `${bin}:${process.env["PATH"]}`) => {
    const options = { cwd, env: { PATH, TMPDIR: work }, allowFailure: true };
    return runCommand(process.execPath, [MAIN, out], options);
  };
  onTestFinished(() => {
    expect([existsSync(out), readdirSync(work)]).toEqual([false, []]);
  });
  return { root, cwd, bin, write, standIn, release };
}

test("it names every obstacle before it begins", async () => {
  const { cwd, bin, write, standIn, release } = await setUp();
  write(join(cwd, "README.md"), "ensemble:0.0.9");
  write(join(bin, "unshare"), "#!/bin/sh\nexit 1\n");
  const { exitCode, stderr } = await release();
  expect(exitCode).toBe(1);
  expect(stderr).toContain("The checkout has changes. Commit or remove them:\n    ?? README.md\n");
  expect(stderr).toContain("The version of README.md is old");
  expect(stderr).toContain("The image needs root");

  standIn("unshare", "");
  rmSync(join(cwd, ".git"), { recursive: true });
  expect((await release()).stderr).toContain("to be a git checkout");
  rmSync(join(bin, "buildah"));
  expect((await release(bin)).stderr).toContain("missing: git, tar, gzip, buildah\n");
});

test("a failing program ends the others, and its output is shown", async () => {
  const { standIn, release } = await setUp();
  standIn("npm", "echo no registry; exit 7");
  const { exitCode, stderr } = await release();
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/^'npm ci .*' ended with 7:\nno registry\n/u);
});

test("a second run is refused, and an interrupted one leaves nothing", async () => {
  const { root, release } = await setUp();
  const first = release();
  await eventually("it builds", () => existsSync(join(root, "pid")));
  const second = await release();
  process.kill(Number(readFileSync(join(root, "pid"), "utf8")), "SIGINT");
  expect(await first).toMatchObject({
    exitCode: 130,
    stderr: "Stopped by SIGINT. Nothing was written\n",
  });
  expect(second.exitCode).toBe(1);
  expect(second.stderr).toContain("another release is writing there");
});
