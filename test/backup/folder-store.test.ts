/** What only an archive in a folder has: modes, links, things of others, and a full volume. */
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { baseFolder, segmentName } from "../../src/backup/names/object-names-format.ts";
import { FolderStore } from "../../src/backup/index.ts";
import { listNames } from "../../src/backup/stores/store.ts";
import { writeFile } from "../../src/cli/subtree/write-lines.ts";
import { versionDirOf } from "../../src/storage/index.ts";
import { withFailingCalls } from "../support/failing-calls.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { SLOW } from "../support/scale.ts";
import { describeWithSmallDisks, smallDisk } from "../support/small-disk.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { ArchivedHistory } from "./support/archived-history.ts";

const segmentAt = (zxid: bigint): string => {
  const moment = { zxid, timeMs: 0 };
  return segmentName("zk", { first: moment, last: moment, previous: zxid - 1n, bytes: 0 });
};
const SNAPSHOT = `${baseFolder("zk", 1n, 0)}snapshot.1.zst`;
const SEGMENT = segmentAt(2n);
const NOBODY = 65_534;
const isRoot = process.geteuid?.() === 0;

const modeOf = (...names: string[]): number => statSync(path.join(...names)).mode & 0o777;

/** Returns an archive with a base. */
async function archiveIn(root = temporaryFolder()): Promise<{ root: string; store: FolderStore }> {
  const store = new FolderStore(root);
  await store.create(SNAPSHOT, []);
  return { root, store };
}

describe("modes", () => {
  test("an export is private, also in the place of a public file", async () => {
    const file = path.join(temporaryFolder(), "app.jsonl");
    writeFileSync(file, "", { mode: 0o644 });
    await writeFile(file, ["{}"]);
    expect(modeOf(file)).toBe(0o600);
  });

  test("data stays private in a folder that all may use, beside files of others", async () => {
    const root = temporaryFolder();
    chmodSync(root, 0o777);
    mkdirSync(path.join(root, "db/base/1"), { recursive: true });
    writeFileSync(path.join(root, "db/base/1/dump.zst"), "", { mode: 0o644 });
    await archiveIn(root);
    const later = new FolderStore(root);
    await later.create(SEGMENT, []);
    await later.create("zk/next.json", []);
    writeFileSync(path.join(root, "plain"), "");
    expect([modeOf(root, SNAPSHOT), modeOf(root, SEGMENT)]).toEqual([0o600, 0o600]);
    expect([modeOf(root), modeOf(root, "zk/next.json")]).toEqual([0o777, modeOf(root, "plain")]);
  });

  test.each([
    ["755", "644", "644"],
    ["770", "660", "660"],
    ["750", "644", "640"],
    ["700", "644", "600"],
    ["2777", "600", "660"],
    ["2750", "600", "640"],
  ])("below %s, data follows a base of %s with %s", async (top, base, expected) => {
    const { root, store } = await archiveIn();
    chmodSync(root, top);
    chmodSync(path.join(root, SNAPSHOT), base);
    await store.create(SEGMENT, []);
    const modes = [modeOf(root, SNAPSHOT), modeOf(root, SEGMENT)];
    expect(modes.map((mode) => mode.toString(8))).toEqual([base, expected]);
    if (expected === "660") expect(modeOf(root, "zk/log") & 0o070).toBe(0o070);
  });

  test.runIf(isRoot)("what root adds to the archive of a user belongs to that user", async () => {
    const { root, store } = await archiveIn();
    chownSync(path.join(root, SNAPSHOT), NOBODY, NOBODY);
    await store.create(SEGMENT, []);
    const owners = [SEGMENT, "zk/log", "zk"].map((name) => statSync(path.join(root, name)).uid);
    expect(owners).toEqual([NOBODY, NOBODY, 0]);
    chmodSync(root, 0o777);
    await store.create(segmentAt(3n), []);
    expect(statSync(path.join(root, segmentAt(3n))).uid).toBe(0);
  });
});

