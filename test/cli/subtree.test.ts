import { execFileSync } from "node:child_process";
import { constants, mkdir, open, readFile, readlink, symlink } from "node:fs/promises";
import { expect, test } from "vitest";
import { registerSubtree } from "../../src/cli/index.ts";
import { writeFile } from "../../src/cli/subtree/write-lines.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { runCommands } from "./support/run-commands.ts";

/** Runs a command line that fails before it connects; returns its error. */
async function failureOf(...args: string[]): Promise<unknown> {
  return (await runCommands([registerSubtree], args)).error;
}

test.each([
  [["export", "app"], "Cannot export 'app': the path is not valid"],
  [["export", "/app", "--zxid", "0x1"], "--zxid requires --archive"],
  [["export", "/app", "--exact", "--id", "0"], "--id is '0': expected a whole number from 1"],
  [["export", "/app", "-t", "soon"], "--timeout is 'soon': expected milliseconds"],
  [["import", "-", "--raise-max", "all"], "--raise-max is 'all': expected a whole number"],
])("%j is refused as wrong use", async (args, message) => {
  const error = await failureOf(...args);
  expect(error).toMatchObject({ code: "usage", exitCode: 2 });
  expect(String(error)).toContain(message);
});

test("the message about a wrong identity does not repeat it", async () => {
  const file = `${temporaryFolder()}/auth`;
  await writeFile(file, ["hunter2"]);
  const error = await failureOf("export", "/app", "--auth-file", file);
  expect(error).toMatchObject({ exitCode: 2 });
  expect(String(error)).toContain("is not a valid identity: expected scheme:credentials");
  expect(String(error)).not.toContain("hunter2");
});

test("an export writes into a named pipe, and does not replace it", async () => {
  const pipe = `${temporaryFolder()}/pipe`;
  execFileSync("mkfifo", [pipe]);
  await using reader = await open(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  await writeFile(pipe, ["one", "two"]);
  const { buffer, bytesRead } = await reader.read(Buffer.alloc(64));
  expect(buffer.toString("utf8", 0, bytesRead)).toBe("one\ntwo\n");
});

test("an export creates or replaces the target of a symbolic link", async () => {
  const folder = temporaryFolder();
  await mkdir(`${folder}/a/b`, { recursive: true });
  await symlink("a/b", `${folder}/short`);
  await symlink("../target", `${folder}/a/b/link`);
  await symlink(`${folder}/short/link`, `${folder}/latest`);
  for (const line of ["created", "replaced"]) {
    await writeFile(`${folder}/latest`, [line]);
    expect(await readFile(`${folder}/a/target`, "utf8")).toBe(`${line}\n`);
  }
  await symlink("loop", `${folder}/loop`);
  await expect(writeFile(`${folder}/loop`, [])).rejects.toThrow("Cannot write");
  expect(await readlink(`${folder}/loop`)).toBe("loop");
});

test("an export to a redirected descriptor keeps the rest of that file", async () => {
  const file = `${temporaryFolder()}/all`;
  await using output = await open(file, "w");
  await output.write("before\n");
  await symlink(`/dev/fd/${output.fd}`, `${file}.stdout`);
  await writeFile(`${file}.stdout`, ["export"]);
  await output.write("after\n");
  expect(await readFile(file, "utf8")).toBe("before\nexport\nafter\n");
});
