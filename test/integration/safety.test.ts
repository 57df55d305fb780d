/** The safety report of a running server, and the one from its files. */
import { chmodSync, cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { ZkError, type EnsembleClient } from "../../src/client/index.ts";
import { loadServerConfig, parseServerConfig } from "../../src/config/index.ts";
import { checkTokenKeys } from "../../src/server/auth/index.ts";
import { checkSafety } from "../../src/server/index.ts";
import type { Finding } from "../../src/server/safety/index.ts";
import { systemTimers } from "../../src/system/timers.ts";
import { isAllowed } from "../../src/tree/index.ts";
import { joinPath, type Acl } from "../../src/wire/index.ts";
import { askAdminJson } from "../support/clients/admin-client.ts";
import { writeKeys } from "../support/disk-keys.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { connect } from "../support/strict-client.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { TOKEN_LINES } from "../support/token-issuer.ts";
import { startInProcess } from "./support/in-process-server.ts";
import { formatSafetyReport } from "../../src/cli/server/command.ts";

const mine = { perms: 31, id: { scheme: "ip", id: "127.0.0.1" } };
const world = (perms: number) => ({ perms, id: { scheme: "world", id: "anyone" } });
const anyAddress = { perms: 2, id: { scheme: "ip", id: "0.0.0.0/0" } };
const ACLS = [[mine], [world(31)], [mine, world(1)], [mine, world(4)], [mine, anyAddress]];

async function start(more = "") {
  const settings = `admin.serverPort=0\nsnapCount=100\nforceSync=no\npreAllocSize=64\n${more}`;
  const { file, server } = await startInProcess(settings);
  const ask = (name: string) => fetch(`http://127.0.0.1:${server.adminPort}/commands/${name}`);
  /** Returns the server's report, after comparing it with that from the files. */
  const report = async (): Promise<string> => {
    const { findings } = (await (await ask("safety")).json()) as { findings: Finding[] };
    const lines = findings.map((one) => `safety: ${one.code}: ${one.message}. ${one.advice}.`);
    const check = () => checkSafety(loadServerConfig(file), systemTimers).then(formatSafetyReport);
    await expect.poll(check).toEqual(lines);
    return lines.join("\n");
  };
  return {
    ask,
    report,
    dataDir: loadServerConfig(file).dataDir,
    address: `127.0.0.1:${server.clientPort}`,
  };
}

async function aclsBelow(client: EnsembleClient, path: string): Promise<(readonly Acl[])[]> {
  if (path === "/zookeeper/config") return [];
  const { children } = await client.getChildren(path);
  const below = children.map((name) => aclsBelow(client, joinPath(path, name)));
  return [(await client.getAcl(path)).acl, ...(await Promise.all(below)).flat()];
}

test("the findings about a new tree end when its nodes are closed", async () => {
  const { ask, report, address } = await start();
  await using client = await connect(address);
  const metrics = async (): Promise<unknown> => (await ask("monitor")).json();
  expect(await report()).toMatch(/^safety: open_root.*change 3 znodes.*read 3 znodes/su);
  expect(await metrics()).toMatchObject({ open_root_ensemble_safety_finding: 1 });
  for (const path of ["/", "/zookeeper", "/zookeeper/quota"]) await client.setAcl(path, [mine]);
  expect(await report()).toMatch(/^safety: plain_files: .*\nsafety: unsynced_log: .*$/u);
  expect(await metrics()).toMatchObject({ open_root_ensemble_safety_finding: 0 });
});

test("after random changes and snapshots, the counts are those of a walk", async () => {
  const { report, address } = await start();
  const random = seededRandom(9);
  const pick = <T>(list: readonly T[]): T => list[randomInt(random, 0, list.length)]!;
  const anyPath = () => `/n${randomInt(random, 0, 40)}`;
  for (let round = 0; round < 8; round++) {
    await using client = await connect(address);
    const changes: (() => Promise<unknown>)[] = [
      () => client.create(anyPath(), "", { acl: pick(ACLS) }),
      () => client.create(anyPath(), "", { acl: pick(ACLS), mode: "ephemeral" }),
      () => client.setAcl(anyPath(), pick(ACLS)),
      () => client.delete(anyPath()),
      () => client.transaction().create(anyPath(), "").delete(anyPath()).commit(),
    ];
    const refused = (error: unknown) => expect(error).toBeInstanceOf(ZkError);
    await Promise.all(Array.from({ length: 40 }, () => pick(changes)().catch(refused)));
    const acls = await aclsBelow(client, "/");
    const stranger = [{ scheme: "ip", id: "127.0.0.2" }];
    const count = (perms: number) => acls.filter((acl) => isAllowed(acl, perms, stranger)).length;
    expect(await report()).toMatch(new RegExp(`change ${count(30)} .*read ${count(1)} `, "su"));
  }
});

test("a server that encrypts reports plain files, also those set aside, until they are gone", async () => {
  const [plain, keys] = [await start(), writeKeys(`${temporaryFolder()}/keys`, 1)];
  const { ask, report, dataDir } = await start(`ensemble.encryption.keyFile=${keys}`);
  expect(await report()).not.toContain("plain_");
  cpSync(`${plain.dataDir}/version-2`, `${dataDir}/before-1/version-2`, { recursive: true });
  writeFileSync(`${dataDir}/zookeeper_audit1.log`, "");
  expect(await report()).toMatch(
    /plain_old_files: 1 log .*before-1\/version-2\/snapshot\.0.*plain_audit_log: .*audit1\.log/su,
  );
  expect(await (await ask("monitor")).json()).toMatchObject({
    plain_old_files_ensemble_safety_finding: 1,
  });
  for (const name of ["before-1", "zookeeper_audit1.log"]) {
    rmSync(`${dataDir}/${name}`, { recursive: true });
  }
  expect(await report()).not.toContain("plain_");
});

test("data and keys that others get at are findings, until their folders are closed", async () => {
  const plain = await start();
  const keys = writeKeys(`${plain.dataDir}/keys`, 1);
  const sealed = await start(`ensemble.encryption.keyFile=${keys}`);
  expect(await sealed.report()).not.toMatch(/readable_files|key_beside_data/u);
  const file = `${dirname(plain.dataDir)}/zoo.cfg`;
  const text = `dataDir=${plain.dataDir}\nclientPort=1\nensemble.encryption.keyFile=${keys}`;
  const codesOf = async (): Promise<string[]> => {
    const { findings } = await checkSafety(
      parseServerConfig(text, file, () => null),
      systemTimers,
    );
    return findings.map(({ code }) => code);
  };
  expect(await codesOf()).toContain("key_beside_data");

  for (const name of ["..", ".", "version-2"]) chmodSync(`${plain.dataDir}/${name}`, 0o711);
  for (const name of ["keys", "version-2/snapshot.0"]) chmodSync(`${plain.dataDir}/${name}`, 0o644);
  expect(await plain.report()).toContain(`this machine can read ${plain.dataDir}.`);
  expect(await sealed.report()).toContain(`this machine can read ${keys}.`);
  chmodSync(plain.dataDir, 0o750);
  expect((await plain.report()) + (await sealed.report())).not.toContain("readable_files");
});

test("the query of the URL of keys is in neither the report nor the warnings", async () => {
  const url = `https://127.0.0.1:${(await findFreePorts(1)).join()}/keys?`;
  const lines = `admin.serverPort=0\n${TOKEN_LINES}ensemble.jwt.keysUrl=${url}sig=hush`;
  const { file, server } = await startInProcess(lines);
  const ask = async () => JSON.stringify(await askAdminJson(server.adminPort!, "/commands/safety"));
  await expect.poll(ask).toContain(`Cannot get keys from ${url}***: `);
  const warnings = await checkTokenKeys(loadServerConfig(file).auth);
  expect(warnings).toEqual([expect.stringContaining(`${url}***: `)]);
});

test("damaged data is a warning, and the other findings stay", async () => {
  const folder = temporaryFolder();
  mkdirSync(`${folder}/version-2`);
  writeFileSync(`${folder}/version-2/snapshot.5`, "damaged");
  const config = parseServerConfig(`dataDir=${folder}\nclientPort=1`, "zoo.cfg", () => null);
  const [first, second] = formatSafetyReport(await checkSafety(config, systemTimers));
  expect(first).toContain("warning: znode ACLs were not checked: ");
  expect(second).toContain("safety: plain_client_port: ");
});
