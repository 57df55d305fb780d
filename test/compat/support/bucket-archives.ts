/** Archives in a bucket, by archivers that are killed and that compete. */
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { listNames } from "../../../src/backup/stores/store.ts";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { openStore } from "../../../src/backup/index.ts";
import { formatHex } from "../../../src/wire/index.ts";
import { ConsoleProcess } from "../../integration/console/support/console-process.ts";
import { CommandRun } from "../../integration/support/command-run.ts";
import { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { eventually } from "../../support/eventually.ts";
import { connect } from "../../support/strict-client.ts";
import { stubCloudEnvironment } from "./cloud-emulators.ts";

interface Bucket {
  readonly server: { stop(): Promise<void> };
  /** A location with the prefix `zookeeper`. */
  readonly archive: string;
}

/** Together more than a part of an upload, and nothing that can be compressed. */
const LARGE_NODES = 12;
const LARGE_BYTES = 900_000;

export function testBucketArchives(start: (folder: string) => Promise<Bucket>): void {
  let folder: string;
  let archive: string;
  let server: Bucket["server"];
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    folder = mkdtempSync(path.join(tmpdir(), "ensemble-bucket-"));
    stubCloudEnvironment();
    ({ server, archive } = await start(folder));
    ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
  });

  afterAll(async () => {
    await ensemble.dispose();
    await server.stop();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });

  const run = async (...args: string[]): Promise<string> => {
    const command = new CommandRun(folder, ...args);
    expect(await command.exit, command.output).toBe(0);
    // A slow run also prints its progress.
    return command.output.replaceAll(/^\d+ objects read, .*\n/gmu, "");
  };

  const follow = (id: string): CommandRun =>
    new CommandRun(
      folder,
      "backup",
      "archive",
      archive,
      "-s",
      ensemble.connectString(),
      "--id",
      id,
    );

  const whenArchived = (zxid: bigint): Promise<void> =>
    eventually(`${formatHex(zxid)} is archived`, async () => {
      const lines = (await run("backup", "list", archive, "--json")).trim().split("\n");
      const { to } = JSON.parse(lines[0] ?? "") as { to: { zxid: string } };
      return lines.length === 1 && BigInt(to.zxid) >= zxid;
    });

  test("archivers are killed and compete, and every moment can be restored", async () => {
    const client = await connect(ensemble.connectString());
    for (let number = 0; number < LARGE_NODES; number++) {
      await client.create(`/large-${number}`, randomBytes(LARGE_BYTES));
    }
    const first = follow("900");
    await first.match(/^Archiving \S+ from 0x/mu);
    await client.create("/app", "v1");
    first.child.kill("SIGKILL");
    await first.exit;
    const wanted = await client.setData("/app", "v2");

    const both = [follow("900"), follow("901")];
    for (const archiver of both) await archiver.match(/^Archiving \S+ from 0x/mu);
    for (let number = 0; number < 200; number++) await client.setData("/app", `${number}`);
    await whenArchived((await client.setData("/app", "last")).mzxid);
    await client.close();
    for (const archiver of both) {
      archiver.child.kill("SIGINT");
      expect(await archiver.exit).toBe(0);
      expect(archiver.output).not.toContain("Base backup of");
    }
    expect(await run("backup", "verify", archive)).toMatch(/^[^\n]+: good\n$/u);
    const zxid = formatHex(wanted.mzxid);
    expect(await run("restore", archive, "restored", "--zxid", zxid)).toContain(`(${zxid})`);
  });

  test("the console lists the base backup", async () => {
    const site = await ConsoleProcess.start(ensemble.connectString(), "--archive", archive);
    onTestFinished(() => site.stop());
    expect(await site.call("backups", {})).toHaveProperty("bases.0");
  });

  test("a drill makes the log before it unneeded, and prune removes it after the grace period", async () => {
    const store = await openStore(archive);
    expect(await run("backup", "drill", archive)).toMatch(/restored, [\d,]+ nodes: good\n$/u);
    // The newest part of the log always stays, so there must be one after the new base.
    const archiver = follow("900");
    await archiver.match(/^Archiving \S+ from 0x/mu);
    const client = await connect(ensemble.connectString());
    await whenArchived((await client.setData("/app", "later")).mzxid);
    await client.close();
    archiver.child.kill("SIGINT");
    expect(await archiver.exit).toBe(0);
    const countLogs = async (): Promise<number> =>
      (await listNames(store, "")).filter((name) => name.includes("/log/")).length;
    const before = await countLogs();
    const prune = ["backup", "prune", archive, "--keep-daily", "1"];
    expect(await run(...prune)).toContain(": 0 objects removed");
    expect(await run(...prune, "--grace", "0s")).toMatch(/: [1-9]\d* objects removed\n$/u);
    expect(await countLogs()).toBeLessThan(before);
    expect(await run("backup", "verify", archive)).toMatch(/^([^\n]+: good\n)+$/u);
  });

  test("an encrypted backup is restored only with its key", async () => {
    const sealed = archive.replace("zookeeper", "sealed");
    const [recipient = ""] = /x25519:\S+/u.exec(await run("backup", "keygen", "key.pem")) ?? [];
    await run("backup", "create", sealed, "-s", ensemble.connectString(), "--recipient", recipient);
    const keyless = new CommandRun(folder, "restore", sealed, "keyless");
    expect(await keyless.exit).not.toBe(0);
    expect(keyless.output).toContain("--identity");
    await run("restore", sealed, "decrypted", "--identity", "key.pem");
  });
}
