/**
 * A part of a tree as text, and back: the commands as users run them, against real servers that
 * other clients use at the same time.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import type { EnsembleClient } from "../../src/client/index.ts";
import { NodeList, compareSubtree, exportLive, importSubtree } from "../../src/subtree/index.ts";
import type { Subtree, SubtreeImport, SubtreeNode } from "../../src/subtree/index.ts";
import { openAcl, formatHex } from "../../src/wire/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";

let folder: string;
let ensemble: TestEnsemble;
let client: EnsembleClient;

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "ensemble-subtree-"));
  ensemble = await TestEnsemble.start(3, {
    reconfigEnabled: "true",
    extendedTypesEnabled: "true",
    maxSessionTimeout: 120_000,
    // The leader drops a silent reader, and an exact export of 60,000 nodes is silent for seconds.
    initLimit: 120,
    syncLimit: 60,
  });
  client = await connect(ensemble.connectString());
  writeFileSync(path.join(folder, "me.auth"), "digest:me:secret\n");
});

afterAll(async () => {
  await client.close();
  await ensemble.dispose();
  rmSync(folder, { recursive: true, force: true });
});

const connection = (): string[] => ["-s", ensemble.connectString(), "--auth-file", "me.auth"];

async function run(...args: string[]): Promise<{ code: number | null; output: string }> {
  const command = new CommandRun(folder, ...args);
  return { code: await command.exit, output: command.output };
}

/** Runs a command that must succeed; returns its output. */
async function done(...args: string[]): Promise<string> {
  const { code, output } = await run(...args);
  expect(code, output).toBe(0);
  return output;
}

/** Returns the lines of the nodes in a file. */
function nodesIn(file: string): string[] {
  return readFileSync(path.join(folder, file), "utf8").split("\n").slice(1);
}

async function deleteAll(root: string): Promise<void> {
  const { children } = await client.getChildren(root);
  for (const name of children) await deleteAll(`${root}/${name}`);
  await client.delete(root);
}

/** Creates many small nodes, two levels deep. */
async function createMany(root: string, count: number): Promise<void> {
  await client.create(root);
  for (let at = 0; at < count; at += 500) {
    const nodes = Array.from({ length: 500 }, (_, index) => {
      return { type: "create", path: `${root}/n${at + index}`, data: `value ${index}` } as const;
    });
    await client.multi(nodes);
  }
}

const quiet = (): void => undefined;

async function exportNow(root: string): Promise<Subtree> {
  return exportLive({ client, root, source: "test", timeMs: 0, onProgress: quiet });
}

function importTo(root: string, subtree: Subtree): SubtreeImport {
  const options = { root, deletesExtra: true, raiseMax: 1000 };
  return { client, subtree, options, onProgress: quiet };
}

test("all kinds of nodes come back equal after a deletion", async () => {
  const writer = await connect(ensemble.connectString());
  await writer.addAuth("digest", "me:secret");
  const mine = [
    { perms: 31, id: { scheme: "auth", id: "" } },
    { perms: 1, id: { scheme: "world", id: "anyone" } },
  ];
  await writer.create("/app", "größe");
  await writer.create("/app/binary", Buffer.from([0xff, 0xfe, 0]));
  await writer.create("/app/empty", "");
  await writer.create("/app/none", null);
  await writer.create("/app/mine", "x", { acl: mine });
  await writer.create("/app/mine/below", "y", { acl: mine });
  await writer.create("/app/box", "c", { mode: "container" });
  await writer.create("/app/box/child", "c");
  await writer.create("/app/short", "t", { mode: "persistentWithTtl", ttlMs: 3_600_000 });
  await writer.create("/app/queue");
  let last = "";
  for (let count = 0; count < 30; count++) {
    last = await writer.create("/app/queue/job-", "", { mode: "persistentSequential" });
    if (count % 3 > 0) await writer.delete(last);
  }
  await writer.create("/app/here", "", { mode: "ephemeral" });

  const stranger = await run("export", "/app", "-s", ensemble.connectString());
  expect(stranger.code).toBe(1);
  expect(stranger.output).toContain("Cannot read '/app/mine");
  expect(stranger.output).toContain("--auth-file");
  const seen = await done("export", "/app", ...connection());
  expect(seen).toContain('"consistent":true,"kinds":true,"ephemeralsLeftOut":1');
  const report = await done("export", "/app", ...connection(), "-o", "before");
  expect(report).toMatch(/^Exported 20 nodes at 0x[0-9a-f]+, without 1 ephemeral\n$/u);
  await writer.close();
  const owner = await connect(ensemble.connectString(), {
    auth: [{ scheme: "digest", auth: "me:secret" }],
  });
  await owner.delete("/app/mine/below");
  await owner.close();
  await deleteAll("/app");

  const planned = await done("import", "before", ...connection(), "--dry-run");
  expect(planned).toContain("create /app/box/child\n");
  expect(planned).toContain("Would import: 20 created, 0 changed, 0 deleted, 0 unchanged\n");
  expect(await client.exists("/app")).toBeNull();
  expect(await done("import", "before", ...connection())).toBe(
    "Imported: 20 created, 0 changed, 0 deleted, 0 unchanged\n",
  );
  await done("export", "/app", ...connection(), "--exact", "--id", "9", "-o", "after");
  expect(nodesIn("after")).toEqual(nodesIn("before"));
  const again = await done("import", "before", ...connection(), "--json", "--delete-extra");
  expect(JSON.parse(again)).toEqual({
    dryRun: false,
    created: 0,
    changed: 0,
    deleted: 0,
    unchanged: 20,
    extra: 0,
  });
  const next = await client.create("/app/queue/job-", "", { mode: "persistentSequential" });
  expect(next > last, `${next} after ${last}`).toBe(true);
});

