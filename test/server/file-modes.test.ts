/** What a server creates is closed to others, and the umask decides about its group. */
import { chmodSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { loadAsItsServer } from "../../src/config/index.ts";
import { prepareContainer } from "../../src/container/prepare.ts";
import { MemberProcess } from "../../src/operator/local/member-process.ts";
import { decryptFolders } from "../../src/server/offline/decrypt-files.ts";
import { Folder, nodeFiles, parseKeys } from "../../src/storage/index.ts";
import { createFolder, writeAtomically } from "../../src/system/files/index.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startLocal } from "./support/local-server.ts";

const modeOf = (...names: string[]): string => (statSync(join(...names)).mode & 0o7777).toString(8);
const modesIn = (folder: string) =>
  new Set(readdirSync(folder).map((name) => modeOf(folder, name)));

function useUmask(mask: number): void {
  const former = process.umask(mask);
  onTestFinished(() => void process.umask(former));
}

test.for([
  [0o022, "750", "640"],
  [0o002, "770", "660"],
  [0o077, "700", "600"],
] as const)(
  "with the umask %i, directories get %s and files %s",
  async ([mask, ofFolder, ofFile]) => {
    useUmask(mask);
    const folder = temporaryFolder();
    const [logs, audit, kept] = [join(folder, "logs"), join(folder, "audit"), join(folder, "kept")];
    const { root, file } = await startLocal(
      `dataLogDir=${logs}\naudit.enable=true\nensemble.audit.file=${audit}/audit.log`,
    );
    await root.create("/a", "secret");
    await eventually("the audit log exists", () => readdirSync(audit).length > 0);
    createFolder(kept);
    writeAtomically(join(kept, "settings"), "");
    expect(modeOf(logs)).toBe((0o771 & ~mask).toString(8));
    for (const one of [join(dirname(file), "data/version-2"), join(logs, "version-2"), audit, kept])
      expect([modeOf(one), ...modesIn(one)], one).toEqual([ofFolder, ofFile]);
  },
);

test("an existing directory keeps its mode, and its new files are closed", async () => {
  useUmask(0o022);
  const home = join(temporaryFolder(), "version-2");
  mkdirSync(home);
  const { root } = await startLocal(`dataLogDir=${dirname(home)}`);
  await root.create("/a", "secret");
  expect([modeOf(home), ...modesIn(home)]).toEqual(["755", "640"]);
});

test("a setgid volume passes its group on", async () => {
  useUmask(0o002);
  const volume = temporaryFolder();
  chmodSync(volume, 0o2775);
  const { root } = await startLocal(`dataLogDir=${volume}`);
  await root.create("/a", "secret");
  const home = join(volume, "version-2");
  expect([modeOf(volume), modeOf(home), ...modesIn(home)]).toEqual(["2775", "2770", "660"]);
});

test("the console log of a local member is closed to others", async () => {
  useUmask(0o022);
  const folder = temporaryFolder();
  const paths = { id: 1, folder, logFile: "log", consoleFile: join(folder, "console") };
  const server = { command: [process.execPath, "-e", "", "--"], env: {} };
  await new Promise((ended) => new MemberProcess(server, paths as never, ended));
  expect(modeOf(paths.consoleFile)).toBe("640");
});

test("a decrypted copy and its session key are private", async () => {
  useUmask(0o022);
  const { server, root, file } = await startLocal();
  await root.close();
  await server.stop();
  const [dataDir, keys] = [join(dirname(file), "data"), parseKeys("1".repeat(64), "keys")];
  const source = { dataDir, dataLogDir: dataDir, keys, logger: nullLogger };
  const { target } = await decryptFolders(source, temporaryFolder());
  expect([modeOf(target), modeOf(target, "sessionKey.json")]).toEqual(["700", "600"]);
});

test.for(["server", "image"])("others can read the configuration of a new %s", async (kind) => {
  useUmask(0o022);
  const root = temporaryFolder();
  chmodSync(root, 0o755);
  const [file, folder] = [join(root, "conf/zoo.cfg"), join(root, "data")];
  await prepareContainer({}, { root });
  if (kind === "server") rmSync(folder, { recursive: true });
  await new Folder(nodeFiles, join(folder, "version-2")).create();
  expect(modeOf(folder)).toBe("751");
  chmodSync(join(folder, "version-2"), 0o100);
  onTestFinished(() => chmodSync(join(folder, "version-2"), 0o700));
  if (process.geteuid?.() === 0) {
    process.seteuid?.(65_534);
    onTestFinished(() => process.seteuid?.(0));
  }
  expect(loadAsItsServer(file, { env: {}, isManaged: false }).myId).toBe(
    kind === "image" ? 1n : null,
  );
});
