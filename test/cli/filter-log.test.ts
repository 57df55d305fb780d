/** The filters of `inspect log`, on files that Apache ZooKeeper wrote. */
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerInspect } from "../../src/cli/index.ts";
import { fixtureFolder } from "../storage/support/storage-world.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { runCommands } from "./support/run-commands.ts";

interface Printed {
  readonly zxid: string;
  readonly time: string;
  readonly session: string;
  readonly type: string;
  readonly path?: string;
  readonly paths?: readonly string[];
  readonly txns?: readonly Printed[];
}

const dataDir = join(fixtureFolder, "..");

const inspectLog = (...words: string[]) =>
  runCommands([registerInspect], ["inspect", "log", ...words]);

async function find(...filter: string[]): Promise<Printed[]> {
  const { lines, error } = await inspectLog(dataDir, "--json", ...filter);
  expect(error).toBeUndefined();
  return lines.map((line) => JSON.parse(line) as Printed);
}

function inShort({ type, path, paths, txns }: Printed): string {
  return `${type} ${txns?.map(inShort).join(", ") ?? paths?.join(", ") ?? path}`;
}

test("a folder is read in the order of its logs", async () => {
  const zxids = (await find()).map(({ zxid }) => BigInt(zxid));
  expect(zxids).toHaveLength(41);
  expect(zxids).toEqual(zxids.toSorted((left, right) => Number(left - right)));
  expect((await inspectLog(fixtureFolder)).remarks).toEqual(["41 transactions in 4 logs"]);
});

test("--type delete finds requests and the ends of sessions, and no failed request", async () => {
  expect((await find("--type", "delete", "--path", "/first")).map(inShort)).toMatchInlineSnapshot(`
    [
      "delete /first/gone",
      "multi delete /first/m1",
      "closeSession /first/session",
    ]
  `);
});

test("--path takes whole names, and cuts a multi down to its operations there", async () => {
  expect(await find("--path", "/fir")).toEqual([]);
  const multis = (await find("--path", "/first")).filter(({ type }) => type === "multi");
  expect(multis.map(inShort)).toMatchInlineSnapshot(`
    [
      "multi create /first/m1, setData /first, delete /first/m1",
    ]
  `);
});

test("--type create covers all kinds of nodes", async () => {
  const types = (await find("--type", "CREATE,reconfig")).map(({ type }) => type);
  expect(new Set(types)).toEqual(new Set(["create", "createTTL", "createContainer", "multi"]));
});

test("--since and --until include their times, and a duration counts back from now", async () => {
  const all = await find();
  const [from, to] = [all[5]!.time, all[30]!.time];
  const between = all.filter(({ time }) => time >= from && time <= to);
  expect(await find("--since", from, "--until", to)).toEqual(between);
  const clock = { wallMs: () => Date.parse(to) + 7_200_000, monotonicMs: () => 0 };
  const words = ["inspect", "log", dataDir, "--since", "2h"];
  const { lines, remarks } = await runCommands([registerInspect], words, { clock });
  const count = all.filter(({ time }) => time >= to).length;
  expect(lines).toHaveLength(count);
  const remark = new RegExp(
    `^Found ${count} of \\d+ transactions from .* to ${all[40]!.time}$`,
    "u",
  );
  expect(remarks).toEqual([expect.stringMatching(remark)]);
});

test("--session takes hexadecimal and decimal ids", async () => {
  const all = await find();
  const { session } = all[0]!;
  const own = all.filter((txn) => txn.session === session);
  expect(own.length).toBeLessThan(all.length);
  expect(await find("--session", session)).toEqual(own);
  expect(await find("--session", String(BigInt(session)))).toEqual(own);
});

test("a missing log and a damaged one are reported, and the later logs are still read", async () => {
  const folder = temporaryFolder();
  cpSync(fixtureFolder, folder, { recursive: true });
  rmSync(join(folder, "log.200000008"));
  const first = join(folder, "log.100000001");
  writeFileSync(first, readFileSync(first).subarray(0, 300));
  const { lines, remarks, error } = await inspectLog(folder, "--type", "setACL");
  expect(lines.at(-1)).toContain("zxid=0x200000012");
  expect(remarks).toContain("The logs have a gap between 0x200000007 and 0x200000012");
  expect(error).toMatchObject({ exitCode: 2, message: expect.stringContaining(first) as string });
});

test.each([
  [[temporaryFolder], "No transaction log in"],
  [[() => dataDir, () => "--recover"], "expected a file and no filter"],
])("a folder that does not fit exits with 1", async (words, message) => {
  const { error } = await inspectLog(...words.map((word) => word()));
  expect(error).toMatchObject({ exitCode: 1, message: expect.stringContaining(message) as string });
});
