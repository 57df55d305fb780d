/** Tests of `ensemble shell` with a command as its arguments, while no server runs. */
import { expect, test } from "vitest";
import { ShellRun } from "./support/run-shell.ts";

function runShell(...words: string[]): Promise<ShellRun> {
  return new ShellRun(["shell", "--server", "127.0.0.1:1", "--timeout", "1", ...words]).done;
}

test.each([
  [["lss", "/"], "Cannot run 'lss': there is no such command; did you mean 'ls'?"],
  [["stat"], "Cannot run stat: path is missing; usage: stat [-w] path"],
  [["deleteall", "/a", "--dryrun"], "unknown flag --dryrun"],
  [["watch", "/a", "echo"], "'echo' is unexpected: put '--' before a command"],
])(
  "the shell reports the mistake in <%j> before it connects to a server",
  async (words, message) => {
    const told = expect.stringContaining(message);
    expect(await runShell(...words)).toMatchObject({ told, exitCode: 2 });
  },
);

test("the shell prints help and its version without a server", async () => {
  expect((await runShell("help", "sync")).lines[0]).toBe("sync path");
  expect((await runShell("version")).lines).toEqual(["Ensemble CLI version: 1.2.3"]);
  expect((await runShell("version", "--json")).json).toEqual([{ version: "1.2.3" }]);
});

test("a mistake is also a line of JSON, and has exit code 1 after -server", async () => {
  const error = { code: "usage", message: expect.stringContaining("'lss'"), exitCode: 2 };
  expect((await runShell("--json", "lss")).json).toEqual([{ error }]);
  const old = await runShell("-server", "127.0.0.1:1", "--json", "lss");
  expect([old.exitCode, old.json]).toEqual([1, [{ error: { ...error, exitCode: 1 } }]]);
});