test("only what has changed is changed back, also below another node", async () => {
  await createMany("/conf", 1000);
  await done("export", "/conf", ...connection(), "-o", "conf");
  await client.setData("/conf/n1", "other");
  await client.setAcl("/conf/n2", [{ perms: 17, id: { scheme: "world", id: "anyone" } }]);
  await client.delete("/conf/n3");
  await client.create("/conf/new");
  const kept = await done("import", "conf", ...connection());
  expect(kept).toContain(
    "1 created, 2 changed, 0 deleted, 998 unchanged; 1 kept that are not in the file",
  );
  await client.setData("/conf/n1", "other");
  const exact = await done("import", "conf", ...connection(), "--delete-extra");
  expect(exact).toContain("0 created, 1 changed, 1 deleted, 1000 unchanged\n");
  expect((await client.getAcl("/conf/n2")).acl).toEqual(openAcl);

  expect(await done("import", "conf", ...connection(), "--to", "/copy")).toContain("1001 created");
  const lost = await run("import", "conf", ...connection(), "--to", "/no/such");
  expect(lost).toEqual({
    code: 2,
    output:
      "ensemble: Cannot import '/no/such': '/no' does not exist: create it first, or choose " +
      "another path with --to\n",
  });
  const own = await run("import", "conf", ...connection(), "--to", "/zookeeper/quota/x");
  expect(own).toMatchObject({ code: 2 });
  expect(own.output).toContain("Cannot import into '/zookeeper'");
});

test("a change by somebody else since the comparison is not overwritten", async () => {
  await createMany("/busy", 1000);
  const subtree = await exportNow("/busy");
  await client.setData("/busy/n7", "old");
  await client.delete("/busy/n8");
  const call = importTo("/busy", subtree);
  const plan = await compareSubtree(call);
  await client.setData("/busy/n7", "new");
  await client.create("/busy/n8", "new");
  await expect(importSubtree(call, plan)).rejects.toMatchObject({ code: "conflict" });
  expect((await client.getData("/busy/n7")).data?.toString()).toBe("new");
  expect((await client.getData("/busy/n8")).data?.toString()).toBe("new");
  await importSubtree(call, await compareSubtree(call));
  expect([...(await compareSubtree(call)).steps()]).toEqual([]);
});

test("an import that was killed is completed by the same command", async () => {
  await createMany("/many", 20_000);
  await done("export", "/many", ...connection(), "-o", "many");
  const started = new CommandRun(folder, "import", "many", ...connection(), "--to", "/half");
  await eventually("some nodes are there", async () => {
    const stat = await client.exists("/half");
    return stat !== null && stat.numChildren > 1000;
  });
  started.child.kill("SIGKILL");
  await started.exit;
  const half = (await client.exists("/half"))?.numChildren ?? 0;
  expect(half).toBeLessThan(20_000);
  const rest = await done("import", "many", ...connection(), "--to", "/half", "--json");
  expect(JSON.parse(rest)).toMatchObject({ deleted: 0, extra: 0 });
  const call = importTo("/half", await exportNow("/many"));
  expect([...(await compareSubtree(call)).steps()]).toEqual([]);
});

test("an import continues by itself when its server restarts", async () => {
  const subtree = await exportNow("/many");
  const [id = 1] = await ensemble.followers();
  // The session must outlast the start of the server, however busy the machine is.
  const own = await connect(ensemble.connectString([id]), { sessionTimeoutMs: 120_000 });
  const states: string[] = [];
  own.onState((state) => states.push(state));
  const call = { ...importTo("/moved", subtree), client: own };
  let restart: Promise<void> | undefined;
  const onProgress = (count: number): void => {
    if (count > 2000) restart ??= ensemble.kill(id).then(() => ensemble.startServer(id));
  };
  await importSubtree({ ...call, onProgress }, await compareSubtree(call));
  await restart;
  expect(states).toEqual(["disconnected", "connected"]);
  expect([...(await compareSubtree(call)).steps()]).toEqual([]);
  await own.close();
});

