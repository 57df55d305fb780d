/** What `backup list` and `backup prune` show to a terminal and to a script. */
import { cpSync, readdirSync } from "node:fs";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { registerBackup, type CommandDeps } from "../../src/cli/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { runCommands } from "./support/run-commands.ts";

function copyArchive(): string {
  const archive = temporaryFolder();
  cpSync("test/fixtures/releases/485918b/stored/archive/archive", archive, { recursive: true });
  return archive;
}

const terminal = () => Object.assign(new PassThrough(), { isTTY: true });
const backup = (words: string[], deps: Partial<CommandDeps> = {}) =>
  runCommands([registerBackup], ["backup", ...words], deps);

test.each([
  ["--keep", ["--keep", "6m"]],
  ["--grace", ["--keep", "1s", "--grace", "6m"]],
])("prune refuses a bare m in %s, with both spellings", async (option, words) => {
  const archive = copyArchive();
  const before = readdirSync(archive, { recursive: true });
  const { error } = await backup(["prune", archive, ...words]);
  expect(String(error)).toMatch(new RegExp(`${option} is '6m'.* 6mo .* 6min `, "u"));
  expect(readdirSync(archive, { recursive: true })).toEqual(before);
});

test.each(["6min", "6mo"])("prune takes %s", async (period) => {
  const { error, lines } = await backup([
    "prune",
    copyArchive(),
    "--keep",
    period,
    "--grace",
    period,
  ]);
  expect([error, lines.length]).toEqual([undefined, 1]);
});

test("list shows sizes and the last restore test, and keeps its lines for scripts", async () => {
  const [archive, stdout] = [copyArchive(), terminal()];
  await backup(["list", archive], { stdout });
  expect(String(stdout.read()).split("\n")).toEqual([
    "History zookeeper, last restore test: never",
    expect.stringMatching(/^FROM +TO +SIZE$/u),
    expect.stringMatching(/\(0x100000019\) {2}[1-9][\d.]* k?B$/u),
    "",
  ]);
  const line = expect.stringMatching(/^zookeeper: \S+ \S+ to \S+ \(0x100000019\)$/u);
  expect((await backup(["list", archive])).lines).toEqual([line]);
  const now = "2027-01-02T00:00:00.000Z";
  const clock = { wallMs: () => Date.parse(now), monotonicMs: () => 0 };
  await backup(["drill", archive], { clock });
  const { lines } = await backup(["list", archive, "--json"]);
  expect(JSON.parse(lines[0]!)).toMatchObject({ bytes: expect.any(Number), lastVerifiedTime: now });
});
