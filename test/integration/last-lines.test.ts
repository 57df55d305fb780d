/** The last lines of a command reach their reader, also on a machine that is short of CPU time. */
import { expect, test } from "vitest";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

/** Longer than all that an exiting process waits for a reader. */
const SLOW_THREADS = `
  const threads = process.getBuiltinModule("node:worker_threads");
  const pause = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000);";
  threads.Worker = class extends threads.Worker {
    constructor(source, options) { super(pause + source, options); }
  };`;

test("a serving command reports its failure on a socket if threads start slowly", async () => {
  const preload = `--import=data:text/javascript,${encodeURIComponent(SLOW_THREADS)}`;
  const options = { cwd: temporaryFolder(), allowFailure: true };
  const run = await runCommand(process.execPath, [preload, ENTRY_POINT, "up", "e.yaml"], options);
  expect(run).toEqual({
    exitCode: 1,
    stdout: "",
    stderr: "ensemble: Cannot read e.yaml: no such file\n",
  });
});
