/** Archives in MinIO, which checks signatures, checksums, rights and Object Lock. */
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { openStore } from "../../src/backup/index.ts";
import { readWhole } from "../../src/backup/stores/store.ts";
import { stubAwsEnvironment } from "../backup/support/aws-environment.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { installMinio } from "../support/installs/minio.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { runCommand } from "../support/processes/run-command.ts";
import { startServerProcess, type ServerProcess } from "../support/processes/server-process.ts";
import { connect } from "../support/strict-client.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const KEY = "dummy-secret";

await describeWithPeers("Archives in MinIO", [installMinio], () => {
  let folder: string;
  let programs: string;
  let port: number;
  let server: ServerProcess;
  let ensemble: TestEnsemble;

  const mc = async (...args: string[]): Promise<string> => {
    const env = { MC_HOST_s3: `http://owner:${KEY}@127.0.0.1:${port}`, MC_CONFIG_DIR: folder };
    return (await runCommand(path.join(programs, "mc"), args, { env })).stdout;
  };

  const startMinio = async (): Promise<void> => {
    server = await startServerProcess({
      name: "minio",
      file: path.join(programs, "minio"),
      args: ["server", "--address", `127.0.0.1:${port}`, "--certs-dir", "certs", "objects"],
      env: {
        MINIO_ROOT_USER: "owner",
        MINIO_ROOT_PASSWORD: KEY,
        MINIO_BROWSER: "off",
        MINIO_UPDATE: "off",
      },
      folder,
      clientPort: port,
    });
    await eventually("MinIO serves", () =>
      mc("ls", "s3").then(
        () => true,
        () => false,
      ),
    );
  };

  const logInAs = (user: string, key = KEY): void => {
    vi.stubEnv("AWS_ACCESS_KEY_ID", user);
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", key);
  };

  const run = async (...args: string[]): Promise<string> => {
    const command = new CommandRun(folder, ...args);
    expect(await command.exit, command.output).toBe(0);
    return command.output;
  };

  beforeAll(async () => {
    folder = mkdtempSync(path.join(tmpdir(), "ensemble-minio-"));
    programs = await installMinio();
    [port = 0] = await findFreePorts(1);
    stubAwsEnvironment();
    vi.stubEnv("AWS_ENDPOINT_URL", `http://127.0.0.1:${port}`);
    await startMinio();
    await mc("mb", "s3/plain");
    await mc("mb", "--with-lock", "s3/locked");
    await mc("retention", "set", "--default", "compliance", "1d", "s3/locked");
    ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
    const client = await connect(ensemble.connectString());
    // Together more than a part of an upload, and nothing that can be compressed.
    for (let at = 0; at < 12; at++) await client.create(`/large-${at}`, randomBytes(900_000));
    await client.create("/app", "kept");
    await client.close();
  });

  beforeEach(() => logInAs("owner"));

  afterAll(async () => {
    await ensemble.dispose();
    await server.stop();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });

  test("folders are listed, and objects after a name, over several pages", async () => {
    const store = await openStore("s3://plain/100% ü");
    const names = Array.from({ length: 1020 }, (_, at) => `a/log/${1000 + at}`);
    for (let at = 0; at < names.length; at += 20) {
      await Promise.all(names.slice(at, at + 20).map((name) => store.create(name, [])));
    }
    for (const name of ["a~2/1", "b/1", "note.json"]) await store.create(name, [Buffer.from("x")]);
    expect(await store.listFolders()).toEqual(["a", "a~2", "b"]);
    expect((await store.list("a", "a/log/1009")).map(({ name }) => name)).toEqual(names.slice(10));
    expect(await store.list("a/log", "a/log/2019")).toEqual([]);
    expect(await store.list("b", "a/log/1009")).toEqual([{ name: "b/1", bytes: 1 }]);
    expect(await store.list("a", "b")).toEqual([]);
  });

  test("a locked bucket takes a base in parts, and keeps what is removed", async () => {
    await run("backup", "create", "s3://locked/zk", "-s", ensemble.connectString());
    expect(await run("backup", "verify", "s3://locked/zk")).toContain("good");
    const store = await openStore("s3://locked/other");
    expect(await store.create("a/1", [Buffer.from("one")])).toBe(true);
    expect(await store.create("a/1", [Buffer.from("two")])).toBe(false);
    expect((await readWhole(store, "a/1")).toString()).toBe("one");
    await store.remove("a/1");
    expect(await store.list("a")).toEqual([]);
    expect(await mc("ls", "--versions", "s3/locked/other/a/1")).toMatch(/DEL.*\n.* 3B .*PUT/u);
  });

  test("credentials that may only read are enough to list, verify, export and restore", async () => {
    const archive = "s3://plain/read";
    await run("backup", "create", archive, "-s", ensemble.connectString());
    const Statement = [
      { Effect: "Allow", Action: ["s3:ListBucket", "s3:GetObject"], Resource: ["arn:aws:s3:::*"] },
    ];
    const policy = path.join(folder, "policy.json");
    writeFileSync(policy, JSON.stringify({ Version: "2012-10-17", Statement }));
    await mc("admin", "policy", "create", "s3", "reading", policy);
    await mc("admin", "user", "add", "s3", "reader", KEY);
    await mc("admin", "policy", "attach", "s3", "reading", "--user", "reader");
    logInAs("reader");
    await expect((await openStore(archive)).create("a/1", [])).rejects.toThrow("403 AccessDenied");
    await run("backup", "list", archive);
    expect(await run("backup", "verify", archive)).toContain("good");
    expect(await run("export", "/app", "--archive", archive)).toContain('"data":"kept"');
    expect(await run("restore", archive, "restored")).toContain("Restored");
  });

  test("a wrong key or bucket is named", async () => {
    await expect((await openStore("s3://missing")).listFolders()).rejects.toThrow("NoSuchBucket");
    logInAs("owner", "wrong");
    const store = await openStore("s3://plain");
    await expect(store.listFolders()).rejects.toThrow("SignatureDoesNotMatch");
  });

  test("a reader outlasts a restart, while an archiver is not ready and can be stopped", async () => {
    const follow = ["-s", ensemble.connectString(), "--health-port", "0"];
    const archiver = new CommandRun(folder, "backup", "archive", "s3://plain/away", ...follow);
    await archiver.match(/^Archiving /mu);
    const readyz = `${/http:\S+\//u.exec(archiver.output)?.[0]}readyz`;
    const waits = Promise.withResolvers<string>();
    const store = await openStore("s3://plain/away", {}, { onWait: waits.resolve });
    const folders = await store.listFolders();
    await server.kill();
    const listing = store.listFolders();
    expect(await waits.promise).toContain("is busy or unreachable");
    const client = await connect(ensemble.connectString());
    await client.close();
    await expect.poll(async () => (await fetch(readyz)).status).toBe(503);
    archiver.child.kill("SIGTERM");
    // The session's transactions could not be stored.
    expect(await archiver.exit).toBe(1);
    await startMinio();
    expect(await listing).toEqual(folders);
  });
});
