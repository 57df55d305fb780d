/** "Who deleted it?" with real servers and a real archive, up to the nodes being back. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { registerBackup, registerBlame, registerInspect } from "../../src/cli/index.ts";
import type { EnsembleClient } from "../../src/client/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";

const TOPICS = 1500;

let folder: string;
let ensemble: TestEnsemble;
let client: EnsembleClient;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-blame-"));
  ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
  client = await connect(ensemble.connectString([1]));
});

afterAll(async () => {
  await client.close();
  await ensemble.dispose();
  rmSync(folder, { recursive: true, force: true });
});

const run = (...words: string[]) =>
  runCommands([registerBackup, registerBlame, registerInspect], words);

/** Runs a line in a real shell, in which `ensemble` is the program of this clone. */
async function runLine(line: string): Promise<{ stdout: string; stderr: string }> {
  const setUp = `set -o pipefail; export ENSEMBLE_SERVER=${ensemble.connectString()}`;
  const script = `${setUp}; ensemble() { "${process.execPath}" "${ENTRY_POINT}" "$@"; }; ${line}`;
  return runCommand("bash", ["-c", script], { cwd: folder });
}

function undoOf(lines: readonly string[]): string {
  return /^ {2}Undo +(ensemble .*)$/mu.exec(lines.join("\n"))?.[1] ?? "false";
}

test("a large deletion is found in the archive, and the printed command undoes it", async () => {
  const archive = path.join(folder, "archive");
  const archiver = new CommandRun(
    folder,
    "backup",
    "archive",
    archive,
    "-s",
    ensemble.connectString(),
  );
  await archiver.match(/^Archiving /mu);
  await client.create("/kafka", "old");
  await client.create("/kafka/topics");
  const topics = Array.from({ length: TOPICS }, (_, index) => `/kafka/topics/t${index}`);
  await Promise.all(topics.map((topic) => client.create(topic, topic)));
  const culprit = await connect(ensemble.connectString([2]));
  const session = formatHex(culprit.sessionId);
  await culprit.create("/cleaner-7", null, { mode: "ephemeral" });
  const doomed = [...topics, "/kafka/topics", "/kafka"];
  while (doomed.length > 0) {
    await culprit.multi(doomed.splice(0, 500).map((node) => ({ type: "delete", path: node })));
  }
  await culprit.close();
  await client.create("/kafka", "new");
  await eventually("the end of the session is archived", async () => {
    return (await run("blame", archive, "/cleaner-7")).exitCode === 0;
  });

  const { lines } = await run("blame", archive, "/kafka/topics/t700");
  const text = lines.join("\n");
  expect(lines[0]).toBe("'/kafka/topics/t700' was deleted by a client");
  expect(text).toContain("Part of  '/kafka' and 1,501 nodes below it");
  expect(text).toContain(`${session}, opened on server 2`);
  expect(text).toMatch(/began 20\S+Z, ended 20\S+Z/u);
  expect(text).toContain("The session owned '/cleaner-7'");
  const whole = (await run("blame", archive, "/kafka")).lines.join("\n");
  expect(whole).toMatch(/^'\/kafka' and 1,501 nodes below it were deleted by a client\n/u);
  expect(whole).toContain('txns=[{"type":"delete","path":"/kafka"}] omitted=1 ');
  const [json = ""] = (await run("blame", archive, "/cleaner-7", "--json")).lines;
  expect(JSON.parse(json)).toMatchObject({
    deletions: [{ cause: "sessionClosed", session: { id: session, server: 2 }, undo: null }],
  });
  expect(await run("blame", archive, "/kafka", "--until", "1h")).toMatchObject({ exitCode: 1 });

  // The archive and the logs of a running server give the same answer.
  const filter = ["--path", "/kafka/topics/t700", "--type", "delete", "--session", session];
  const archived = await run("backup", "log", archive, ...filter);
  expect(archived.lines).toEqual([expect.stringContaining('"/kafka/topics/t700"}] omitted=499')]);
  const logged = await run("inspect", "log", ensemble.member(2).dataFolder, ...filter);
  expect(logged).toMatchObject({ lines: archived.lines, error: undefined });

  const destructive = runLine(undoOf(lines).replace("--only-missing", "--delete-extra"));
  await expect(destructive).rejects.toThrow("only the znodes of one deletion");
  expect((await runLine(undoOf(lines))).stdout).toMatch(/^Imported: 1501 created, /u);
  expect((await client.getChildren("/kafka/topics")).children).toHaveLength(TOPICS);
  expect(String((await client.getData("/kafka/topics/t7")).data)).toBe("/kafka/topics/t7");
  expect(String((await client.getData("/kafka")).data)).toBe("new");
});

test("without an archive, a server's own files answer and bring a node back", async () => {
  await client.create("/it's mine", "precious");
  await client.delete("/it's mine");
  // A server answers when it has applied a transaction, and may log it later.
  const blame = () => run("blame", ensemble.member(1).dataFolder, "/it's mine");
  await eventually("the deletion is logged", async () => (await blame()).exitCode === 0);
  await runLine(undoOf((await blame()).lines));
  expect(String((await client.getData("/it's mine")).data)).toBe("precious");
});

test("an undo has the writes between a session's deletions, and names what it keeps", async () => {
  const admin = await connect(ensemble.connectString([1]));
  for (const node of ["/inv/tmp", "/inv/cfg", "/inv/limit", "/old/a"])
    await client.create(node, "v1", { parents: "persistent" });
  await admin.deleteSubtree("/old");
  await admin.delete("/inv/tmp");
  // After such a pause, the recursive deletion is another command.
  await sleep(2500);
  await client.setData("/inv/cfg", "v2");
  await client.create("/inv/order-7", "paid");
  await admin.deleteSubtree("/inv");
  const filter = ["--session", formatHex(admin.sessionId), "--since", "1h"];
  await admin.close();
  await client.create("/inv/limit", "default", { parents: "persistent" });
  const blame = () => run("blame", ensemble.member(1).dataFolder, "/", ...filter);
  await eventually("the deletion is logged", async () => {
    return (await blame()).lines[0] === "'/inv' and 3 nodes below it were deleted by a client";
  });
  const { lines } = await blame();
  expect(lines).toContain("'/old' and 1 node below it were deleted by a client");
  const { stdout } = await runLine(undoOf(lines));
  expect(stdout).toMatch(/^Kept 1 existing znode .*\n {2}\/inv\/limit$/mu);
  await client.sync("/inv");
  const texts = ["cfg", "order-7", "limit"].map((name) => client.getText(`/inv/${name}`));
  expect((await Promise.all(texts)).map(({ text }) => text)).toEqual(["v2", "paid", "default"]);
  for (const path of ["/old", "/inv/tmp"]) expect(await client.exists(path)).toBeNull();
});
