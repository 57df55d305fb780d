/** If the code of archives lacks a precaution, the simulator must notice it within some seeds. */
import { expect, test } from "vitest";
import { runCommand } from "../../support/processes/run-command.ts";
import { defects } from "./defects.ts";

test.each(defects)("the simulator notices the defect $name", async ({ name, rules }) => {
  const args = ["test/sim/archives/main.ts", "--defect", name, "--count", "400"];
  const { stdout } = await runCommand(process.execPath, args, {
    allowFailure: true,
    timeoutMs: 600_000,
  });
  expect(rules).toContain(/^seed \d+: (\w+):/mu.exec(stdout)?.[1]);
});

test("it finds no fault with packed listings", async () => {
  const args = ["test/sim/archives/main.ts", "--packs", "--count", "200"];
  const { stdout } = await runCommand(process.execPath, args, { timeoutMs: 600_000 });
  expect(stdout).toContain("200 seeds, 0 failed");
});
