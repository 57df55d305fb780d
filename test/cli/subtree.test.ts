import { PassThrough } from "node:stream";
import { Command } from "commander";
import { expect, test } from "vitest";
import { registerSubtree } from "../../src/cli/index.ts";

/** Runs a command line that fails before it connects; returns its error. */
async function failureOf(...args: string[]): Promise<unknown> {
  const streams = {
    stdin: new PassThrough(),
    stdout: new PassThrough(),
    stderr: new PassThrough(),
  };
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const program = new Command("ensemble");
  registerSubtree(program, { ...streams, clock, env: {} });
  return program.parseAsync(args, { from: "user" }).then(
    () => undefined,
    (error: unknown) => error,
  );
}

test.each([
  [["export", "app"], "Cannot export 'app': the path is not valid"],
  [["export", "/app", "--zxid", "0x1"], "--zxid reads the past: expected --archive with it"],
  [["export", "/app", "--exact", "--id", "0"], "--id is '0': expected a whole number from 1"],
  [["export", "/app", "-t", "soon"], "--timeout is 'soon': expected milliseconds"],
  [["import", "-", "--raise-max", "all"], "--raise-max is 'all': expected a whole number"],
])("%j is refused as wrong use", async (args, message) => {
  const error = await failureOf(...args);
  expect(error).toMatchObject({ name: "SubtreeError", exitCode: 2 });
  expect(String(error)).toContain(message);
});

test("the message about a wrong identity does not repeat it", async () => {
  const error = await failureOf("export", "/app", "--auth", "hunter2");
  expect(error).toMatchObject({ exitCode: 2 });
  expect(String(error)).toContain("--auth is no identity: expected scheme:credentials");
  expect(String(error)).not.toContain("hunter2");
});