test("a deleted part comes back from an archive, as it was before the deletion", async () => {
  await client.create("/past", "v1");
  await client.create("/past/box", "", { mode: "container" });
  await client.create("/past/box/n-", "", { mode: "persistentSequential" });
  const archiver = new CommandRun(folder, "backup", "archive", "archive", ...connection());
  await archiver.match(/^Archiving /mu);
  const { mzxid } = await client.setData("/past", "v2");
  await deleteAll("/past");
  await eventually("the deletion is archived", async () => {
    const ranges = await done("backup", "list", "archive", "--json");
    return BigInt(/"to":\{"zxid":"(0x[0-9a-f]+)"/u.exec(ranges)?.[1] ?? "0x0") > mzxid + 2n;
  });
  archiver.child.kill("SIGINT");
  await archiver.exit;

  const gone = await run("export", "/past", "--archive", "archive");
  expect(gone.code).toBe(1);
  expect(gone.output).toContain("'/past' does not exist at ");
  const moment = ["--zxid", formatHex(mzxid)];
  await done("export", "/past", "--archive", "archive", ...moment, "-o", "past");
  const same = await done("backup", "export", "archive", "/past", ...moment);
  expect(same).toContain(nodesIn("past").join("\n"));
  expect(await done("import", "past", ...connection())).toContain("3 created");
  expect((await client.getData("/past")).data?.toString()).toBe("v2");
  await done("export", "/past", ...connection(), "-o", "past-again");
  expect(nodesIn("past-again")).toEqual(nodesIn("past"));
});

test("an exact export needs no temporary directory, which a signal would leave behind", async () => {
  await client.create("/exact", "value");
  vi.stubEnv("TMPDIR", path.join(folder, "me.auth"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const exact = ["--exact", "--id", "9"];
  expect(await done("export", "/exact", ...connection(), ...exact)).toContain("Exported 1 node ");
});

test("what the servers refuse is explained", async () => {
  const locked = [{ perms: 1, id: { scheme: "world", id: "anyone" } }];
  const owner = await connect(ensemble.connectString(), {
    auth: [{ scheme: "digest", auth: "other:secret" }],
  });
  await owner.create("/locked", "", {
    acl: [...locked, { perms: 31, id: { scheme: "auth", id: "" } }],
  });
  await owner.create("/locked/below");
  writeFileSync(path.join(folder, "other.auth"), "digest:other:secret\n");
  await done(
    "export",
    "/locked",
    "-s",
    ensemble.connectString(),
    "--auth-file",
    "other.auth",
    "-o",
    "locked",
  );
  await owner.delete("/locked/below");
  await owner.close();
  const refused = await run("import", "locked", ...connection());
  expect(refused.code).toBe(1);
  expect(refused.output).toContain("Cannot read '/locked' and its ACL");
  await client.create("/shut", "", { acl: locked });
  const copied = await run("import", "locked", ...connection(), "--to", "/shut/copy");
  expect(copied.code).toBe(1);
  expect(copied.output).toMatch(/Cannot import '\/shut\/copy': .* Authenticate with --auth-file/u);

  await client.create("/small");
  const subtree = await exportNow("/small");
  const [first] = subtree.nodes;
  const large: SubtreeNode = { ...first!, subpath: "/large", data: Buffer.alloc(2e6), counter: 0 };
  const roomy = await connect(ensemble.connectString(), { requestBytesMax: 1e7 });
  const call = importTo("/small", { ...subtree, nodes: NodeList.of([...subtree.nodes, large]) });
  const plan = await compareSubtree(call);
  await expect(importSubtree({ ...call, client: roomy }, plan)).rejects.toThrow(
    /Cannot import '\/small\/large': the connection closed while writing its 2000000 bytes: .*jute.maxbuffer/u,
  );
  await roomy.close();
});

test("an import needs no read permission on the parent of a new root", async () => {
  const createOnly = [{ perms: 4, id: { scheme: "world", id: "anyone" } }];
  await client.create("/inbox", "", { acl: createOnly });
  await client.create("/letter", "text");
  await done("export", "/letter", "-o", "letter.jsonl", ...connection());
  await done("import", "letter.jsonl", "--to", "/inbox/letter", ...connection());
  expect(String((await client.getData("/inbox/letter")).data)).toBe("text");
});
