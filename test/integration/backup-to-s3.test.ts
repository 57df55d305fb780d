/**
 * An encrypted archive in S3, from end to end: an archiver that has only a public key, a store that
 * is away for a while, and a restore with the private key. The S3 server is a small one of the tests.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { formatHex } from "../../src/wire/index.ts";
import { SmallS3, refuse } from "../backup/support/small-s3.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";

let folder: string;
let s3: SmallS3;
let ensemble: TestEnsemble;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-s3-"));
  vi.stubEnv("AWS_ACCESS_KEY_ID", "test");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "test");
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
  s3 = await SmallS3.start();
  ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
});

afterAll(async () => {
  await ensemble.dispose();
  await s3.stop();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

const run = async (...args: string[]): Promise<{ output: string; exitCode: number | null }> => {
  const command = new CommandRun(folder, ...args);
  const exitCode = await command.exit;
  // A command that takes long prints its progress.
  return { output: command.output.replaceAll(/^\d+ objects read, .*\n/gmu, ""), exitCode };
};

test("an archiver with only a public key loses nothing while it or the store is away", async () => {
  const archive = `s3://backups/zk?endpoint=${s3.endpoint}`;
  const keygen = await run("backup", "keygen", "private.pem");
  expect(keygen.output).toMatch(/^x25519:\S{43}\.\S{4}\n$/u);
  writeFileSync(path.join(folder, "readers"), keygen.output);
  const follow = ["archive", archive, "-s", ensemble.connectString(), "--recipient", "readers"];

  const client = await connect(ensemble.connectString());
  await client.create("/app", "a very secret value");
  const first = new CommandRun(folder, "backup", ...follow);
  await first.match(/^Archiving \S+ from 0x/mu);
  expect(first.output).not.toContain("Not archiving");

  s3.fault = (_request, response) => {
    refuse(response, 503, "SlowDown");
    return true;
  };
  const during = await client.setData("/app", "v2");
  await first.match(/^Not archiving, retrying: Cannot write .* HTTP 503 SlowDown/mu);
  s3.fault = () => false;
  // The connection to the leader has lasted, so the archiver asks for nothing again.
  await first.match(new RegExp(`^Archiving \\S+ from ${formatHex(during.mzxid)} on`, "mu"));
  first.child.kill("SIGKILL");
  await first.exit;

  await client.setData("/app", "v3");
  const second = new CommandRun(folder, "backup", ...follow);
  await second.match(/^Archiving \S+ from 0x/mu);
  expect(second.output).not.toMatch(/Base backup of|Not archiving/u);
  const last = await client.setData("/app", "v4");
  await client.close();
  await eventually("the last transaction is listed, without a key", async () => {
    const { output } = await run("backup", "list", archive, "--json");
    const lines = output.trim().split("\n");
    const to = /"to":\{"zxid":"(0x[0-9a-f]+)"/u.exec(output)?.[1] ?? "0x0";
    return lines.length === 1 && BigInt(to) >= last.mzxid;
  });
  second.child.kill("SIGINT");
  expect(await second.exit).toBe(0);

  for (const { content } of s3.objects.values()) expect(content.includes("secret")).toBe(false);
  const blind = await run("backup", "verify", archive);
  expect(blind.output).toContain("is encrypted: expected the private key of x25519:");
  expect(blind.exitCode).toBe(2);
  const verify = await run("backup", "verify", archive, "--identity", "private.pem");
  expect(verify.output).toMatch(/^[^\n]+: good\n$/u);
  const drill = await run("backup", "drill", archive, "--identity", "private.pem");
  expect(drill.output).toMatch(/ restored, [\d,]+ nodes: good\n$/u);
  const restored = ["restore", archive, "restored", "--zxid", formatHex(during.mzxid)];
  const restore = await run(...restored, "--identity", "private.pem");
  expect(restore.output).toContain(`(${formatHex(during.mzxid)})`);
});

test("an archiver that cannot write asks the leader for all data less and less often", async () => {
  const tries: number[] = [];
  s3.fault = (request, response) => {
    if (request.method !== "PUT" || request.url?.includes("/base/") !== true) return false;
    tries.push(performance.now());
    // A lack of rights would end it at once.
    refuse(response, 400, "InvalidRequest");
    return true;
  };
  const archive = `s3://backups/denied?endpoint=${s3.endpoint}`;
  const servers = ensemble.connectString();
  const archiver = new CommandRun(folder, "backup", "archive", archive, "-s", servers);
  await archiver.match(/^Not archiving, retrying: Cannot write .* HTTP 400 InvalidRequest/mu);
  await eventually("it has tried three times", () => Promise.resolve(tries.length >= 3));
  s3.fault = () => false;
  const [first = 0, second = 0, third = 0] = tries;
  expect(second - first).toBeGreaterThan(2000);
  expect(third - second).toBeGreaterThan(4000);
  await archiver.match(/^Archiving \S+ from 0x/mu);
});

test("incomplete credentials are reported with their file", async () => {
  const file = path.join(folder, "credentials");
  writeFileSync(file, "[default]\naws_access_key_id = test\n");
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file);
  vi.stubEnv("AWS_ACCESS_KEY_ID", undefined);
  onTestFinished(() => void vi.stubEnv("AWS_ACCESS_KEY_ID", "test"));
  const { output } = await run("backup", "list", `s3://backups/zk?endpoint=${s3.endpoint}`);
  expect(output).toContain(`aws_secret_access_key in the environment or in ${file}`);
});

test("an empty location, as from an unset variable, is not the working directory", async () => {
  const { output, exitCode } = await run("backup", "archive", "", "-s", ensemble.connectString());
  expect([exitCode, output]).toEqual([2, expect.stringContaining("location is empty")]);
});
