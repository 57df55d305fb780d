/**
 * Creates a folder as `ensemble up` does. The tests look for a server's files in the wrong places
 * of it.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerBlame, registerInspect } from "../../src/cli/index.ts";
import { findDataFolders, loadConfigWithHint } from "../../src/config/checks/did-you-mean.ts";
import { loadServerConfig } from "../../src/config/index.ts";
import { runCommands } from "../cli/support/run-commands.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

function layFolder(): string {
  const folder = temporaryFolder();
  for (const id of [1, 2]) {
    const member = join(folder, `member-${id}`);
    mkdirSync(join(member, "data", "version-2"), { recursive: true });
    writeFileSync(join(member, "members"), "");
    writeFileSync(join(member, "zoo.cfg"), "dataDir=/x\nstandaloneEnabled=false\n");
    writeFileSync(join(member, "data", "zoo.cfg"), "dataDir=/x\nclientPort=2181\n");
  }
  return folder;
}

test("data folders are found from their parent folders and from version-2", async () => {
  const folder = layFolder();
  const [one, two] = [1, 2].map((id) => join(folder, `member-${id}`, "data")) as [string, string];
  expect(findDataFolders(folder)).toEqual([one, two]);
  expect(findDataFolders(join(folder, "member-1"))).toEqual([one]);
  expect(findDataFolders(join(one, "version-2"))).toEqual([one]);
  expect(findDataFolders(join(folder, "missing"))).toEqual([]);
  const member = join(folder, "member-1");
  const failureOf = async (...words: string[]): Promise<string> =>
    String((await runCommands([registerInspect, registerBlame], words)).error);
  const hint = `did you mean '${one}'?`;
  const noData = `No server data in '${member}': no version-2 directory; ${hint}`;
  expect(await failureOf("inspect", "verify", member)).toContain(noData);
  expect(await failureOf("blame", member, "/")).toContain(noData);
  expect(await failureOf("inspect", "log", member)).toContain(hint);
});

test("loadConfigWithHint() suggests the server's zoo.cfg when it gets the member's settings", () => {
  const member = join(layFolder(), "member-1");
  const meant = join(member, "data", "zoo.cfg");
  for (const file of [member, join(member, "zoo.cfg")]) {
    expect(() => loadConfigWithHint(file, loadServerConfig)).toThrow(`did you mean '${meant}'?`);
  }
  expect(loadConfigWithHint(meant, loadServerConfig)).toMatchObject({ clientPort: 2181 });
});
