/** Commands on data that fits neither their heap as objects, nor their memory twice. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { FolderStore } from "../../src/backup/stores/folder-store.ts";
import { SnapshotFileEncoder } from "../../src/storage/index.ts";
import { OpCode, encodeSnapshotBody, openAcl } from "../../src/wire/index.ts";
import { ArchivedHistory } from "../backup/support/archived-history.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const SMALL_HEAP = ["--max-old-space-size=64", "--max-semi-space-size=8", ENTRY_POINT];
const NAME = "n".repeat(200);

function start(...words: string[]) {
  const child = spawn(process.execPath, [...SMALL_HEAP, ...words, "--json"]);
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

describe("inspect", () => {
  const COUNT = 200_000;
  const files = new Map<string, Buffer>();
  const fileOf = (name: string): string => {
    const file = join(temporaryFolder(), name);
    writeFileSync(file, files.get(name) ?? "");
    return file;
  };

  beforeAll(() => {
    const history = new ArchivedHistory();
    const save = (name: string): void => {
      const encoder = new SnapshotFileEncoder();
      const parts = [encoder.header()];
      for (const part of encodeSnapshotBody(history.tree))
        parts.push(Buffer.from(encoder.body(part)));
      parts.push(encoder.trailer({ zxid: 0n, version: 2, digest: 0n }, history.zxid));
      files.set(name, Buffer.concat(parts));
    };
    history.create("/a", 1);
    save("snapshot.1");
    for (let at = 1; at <= COUNT; at++) history.create(`/a/${NAME}${at}`, at);
    save("snapshot.2");
  });

  test("summary", async () => {
    const printed = await text(start("inspect", "summary", fileOf("snapshot.2"), "/a").stdout);
    expect(JSON.parse(printed)).toMatchObject({ subtrees: [{ path: "/a", below: COUNT }] });
  });

  test("compare", async () => {
    const { stdout } = start("inspect", "compare", fileOf("snapshot.1"), fileOf("snapshot.2"));
    const { subtrees, onlyRight } = JSON.parse(await text(stdout));
    expect(subtrees).toHaveLength(COUNT + 2);
    expect(onlyRight).toBe(COUNT);
  });

  test("snapshot, for a slow reader", async () => {
    const { stdout } = start("inspect", "snapshot", fileOf("snapshot.2"), "--data");
    await sleep(5000);
    expect((await text(stdout)).slice(-300)).toContain(`"nodes":${COUNT + 5}`);
  });
});

test("changes prints its snapshot as one line, and completes it after a stop signal", async () => {
  const ensemble = await TestEnsemble.start(1);
  onTestFinished(() => ensemble.dispose());
  const client = await ensemble.client();
  const paths = ["/a", ...Array.from({ length: 200 }, (_, at) => `/a/${at}`), "/a/7/below"];
  for (const path of paths) await client.create(path, "x".repeat(400_000));
  await client.close();
  const child = start("changes", "/a", "-s", `127.0.0.1:${ensemble.clientPort(1)}`);
  await once(child.stdout, "readable");
  child.kill("SIGTERM");
  const { changes } = JSON.parse(await text(child.stdout)) as { changes: { path: string }[] };
  expect(changes.map(({ path }) => path)).toEqual(paths.sort());
});

test("verify and restore hold one tree, also past a corrupt base backup", async () => {
  const DATA_MB = 300;
  const archive = temporaryFolder();
  const history = new ArchivedHistory(new FolderStore(archive));
  const node = { data: Buffer.alloc(1e6), acl: openAcl, ephemeral: false, parentCVersion: -1 };
  for (let at = 0; at < DATA_MB; at++)
    history.commit({ type: OpCode.create, path: `/${at}`, ...node });
  await history.addBase();
  history.create("/last", DATA_MB + 1);
  await history.addSegment(DATA_MB + 1, DATA_MB + 1);
  await history.addBase();
  const names = readdirSync(archive, { recursive: true, encoding: "utf8" }).sort();
  const newest = join(archive, names.findLast((name) => name.includes("snapshot.")) ?? "");
  writeFileSync(newest, readFileSync(newest).fill(0, readFileSync(newest).length - 4));
  const hook = join(temporaryFolder(), "print-peak.cjs");
  const status = `require("fs").readFileSync("/proc/self/status", "utf8")`;
  writeFileSync(hook, `process.on("exit", () => console.log(${status}));`);
  for (const [words, result] of [
    [["backup", "verify", archive], ": good"],
    [["restore", archive, temporaryFolder()], "Restored"],
  ] as const) {
    const args = ["--require", hook, ...SMALL_HEAP, ...words];
    const { stdout, stderr } = await runCommand(process.execPath, args, { allowFailure: true });
    expect(stderr).toMatch(/Cannot use '\S+\.zst' .* doesn't match checksum/u);
    expect(stdout).toContain(result);
    expect(Number(/VmHWM:\s*(\d+)/u.exec(stdout)?.[1]) / 1000).toBeLessThan(2 * DATA_MB);
  }
});
