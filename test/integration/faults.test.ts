/**
 * Runs real servers under faults, for as long as a build can wait. `npm run faults` runs the same
 * program for longer. If the test fails, its message contains the program's report.
 */
import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";

const program = fileURLToPath(new URL("./faults/main.ts", import.meta.url));

describe("Servers under kills, freezes, partitions, full disks and changes of members", () => {
  test.each([
    ["three", "--servers 3 --seed 11 --minutes 0.8"],
    ["five", "--servers 5 --seed 12 --minutes 0.8"],
    ["three with linearizable reads", "--linearizable --seed 14 --minutes 0.8"],
    ["three on loopback", "--loopback --seed 13 --minutes 0.3"],
  ])("keep their guarantees to clients: %s", async (_who, options) => {
    const { code, output } = await run(options.split(" "));
    console.log(output);
    expect(code, output).toBe(0);
  });
});

async function run(options: readonly string[]): Promise<{ code: number; output: string }> {
  const child = spawn(process.execPath, [program, ...options], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  // Its servers end with it.
  onTestFinished(() => void child.kill());
  const ended = new Promise<number>((resolve) => {
    child.once("exit", (code) => resolve(code ?? 1));
  });
  const [out, errors, code] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  return { code, output: out + errors };
}