describe("a listing", () => {
  test("follows a history that is a link, and passes over what is foreign", async () => {
    const { root, store } = await archiveIn();
    const elsewhere = path.join(temporaryFolder(), "moved");
    renameSync(path.join(root, "zk"), elsewhere);
    symlinkSync(elsewhere, path.join(root, "zk"));
    for (const name of ["gone", "zk/gone"]) symlinkSync("nowhere", path.join(root, name));
    symlinkSync(".", path.join(elsewhere, "circle"));
    symlinkSync("loop", path.join(elsewhere, "loop"));
    writeFileSync(path.join(elsewhere, "log"), "");
    expect(await store.listFolders()).toEqual(["zk"]);
    expect(await listNames(store, "")).toEqual([SNAPSHOT, "zk/log"]);
    expect(await listNames(store, "zk/log")).toEqual([]);
    expect(await store.removeUnfinished("zk", Infinity)).toBe(0);
    await expect(store.create(SEGMENT, [])).rejects.toThrow("component is not a directory");
    await expect(new FolderStore(path.join(elsewhere, "log")).list("")).rejects.toThrow("Cannot");
  });

  test("passes over an unreadable folder only if it is foreign", SLOW, async () => {
    const { root } = await archiveIn();
    for (const name of ["", "zk", "zk/base", path.dirname(SNAPSHOT)]) {
      chmodSync(path.join(root, name), 0o755);
    }
    const module = new URL("../../src/backup/stores/folder-store.ts", import.meta.url).href;
    // Root may read everything, so another process gives that right up.
    const script = `
      import { FolderStore } from "${module}";
      if (process.geteuid() === 0) process.setuid(${NOBODY});
      console.log(await new FolderStore(process.argv[1]).list("").then(JSON.stringify, String));`;
    const list = async (): Promise<string> =>
      (await runCommand(process.execPath, ["--input-type=module", "-e", script, root])).stdout;
    for (const name of ["lost+found", "zk/private"]) mkdirSync(path.join(root, name), 0);
    expect(JSON.parse(await list())).toEqual([{ name: SNAPSHOT, bytes: 0 }]);
    mkdirSync(path.join(root, "zk/log"), 0);
    expect(await list()).toContain(`Cannot list ${root}/zk/log: permission denied`);
  });
});

describe("the name of a segment is not taken by", () => {
  async function spoilt(spoil: (file: string) => void) {
    const root = temporaryFolder();
    const history = new ArchivedHistory(new FolderStore(root));
    history.create("/a", 1);
    await history.addSegment(1, 1);
    const whole = await history.store.list("demo");
    await history.store.remove(whole[0]!.name);
    spoil(path.join(root, whole[0]!.name));
    return { history, whole };
  }

  test.each<[string, (file: string) => void]>([
    ["a truncated file", (file) => writeFileSync(file, "cut")],
    ["a dangling symlink", (file) => symlinkSync("nowhere", file)],
  ])("%s, which is replaced", async (_, spoil) => {
    const { history, whole } = await spoilt(spoil);
    await history.addSegment(1, 1);
    expect(await history.store.list("demo")).toEqual(whole);
  });

  test("a directory, which fails the write", async () => {
    const { history } = await spoilt(mkdirSync);
    await expect(history.addSegment(1, 1)).rejects.toThrow("it is missing");
  });
});

test("the folder of a base goes with its last object", async () => {
  const { root, store } = await archiveIn();
  await store.remove(SNAPSHOT);
  expect(readdirSync(path.join(root, "zk/base"))).toEqual([]);
});

describeWithSmallDisks("a full volume", () => {
  test("keeps nothing of a write that fails", async () => {
    const { folder } = smallDisk(1024 * 1024);
    const content = [Buffer.alloc(2 * 1024 * 1024)];
    for (const name of [SNAPSHOT, SEGMENT]) {
      await expect(new FolderStore(folder).create(name, content)).rejects.toThrow("no space left");
    }
    const left = readdirSync(path.join(folder, "zk"), { recursive: true });
    expect(left.sort()).toEqual(["base", "log"]);
  });
});

describe("a failed listing is not an empty directory", () => {
  const isListing = (call: string): boolean => /^(?:read|open)dir/u.test(call);

  test("for the permissions of a new object", async () => {
    const root = temporaryFolder();
    const create = () => new FolderStore(root).create(SEGMENT, []);
    const { error } = await withFailingCalls(root, isListing, create);
    expect(String(error)).toContain("EIO");
  });

  test("but one unreadable history does not stop the writes to another", async () => {
    const root = temporaryFolder();
    await new FolderStore(root).create(SNAPSHOT, []);
    mkdirSync(`${root}/old`);
    const create = () => new FolderStore(root).create(SEGMENT, []);
    const { result } = await withFailingCalls(root, (call) => call.includes(" /old"), create);
    expect(result).toBe(true);
  });

  test("for the files of a server", async () => {
    const root = temporaryFolder();
    const { error } = await withFailingCalls(root, isListing, () => versionDirOf(root));
    expect(error).toMatchObject({ cause: { code: "EIO" } });
  });
});
