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
