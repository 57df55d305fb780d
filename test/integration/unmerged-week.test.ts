/** The commands and the archiver's checks on a week of segments that could not be merged. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { PeriodicListing } from "../../src/backup/archive/periodic-listing.ts";
import { PACKING } from "../../src/backup/archive/segment-packs.ts";
import { ArchiverStatus } from "../../src/backup/archiver/archiver-status.ts";
import { openStore } from "../../src/backup/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { stubAwsEnvironment } from "../backup/support/aws-environment.ts";
import { unmergedArchive } from "../backup/support/unmerged-archive.ts";
import { describeUnless } from "../support/describe-unless.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { withFailingCalls } from "../support/failing-calls.ts";
import { MemoryCgroup, whyNoMemoryCgroup } from "../support/memory-cgroup.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const WEEK = 604_800;
/** The last base backup is near the end, because a restore reads all that follows it. */
const SECONDS_PER_BASE = 100_000;
const LONG = { timeout: 1_200_000 };
const PRUNE = ["--keep-daily", "1", "--grace"];

let history: Awaited<ReturnType<typeof unmergedArchive>>;

/** Runs a command within 256 MiB, and returns its exit code and output. */
async function run(...args: string[]): Promise<string> {
  const group = new MemoryCgroup(256 * 2 ** 20);
  let peakBytes = 0;
  const sampler = setInterval(() => (peakBytes = Math.max(peakBytes, group.anonymousBytes)), 20);
  const [file, ...words] = [
    ...group.launcher,
    process.execPath,
    "--max-semi-space-size=8",
    ENTRY_POINT,
    ...args,
  ];
  const options = { allowFailure: true, timeoutMs: LONG.timeout };
  const { exitCode, stdout, stderr } = await runCommand(file!, words, options).finally(() => {
    clearInterval(sampler);
    group.remove();
  });
  console.log(`${args.join(" ")}: ${Math.round(peakBytes / 2 ** 20)} MiB`);
  return `${exitCode} ${stdout}${stderr}`;
}

/** Runs an hour of the status's checks, and of those that the archiver makes between its writes. */
async function expectShortChecks(root: string): Promise<void> {
  const store = await openStore(root);
  const status = new ArchiverStatus(store, { wallMs: Date.now, monotonicMs: () => 0 });
  status.receive({ kind: "following", ensemble: "demo", from: history.zxid });
  const listing = new PeriodicListing();
  const check = async (): Promise<void> => {
    await status.refresh();
    await listing.open(store, "demo", { from: { kind: "latest" } });
  };
  await check();
  const { calls, error } = await withFailingCalls(
    root,
    () => false,
    async () => {
      for (let count = 0; count < 6; count++) await check();
    },
  );
  console.log(`A check of a directory: ${Math.round(calls.length / 12)} file system calls`);
  expect(calls.filter((call) => call === "opendir /demo/log")).toEqual([]);
  expect(calls.length / 12).toBeLessThan(PACKING.looseMax);
  expect([error, status.end?.zxid, status.gapCount]).toEqual([undefined, history.zxid, 0]);
}

