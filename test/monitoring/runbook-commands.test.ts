/** Holds the commands in runbooks against the program's own parsers, and against the schema. */
import { expect, test } from "vitest";
import { createIdleProgram } from "../../src/cli/idle-program.ts";
import { findCommand } from "../../src/cli/shell/commands.ts";
import { parseArguments } from "../../src/cli/shell/parse-arguments.ts";
import { ALERTS } from "../../src/monitoring/alert-table.ts";
import { commandsOf } from "../../src/monitoring/runbook.ts";
import { ownerWith } from "../operator/desired/support/owner.ts";

const steps = ALERTS.flatMap(({ diagnosis, mitigation }) => [...diagnosis, ...mitigation]);
const lines = [...new Set(steps.flatMap(commandsOf))].map((line) =>
  line.replace("$ACCESS", "--tls").replace(/ &&$/u, ""),
);

/** Returns what the first group of the pattern finds in each line. */
function pick(pattern: RegExp): string[] {
  const found = lines.flatMap((line) => pattern.exec(line)?.[1] ?? []);
  if (found.length === 0) throw new Error(`No command matches ${String(pattern)}`);
  return found;
}

test.each(pick(/^((?:kubectl )?ensemble [^|]*)/u))("the program accepts: %s", async (line) => {
  const parsed = new Error("The action would run now");
  const program = (await createIdleProgram()).hook("preAction", () => {
    throw parsed;
  });
  // The plugin's commands are also those of `ensemble kubectl`.
  const words = line.replace("ensemble ", "").trim().split(" ");
  await expect(program.parseAsync(words, { from: "user" })).rejects.toBe(parsed);
});

test.each(pick(/^ensemble shell -s \$SERVERS --tls (.*)/u))("the shell accepts: %s", (line) => {
  const [name = "", ...words] = line.split(" ");
  const refuse = (complaint: unknown): never => expect.unreachable(String(complaint));
  const context = { isScript: true, isZkCli: false, remark: refuse, tolerate: refuse };
  expect(() => parseArguments(findCommand(name), words, context)).not.toThrow();
});

test.each(pick(/^kubectl patch ensemble .* -p '(.*)'$/u))("an Ensemble accepts: %s", (patch) => {
  const { spec } = JSON.parse(patch) as { spec: object };
  expect(ownerWith(spec).ensemble.spec).toMatchObject(spec);
});

test("containers run only programs of the image, and no command hides a failure", () => {
  const programs = pick(/^(?:docker compose exec \S+|kubectl exec .*? --) (\S+)/u);
  expect(new Set(programs)).toEqual(new Set(["curl", "df", "du", "ensemble", "rm", "sh", "test"]));
  expect(lines.filter((line) => / \| (?!grep)|curl (?!-f)/u.test(line))).toEqual([]);
});
