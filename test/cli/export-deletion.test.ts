/** `export --deletion`, on the files of a server and on an archive. */
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { ArchiveHistory, ArchiveReader, exportDeletion } from "../../src/backup/index.ts";
import { registerSubtree } from "../../src/cli/index.ts";
import { OpCode, formatHex, openAcl, type Txn } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { ServerHistory } from "../backup/support/server-history.ts";
import { runCommands } from "./support/run-commands.ts";

const OTHER = 2n;

const remove = (path: string): Txn => ({ type: OpCode.delete, path });
const set = (path: string, text: string, version: number): Txn => {
  return { type: OpCode.setData, path, data: Buffer.from(text), version };
};

async function exportOf(server: ServerHistory, ...options: string[]) {
  const words = ["export", "/q", "--archive", server.data, "--data-log-dir", server.log];
  const { lines, ...rest } = await runCommands([registerSubtree], [...words, ...options]);
  const nodes = lines.slice(1).map((line) => JSON.parse(line) as { path: string; data: string });
  return { ...rest, header: lines[0], nodes: nodes.map(({ path, data }) => `${path}=${data}`) };
}

/** Deletes two of three znodes in three logs, and returns the options that name the deletion. */
function deleteSlowly(server: ServerHistory): { logs: string[]; options: string[] } {
  server.add(3).apply(remove("/q/n-0"));
  const first = formatHex(server.zxid);
  const logs = [server.roll()];
  server.apply(set("/q/n-1", "late", 1), OTHER);
  server.apply(remove("/q/n-2"), OTHER);
  logs.push(server.roll());
  server.apply(remove("/q/n-1"));
  logs.push(server.roll());
  return { logs, options: ["--deletion", `${first}-${formatHex(server.zxid)}`] };
}

test("it has the writes during the deletion, and not what others have deleted", async () => {
  const server = new ServerHistory();
  const { nodes } = await exportOf(server, ...deleteSlowly(server).options);
  expect(nodes).toEqual(["/q=null", "/q/n-0=null", "/q/n-1=late"]);
});

test("a log that is missing within the deletion is refused, unless forced", async () => {
  const server = new ServerHistory();
  const { logs, options } = deleteSlowly(server);
  rmSync(logs[1]!);
  const refused = await exportOf(server, ...options);
  expect(refused).toMatchObject({ nodes: [], error: { code: "gap" } });
  const { header, nodes, remarks } = await exportOf(server, ...options, "--force");
  expect(nodes).toContain("/q/n-1=null");
  expect(header).toContain('"consistent":false');
  expect(remarks[0]).toMatch(/^warning: Data may be missing or wrong: The logs have a gap/u);
});

test("a segment that is missing within the deletion is refused", async () => {
  const history = new ArchivedHistory();
  await history.addBase();
  for (const [index, path] of ["/a", "/b"].entries()) history.create(path, index + 1);
  for (const txn of [remove("/a"), set("/b", "late", 1), remove("/b")]) history.commit(txn);
  await history.addSegment(1, 3);
  await history.addSegment(5, 5);
  const opened = new ArchiveHistory(await ArchiveReader.open(history.store, "demo"));
  const span = { first: history.zxid - 2n, last: history.zxid };
  await expect(exportDeletion(opened, "/", span)).rejects.toMatchObject({ code: "gap" });
});

test("a znode that was deleted twice has its last version, with a warning", async () => {
  const server = new ServerHistory().add(1);
  server.apply(remove("/q/n-0"));
  const first = formatHex(server.zxid);
  const again = { path: "/q/n-0", data: Buffer.from("new"), acl: openAcl, parentCVersion: 2 };
  server.apply({ type: OpCode.create, ...again, ephemeral: false }, OTHER);
  server.apply(remove("/q/n-0"));
  server.roll();
  const span = `${first}-${formatHex(server.zxid)}`;
  const { nodes, remarks } = await exportOf(server, "--deletion", span);
  expect(nodes).toEqual(["/q=null", "/q/n-0=new"]);
  expect(remarks[0]).toMatch(new RegExp(`'/q/n-0' was recreated.*--before ${first}$`, "u"));
});

test.for([
  [["--deletion", "15"], "expected its first and last zxid"],
  [["--deletion", "0x100000005-0x100000004"], "expected its first and last zxid"],
  [["--deletion", "0x100000002"], "deleted no persistent znode at or below '/q'"],
  [["--deletion", "0x100000005-0x100000099"], "has no transaction 0x100000099"],
  [["--deletion", "0x100000005", "--time", "2h"], "cannot be used with"],
] as const)("%j fails", async ([options, message]) => {
  const server = new ServerHistory();
  deleteSlowly(server);
  const { nodes, error } = await exportOf(server, ...options);
  expect([nodes, (error as Error).message]).toEqual([[], expect.stringContaining(message)]);
});