/** Serves the archive as a bucket that refuses all deletions. It does not list new objects. */
async function serveLockedBucket(): Promise<string> {
  const { objects } = history.store;
  const names = history.store.named("");
  const list = (query: URLSearchParams): string => {
    if (query.has("delimiter"))
      return "<IsTruncated>false</IsTruncated><CommonPrefixes><Prefix>demo/</Prefix></CommonPrefixes>";
    const prefix = query.get("prefix") ?? "";
    const after = query.get("start-after") ?? prefix;
    const from = Number(query.get("continuation-token") ?? names.findIndex((name) => name > after));
    const page = names.slice(from, from + 1000).filter((name) => name.startsWith(prefix));
    const next =
      page.length === 1000 ? `<NextContinuationToken>${from + 1000}</NextContinuationToken>` : "";
    const keys = page.map(
      (name) => `<Contents><Key>${name}</Key><Size>${objects.get(name)!.length}</Size></Contents>`,
    );
    return `<IsTruncated>${next !== ""}</IsTruncated>${next}${keys.join("")}`;
  };
  const writers = new Map<string, string>();
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.resume().url!, "http://bucket");
    const name = decodeURIComponent(pathname).slice("/backups/".length);
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    if (request.method === "PUT") writers.set(name, String(request.headers["x-amz-meta-writer"]));
    if (request.method === "DELETE") refuse(403, "AccessDenied");
    else if (name === "")
      response.end(
        `<ListBucketResult><Name>backups</Name>${list(searchParams)}</ListBucketResult>`,
      );
    else if (!objects.has(name) && !writers.has(name)) refuse(404, "NoSuchKey");
    else
      response
        .setHeader("etag", '"1"')
        .setHeader("x-amz-meta-writer", writers.get(name) ?? "other")
        .end(objects.get(name));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  stubAwsEnvironment();
  return `s3://backups?singleWriter=true&endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * Returns an ext4 volume with these empty files. Its inodes are not cached, but its blocks are, at
 * another cgroup's expense. So a reader has no page cache that the kernel could evict for an inode.
 */
function coldVolume(names: readonly string[]): string {
  const root = temporaryFolder();
  const shell = (script: string) => execFileSync("/bin/sh", ["-ec", script], { cwd: root });
  shell(`mkdir m; truncate -s 128M image; mkfs.ext4 -qF -b 4096 -N ${names.length + 1000} image`);
  shell("mount -o loop image m");
  onTestFinished(() => void shell("umount m"));
  for (const name of names) writeFileSync(`${root}/m/${name}`, "");
  shell('umount m; mount -o loop image m; cat "$(findmnt -no SOURCE m)" > /dev/null');
  return root;
}

const whyNoVolume =
  whyNoMemoryCgroup() ?? (existsSync("/dev/loop-control") ? null : "no loop device");

describeUnless(whyNoVolume, "A large directory", () => {
  test("is listed and emptied without filling the kernel's caches", LONG, async () => {
    const nameOf = (index: number) => String(index).padStart(110, "0");
    const root = coldVolume(Array.from({ length: 100_000 }, (_, index) => nameOf(index)));
    mkdirSync(`${root}/archive/demo`, { recursive: true });
    symlinkSync(`${root}/m`, `${root}/archive/demo/log`);
    const module = new URL("../../src/backup/stores/folder-store.ts", import.meta.url).href;
    const evaluate = async (script: string) => {
      const group = new MemoryCgroup(160 * 2 ** 20);
      onTestFinished(() => group.remove());
      const [file, ...words] = [...group.launcher, process.execPath, "--max-semi-space-size=8"];
      const store = `new (await import("${module}")).FolderStore("${root}/archive")`;
      const flags = ["--input-type=module", "-e", `const store = ${store}; ${script}`];
      const { stdout } = await runCommand(file, [...words, ...flags], { timeoutMs: LONG.timeout });
      return { stdout, kernelMiB: group.kernelBytes / 2 ** 20 };
    };
    const removal = await evaluate(`
      for (let index = 0; index < 20_000; index++)
        await store.remove("demo/log/" + String(index).padStart(110, "0"));`);
    expect.soft(removal.kernelMiB).toBeLessThan(3);
    const listing = await evaluate(`
      let count = 0;
      for await (const page of store.pages("demo/log")) count += page.length;
      console.log(count);`);
    expect(listing.stdout).toBe("80000\n");
    expect(listing.kernelMiB).toBeLessThan(40);
  });
});

describeUnless(whyNoMemoryCgroup(), "A week of unmerged segments", () => {
  beforeAll(async () => {
    history = await unmergedArchive(WEEK, SECONDS_PER_BASE);
  }, LONG.timeout);

  test("costs the archiver's periodic check no longer listing than an hour", async () => {
    const { store, zxid } = history;
    const status = new ArchiverStatus(store, { wallMs: Date.now, monotonicMs: () => 0 });
    status.receive({ kind: "following", ensemble: "demo", from: zxid });
    await status.refresh();
    store.counts.listed = 0;
    for (let check = 0; check < 6; check++) await status.refresh();
    expect(store.counts.listed / 6).toBeLessThan(3600);
    expect([status.end?.zxid, status.gapCount]).toEqual([zxid, 0]);
  });

  test("is listed, restored and pruned in a bucket", LONG, async () => {
    const url = await serveLockedBucket();
    expect(await run("backup", "list", url)).toMatch(
      new RegExp(`^0 demo: .*${formatHex(history.zxid)}.*\n$`, "u"),
    );
    const back = 3000;
    const time = new Date(history.timeMs - 1000 * back).toISOString();
    const restored = await run("restore", url, temporaryFolder(), "--time", time);
    expect(restored).toMatch(new RegExp(`^0 .*${formatHex(history.zxid - BigInt(back))}`, "u"));
    expect(await run("backup", "prune", url, ...PRUNE, "0s")).toMatch(
      /^1 .* 600006 expired objects are protected/su,
    );
  });

  describe("in a directory", () => {
    let root: string;
    beforeAll(() => {
      root = mkdtempSync(path.join(tmpdir(), "ensemble-week-"));
      const { objects } = history.store;
      for (const folder of new Set(objects.keys().map((name) => path.dirname(name))))
        mkdirSync(`${root}/${folder}`, { recursive: true });
      for (const [name, content] of objects) writeFileSync(`${root}/${name}`, content);
    }, LONG.timeout);
    afterAll(() => rmSync(root, { recursive: true }), LONG.timeout);

    test("is checked without reading all names", LONG, () => expectShortChecks(root));

    test("is verified", LONG, async () => {
      expect(await run("backup", "verify", root)).toMatch(
        /^0 (?:.*: good\n){7}(?:.* objects read, .*\n)*$/u,
      );
    });

    test("is listed, restored and pruned", LONG, async () => {
      const newest = new RegExp(`^0 .*${formatHex(history.zxid)}`, "u");
      expect(await run("backup", "list", root)).toMatch(newest);
      expect(await run("restore", root, temporaryFolder())).toMatch(newest);
      expect(await run("backup", "prune", root, ...PRUNE, "1s")).toBe(
        "0 demo: 0 objects removed, 600012 removable after 1s\n",
      );
      expect(await run("backup", "prune", root, ...PRUNE, "1s")).toBe(
        "0 demo: 600012 objects removed\n",
      );
    });
  });
});
