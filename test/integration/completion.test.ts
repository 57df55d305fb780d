/** Completion at the prompt: the answers of `__complete`, and the script in a real bash. */
import path from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import {
  registerBackup,
  registerCompletion,
  registerShell,
  registerSubtree,
} from "../../src/cli/index.ts";
import { linesOf } from "../cli/support/run-commands.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { connect } from "../support/strict-client.ts";
import { startInProcess } from "./support/in-process-server.ts";

const BIN = fileURLToPath(new URL("../../bin", import.meta.url));
const commands = [registerShell, registerBackup, registerSubtree, registerCompletion];

/** Returns the candidates without their descriptions, and the directive. */
async function complete(line: string, env = {}): Promise<string> {
  const lines = await linesOf(commands, ["__complete", "--", ...line.split(" ")], { env });
  return lines.map((each) => each.split("\t")[0]).join(" ");
}

test.each([
  ["ba", "backup :4"],
  ["help backup l", "list log :4"],
  ["backup of", ":4"],
  ["backup log /backups --s", "--since --session :4"],
  ["backup log /backups --type set", "setData setACL :4"],
  ["import --color=a", "--color=auto --color=always :4"],
  ["export /app --aut", "--auth-file :4"],
  ["completion ", "bash zsh fish :4"],
  ["import ", ":0"],
  ["export /app -o ", ":0"],
  ["shell -s zk1:2181 dele", "delete deleteall :4"],
  ["shell get --j", "--json :4"],
])("'%s' is completed with '%s'", async (line, expected) => {
  expect(await complete(line)).toBe(expected);
});

test("paths come from the servers, and bash takes any name as it is", async () => {
  const { server } = await startInProcess("admin.enableServer=false");
  const address = `127.0.0.1:${server.clientPort}`;
  const client = await connect(address);
  for (const node of ["/app", "/app/a b:$(echo c)", "/apt"]) await client.create(node);
  await client.close();
  const env = { ENSEMBLE_SERVER: address };
  expect(await complete(`shell -t 60000 -s ${address} ls -s /ap`)).toBe("/app /apt :6");
  expect(await complete("export -t 60000 ", env)).toBe("/app /apt /zookeeper :6");

  const script = (await linesOf(commands, ["completion", "bash"])).join("\n");
  const line = `${path.join(BIN, "ensemble")} shell -t 60000 -s ${address} get /app/a\\ b:`;
  const tab = 'COMP_LINE=$1 COMP_POINT=${#1} _ensemble; echo "${COMPREPLY[@]}"';
  const { stdout } = await runCommand("bash", ["-c", `${script}\n${tab}`, "bash", line]);
  // Bash replaces only what follows the last colon.
  expect(stdout).toBe("\\$\\(echo\\ c\\)\n");
});
