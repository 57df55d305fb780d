/** Shows that the year notices a leak. The slice `year` runs the same program without one. */
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { runCommand } from "../support/processes/run-command.ts";

const program = fileURLToPath(new URL("./year/main.ts", import.meta.url));
const timeoutMs = 20 * 60_000;

test("a leak of 100 bytes for each session is found", { timeout: timeoutMs + 10_000 }, async () => {
  const args = [program, "--seed", "3", "--scale", "0.08", "--leak"];
  const run = await runCommand(process.execPath, args, { timeoutMs, allowFailure: true });
  console.log(run.stdout);
  expect(run.stdout, run.stderr).toMatch(/^ {2}Not level: objects KiB rose/mu);
  expect(run.exitCode).toBe(1);
});
