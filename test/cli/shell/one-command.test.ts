/** Tests of `ensemble shell` with a command as its arguments, while no server runs. */
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { Command } from "commander";
import { expect, test } from "vitest";
import { registerShell } from "../../../src/cli/index.ts";

/** Runs the shell and returns what it prints. Rejects if the shell does. */
async function runShell(...words: string[]): Promise<string> {
  const program = new Command("ensemble").version("1.2.3");
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  registerShell(program, { stdin, stdout, stderr, env: {} });
  const flags = ["--server", "127.0.0.1:1", "--timeout", "1"];
  await program.parseAsync(["shell", ...flags, ...words], { from: "user" });
  stdout.end();
  return text(stdout);
}

test.each([
  [["lss", "/"], "Cannot run 'lss': there is no such command; did you mean 'ls'?"],
  [["ls"], "Cannot run ls: path is missing; usage: ls [-s] [-w] [-R] path"],
])(
  "the shell reports the mistake in <%j> before it connects to a server",
  async (words, message) => {
    await expect(runShell(...words)).rejects.toThrow(message);
  },
);

test("the shell prints help and its version without a server", async () => {
  expect(await runShell("help", "sync")).toMatch(/^sync path\n/u);
  expect(await runShell("version")).toBe("Ensemble CLI version: 1.2.3\n");
});
